import Schemas
import Access
import Catalog
import EventLoops
import PulsarWire

/// What a topic does not take, whatever it has stored.
extension Topic {
  @inline(__always)
  func refusal(of send: PublishRun.Send, in run: PublishRun, isOfClient: Bool) -> BrokerError? {
    if lifecycle.isTerminated { return BrokerError(.topicTerminated, "Topic \(name) was already terminated") }
    switch state {
    case .open: break
    case .recovering, .closed:
      return BrokerError(.notReady, "Topic \(name) is temporarily not accepting messages: reconnect")
    }
    if let refusal = EntryRules(sharedPolicies).refusal(of: send, in: run, isOfClient: isOfClient) { return refusal }
    if !isOfClient { return fence?.refusal(ofReplicated: send, in: run) }
    if send.hasReplicateTo || sharedPolicies.value.plan.lacksPath, !sharedPolicies.value.plan.indirectClusters.isEmpty,
      let refusal = sharedPolicies.value.plan.pathRefusal(replicateTo: run.metadata(of: send).replicateTo)
    {
      return refusal
    }
    return !send.isPlain ? refusal(ofClients: run.metadata(of: send)) : nil
  }

  /// Checks the delivery delay and the schema version of a client's message.
  private func refusal(ofClients metadata: MessageMetadataView) -> BrokerError? {
    if sharedPolicies.value.maxDeliveryDelayMs > 0, let due = metadata.deliverAtTimeMs,
      // Clients say both: whatever they are, the difference must not overflow.
      Double(due) - Double(metadata.publishTimeMs) > Double(policies.maxDeliveryDelayMs)
    {
      return BrokerError(
        .notAllowed, "Exceeds max allowed delivery delay of \(policies.maxDeliveryDelayMs) milliseconds")
    }
    guard metadata.hasSchemaVersion, let version = metadata.schemaVersion else { return nil }
    guard let number = SchemaRecord.version(of: version.readableBytesView) else {
      return unknownSchema("of \(version.readableBytes) bytes")
    }
    guard let exists = schemas.hasVersion(number, of: schemaPrefix) else {
      // If they cannot be read, the next message asks again.
      Task(on: eventLoop) { [schemas, name] in _ = try? await schemas.versions(name) }
      return BrokerError(.notReady, "The schemas of topic \(name) are still loading: send the message again")
    }
    return exists ? nil : unknownSchema("\(number)")
  }

  private func unknownSchema(_ version: String) -> BrokerError {
    BrokerError(
      .notAllowed,
      "The message uses schema version \(version), which topic \(name) does not have: register the schema first")
  }

  /// Counts what is taken for a duplicate, and says so when it can hardly be one.
  func noteDuplicate(
    of cluster: String, _ position: OriginPosition, publishedAtMs: Int64, messages: Int
  ) {
    let isSuspect = inbound.noteDuplicate(
      of: cluster, publishedAtMs: publishedAtMs, messages: messages, loadedAtMs: createdAtMs)
    guard isSuspect else { return }
    logger.warning(
      """
      messages from a Pulsar cluster are being dropped as duplicates, although they are newer than all \
      earlier messages from that cluster; if that cluster was rebuilt, disable and re-enable deduplication on \
      the namespace, then have the cluster resend from the beginning
      """,
      metadata: [
        "cluster": "\(cluster)", "position": "\(position)",
        "known": "\(progress.judge.origins.watermark(OriginKey(region: cluster, incarnation: 0)))",
      ])
  }
}
