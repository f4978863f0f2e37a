import Bytes
import EventLoops
import HTTP
import MetadataStore
import Transport

/// Lets the empty members of a new cluster find each other before any of them runs etcd. Silence does not prove that there is
/// no cluster: this member may have lost its disk while the others are down.
actor EtcdFounders {
  private static let target: String = "/meridian/founder"

  private let settings: EtcdSettings
  private var servers: [HTTPServer] = []

  init(_ settings: EtcdSettings) { self.settings = settings }

  /// Whether a majority of the initial members is ready to form a cluster. Until ``leave()``, the others count this one.
  func haveMajority() async throws -> Bool {
    let (others, tls): ([EtcdURL], EtcdConfiguration.TLS) = (settings.others, settings.tls("peer-"))
    guard !others.isEmpty else { return true }
    if servers.isEmpty {
      for url in settings.peerListeners { servers.append(try await Self.listen(on: reachable(url), tls: tls)) }
    }
    let answers: [Bool] = await others.map(reachable).concurrentMap {
      (try? await $0.get(Self.target, tls: tls)) != nil
    }
    return 2 * (answers.count(where: \.self) + 1) > others.count + 1
  }

  /// Frees the peer port.
  func leave() async {
    for server in servers { await server.stop(grace: .milliseconds(200)) }
    servers = []
  }

  /// Before etcd runs, it has not made its certificate.
  private func reachable(_ url: EtcdURL) -> EtcdURL { settings.usesPeerAutoTLS ? url.withoutTLS : url }

  private static func listen(on url: EtcdURL, tls: EtcdConfiguration.TLS) async throws -> HTTPServer {
    let files = TLSConfiguration(certificateChainFile: tls.certificateFilePath, privateKeyFile: tls.keyFilePath)
    // As for etcd, 0.0.0.0 includes IPv6.
    let host: String = url.endpoint.host == "0.0.0.0" ? "::" : url.endpoint.host
    do {
      return try await HTTPServer.start(
        host: host, port: url.endpoint.port, tls: url.isTLS ? TLSContext(files, role: .server) : nil,
        group: MultiThreadedEventLoopGroup.singleton
      ) { request in
        // etcd retries after 503. Some other statuses tell it that it was removed.
        request.head.target == target
          ? HTTPResponse(status: 200) : HTTPResponse(status: 503, body: .bytes(ByteBuffer(string: "it has no data")))
      }
    } catch {
      throw EtcdError("failed to listen on \(url.endpoint): \(ErrorText.describe(error))")
    }
  }
}
