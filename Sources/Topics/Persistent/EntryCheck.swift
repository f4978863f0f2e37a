import Access
import Catalog
import EventLoops
import PulsarWire
import Schemas
import TopicLog

/// The part of a topic that refuses entries, whatever the topic has stored. On the topic's loop.
struct EntryCheck: Sendable {
  struct State {
    fileprivate var schemaPrefix: String?
  }

  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  @inline(__always)
  func refusal(of send: PublishRun.Send, in run: PublishRun, from producer: TopicProducer, isOfClient: Bool)
    -> BrokerError?
  {
    if topic.lifecycle.isTerminated, isOfClient || !reopensLog(for: send, in: run) {
      return BrokerError(.topicTerminated, "Topic \(topic.name) was already terminated")
    }
    switch topic.state {
    case .open: break
    case .recovering, .closed:
      return BrokerError(.notReady, "Topic \(topic.name) is temporarily not accepting messages: reconnect")
    }
    if let refusal = EntryRules(topic.sharedPolicies).refusal(of: send, in: run, isOfClient: isOfClient) {
      return refusal
    }
    if !isOfClient { return topic.fence?.refusal(ofReplicated: send, in: run) }
    if send.hasReplicateTo || topic.sharedPolicies.value.plan.lacksPath,
      !topic.sharedPolicies.value.plan.indirectClusters.isEmpty,
      let refusal = topic.sharedPolicies.value.plan.pathRefusal(replicateTo: run.metadata(of: send).replicateTo)
    {
      return refusal
    }
    return !send.isPlain ? refusal(ofClients: run.metadata(of: send), from: producer) : nil
  }

  /// Whether a terminated topic stores this entry of another region.
  @inline(never)
  private func reopensLog(for send: PublishRun.Send, in run: PublishRun) -> Bool {
    guard topic.fence?.home.region != nil else {
      // Transactions can still acknowledge the messages of a terminated topic. Their desk reopens the log.
      return send.isTransactional && !send.isPlain && run.metadata(of: send).facts.markerType != nil
    }
    // Termination is not replicated, and a copy that refused the active region's messages could not take over.
    topic.log.resumeAfterTermination()
    return true
  }

  /// Checks the delivery delay and the schema version of a client's message.
  private func refusal(ofClients metadata: MessageMetadataView, from producer: TopicProducer) -> BrokerError? {
    if topic.sharedPolicies.value.maxDeliveryDelayMs > 0, let due = metadata.deliverAtTimeMs,
      // Clients say both: whatever they are, the difference must not overflow.
      Double(due) - Double(metadata.publishTimeMs) > Double(topic.policies.maxDeliveryDelayMs)
    {
      return BrokerError(
        .notAllowed, "Exceeds max allowed delivery delay of \(topic.policies.maxDeliveryDelayMs) milliseconds")
    }
    guard metadata.hasSchemaVersion, let version = metadata.schemaVersion else { return nil }
    guard let number = SchemaRecord.version(of: version.readableBytesView) else {
      return unknownSchema("of \(version.readableBytes) bytes")
    }
    guard let status = topic.services.schemas.index.status(of: number, in: schemaPrefix) else {
      Task(on: topic.eventLoop) { [schemas = topic.services.schemas, name = topic.name] in
        // If they cannot be read, the next message asks again.
        _ = try? await schemas.versions(name)
      }
      return BrokerError(.notReady, "The schemas of topic \(topic.name) are still loading: send the message again")
    }
    switch status {
    case .unique: return nil
    case .unknown: return unknownSchema("\(number)")
    case .ambiguous(let alias):
      guard number != producer.schemaVersion, mayHaveMoved(producer, declaring: alias) else { return nil }
      return .ambiguousSchema(number, of: topic.name)
    }
  }

  /// Whether the producer may have got a number from another region, whose local meaning has this alias.
  private func mayHaveMoved(_ producer: TopicProducer, declaring alias: Int64) -> Bool {
    guard producer.spec.epoch > 0 else { return false }
    guard topic.policies.failoverEpoch == 0 else { return true }
    // A generated name starts with the region that the producer first connected to.
    return producer.spec.isNameChosen
      ? producer.schemaVersion != alias : !producer.name.hasPrefix("\(topic.localCluster)-")
  }

  private func unknownSchema(_ version: String) -> BrokerError {
    BrokerError(
      .notAllowed,
      "The message uses schema version \(version), which topic \(topic.name) does not have: register the schema first"
        + (topic.policies.failoverEpoch > 0 ? ", or send the message again if the version is from a lost region" : ""))
  }

  /// The topic as the registry names it.
  private var schemaPrefix: String {
    if let known = topic.entryCheckState.schemaPrefix { return known }
    let prefix: String = topic.services.schemas.prefix(topic.name)
    topic.entryCheckState.schemaPrefix = prefix
    return prefix
  }
}
