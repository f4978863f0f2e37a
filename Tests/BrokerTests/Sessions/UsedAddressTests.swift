import Inputs
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore) struct UsedAddressTests {
  private let hosts = [
    HostPort(host: "a.test", port: 6651), HostPort(host: "a.test", port: 6652), HostPort(host: "b.test", port: 6651),
  ]

  private func choices(_ used: UsedAddress, answers: [Bool?]) -> Set<Int> {
    let known = Dictionary(uniqueKeysWithValues: zip(hosts, answers)).compactMapValues { $0 }
    return Set((0..<12).map { used.choose(among: hosts, answers: known, chance: $0) })
  }

  private func arrival(_ name: String?, from client: String = "203.0.113.9", port: Int = 6651) -> UsedAddress {
    UsedAddress(serverName: name, proxy: HostPort(host: "172.18.0.5", port: port), client: client)
  }

  @Test func aRedirectNamesOnlyHostsThatAnswer() {
    #expect(choices(UsedAddress(), answers: [true, false, true]) == [0, 2])
    #expect(choices(UsedAddress(), answers: [nil, true, nil]) == [1])
    // Behind NAT, a broker may reach none of them.
    #expect(choices(UsedAddress(), answers: [false, false, false]) == [0, 1, 2])
  }

  @Test func aClientStaysAtTheHostThatItUsed() {
    #expect(choices(arrival("B.test"), answers: [true, true, false]) == [2])
    #expect(choices(arrival("a.test", port: 6652), answers: [true, true, true]) == [1])
    // Both containers listen on 6651, and the one that is published under that port is down.
    #expect(choices(arrival("a.test"), answers: [false, true, true]) == [1])
  }

  @Test func onlyAClientWithAnAddressOfItsOwnBypassesThePublicHosts() {
    let (up, down) = (
      Dictionary(uniqueKeysWithValues: hosts.map { ($0, true) }),
      Dictionary(uniqueKeysWithValues: hosts.map { ($0, false) })
    )
    #expect(arrival("proxy-1").bypasses(hosts, answers: up))
    #expect(!arrival("a.test").bypasses(hosts, answers: down))
    #expect(arrival(nil, from: "172.18.0.9").bypasses(hosts, answers: down))
    #expect(!arrival(nil, from: "172.18.0.9").bypasses(hosts, answers: up))
    #expect(!arrival(nil, from: "172.18.0.9").bypasses(hosts, answers: [:]))
    #expect(!arrival(nil, from: "172.18.0.1").bypasses(hosts, answers: down))
    #expect(!arrival(nil).bypasses(hosts, answers: down))
    #expect(!UsedAddress().bypasses(hosts, answers: down))
  }
}
