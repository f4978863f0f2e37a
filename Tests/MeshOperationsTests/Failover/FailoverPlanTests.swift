import AdminClient
import Catalog
import Failover
import MeshHealth
import Statistics
import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct FailoverPlanTests {
  private func facts(_ backlogs: [FailoverFacts.Backlog?], problems: [String] = []) -> FailoverFacts {
    let topics = backlogs.map { backlog -> FailoverFacts.Topic in
      var topic = FailoverFacts.Topic(name: "t")
      (topic.isReplicated, topic.backlog) = (true, backlog)
      return topic
    }
    return FailoverFacts(topics: topics, clients: [], problems: problems)
  }

  @Test func aPartialCountIsReportedAsUnknown() {
    func lines(_ facts: FailoverFacts?) -> [String] {
      FailoverRisk(of: "a/b", from: "us", to: "eu", facts: facts, contact: nil, status: nil).lines("In")
    }
    let some = FailoverFacts.Backlog(messages: 2, bytes: 100, seconds: 1.5)
    #expect(lines(facts([some, some])) == ["In us: at most 4 messages (1.50s, 200B)"])
    #expect(lines(facts([some, nil])) == ["In us: unknown"])
    #expect(lines(facts([some], problems: ["a broker is down"])) == ["In us: unknown"])
    #expect(lines(nil) == ["In us: unknown"])
  }

  @Test func aCopyThatWouldSkipIsAProblemAndAnUnconfirmedOneAWarning() throws {
    let copies: [SubscriptionCopyStats] = [
      .init(subscription: "fine", region: "eu", staleSeconds: 0.2),
      .init(subscription: "late", region: "eu", staleSeconds: 0, wouldSkip: true),
      .init(subscription: "new", region: "eu"),
      .init(subscription: "stuck", region: "eu", staleSeconds: 9, problem: "why"),
    ]
    var source = facts([nil])
    source.topics[0].subscriptions = copies.map { .init(name: $0.subscription, isReplicated: true, copy: $0) }
    var checks = Readiness(.publicDefault, to: "eu")
    checks.add(.topics(source), of: "us")
    #expect(checks.findings.map(\.severity) == [.critical, .warning])
    #expect(checks.findings.map(\.items) == [["late on t"], ["new on t", "stuck on t (why)"]])
    let json = String(decoding: try PolicyJSON.encode(checks.findings[0]), as: UTF8.self)
    for field in [#""severity":"problem""#, #""code":"wouldSkip""#, #""message":"consumers"#] {
      #expect(json.contains(field))
    }
  }

  @Test func clientsGetTheAddressOfTheContextUnlessItIsLoopback() throws {
    let record = BrokerAddress(
      serviceURL: "", serviceURLTLS: "pulsar+ssl://broker.internal:6651", webServiceURL: "", webServiceURLTLS: "")
    let site = RegionEndpoint(adminURL: "https://eu.example.com:8443", serviceURL: "pulsar+ssl://eu.example.com")
    let tunnel = RegionEndpoint(adminURL: "https://localhost:8443", serviceURL: "pulsar+ssl://127.0.0.1:6651")
    #expect(try record.seen(from: site).urls == ["", "pulsar+ssl://eu.example.com:6651", "", site.adminURL])
    #expect(try record.seen(from: tunnel) == record)
    var state = FailoverState(namespace: "a/b", region: "eu", home: NamespaceHome(), address: record, destinations: [])
    #expect(try state.clientAddress(seenFrom: site) == record.seen(from: site))
    state.isAddressPublic = true
    #expect(try state.clientAddress(seenFrom: site) == record)
  }
}
