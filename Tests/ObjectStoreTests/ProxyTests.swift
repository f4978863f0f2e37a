import Bytes
import EventLoops
import HTTP
import TestSupport
import Testing
import Transport

@testable import ObjectStore

@Suite(.oneCore) struct ProxyTests {
  /// Accepts `CONNECT`, and then plays the store inside the tunnel.
  final class Tunnel: ConnectionOwner {
    private let tls: TLSContext
    private let heads: NIOLockedValueBox<[String]>
    private var pending = ""

    init(tls: TLSContext, heads: NIOLockedValueBox<[String]>) { (self.tls, self.heads) = (tls, heads) }

    func opened(_ connection: Connection) {}
    func closed(_ connection: Connection, reason: (any Error)?) {}

    func received(_ bytes: ByteBuffer, on connection: Connection) {
      pending += String(buffer: bytes)
      guard pending.hasSuffix("\r\n\r\n") else { return }
      let head = pending
      pending = ""
      heads.withLockedValue { $0.append(head) }
      let isTunnel = head.hasPrefix("CONNECT")
      connection.write(ByteBuffer(string: isTunnel ? "HTTP/1.0 200 OK\r\n\r\n" : "HTTP/1.1 204 No Content\r\n\r\n"))
      connection.flush()
      if isTunnel { connection.startTLS(tls) }
    }
  }

  func route(_ url: String, except list: String = "", isEnabled: Bool = true) throws -> ProxyVariables.Route {
    let variables = ["HTTPS_PROXY": "secure:1", "http_proxy": "http://plain:2/", "HTTP_PROXY": "x", "NO_PROXY": list]
    return try ProxyVariables(variables, isEnabled: isEnabled).route(to: Endpoint(url))
  }

  @Test func theVariablesApplyOnlyOnRequest() throws {
    #expect(try route("https://store", isEnabled: false) == .ignoring(variable: "HTTPS_PROXY"))
    #expect(try route("https://store") == ForwardProxy("secure:1").map { .through($0) })
    #expect(try route("http://store") == ForwardProxy("plain:2").map { .through($0) })
    let unsupported = ["HTTPS_PROXY": "socks5://user:hidden@proxy"]
    _ = try ProxyVariables(unsupported, isEnabled: false)
    #expect { try ProxyVariables(unsupported, isEnabled: true) } throws: { !"\($0)".contains("hidden") }
  }

  @Test(arguments: [
    ("127.0.0.2", "", true), ("localhost", "", true), ("[::1]", "", true), ("169.254.1.1", "", true),
    ("[fe80::1]", "", true), ("a.example", "*", true), ("a.example", "x, .EXAMPLE", true),
    ("a.example", "*.example", true), ("a.example", "a.example:443", true), ("10.1.2.3", "10.0.0.0/8", true),
    ("[fd00::1:2]", "fd00::1:2", true), ("a.example", "a.example:80", false), ("anexample", "example", false),
    ("11.1.2.3", "10.0.0.0/8 2.3 11.0.0.0/99 11.0.0.0/-1", false), ("127.example", "", false),
  ])
  func localAndListedHostsAreReachedDirectly(host: String, list: String, isDirect: Bool) throws {
    #expect(try (route("https://\(host)", except: list) == .direct) == isDirect)
  }

  @Test func forwardsAPlaintextRequest() async throws {
    try await MockService.with([reply(204)]) { mock in
      let store = try mock.s3(environment: ["HTTP_PROXY": mock.url.replacing("//", with: "//u:p%40@")]) {
        ($0.location, $0.usesProxyVariables) = (.s3(bucket: "b", region: nil, endpoint: "http://store.invalid"), true)
      }
      try await store.delete("k")
      #expect(mock.requests.first?.head.headers["Host"] == "store.invalid")
      #expect(mock.requests.first?.head.headers["Proxy-Authorization"] == "Basic dTpwQA==")
    }
    let head = HTTPRequestHead(method: "GET", target: "/b/k")
    #expect(try ForwardProxy("p")?.forwarding(head, to: Endpoint("http://s:9")).target == "http://s:9/b/k")
  }

  @Test func verifiesTheStoreInsideATunnel() async throws {
    let directory = try TemporaryDirectory()
    defer { directory.remove() }
    let authority = try CertificateAuthority()
    try authority.writeCertificate(directory: directory.path)
    let files = try authority.issueFiles(
      name: "store", directory: directory.path, commonName: "store", dnsNames: ["store.invalid"])
    let tls = try TLSContext(
      TLSConfiguration(certificateChainFile: files.certificateFile, privateKeyFile: files.privateKeyFile), role: .server
    )
    let heads = NIOLockedValueBox<[String]>([])
    let group = MultiThreadedEventLoopGroup.singleton
    let proxy = try await Listener.bind(host: "127.0.0.1", port: 0, group: group) { _ in
      Tunnel(tls: tls, heads: heads)
    }
    defer { proxy.close() }
    func delete(at host: String) async throws {
      var configuration = ObjectStoreConfiguration(
        location: .s3(bucket: "b", region: nil, endpoint: host), credentials: .key(id: "ID", secret: "s"))
      (configuration.usesProxyVariables, configuration.attempts) = (true, 1)
      configuration.trustedCertificatesPath = directory.file("ca.crt")
      let store = try configuration.open(on: group, environment: ["HTTPS_PROXY": "u:p@127.0.0.1:\(proxy.port)"])
      defer { store.close() }
      try await store.delete("k")
    }
    try await delete(at: "store.invalid")
    #expect(await storeError { try await delete(at: "other.invalid") }?.message.contains("through the proxy") == true)
    let seen = heads.withLockedValue { $0 }
    #expect(
      seen.map { String($0.prefix { !$0.isNewline }) } == [
        "CONNECT store.invalid:443 HTTP/1.1", "DELETE /b/k HTTP/1.1", "CONNECT other.invalid:443 HTTP/1.1",
      ])
    #expect(seen.map { $0.contains("Proxy-Authorization") } == [true, false, true])
  }
}
