import Access
import Catalog
import EventLoops
import LinkWire
import Schemas
import Topics

/// Sends schema histories and claims of version numbers to other regions, and answers theirs. Thread-safe.
final class SchemaExchange: SchemaPeers {
  /// A later case takes precedence over an earlier one.
  enum Outcome: Comparable, Sendable {
    /// No topic is replicated to the region.
    case unneeded
    case sent
    /// The region has refused a history, or does not support the message.
    case incomplete
  }

  private typealias History = (topic: TopicName, records: [SchemaRecord])

  private static let topicsPerMessage: Int = 250
  /// Of definitions. A message has at least one, whatever its size.
  private static let bytesPerMessage: Int = 128 << 10
  private static let claimTimeout: TimeAmount = .seconds(4)
  private static let announcementTimeout: TimeAmount = .seconds(2)

  private let context: BrokerContext
  private let resolver: PolicyResolver
  private let replication: ReplicationAccess
  private let homeExchange: HomeExchange
  private let linkAdmission: LinkAdmission

  init(
    context: BrokerContext, resolver: PolicyResolver, replication: ReplicationAccess, homeExchange: HomeExchange,
    linkAdmission: LinkAdmission
  ) {
    (self.context, self.resolver, self.replication) = (context, resolver, replication)
    (self.homeExchange, self.linkAdmission) = (homeExchange, linkAdmission)
  }

  var local: SchemaAuthor {
    SchemaAuthor(region: context.policies.localCluster, incarnation: context.configuration.incarnation)
  }

  func destinations(of topic: TopicName) -> [String] {
    guard replication.messenger != nil, !topic.isSystemTopic else { return [] }
    return context.policies.replicationPlan(of: topic.partitionedTopic)?.remoteClusters.sorted() ?? []
  }

  private func isPulsar(_ region: String, in namespace: NamespaceName) -> Bool {
    !replication.needsRelays(to: region, in: namespace) && homeExchange.isPulsar(region, replication.messenger)
  }

  // MARK: Asking

  func claim(_ version: Int64, of topic: TopicName, in region: String, incarnation: UInt64?) async -> Bool {
    // A region that numbers its versions by itself has no say, and its numbers are translated.
    guard !isPulsar(region, in: topic.namespace) else { return incarnation == nil }
    var message: LinkSchemaClaim = LinkSchemaClaim()
    (message.topic, message.version) = (topic.partitionedTopic.description, version)
    if let incarnation { message.incarnation = incarnation }
    do {
      let reply: LinkSchemaClaimReply? = try await withTimeout(Self.claimTimeout, on: context.group.any()) {
        [replication, message] in
        try await replication.routeIfSupported(message, to: region, in: topic.namespace)
      }
      return reply?.isGranted ?? (incarnation == nil)
    } catch {
      context.logger.debug(
        "failed to claim a schema version", metadata: ["topic": "\(topic)", "region": region, "reason": "\(error)"])
      return false
    }
  }

  func announce(_ topic: TopicName) async {
    _ = await destinations(of: topic).concurrentMap { [self] region in
      // The courier keeps sending to a region that does not answer now.
      try? await withTimeout(Self.announcementTimeout, on: context.group.any()) {
        try await self.send(topic, to: region)
      }
    }
  }

  func send(_ topic: TopicName, to region: String) async throws {
    guard !topic.isSystemTopic else { return }
    _ = try await send([topic.partitionedTopic], in: topic.namespace, to: region, isNeeded: true)
  }

  func deliver(_ topic: TopicName, to region: String) async throws -> SchemaDelivery {
    guard !isPulsar(region, in: topic.namespace), try replication.supports(.schemas, region, in: topic.namespace) else {
      return .unsupported
    }
    let refused: Set<TopicName> = try await offer(
      [topic.partitionedTopic], in: topic.namespace, to: region, isNeeded: true)
    return refused.isEmpty ? .saved : .refused
  }

  /// Sends the histories of all topics that are replicated to the region, without loading any topic.
  /// - Parameter isNeeded: whether the region also takes those of topics that it has deleted.
  func send(_ namespace: NamespaceName, to region: String, isNeeded: Bool) async throws -> Outcome {
    var (outcome, page): (Outcome, [TopicName]) = (.unneeded, [])
    repeat {
      page = try await context.schemas.topics(in: namespace, after: page.last)
      let topics: [TopicName] = page.filter { destinations(of: $0).contains(region) }
      outcome = max(outcome, try await send(topics, in: namespace, to: region, isNeeded: isNeeded))
    } while !page.isEmpty
    return outcome
  }

  func send(_ topics: [TopicName], in namespace: NamespaceName, to region: String, isNeeded: Bool) async throws
    -> Outcome
  {
    guard !topics.isEmpty, !isPulsar(region, in: namespace) else { return .unneeded }
    let unconfirmed: Set<TopicName> = try await offer(topics, in: namespace, to: region, isNeeded: isNeeded)
    return unconfirmed.isEmpty ? .sent : .incomplete
  }

  /// Returns the topics whose histories the region has not accepted.
  func offer(_ topics: [TopicName], in namespace: NamespaceName, to region: String, isNeeded: Bool) async throws
    -> Set<TopicName>
  {
    guard !topics.isEmpty, !isPulsar(region, in: namespace),
      try replication.supports(.schemas, region, in: namespace)
    else { return Set(topics) }
    // The region still has the versions of the topic that was deleted.
    let ready: [TopicName] = topics.filter { context.loader.deletions.cached($0)?.awaits(region) != true }
    var unconfirmed: Set<TopicName> = Set(topics).subtracting(ready)
    for start in stride(from: 0, to: ready.count, by: Self.topicsPerMessage) {
      let names: [TopicName] = Array(ready[start...].prefix(Self.topicsPerMessage))
      let sets: [SchemaSet] = try await names.concurrentMap(atOnce: 16) { try await self.context.schemas.stored($0) }
      let histories: [History] = zip(names, sets).map { ($0, $1.history) }.filter { !$0.1.isEmpty }
      let refused: Set<String> = try await deliver(histories, in: namespace, to: region, isNeeded: isNeeded)
      unconfirmed.formUnion(names.filter { refused.contains($0.description) })
    }
    return unconfirmed
  }

  /// Offers the histories, and then sends each definition that the region asks for, at most once.
  /// Returns the names of the topics that it has not accepted.
  private func deliver(_ histories: [History], in namespace: NamespaceName, to region: String, isNeeded: Bool)
    async throws -> Set<String>
  {
    var message: LinkSchemas = LinkSchemas()
    message.namespace = namespace.description
    message.topics = histories.map { topic, records in
      var offer: LinkSchemaOffer = LinkSchemaOffer()
      (offer.topic, offer.meanings) = (topic.description, records.map { LinkSchemaMeaning($0.meaning) })
      if !isNeeded { offer.changedAtMs = records.map(\.timestampMs).max() ?? 0 }
      return offer
    }
    var (unsent, refused): ([[SchemaRecord]], Set<String>) = (histories.map(\.records), [])
    while !message.topics.isEmpty {
      guard let reply = try await replication.routeIfSupported(message, to: region, in: namespace),
        reply.topics.count == message.topics.count
      else { return refused.union(message.topics.map(\.topic)) }
      var (next, bytes): ([(offer: LinkSchemaOffer, rest: [SchemaRecord])], Int) = ([], 0)
      for (index, answer) in reply.topics.enumerated() {
        var offer: LinkSchemaOffer = message.topics[index]
        let wanted: Set<SchemaSet.Meaning> = Set(try answer.wanted.map { try SchemaSet.Meaning($0) })
        var rest: ArraySlice<SchemaRecord> = unsent[index].filter { wanted.contains($0.meaning) }[...]
        if answer.hasRefusal || rest.count < wanted.count {
          refused.insert(offer.topic)
          context.logger.debug(
            "failed to replicate schemas", metadata: ["topic": offer.topic, "region": region, "reason": answer.refusal])
        }
        guard !rest.isEmpty else { continue }
        offer.records = []
        while bytes < Self.bytesPerMessage, let record = rest.popFirst().map({ LinkSchemaRecord($0) }) {
          offer.records.append(record)
          bytes += record.size
        }
        next.append((offer, Array(rest)))
      }
      (message.topics, unsent) = (next.map(\.offer), next.map(\.rest))
    }
    return refused
  }

  // MARK: Answering

  func receive(_ message: LinkSchemas, from sender: LinkSender) async throws -> LinkSchemasReply {
    guard message.topics.count <= Self.topicsPerMessage else {
      throw BrokerError.badRequest(
        "Too many topics (\(message.topics.count)): expected at most \(Self.topicsPerMessage)")
    }
    let namespace: NamespaceName = try NamespaceName(message.namespace)
    var reply: LinkSchemasReply = LinkSchemasReply()
    reply.topics = try await message.topics.concurrentMap(atOnce: 16) { offer in
      var answer: LinkSchemaAnswer = LinkSchemaAnswer()
      do {
        let merge: SchemaSet.Merge = try await self.merge(offer, in: namespace, from: sender)
        answer.wanted = merge.wanted.map { LinkSchemaMeaning($0) }
        if let refusal = merge.refusal { answer.refusal = refusal }
      } catch let error as BrokerError {
        answer.refusal = error.message
      }
      return answer
    }
    return reply
  }

  private func merge(_ offer: LinkSchemaOffer, in namespace: NamespaceName, from sender: LinkSender) async throws
    -> SchemaSet.Merge
  {
    let topic: TopicName = try TopicName(offer.topic)
    guard topic.namespace == namespace else { throw BrokerError.badRequest("Topic \(topic) is not in \(namespace)") }
    try await admit(sender, to: topic)
    try await linkAdmission.requireNoPendingDeletion(of: topic, in: sender.region)
    let policies: EffectivePolicies = try await resolver.effectivePolicies(topic, resolver.namespacePolicies(namespace))
    return try await context.schemas.merge(
      offer.meanings.map { try SchemaSet.Meaning($0) }, offer.records.map { try SchemaRecord($0) }, into: topic,
      changedAtMs: offer.hasChangedAtMs ? offer.changedAtMs : nil, strategy: policies.schemaCompatibility,
      from: sender.region, isProtected: policies.protectionMs != nil)
  }

  func receive(_ message: LinkSchemaClaim, from sender: LinkSender) async throws -> LinkSchemaClaimReply {
    let topic: TopicName = try TopicName(message.topic)
    guard SchemaNumbering.valid.contains(message.version) else {
      throw BrokerError.badRequest("Invalid schema version \(message.version): expected 0 to 2^62")
    }
    try await admit(sender, to: topic)
    var reply: LinkSchemaClaimReply = LinkSchemaClaimReply()
    guard context.loader.deletions.cached(topic)?.awaits(sender.region) != true else { return reply }
    // An earlier incarnation may have used the number without telling anyone.
    guard !message.hasIncarnation || message.incarnation == local.incarnation else { return reply }
    // So may this one, before a restore.
    if message.hasIncarnation, try await context.schemas.replacement(for: message.version, of: topic) != nil {
      return reply
    }
    reply.isGranted = try await context.schemas.grant(
      message.version, of: topic, to: SchemaAuthor(region: sender.region, incarnation: sender.incarnation))
    if !reply.isGranted, destinations(of: topic).contains(sender.region) { try await send(topic, to: sender.region) }
    return reply
  }

  private func admit(_ sender: LinkSender, to topic: TopicName) async throws {
    try context.configuration.doorkeeper.require(
      Permission(.replicate, topic), of: sender.principal, by: context.policies)
    try await linkAdmission.requireAccepted(sender.region, of: topic, broughtBy: sender.principal)
    try resolver.requireNotBeingDeleted(topic)
  }
}
