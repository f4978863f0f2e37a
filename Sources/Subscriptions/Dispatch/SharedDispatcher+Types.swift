import TopicLog

extension SharedDispatcher {
  package enum Kind: Sendable, Equatable {
    case shared
    case keyShared
  }

  package struct Limits: Sendable {
    package var maxUnackedMessagesPerConsumer = 50_000
    package var maxUnackedMessagesPerSubscription = 200_000
    var maxDelayedEntries = 1_000_000
    package var delayedDeliveryEnabled = true
    var lookAheadPerSubscription = 20_000
    var lookAheadPerConsumer = 2_000
    var hashPointsPerConsumer = 100
    /// The length of a Shared replay queue at which due entries stay among the delayed ones.
    var maxReplayForDueEntries: Int = 10_000

    /// 0 is no limit.
    static func isReached(_ limit: Int, by count: Int) -> Bool { limit > 0 && count >= limit }
  }

  struct Member: Sendable {
    let key: ConsumerKey
    let name: String
    let priorityLevel: Int
    var permits = 0
    /// Messages delivered and not acknowledged.
    var unacked = 0
    /// Holds too many unacknowledged messages.
    var isBlocked = false
    var isWritable = true

    var canTake: Bool { hasRoom && !isBlocked }
    /// Whether it would take something if it did not hold too much.
    var hasRoom: Bool { permits > 0 && isWritable }
  }

  /// An entry that a consumer has.
  struct Pending: Sendable, Equatable {
    var consumer: ConsumerKey
    var messages: Int32
    var redeliveryCount: UInt32
    var keyHash: UInt16
  }

  /// Which consumer has entries of a key, and how many.
  struct KeyHolder: Sendable {
    var consumer: ConsumerKey
    var entries: Int
  }

  /// Keys that a consumer still has messages of, though they belong to another one now.
  func drainingHashes() -> [(hash: UInt16, consumer: ConsumerKey, entries: Int)] {
    keyHolders.compactMap { hash, holder in
      assignment.owner(hash) == holder.consumer ? nil : (hash, holder.consumer, holder.entries)
    }
  }
}
