import AdminClient
import EventLoops

/// Calls this broker's routes without a connection. Each call is authenticated, authorized and audited as the user's.
struct LocalTransport: AdminTransport {
  let respond: @Sendable (AdminTransportRequest) async -> AdminResponse
  let loop: any EventLoop

  func send(_ request: AdminTransportRequest) async throws(AdminClientError) -> AdminClient.Response {
    let late: AdminClientError = .timeout(url: "this broker", after: request.timeout)
    guard !Task.isCancelled else { throw late }
    // As over a connection, the handler finishes its work even if the caller stops waiting.
    let (responses, sink) = AsyncStream<AdminResponse>.makeStream()
    let alarm: Scheduled<Void> = loop.scheduleTask(in: TimeAmount(request.timeout)) { sink.finish() }
    defer { alarm.cancel() }
    Task(on: loop) { _ = sink.yield(await respond(request)) }
    for await response in responses { return AdminClient.Response(status: response.status, body: response.body) }
    throw late
  }
}
