import Access
import Catalog
import FoundationEssentials
import PulsarWire
import Schemas
import Topics

/// The commands of a Pulsar cluster's replicator of `__change_events`, which has a ``ChangeEventFeed`` instead of a topic.
extension ClientSession {
  func openPolicyFeed(_ command: ProtoCommandProducer, from cluster: String, topic: TopicName) {
    let principal: Principal = identity.principal
    // Any client can claim a replicator's name. Without proof, it needs what the admin API demands for a policy.
    let permission: Permission = Permission(replicatorAdmission.proves(cluster) ? .replicate : .administer, topic)
    let feed: ChangeEventFeed = ChangeEventFeed(
      from: cluster, topic: topic, needing: permission, principal: principal, broker: broker)
    policyFeeds[command.producerID] = feed
    run(needing: permission) { () -> Data in
      try await self.broker.linkAdmission.requireAccepted(cluster, of: topic, broughtBy: principal)
      return command.hasSchema ? try await self.registerEventSchema(command.schema, of: topic) : Data()
    } then: { session, result in
      guard session.policyFeeds[command.producerID] === feed else { return }
      switch result {
      case .failure(let error):
        session.policyFeeds[command.producerID] = nil
        session.send(.error(command.requestID, error))
      case .success(let version):
        var success: ProtoCommandProducerSuccess = ProtoCommandProducerSuccess()
        (success.requestID, success.producerName) = (command.requestID, command.producerName)
        success.schemaVersion = version
        session.send(ProtoBaseCommand(success))
        session.broker.replication.reconcilePolicies(with: feed)
      }
    }
  }

  func closePolicyFeed(_ id: UInt64) {
    policyFeeds[id] = nil
    send(.closeProducer(id))
  }

  /// Answers the requests that would fail because the topic does not exist. Returns false for all other commands.
  func answerForChangeEvents(_ command: ProtoBaseCommand) -> Bool {
    switch command.type {
    case .getOrCreateSchema:
      let request: ProtoCommandGetOrCreateSchema = command.getOrCreateSchema
      guard let feed = policyFeeds.values.first(where: { $0.topic.description == request.topic }) else { return false }
      answer(request, for: feed)
      return true
    case .partitionedMetadata:
      // A replicator asks without auto-creation.
      let request: ProtoCommandPartitionedTopicMetadata = command.partitionMetadata
      guard request.hasMetadataAutoCreationEnabled, !request.metadataAutoCreationEnabled,
        (try? TopicName(request.topic))?.isChangeEvents == true
      else { return false }
      var response: ProtoCommandPartitionedTopicMetadataResponse = ProtoCommandPartitionedTopicMetadataResponse()
      (response.requestID, response.response, response.partitions) = (request.requestID, .success, 0)
      send(ProtoBaseCommand(response))
      return true
    default: return false
    }
  }

  private func answer(_ request: ProtoCommandGetOrCreateSchema, for feed: ChangeEventFeed) {
    run(needing: feed.permission) {
      try await self.registerEventSchema(request.schema, of: feed.topic)
    } then: { session, result in
      var response: ProtoCommandGetOrCreateSchemaResponse = ProtoCommandGetOrCreateSchemaResponse()
      response.requestID = request.requestID
      switch result.mapError(BrokerError.wrap) {
      case .success(let version): response.schemaVersion = version
      case .failure(let error): (response.errorCode, response.errorMessage) = (error.serverError, error.message)
      }
      session.send(ProtoBaseCommand(response))
    }
  }

  private func registerEventSchema(_ proto: ProtoSchema, of topic: TopicName) async throws -> Data {
    guard let schema = SchemaDefinition(proto) else { return Data() }
    return Data(try await broker.schemas.postSchema(schema, to: topic).versionBytes)
  }
}
