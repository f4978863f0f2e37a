import TestSupport
import Testing

@testable import Catalog

@Suite(.oneCore) struct PolicyTableTests {
  @Test func noTwoPoliciesShareAName() {
    let all = PolicyTable.all.map(\.facts)
    let names: [KeyPath<PolicyFacts, String?>] = [
      \.namespace?.key, \.namespace?.path, \.topic?.key, \.topic?.path, \.verb?.name, \.verb?.topicName,
    ]
    for name in names {
      let used = all.compactMap { $0[keyPath: name] }
      #expect(!used.isEmpty && Set(used).count == used.count)
    }
  }

  @Test func theNearestSettingApplies() {
    var (topic, namespace, defaults) = (TopicPolicies(), NamespacePolicies(), PolicyDefaults())
    var applied: Int {
      AppliedPolicies(topic: topic, namespace: namespace, defaults: defaults, cluster: "us").publishRate
        .publishThrottlingRateInMsg
    }
    #expect(applied == 0)
    defaults.publishRate.publishThrottlingRateInMsg = 1
    namespace.publishRate["eu"] = PublishRate(publishThrottlingRateInMsg: 9)
    #expect(applied == 1)
    namespace.publishRate["us"] = PublishRate(publishThrottlingRateInMsg: 2)
    #expect(applied == 2)
    topic.publishRate = PublishRate(publishThrottlingRateInMsg: 3)
    #expect(applied == 3)
  }

  @Test func whatIsTakenBackLeavesNoTrace() {
    var (topic, namespace) = (TopicPolicies(), NamespacePolicies())
    (topic.messageTTLInSeconds, namespace.messageTTLInSeconds) = (5, 5)
    #expect(!topic.isEmpty && namespace != NamespacePolicies())
    (topic.messageTTLInSeconds, namespace.messageTTLInSeconds) = (nil, nil)
    #expect(topic.isEmpty && namespace == NamespacePolicies())
  }

  @Test func anOldBadValueLetsNoNewOneIn() {
    var old = NamespacePolicies()
    old.messageTTLInSeconds = -7
    var new = old
    new.maxProducersPerTopic = -1
    #expect(throws: PolicyError.self) { try new.check(insteadOf: old) }
  }
}
