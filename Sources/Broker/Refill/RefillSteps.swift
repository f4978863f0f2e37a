import Catalog
import Failover
import FoundationEssentials
import PulsarWire
import Schemas
import Telemetry
import Topics

/// Carries out the steps of a refill at the owner of each topic. Thread-safe.
final class RefillSteps: Sendable {
  private let context: BrokerContext
  private let resolver: PolicyResolver
  private let peers: PeerClient
  private let topics: TopicProvider
  private let creator: TopicCreator
  private let deleter: TopicDeleter

  init(
    context: BrokerContext, resolver: PolicyResolver, peers: PeerClient, topics: TopicProvider, creator: TopicCreator,
    deleter: TopicDeleter
  ) {
    (self.context, self.resolver, self.peers) = (context, resolver, peers)
    (self.topics, self.creator, self.deleter) = (topics, creator, deleter)
  }

  func performRefill(_ step: RefillStep) async throws -> RefillAnswer {
    let name: TopicName = step.topic
    if let answer: RefillAnswer = try await peers.askOwner(of: name, .refill(action: step.action)) { return answer }
    var answer: RefillAnswer = RefillAnswer()
    let saved: SavedSubscriptions = SavedSubscriptions(of: name, in: context.metadata)
    switch step.action {
    case .describe(let target): answer.topic = try await describe(name, for: target)
    case .progress(let id, let end):
      return try await topicIfPresent(name)?.refillProgress(of: id, through: end) ?? answer
    case .drain(let id): return try await topicIfPresent(name)?.drainForRefill(id) ?? answer
    case .discard(let id):
      let order: RefillOrder = try await requirePreparation(id, of: name)
      guard order.topic != nil else { throw BrokerError.badRequest("Only the refill of one topic can replace a copy") }
      try await context.policies.requireUnprotected(name.namespace, to: "replace topic \(name)")
      guard try await topicIfPresent(name)?.drainForRefill(id).isDone != false else {
        throw BrokerError.notReady("The copy has messages that are not replicated yet")
      }
      try await saved.add(topicIfPresent(name)?.describeForRefill().subscriptions ?? [])
      try await deleter.removeTopic(name)
      context.logger.warning("deleted a topic in order to refill it", metadata: ["topic": "\(name)"])
    case .savedSubscriptions: answer.subscriptions = try await saved.all()
    case .create(let id, let partitions, let versions, let replacesSchemas):
      let order: RefillOrder = try await requirePreparation(id, of: name)
      let records: [SchemaRecord] = try versions.enumerated().map {
        try SchemaRecord($1, version: $1.version ?? Int64($0))
      }
      if replacesSchemas, !versions.isEmpty {
        try await context.policies.requireUnprotected(name.namespace, to: "replace the schemas of \(name)")
        try await context.schemas.remove(name)
      }
      let policies: EffectivePolicies = try await resolver.effectivePolicies(
        name, resolver.namespacePolicies(name.namespace))
      let merge: SchemaSet.Merge = try await context.schemas.merge(
        records.map(\.meaning), records, into: name, changedAtMs: nil, strategy: policies.schemaCompatibility,
        isProtected: policies.protectionMs != nil)
      answer.note = merge.refusal.map { "its schemas were not restored, because it already has others: \($0)" }
      try await create(name, partitions: partitions)
      for part in partitions > 0 ? (0..<partitions).map({ name.partition($0) }) : [name] where order.covers(part) {
        // A copy with new messages cannot take its history back.
        guard try await context.metadata.get(LocalDeletions.key(part)) != nil,
          try await performRefill(RefillStep(part, .describe(target: context.policies.localCluster))).topic?
            .localMessages ?? 0 == 0
        else { continue }
        try await LocalDeletions.forget(part, in: context.metadata)
      }
    case .subscribe(let id, let subscription, let region):
      let order: RefillOrder = try await requirePreparation(id, of: name)
      try TextLimits.check(subscription.name, "subscription name")
      try TextLimits.check(subscription.properties, "subscription properties")
      answer.note = try await topics.existingTopic(name).restore(subscription, from: region)
      if order.topic != nil { try await saved.remove(subscription.name) }
    case .examine(let question, let position):
      answer.evidence = try await topicIfPresent(name).map(TopicVerdicts.init)?.examine(question, after: position)
    case .hide(let id, let transactions):
      try await requirePreparation(id, of: name, mustCover: false)
      try await topicIfPresent(name).map(TopicVerdicts.init)?.hide(transactions)
    case .keepInputs(let id, let inputs, let region):
      try await requirePreparation(id, of: name)
      try await TopicVerdicts(topics.existingTopic(name)).keep(inputs, reportedBy: region)
    }
    return answer
  }

  private func create(_ name: TopicName, partitions: Int) async throws {
    guard partitions > 0 else {
      guard try await resolver.partitionedMetadata(of: name) == nil else {
        throw BrokerError(.conflict, "The topic is partitioned here, but not in the source: delete it here first")
      }
      return try await topics.open(name)
    }
    try await creator.prepareForPeer(name.partition(partitions - 1), atLeast: nil)
    try await creator.createMissingPartitions(of: name)
  }

  private func describe(_ name: TopicName, for target: String) async throws -> RefillTopic? {
    guard var copy = try await topicIfPresent(name)?.describeForRefill() else { return nil }
    if let index = name.partition {
      copy.partitions = try await resolver.partitionedMetadata(around: name)?.partitions ?? index + 1
    }
    let regions: [String] = try await context.policies.topicPolicies(for: name).effective.replicationClusters ?? []
    copy.excludesTarget = name.isSystemTopic || !regions.isEmpty && !regions.contains(target)
    copy.schemas = try await context.schemas.stored(name).history.map {
      var schema: RefillTopic.Schema = RefillTopic.Schema(
        type: $0.schema.type.rawValue, data: Data($0.schema.data).base64EncodedString(),
        properties: $0.schema.properties, timestampMs: $0.timestampMs, isDeleted: $0.isDeleted)
      (schema.version, schema.authorRegion) = ($0.version, $0.author?.region)
      schema.authorIncarnation = $0.author?.incarnation
      return schema
    }
    return copy
  }

  private func topicIfPresent(_ name: TopicName) async throws -> Topic? {
    guard !context.policies.isBeingDeleted(name) else { return nil }
    do { return try await topics.existingTopic(name) } catch let error as BrokerError where error.kind == .topicNotFound
    {
      return nil
    }
  }

  @discardableResult
  private func requirePreparation(_ id: Int64, of name: TopicName, mustCover: Bool = true) async throws -> RefillOrder {
    guard let order = try await context.policies.policies(for: name.namespace).refill, order.id == id,
      order.isPreparing,
      order.region == context.policies.localCluster,
      try !mustCover || order.covers(name) || order.topic.map({ try TopicName($0).partitionedTopic }) == name
    else { throw BrokerError(.preconditionFailed, "Refill order \(id) is not preparing topic \(name)") }
    return order
  }
}

extension SchemaRecord {
  fileprivate init(_ copy: RefillTopic.Schema, version: Int64) throws(BrokerError) {
    guard SchemaNumbering.valid.contains(version), let type = ProtoSchema.TypeEnum(rawValue: copy.type),
      let data = Data(base64Encoded: copy.data)
    else {
      throw .badRequest("Invalid schema version \(version): expected 0 to 2^62, a known type and data in Base64")
    }
    self.init(
      version: version, schema: SchemaDefinition(type: type, data: Array(data), properties: copy.properties),
      timestampMs: copy.timestampMs, isDeleted: copy.isDeleted)
    author = copy.authorRegion.map { SchemaAuthor(region: $0, incarnation: copy.authorIncarnation ?? 0) }
  }
}
