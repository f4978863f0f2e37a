import Bytes
import EventLoops
import HTTP
import Inputs
import Transport

/// Returns the metrics of processes that a Prometheus outside the region cannot reach, such as bookies and etcd.
package struct MetricsGateway: Sendable {
  private typealias Endpoint = ServiceURLText.Endpoint

  /// For connecting, and again for the response. Together they stay below Prometheus' default scrape timeout.
  private static let timeout: TimeAmount = .seconds(4)
  private static let maximumSize: Int = 16 << 20

  private var targets: [Endpoint] = []

  /// A gateway without targets.
  package init() {}

  /// Parses the setting `metricsGatewayTargets`.
  package init(_ text: String) throws(InputError) {
    if !text.isEmpty { targets = try ServiceURLText.read(text, schemes: [.init("http", port: 80)]).endpoints }
  }

  /// The value of the setting.
  package var text: String { targets.map { "http://\(Self.name(of: $0))" }.joined(separator: ",") }

  func register(_ routes: inout RouteBuilder, on loop: any EventLoop) {
    routes.get("/meridian/v1/metrics", needs: .observe) { request in
      guard let name = request.query["target"] else {
        throw AdminFailure(400, "Missing query parameter target: expected host:port, e.g. bookie-1:8000")
      }
      // The caller only selects a target. No part of its request is passed on.
      guard let target = targets.first(where: { Self.name(of: $0) == name }) else {
        throw AdminFailure(404, "Target \(name.shown) is not listed in this broker's metricsGatewayTargets")
      }
      let answer: HTTPAnswer
      do { answer = try await Self.scrape(target, on: loop) } catch {
        throw AdminFailure(502, "Failed to read the metrics of \(name): \(ErrorText.describe(error))")
      }
      guard answer.head.status == 200 else {
        throw AdminFailure(502, "Failed to read the metrics of \(name): HTTP status \(answer.head.status)")
      }
      return AdminResponse(
        status: 200, contentType: PrometheusText.contentType, body: Array(answer.body.readableBytesView))
    }
  }

  private static func name(of target: Endpoint) -> String {
    (target.host.contains(":") ? "[\(target.host)]" : target.host) + ":\(target.port)"
  }

  private static func scrape(_ target: Endpoint, on loop: any EventLoop) async throws -> HTTPAnswer {
    let connection: HTTPClientConnection = try await .connect(
      host: target.host, port: target.port, on: loop, timeout: timeout, maximumAnswer: maximumSize)
    let alarm = loop.scheduleTask(in: timeout) { connection.close() }
    defer {
      alarm.cancel()
      connection.close()
    }
    var head: HTTPRequestHead = HTTPRequestHead(method: "GET", target: "/metrics")
    head.headers.append("Host", name(of: target))
    return try await connection.send(head)
  }
}
