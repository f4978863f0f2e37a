import TestSupport
import Testing

@testable import Catalog
@testable import Topics

@Suite(.oneCore) struct EffectivePolicyCacheTests {
  @Test func aChangeOfAnyInputTakesEffect() {
    var configuration = BrokerConfiguration(clusterName: "us")
    var (namespace, topic, limits) = (NamespacePolicies(), TopicPolicies(), RegionLimits.unlimited)
    let (cache, live) = (EffectivePolicyCache(), LiveConfiguration(configuration))
    let changes: [() -> Void] = [
      {}, { namespace.replicationClusters = ["us", "eu"] }, { topic.maxMessageSize = 100 }, { limits.denied = ["eu"] },
      {
        configuration.maxMessageSize = 1000
        live.replace(with: configuration)
      },
    ]
    var seen: Set<EffectivePolicies> = []
    for change in changes {
      change()
      let expected = EffectivePolicies(configuration: configuration, namespace: namespace, topic: topic, limits: limits)
      #expect(seen.insert(expected).inserted)
      for _ in 0..<2 { #expect(cache.policies(live, namespace: namespace, topic: topic, limits: limits) == expected) }
    }
  }
}
