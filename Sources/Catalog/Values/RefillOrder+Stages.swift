extension RefillOrder {
  /// What the target does before it accepts every replication stream.
  public enum Stage: String, Codable, Hashable, Sendable {
    /// The refill has created the namespace, and is copying its policies. No new stream is accepted.
    case creating
    /// Topics, schemas and subscriptions are being created. No new stream is accepted.
    case preparing
    /// New streams are accepted only for the target's own history and for lost regions.
    case history
  }

  package var isPreparing: Bool { stage == .creating || stage == .preparing }

  package func at(_ stage: Stage?) -> RefillOrder {
    var order: RefillOrder = self
    order.stage = stage
    return order
  }

  /// Whether only the sources can send the messages of this origin.
  package func isHistory(of origin: String) -> Bool {
    lostRegions.contains(origin) || purpose == .refill && origin == region
  }

  /// Whether a region must not trim a topic, because the target may have deleted its own copy.
  package func suspendsTrimming(of name: TopicName, in cluster: String) -> Bool {
    purpose == .refill && topic != nil && region != cluster && covers(name)
  }

  /// The command that continues the refill.
  package func command(in namespace: NamespaceName) -> String {
    "meridian replication refill \(topic ?? namespace.description) --region \(region)"
  }

  /// Why the namespace cannot have another order.
  package func conflict(in namespace: NamespaceName) -> String {
    guard purpose == .refill else {
      return
        "a forced failover of \(namespace) to \(region) is in progress: finish it, or run `meridian failover cancel`"
    }
    return "a refill of region \(region) is in progress: `\(command(in: namespace))` finishes it, and --cancel ends it"
  }
}
