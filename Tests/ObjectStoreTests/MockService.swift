import Bytes
import EventLoops
import HTTP
import ObjectStore
import Testing
import Transport

/// A server on loopback that gives prepared responses in order, and records the requests.
final class MockService: Sendable {
  struct Request: Sendable {
    let head: HTTPRequestHead
    let body: String
    let port: Int?

    var line: String { "\(head.method) \(head.target)" }
  }

  /// A response with this status is never sent.
  static let silence: HTTPResponse = HTTPResponse(status: 0)

  let url: String
  private let log: NIOLockedValueBox<[Request]>

  private init(url: String, log: NIOLockedValueBox<[Request]>) { (self.url, self.log) = (url, log) }

  var requests: [Request] { log.withLockedValue { $0 } }

  static func with(_ responses: [HTTPResponse], tls: TLSContext? = nil, _ body: (MockService) async throws -> Void)
    async throws
  {
    let log: NIOLockedValueBox<[Request]> = NIOLockedValueBox([])
    let server: HTTPServer = try await HTTPServer.start(
      host: "127.0.0.1", port: 0, tls: tls, group: MultiThreadedEventLoopGroup.singleton
    ) { request in
      let text: String = String(buffer: (try? await request.body.collect(upTo: 16 << 20)) ?? ByteBuffer())
      let index: Int = log.withLockedValue {
        $0.append(Request(head: request.head, body: text, port: request.remoteAddress?.port))
        return $0.count - 1
      }
      guard index < responses.count else { return reply(418, "") }
      if responses[index].status == 0 { await pauseUnlessCancelled(for: .seconds(60)) }
      return responses[index].status == 0 ? reply(500, "") : responses[index]
    }
    let service: MockService = MockService(url: "\(tls == nil ? "http" : "https")://127.0.0.1:\(server.port)", log: log)
    do { try await body(service) } catch { Issue.record(error) }
    await server.stop(grace: .zero)
    #expect(service.requests.count == responses.count, "\(service.requests.map(\.line))")
  }

  func s3(environment: [String: String] = [:], _ change: (inout ObjectStoreConfiguration) -> Void = { _ in }) throws
    -> any ObjectStore
  {
    var configuration: ObjectStoreConfiguration = ObjectStoreConfiguration(
      location: .s3(bucket: "b", region: nil, endpoint: url), credentials: .key(id: "ID", secret: "very-secret"))
    configuration.backoff = .milliseconds(1)
    change(&configuration)
    return try configuration.open(on: MultiThreadedEventLoopGroup.singleton, environment: environment)
  }

  func azure() throws -> any ObjectStore {
    try s3(environment: ["AZURE_STORAGE_ACCOUNT": "account", "AZURE_STORAGE_ACCESS_KEY": "c2VjcmV0"]) {
      ($0.location, $0.credentials) = (.azure(container: "c", endpoint: url + "/account"), .environment)
    }
  }
}

func reply(_ status: Int, _ body: String = "", _ headers: (String, String)...) -> HTTPResponse {
  HTTPResponse(status: status, headers: HTTPHeaders(headers), body: .bytes(ByteBuffer(string: body)))
}

func failure(_ status: Int, _ code: String, _ message: String = "") -> HTTPResponse {
  reply(status, "<Error><Code>\(code)</Code><Message>\(message)</Message></Error>")
}

/// The error that `body` throws, or nil.
func storeError(_ body: () async throws -> some Any) async -> ObjectStoreError? {
  do { _ = try await body() } catch { return error as? ObjectStoreError }
  return nil
}
