import Catalog
import Failover
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore) struct LastIDRequestsTests {
  private let requests = LastIDRequests()

  private func client(_ role: String, topic: String = "t") -> ConnectedLibrary {
    ConnectedLibrary(version: "Pulsar-Java-v4.0.8", role: role, topic: topic, isProxied: false)
  }

  @Test func aClientOfManyTopicsDisplacesNoOtherAndEachExpires() throws {
    let namespace = try NamespaceName("a/b")
    requests.note(client("flink"), in: namespace, nowMs: 0)
    for number in 0..<100 { requests.note(client("spark", topic: "t\(number)"), in: namespace, nowMs: 1) }
    #expect(requests.clients(in: namespace, nowMs: 2) == [client("flink"), client("spark", topic: "t99")])
    #expect(requests.clients(in: namespace, nowMs: LastIDRequests.lifetimeMs).map(\.role) == ["spark"])
  }

  @Test func theOldestNamespacesAndClientsAreForgotten() throws {
    let names = try (0...LastIDRequests.maximumNamespaces).map { try NamespaceName("a/n\($0)") }
    for (time, name) in names.enumerated() { requests.note(client("first"), in: name, nowMs: Int64(time)) }
    #expect(names.filter { requests.clients(in: $0, nowMs: 2000).isEmpty } == [names[0]])
    let later = (0..<LastIDRequests.maximumClients).map { client("r\($0)") }
    for one in later { requests.note(one, in: names[1], nowMs: 2000) }
    #expect(requests.clients(in: names[1], nowMs: 2000) == later)
  }
}
