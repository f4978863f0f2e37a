import Catalog
import Statistics
import TestSupport
import Testing
import Topics

@testable import GeoReplication

@Suite(.oneCore) struct SettledTopicsTests {
  private let groups: [UnloadedReplicas.Group]

  init() throws {
    groups = try [("a/mixed", 1, 10), ("a/mixed", 2, 20), ("a/current", 2, 40)].map { (name, incarnation, topics) in
      UnloadedReplicas.Group(namespace: try NamespaceName(name), region: "eu", incarnation: incarnation, topics: topics)
    }
  }

  private func lag(_ namespace: String) -> NamespaceLag {
    NamespaceLag(
      namespace: namespace, to: "eu", behindSeconds: 1, behindMessages: 2, behindBytes: 3, worstTopic: "t",
      phase: .backingOff, reason: "refused", topics: 1)
  }

  @Test func topicsHaveNoLagBeforeTheLinkIsUp() {
    let topics = SettledTopics(groups, current: nil)
    #expect(topics.current == 70 && topics.outdated == 0)
    let lags = topics.adding(to: [], remote: "eu")
    #expect(lags.map(\.namespace) == ["a/current", "a/mixed"])
    #expect(lags.map(\.topics) == [40, 30])
    #expect(lags.allSatisfy { $0.to == "eu" && $0.behindMessages == 0 && $0.behindSeconds == 0 })
  }

  @Test func anEarlierIncarnationMakesTheLagOfItsNamespaceUnknown() {
    for order in [groups, groups.reversed()] {
      let topics = SettledTopics(order, current: 2)
      #expect(topics.current == 60 && topics.outdated == 10)
      let lags = topics.adding(to: [lag("a/mixed")], remote: "eu")
      #expect(lags.map(\.behindMessages) == [0, nil])
      #expect(lags[1].behindSeconds == nil && lags[1].behindBytes == nil && lags[1].topics == 31)
    }
  }

  @Test func theLagOfLoadedTopicsIsKept() {
    let lags = SettledTopics(groups, current: nil).adding(to: [lag("a/loaded"), lag("a/current")], remote: "eu")
    #expect(lags.map(\.namespace) == ["a/current", "a/loaded", "a/mixed"])
    #expect(lags.map(\.topics) == [41, 1, 30])
    #expect(lags.map(\.behindMessages) == [2, 2, 0])
    #expect(lags[0].phase == .backingOff && lags[0].worstTopic == "t")
  }
}
