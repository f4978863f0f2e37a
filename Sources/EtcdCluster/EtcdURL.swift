import Bytes
import EventLoops
import HTTP
import MetadataStore
import Transport

/// A client, peer or metrics URL of an etcd member.
package struct EtcdURL: Hashable, Sendable {
  let endpoint: EtcdConfiguration.Endpoint
  private(set) var isTLS: Bool

  package init?(_ text: String) {
    guard let parsed = try? EtcdConfiguration(url: "etcd:" + text), parsed.endpoints.count == 1 else { return nil }
    (endpoint, isTLS) = (parsed.endpoints[0], parsed.tls != nil)
  }

  var withoutTLS: EtcdURL {
    var plain: EtcdURL = self
    plain.isTLS = false
    return plain
  }

  /// Returns if the member can serve. A space alarm does not count, because the remedy may be to restart each member in turn.
  package func requireReady() async throws {
    _ = try await get("/health?exclude=NOSPACE", tls: EtcdConfiguration.TLS(), timeout: .seconds(8))
  }

  func get(_ target: String, tls: EtcdConfiguration.TLS, verifies: Bool = true, timeout: TimeAmount = .seconds(2))
    async throws -> [UInt8]
  {
    let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
    let connection: HTTPClientConnection = try await .connect(
      host: endpoint.host, port: endpoint.port, tls: isTLS ? tls.context(protocols: [], verifies: verifies) : nil,
      on: loop,
      timeout: timeout, maximumAnswer: 1 << 20)
    let alarm: Scheduled<Void> = loop.scheduleTask(in: timeout) { connection.close() }
    defer {
      alarm.cancel()
      connection.close()
    }
    var head = HTTPRequestHead(method: "GET", target: target)
    head.headers.append("Host", "\(endpoint)")
    let answer: HTTPAnswer = try await connection.send(head)
    let body: [UInt8] = Array(answer.body.readableBytesView)
    guard answer.head.status == 200 else {
      throw EtcdError(
        "\(endpoint) returned HTTP \(answer.head.status): \(String(decoding: body.prefix(200).prefix { $0 != 10 }, as: UTF8.self))"
      )
    }
    return body
  }
}

extension EtcdConfiguration.TLS {
  func context(protocols: [String], verifies: Bool = true) async throws -> TLSContext {
    try await NIOThreadPool.singleton.runIfActive {
      var configuration = TLSConfiguration(
        certificateChainFile: certificateFilePath, privateKeyFile: keyFilePath, trustRootsFile: trustCertsFilePath)
      (configuration.applicationProtocols, configuration.rules) = (protocols, rules)
      if !verifies { configuration.verification = .none }
      return try TLSContext(configuration, role: .client)
    }
  }
}
