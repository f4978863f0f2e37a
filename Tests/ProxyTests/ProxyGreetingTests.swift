import PulsarWire
import TestSupport
import Testing

@testable import Proxy

@Suite(.oneCore) struct ProxyGreetingTests {
  @Test(arguments: [nil, "app"]) func aClientCannotNameItsOwnPrincipal(certified: String?) {
    var connect = ProtoCommandConnect.with { $0.originalPrincipal = "admin" }
    connect.passThroughProxy(for: certified, at: nil)
    #expect(connect.originalPrincipal == certified ?? "")
  }

  @Test func onlyGoAndRustAreRouted() {
    let schemes = ["Pulsar-Go-v0.20.0", "pulsar-rs-v6.9.1", "Pulsar-Java-v4.0.8", "DotPulsar"].map { version in
      var connect = ProtoCommandConnect.with { ($0.clientVersion, $0.meridianRoutingScheme) = (version, "pulsar") }
      connect.offerRouting(isTLS: true)
      return connect.meridianRoutingScheme
    }
    #expect(schemes == ["pulsar+ssl", "pulsar+ssl", "", ""])
  }

  @Test(arguments: [("old", "new", "new"), ("old", "", "old"), ("", "new", "")])
  func aRefreshOnlyReplacesAToken(first: String, answer: String, kept: String) {
    var connect = ProtoCommandConnect.with { $0.authData = .init(first.utf8) }
    connect.refresh(with: .with { $0.response.authData = .init(answer.utf8) })
    #expect(Array(connect.authData) == Array(kept.utf8))
  }

  @Test(arguments: [nil, "192.0.2.7"]) func aClientCannotNameItsOwnAddress(address: String?) {
    var connect = ProtoCommandConnect.with { $0.meridianClientAddress = "198.51.100.1" }
    connect.passThroughProxy(for: nil, at: address)
    #expect(connect.meridianClientAddress == address ?? "")
  }
}
