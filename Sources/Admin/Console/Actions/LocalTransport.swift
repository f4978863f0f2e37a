import AdminClient
import EventLoops

/// Calls this broker's routes without a connection. Each call is authenticated, authorized and audited as the user's.
struct LocalTransport: AdminTransport {
  let respond: @Sendable (AdminTransportRequest) async -> AdminResponse
  let loop: any EventLoop

  func send(_ request: AdminTransportRequest) async throws(AdminClientError) -> AdminClient.Response {
    // As over a connection, the handler finishes its work even if the caller stops waiting.
    let response: AdminResponse? = try? await withTimeout(TimeAmount(request.timeout), on: loop, cancels: false) {
      await respond(request)
    }
    guard let response else { throw .timeout(url: "this broker", after: request.timeout) }
    return AdminClient.Response(status: response.status, body: response.body)
  }
}
