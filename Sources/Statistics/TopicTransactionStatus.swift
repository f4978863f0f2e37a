/// What transactions do to a topic.
public struct TopicTransactionStatus: Codable, Hashable, Sendable {
  /// What one undecided transaction has in the topic.
  public struct Part: Codable, Hashable, Sendable {
    /// Its first message; absent if it has sent none.
    public var startPosition: String?
    /// The subscriptions on which it has pending acknowledgements.
    public var acknowledgements: [Acknowledgement] = []

    /// A part without acknowledgements.
    public init(startPosition: String?) { self.startPosition = startPosition }
  }

  /// What one transaction has pending on one subscription.
  public struct Acknowledgement: Codable, Hashable, Sendable {
    /// The subscription's name.
    public var subscription: String
    /// Absent if it has acknowledged only individual messages.
    public var cumulativePosition: String?

    /// A value of its parts.
    public init(subscription: String, cumulativePosition: String?) {
      (self.subscription, self.cumulativePosition) = (subscription, cumulativePosition)
    }
  }

  /// The last entry that consumers can reach; absent in a sum of partitions.
  public var maxReadPosition: String?
  /// The ID of the transaction that consumers wait for; absent if there is none.
  public var heldBackBy: String?
  /// The age of that transaction's first message, or 0.
  public var heldBackSeconds: Double = 0
  /// Aborted and void transactions whose messages are still stored.
  public var storedAborted: Int = 0
  /// The undecided transactions by ID; present only on request.
  public var parts: [String: Part]?

  /// Nothing is held back.
  public init() {}

  /// The sum of two partitions, with the longer wait.
  func adding(_ other: TopicTransactionStatus) -> TopicTransactionStatus {
    var sum: TopicTransactionStatus = heldBackBy == nil || other.heldBackSeconds > heldBackSeconds ? other : self
    (sum.maxReadPosition, sum.parts, sum.storedAborted) = (nil, nil, storedAborted &+ other.storedAborted)
    return sum
  }
}
