import AdminClient
import EventLoops

/// Sends a command's requests to a region over the simulated network, and logs them.
struct OperatorTransport: AdminTransport {
  private let region: String
  private let client: AdminClient
  private let stage: Stage
  private let beforeChange: @Sendable () -> Void

  /// - Parameter beforeChange: is called before each request other than a GET.
  init(to region: String, at url: String, from machine: Machine, beforeChange: @escaping @Sendable () -> Void) throws {
    (self.region, self.beforeChange, stage) = (region, beforeChange, machine.internet.stage)
    // Shorter than the longest faults, so that a broker can carry out a request after the command has given up.
    client = try AdminClient(url: url, timeout: .milliseconds(2500), group: machine.process)
  }

  func send(_ request: AdminTransportRequest) async throws(AdminClientError) -> AdminClient.Response {
    if request.method != "GET" { beforeChange() }
    let line: String = "ADMIN \(region): \(request.method) \(request.target)"
    do {
      let response: AdminClient.Response = try await client.send(request.method, request.target, body: request.body)
      stage.note("\(line): \(response.status)")
      return response
    } catch {
      stage.note("\(line): \(error)")
      if error.status == nil { stage.tally.note(.unansweredRequest) }
      throw error
    }
  }
}
