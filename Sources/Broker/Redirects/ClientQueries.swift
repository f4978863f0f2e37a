import Access
import Catalog
import EventLoops
import FoundationEssentials
import LinkWire
import Schemas
import Topics

/// Answers what clients ask about topics without a producer or consumer. Thread-safe.
///
/// A redirected client keeps sending these requests to its service URL, and the protocol cannot redirect them. A standby
/// therefore asks the active region. Each method returns nil if the answer is this region's own.
package final class ClientQueries: Sendable {
  private static let timeout: TimeAmount = .seconds(10)

  private let context: BrokerContext
  private let resolver: PolicyResolver
  private let replication: ReplicationAccess
  private let router: ClientRouter
  private let catalog: TopicCatalog

  init(
    context: BrokerContext, resolver: PolicyResolver, replication: ReplicationAccess, router: ClientRouter,
    catalog: TopicCatalog
  ) {
    (self.context, self.resolver, self.replication) = (context, resolver, replication)
    (self.router, self.catalog) = (router, catalog)
  }

  /// Nil unless this region is a standby.
  func activeRegion(of namespace: NamespaceName) -> String? {
    resolver.home(of: namespace).region.flatMap { $0 == context.policies.localCluster ? nil : $0 }
  }

  /// A broker that has just started may not know yet that it is in a standby, and a standby may be about to take over.
  private func confirmedActiveRegion(of namespace: NamespaceName) async -> String? {
    if resolver.home(of: namespace).transition == nil {
      _ = await router.awaitClientAccess(to: namespace, for: .consumer)
    }
    return activeRegion(of: namespace)
  }

  package func partitions(of topic: TopicName, allowAutoCreation: Bool) async throws -> Int? {
    guard let region = await confirmedActiveRegion(of: topic.namespace) else { return nil }
    var query: LinkClientQuery = LinkClientQuery()
    (query.question, query.name, query.creates) = (.partitions, topic.description, allowAutoCreation)
    do {
      return try await ask(query, of: region, in: topic.namespace).map { try Self.partitions(in: $0, from: region) }
    } catch let error as BrokerError where error.kind == .notReady {
      // A topic without partitions never gets any.
      guard topic.isPersistent, try await catalog.exists(topic) else { throw error }
      return 0
    }
  }

  /// With shared IDs, applications would wait for a standby's stored positions, which no reader sees.
  func report<Report: Decodable>(of topic: TopicName, _ wish: WritableKeyPath<LinkClientQuery, Bool>) async throws
    -> Report?
  {
    guard topic.isPersistent, !topic.isSystemTopic, resolver.home(of: topic.namespace).series != nil else { return nil }
    guard activeRegion(of: topic.namespace) != nil, let region = await confirmedActiveRegion(of: topic.namespace) else {
      return nil
    }
    var query = LinkClientQuery()
    (query.question, query.name, query[keyPath: wish]) = (.partitions, topic.description, true)
    guard let reply = try await ask(query, of: region, in: topic.namespace) else { return nil }
    guard reply.hasReport else {
      throw BrokerError.notReady(
        "The active region \(region) did not report the message IDs of \(topic): ask it directly")
    }
    return try PolicyJSON.decode(Report.self, from: Array(reply.report), what: "answer of \(region)")
  }

  /// Clients allocate something for each partition, and a partition's name has at most six digits.
  static func partitions(in reply: LinkClientQueryReply, from region: String) throws -> Int {
    guard reply.partitions <= 1_000_000 else {
      throw BrokerError.notReady("The active region \(region) reported an invalid partition count: \(reply.partitions)")
    }
    return Int(reply.partitions)
  }

  /// - Parameter version: nil for the latest.
  package func schema(of topic: TopicName, version: Int64?) async throws -> SchemaRecord? {
    guard let region = await confirmedActiveRegion(of: topic.namespace) else { return nil }
    var query: LinkClientQuery = LinkClientQuery()
    (query.question, query.name) = (.schema, topic.description)
    if let version { query.version = version }
    do {
      if let reply = try await ask(query, of: region, in: topic.namespace) { return try SchemaRecord(reply.schema) }
      guard activeRegion(of: topic.namespace) != nil else { return nil }
      return try await (replication.replicatorFactory as? any RemoteSchemaReader)?
        .schema(of: topic, version: version, in: region)
    } catch let error as BrokerError where error.kind == .notReady || error.kind == .schemaNotFound {
      // A number that the regions have agreed on never changes its meaning.
      guard let version, let own = try await context.schemas.get(topic, version: version),
        try await context.schemas.isAgreed(own, of: topic, with: region)
      else { throw error }
      return own
    }
  }

  package func topics(of namespace: NamespaceName, mode: TopicListMode) async throws -> [String]? {
    try await topics(of: namespace, mode: mode, matching: nil)?.names
  }

  /// - Parameter known: an earlier answer, which is not transferred again.
  func topics(
    of namespace: NamespaceName, mode: TopicListMode, matching pattern: TopicPattern?, known: TopicList? = nil
  )
    async throws -> TopicList?
  {
    guard let region = await confirmedActiveRegion(of: namespace) else { return nil }
    var query: LinkClientQuery = LinkClientQuery()
    (query.question, query.name) = (.topics, namespace.description)
    (query.persistent, query.nonPersistent) = (mode != .nonPersistent, mode != .persistent)
    if let pattern { query.pattern = pattern.expression.text }
    if let known { query.knownHash = known.hash }
    guard let reply = try await ask(query, of: region, in: namespace) else { return nil }
    if reply.isUnchanged, let known { return known }
    // The active region's settings may not allow the pattern.
    let list: TopicList = TopicList(
      try reply.topics.filter {
        let topic: TopicName = try TopicName($0)
        return topic.namespace == namespace && pattern?.matches(topic) != false
      })
    guard list.encodedSize <= catalog.topicListLimit else { throw catalog.topicListTooLong(in: namespace) }
    return list
  }

  /// Nil if the region's release does not support the query, or if this region has taken over meanwhile.
  private func ask(_ query: LinkClientQuery, of region: String, in namespace: NamespaceName) async throws
    -> LinkClientQueryReply?
  {
    let reply: LinkClientQueryReply?
    do {
      reply = try await router.asking(region, about: namespace) { [context, replication] in
        try await withTimeout(Self.timeout, on: context.group.any()) {
          try await replication.routeIfSupported(query, to: region, in: namespace)
        }
      }
    } catch {
      throw BrokerError.notReady("Failed to ask the active region \(region) about \(query.name): \(error)")
    }
    guard let reply, reply.hasError else { return reply }
    throw (try? PolicyJSON.decode(BrokerError.self, from: Array(reply.error), what: "error"))
      ?? BrokerError.notReady("The active region \(region) refused a request about \(query.name)")
  }
}
