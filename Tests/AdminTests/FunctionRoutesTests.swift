import Bytes
import EventLoops
import HTTP
import TestSupport
import Testing
import Transport

@testable import Admin

@Suite(.oneCore) struct FunctionRoutesTests {
  private let path = "/admin/v3/functions/public/default"

  private func worker(_ handler: @escaping HTTPServer.Handler) async throws -> HTTPServer {
    try await HTTPServer.start(
      host: "127.0.0.1", port: 0, group: MultiThreadedEventLoopGroup.singleton, handler: handler)
  }

  private func echo() async throws -> HTTPServer {
    try await worker { request in
      let size = (try? await request.body.collect(upTo: .max).readableBytes) ?? -1
      let text = "\(request.head.method) \(request.head.target) \(size)"
      return HTTPResponse(status: 200, body: .bytes(ByteBuffer(string: text)))
    }
  }

  private func forwarding(to workers: [HTTPServer], _ body: (AdminFixture) async -> Void) async throws {
    let address = try FunctionsWorkers.address(workers.map { "http://127.0.0.1:\($0.port)" }.joined(separator: ","))
    try await AdminFixture.run(
      configure: { $0.functionsWorkers = try FunctionsWorkers(address, trustRootsFile: nil, rules: TLSRules()) }, body)
  }

  @Test func withoutAWorkerTheAnswerIsPulsarsEvenForALargeUpload() async throws {
    try await AdminFixture.run { api in
      for kind in ["functions", "source", "sources", "sink", "sinks"] {
        let answer = await api.call("POST", "/admin/v3/\(kind)/public/default/f", String(repeating: "x", count: 20_000))
        #expect(answer.status == 409 && answer.text.hasPrefix("Pulsar Function Worker is not enabled"))
      }
    }
  }

  @Test func theFirstReachableWorkerGetsTheRequest() async throws {
    let (first, second) = (try await worker { _ in HTTPResponse(status: 404) }, try await echo())
    try await forwarding(to: [first, second]) { api in
      #expect(await api.status("GET", path) == 404)
      await first.stop()
      let upload = String(repeating: "x", count: 20_000)
      #expect(await api.call("PUT", "\(path)/f%20g?a=b", upload).text == "PUT \(path)/f%20g?a=b 20000")
      await second.stop()
      let answer = await api.call("GET", path)
      #expect(answer.status == 502 && answer.text.contains(":\(first.port)") && answer.text.contains(":\(second.port)"))
    }
  }

  @Test func redirectsAreFollowedToConfiguredWorkersOnly() async throws {
    let leader = try await echo()
    let follower = try await worker { _ in
      HTTPResponse(status: 307, headers: HTTPHeaders([("Location", "http://127.0.0.1:\(leader.port)/a/b?c")]))
    }
    try await forwarding(to: [follower, leader]) { api in
      #expect(await api.call("PUT", "/admin/v2/worker/drain").text == "PUT /a/b?c 0")
    }
    try await forwarding(to: [follower]) { api in
      let answer = await api.call("PUT", "/admin/v2/worker/drain")
      #expect(answer.status == 502 && answer.text.contains("not a configured worker"))
    }
    await follower.stop()
    await leader.stop()
  }

  @Test func aPathCannotLeaveTheAuthorizedNamespace() async throws {
    let worker = try await echo()
    try await forwarding(to: [worker]) { api in
      for name in ["..", ".", "%2e%2E", "..;x", "..%2Fother", "..%5Cother", "%252e%252e"] {
        #expect(await api.status("GET", "\(path)/\(name)/other/status") == 400, "\(name)")
      }
    }
    await worker.stop()
  }
}
