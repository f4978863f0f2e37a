/// An operator's order to send a region the messages that their origins can no longer send. The target and its sources each
/// store the same order until the refill ends.
public struct RefillOrder: Codable, Hashable, Sendable {
  /// Why the messages are sent.
  public enum Purpose: String, Codable, Hashable, Sendable {
    /// The target has lost its data. It gets its own history too, and messages that no source has become gaps.
    case refill
    /// The target is about to take over from regions that may return, so no message is given up.
    case failover
  }

  /// Identifies the order. A repeated command keeps it.
  public var id: Int64
  /// Why the messages are sent.
  public var purpose: Purpose
  /// The target.
  public var region: String
  /// The regions that send. Each has a direct link to the target.
  public var sources: [String]
  /// The regions whose messages the sources send on their behalf.
  public var lostRegions: [String]
  /// The full name of the one topic or partition to restore; nil for the whole namespace.
  public var topic: String?
  /// Whether the target refuses producers until the order is removed.
  public var holdsProducers: Bool
  /// The limit for each broker of a source; 0 for none.
  public var bytesPerSecond: Int64
  /// Nil once the target accepts every stream. A source whose order has a stage keeps its log, but does not send yet.
  public var stage: Stage?
  /// Only in a request to the target: the incarnations of other regions that it records as refilled.
  public var inherited: [String: String]?
  /// The transactions that the target stores as void, although a source may show them.
  package var voidTransactions: TransactionRanges?
  /// Those that it shows, although a source hides them.
  package var committedTransactions: TransactionRanges?
  /// True if a copy is replaced although it has messages that cannot be replicated.
  package var abandonsUnsendable: Bool?

  /// An order of its parts.
  public init(
    id: Int64, purpose: Purpose = .refill, region: String, sources: [String], lostRegions: [String] = [],
    topic: String? = nil, holdsProducers: Bool = true, bytesPerSecond: Int64 = 0
  ) {
    (self.id, self.purpose, self.region, self.sources, self.lostRegions) = (id, purpose, region, sources, lostRegions)
    (self.topic, self.holdsProducers, self.bytesPerSecond) = (topic, holdsProducers, bytesPerSecond)
  }

  /// Whether the order applies to a topic or partition of its namespace.
  public func covers(_ name: TopicName) -> Bool {
    guard let topic else { return true }
    return (try? TopicName(topic)).map { $0 == name || $0 == name.partitionedTopic } ?? false
  }
}

extension RefillOrder: SelfChecking {
  package func check() throws(PolicyError) {
    func invalid(_ why: String) -> PolicyError { PolicyError(.preconditionFailed, "Invalid refill order: \(why)") }
    let all: [String] = [region] + sources + lostRegions
    guard !sources.isEmpty, all.count <= ReplicationQuorum.maximumRegions else {
      throw invalid("expected at least one source and at most \(ReplicationQuorum.maximumRegions) regions")
    }
    guard Set(all).count == all.count else { throw invalid("the target, the sources and the lost regions must differ") }
    guard id > 0 else { throw invalid("id must be positive") }
    guard bytesPerSecond >= 0 else { throw invalid("bytesPerSecond must not be negative") }
    if let topic, (try? TopicName(topic))?.isPersistent != true { throw invalid("topic must be a persistent topic") }
  }
}
