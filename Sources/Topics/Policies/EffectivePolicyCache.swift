import Bytes
import Catalog
import EventLoops

/// Remembers the last effective policies, because consecutive topics mostly have the same ones. Thread-safe.
struct EffectivePolicyCache: Sendable {
  private typealias Entry = (revision: UInt64, policies: Boxed<EffectivePolicies>)

  private let last: NIOLockedValueBox<Entry?> = NIOLockedValueBox(nil)

  func policies(
    _ live: LiveConfiguration, namespace: NamespacePolicies, topic: TopicPolicies, limits: RegionLimits
  ) -> EffectivePolicies {
    // In this order, so that an old configuration is never cached under a new revision.
    let revision: UInt64 = live.revision
    let configuration: Boxed<BrokerConfiguration> = live.current
    if let entry = last.withLockedValue({ $0 }), entry.revision == revision, entry.policies.value.limits == limits,
      entry.policies.value.applied.isOf(topic: topic, namespace: namespace, defaults: configuration.value.defaults)
    {
      return entry.policies.value
    }
    let policies: Boxed<EffectivePolicies> = Boxed(
      EffectivePolicies(configuration: configuration.value, namespace: namespace, topic: topic, limits: limits))
    last.withLockedValue { $0 = (revision, policies) }
    return policies.value
  }
}
