import Catalog
import EventLoops
import Schemas
import TopicLog
import Topics
import Verification

/// A region's side of a verification. Requests are forwarded to the topic's owner, because a distant operator may reach
/// only one address of the region. Thread-safe.
package final class RegionVerification: VerifySite {
  private static let listingSize: Int = 5000

  private let context: BrokerContext
  private let resolver: PolicyResolver
  private let peers: PeerClient
  private let catalog: TopicCatalog
  private let topics: TopicProvider

  init(
    context: BrokerContext, resolver: PolicyResolver, peers: PeerClient, catalog: TopicCatalog, topics: TopicProvider
  ) {
    (self.context, self.resolver) = (context, resolver)
    (self.peers, self.catalog, self.topics) = (peers, catalog, topics)
  }

  private var origin: MessageOrigin {
    MessageOrigin(region: context.configuration.clusterName, incarnation: context.configuration.incarnation)
  }

  /// - Parameter topic: lists only this topic, or its partitions.
  package func verifyListing(of namespace: NamespaceName, topic: TopicName?, after: TopicName?) async throws
    -> VerifyListing
  {
    var listing: VerifyListing = VerifyListing(origin: origin, clusters: context.policies.clusters())
    guard let plan = topic.map(context.policies.replicationPlan) ?? context.policies.replicationPlan(in: namespace)
    else {
      return listing
    }
    listing.destinations = plan.remoteClusters.sorted()
    guard let topic else {
      listing.topics = try await catalog.storedTopics(in: namespace, after: after, limit: Self.listingSize)
      listing.next = listing.topics.count == Self.listingSize ? listing.topics.last : nil
      // Earlier releases stored Pulsar's policy events, so the copies of upgraded regions differ.
      listing.topics.removeAll(where: \.isSystemTopic)
      return listing
    }
    if topic.partition == nil, let whole = try await resolver.partitionedMetadata(of: topic) {
      listing.topics = (0..<whole.partitions).map(topic.partition)
    }
    if try await catalog.exists(topic) { listing.topics.append(topic) }
    return listing
  }

  /// One page of the topics that have schemas, whether or not they exist; empty after the last one.
  package func schemas(in namespace: NamespaceName, after: TopicName?) async throws -> [SchemaSummary] {
    try await context.schemas.topics(in: namespace, after: after).concurrentMap(atOnce: 16) {
      try await self.schemas(of: $0)
    }
  }

  private func schemas(of name: TopicName) async throws -> SchemaSummary {
    let set: SchemaSet = try await context.schemas.stored(name)
    var summary: SchemaSummary = SchemaSummary(topic: name.partitionedTopic)
    summary.versions = set.history.map { .init($0.version, digest: $0.meaning.digest.hex) }
    summary.translated = set.ambiguous.sorted()
    summary.destinations = context.schemas.peers?.destinations(of: name) ?? []
    if set.numbered.first?.isDeleted == true { summary.removedThrough = try await context.schemas.removedThrough(name) }
    return summary
  }

  package func copy(of name: TopicName) async throws -> TopicCopy {
    var copy: TopicCopy = try await logCopy(of: name)
    if copy.schemas == nil { copy.schemas = try await schemas(of: name) }
    return copy
  }

  private func logCopy(of name: TopicName) async throws -> TopicCopy {
    if try await catalog.exists(name) {
      if let copy: TopicCopy = try await peers.askOwner(of: name, .verifiedCopy) { return copy }
      return try await topics.existingTopic(name).perform { VerifiedTopic($0).copy }
    }
    var copy: TopicCopy = TopicCopy(origin: origin, plan: context.policies.replicationPlan(of: name))
    guard let namespace = context.policies.cachedPolicies(for: name.namespace) else { return copy }
    var rules: TopicLogConfiguration = TopicLogConfiguration()
    TopicLoader.apply(try await resolver.effectivePolicies(name, namespace), to: &rules)
    copy.retention = RetentionState(
      timeLimit: rules.retentionTime, sizeLimit: rules.retentionSize, size: 0, trimmedThrough: .earliest,
      nowMs: WallClock.nowMs())
    return copy
  }

  package func digests(of name: TopicName, _ request: DigestRequest) async throws -> DigestPage {
    if let page: DigestPage = try await peers.askOwner(of: name, .digests(request: request)) { return page }
    return try await VerifiedTopic(topics.existingTopic(name)).digestPage(request)
  }
}
