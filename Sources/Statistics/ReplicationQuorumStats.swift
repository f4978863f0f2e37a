/// The state of a topic's replication quorum.
public struct ReplicationQuorumStats: Codable, Hashable, Sendable {
  /// The regions that must store a message, including the local one.
  public var regions: Int
  /// The lag at which receipts are held, in milliseconds; 0 if every receipt waits.
  public var maxLagMs: Int64
  /// False while the topic is catching up on a backlog from before the policy was set or tightened.
  public var isInForce: Bool = false
  /// Entries whose receipts are held. A batch is one entry.
  public var heldReceipts: Int = 0
  /// How long the oldest of them has waited.
  public var heldSeconds: Double = 0
  /// Whether producers are refused, because too many receipts are held or the topic has too few regions.
  public var refusesProducers: Bool = false
  /// Entries that can never reach the quorum and got an error, since the topic was loaded.
  public var failedReceipts: Int64 = 0
  /// The regions that the topic is waiting for, in order.
  public var waitingFor: [String] = []
  /// Why receipts are held, producers are refused or the quorum is not in force; absent otherwise.
  public var reason: String?

  /// A quorum that is not in force and holds nothing.
  public init(regions: Int, maxLagMs: Int64) {
    self.regions = regions
    self.maxLagMs = maxLagMs
  }

  /// Whether producers wait for longer than a healthy link explains.
  public var isHoldingProducers: Bool { refusesProducers || heldSeconds >= 1 }

  /// The state of two topics or partitions together, with the reason of the one that is worse off.
  public func adding(_ other: ReplicationQuorumStats) -> ReplicationQuorumStats {
    var sum = other.severity > severity ? other : self
    sum.isInForce = isInForce && other.isInForce
    sum.heldReceipts = heldReceipts &+ other.heldReceipts
    sum.heldSeconds = max(heldSeconds, other.heldSeconds)
    sum.failedReceipts = failedReceipts &+ other.failedReceipts
    sum.waitingFor = Set(waitingFor + other.waitingFor).sorted()
    return sum
  }

  private var severity: (Int, Double) {
    (refusesProducers ? 3 : isHoldingProducers ? 2 : isInForce ? 0 : 1, heldSeconds)
  }
}
