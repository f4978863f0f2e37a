import Access
import Catalog
import FoundationEssentials
import LinkWire
import Schemas

/// Answers the ``ClientQueries`` of a standby, as if its client had asked here.
struct ClientQueryReceiver: Sendable {
  let broker: Broker

  func receive(_ query: LinkClientQuery, from sender: LinkSender) async throws -> LinkClientQueryReply {
    let namespace: NamespaceName =
      query.question == .topics ? try NamespaceName(query.name) : try TopicName(query.name).namespace
    var mayCreate: Bool = true
    do { try broker.linkAdmission.requireReplicator(sender, into: namespace) } catch {
      // The receiver of one-way replication may not write here, but it gets the topics anyway.
      guard sender.relayedFor == nil, broker.resolver.destinations(of: namespace).contains(sender.region) else {
        throw error
      }
      mayCreate = false
    }
    // A rebuilt region lacks the topics. It is closed, or has no failover record.
    guard broker.resolver.home(of: namespace).epoch > 0, broker.queries.activeRegion(of: namespace) == nil,
      !broker.router.isClosed(for: namespace)
    else {
      throw BrokerError.notReady("Namespace \(namespace) is not active in region \(broker.policies.localCluster)")
    }
    do {
      return try await answer(query, in: namespace, mayCreate: mayCreate)
    } catch let error as BrokerError {
      var reply: LinkClientQueryReply = LinkClientQueryReply()
      reply.error = Data(try PolicyJSON.encode(error))
      return reply
    }
  }

  private func answer(_ query: LinkClientQuery, in namespace: NamespaceName, mayCreate: Bool) async throws
    -> LinkClientQueryReply
  {
    var reply: LinkClientQueryReply = LinkClientQueryReply()
    switch query.question {
    case .partitions where query.wantsInternalStats:
      if let stats = try await SharedIDReports(broker).ownInternalStats(of: TopicName(query.name)) {
        reply.report = Data(try PolicyJSON.encode(stats))
      }
    case .partitions where query.wantsLastID:
      if let id = try await SharedIDReports(broker).ownLastID(of: TopicName(query.name)) {
        reply.report = Data(try PolicyJSON.encode(id))
      }
    case .partitions:
      // Only a partitioned topic is created by this request. The client creates any other with its own permissions.
      let automatic: Int = try await broker.resolver.autoCreation(broker.resolver.namespacePolicies(namespace))
        .partitions
      let count: Int = try await broker.creator.partitions(
        of: TopicName(query.name), allowAutoCreation: query.creates && (mayCreate || automatic == 0))
      reply.partitions = UInt32(clamping: count)
    case .schema:
      reply.schema = LinkSchemaRecord(
        try await broker.schemas.shownSchema(of: TopicName(query.name), version: query.hasVersion ? query.version : nil)
      )
    case .topics:
      let mode: TopicListMode = !query.nonPersistent ? .persistent : query.persistent ? .all : .nonPersistent
      let pattern: TopicPattern? = query.hasPattern ? try? TopicPattern(query.pattern, broker.configuration) : nil
      let list: TopicList = try await broker.catalog.topicList(of: namespace, mode: mode, matching: pattern)
      reply.isUnchanged = list.hash == query.knownHash
      if !reply.isUnchanged { reply.topics = list.names }
    }
    return reply
  }
}
