extension TopicName {
  private static let changeEventsName: String = "__change_events"
  private static let eventTopicNames: Set<String> = [
    changeEventsName, "__transaction_buffer_snapshot", "__transaction_buffer_snapshot_segments",
    "__transaction_buffer_snapshot_indexes",
  ]

  /// Whether Pulsar reserves this topic, or the topic of this partition, for its own use. Topic lists and pattern
  /// subscriptions leave such topics out. Any other name that starts with `__` is an ordinary topic.
  package var isSystemTopic: Bool {
    let name: String = partitionedTopic.localName
    if Self.eventTopicNames.contains(name) || name.hasSuffix("__transaction_pending_ack") { return true }
    return isPersistent && (name.hasPrefix("transaction_coordinator_assign") || name.hasPrefix("__transaction_log_"))
      && namespace.description == "pulsar/system"
  }

  /// Whether this is the topic whose partitions stand for the transaction coordinators, or one of those partitions.
  package var isCoordinatorAssignment: Bool {
    isSystemTopic && partitionedTopic.description == "persistent://pulsar/system/transaction_coordinator_assign"
  }

  /// Why a client may not publish here; nil if it may. Its messages would be hidden from lists and from verification.
  package var publishRefusal: BrokerError? {
    guard isSystemTopic else { return nil }
    return BrokerError(.notAllowed, "Cannot publish to \(self): the name is reserved for a system topic of Pulsar")
  }

  /// Whether this is the topic in which Pulsar keeps a namespace's topic policies, or a partition of it.
  package var isChangeEvents: Bool { isPersistent && partitionedTopic.localName == Self.changeEventsName }

  /// The topic in which Pulsar keeps the topic policies of `namespace`.
  package static func changeEvents(of namespace: NamespaceName) throws(BrokerError) -> TopicName {
    try TopicName(domain: .persistent, namespace: namespace, localName: changeEventsName)
  }
}
