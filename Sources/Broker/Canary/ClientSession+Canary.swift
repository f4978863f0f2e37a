import Access
import Catalog
import Topics

/// A canary belongs to no tenant, so it needs no grant. A region may write only to the canary topic of its own link.
extension ClientSession {
  /// The lookup of a canary reveals only the address of the broker that was asked.
  func permission(toLookUp topic: TopicName) -> Permission {
    CanaryName(topic) == nil ? Permission(.lookUp, topic) : Permission(.probe)
  }

  /// The caller must also check with ``replicatorAdmission`` that the connection is the stream's region.
  func permission(toOpen spec: ProducerSpec, on topic: TopicName) -> Permission {
    guard canary(spec, on: topic) == nil else { return Permission(.probe) }
    return Permission(spec.isFromReplicator ? .replicate : .produce, topic)
  }

  /// Nil unless the producer is the canary stream of a region that this one knows. A certificate alone is not enough, because
  /// clients may have certificates of the same CA.
  func canary(_ spec: ProducerSpec, on topic: TopicName) -> CanaryName? {
    guard let region = spec.stream?.region, let name = CanaryName(topic), name.source == region,
      name.destination == broker.policies.localCluster, region != name.destination, spec.schema == nil,
      spec.initialSubscription == nil,
      broker.policies.cachedCluster(region) != nil || doorkeeper.regions(of: identity.principal).contains(region)
        || !doorkeeper.settings.authorizes
    else { return nil }
    return name
  }
}
