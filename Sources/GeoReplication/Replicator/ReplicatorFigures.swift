import Bytes
import EventLoops
import Statistics
import Catalog

/// What a replicator counts and remembers for its reports; nothing depends on it.
struct ReplicatorFigures {
  /// What keeps entries that wait from being sent.
  enum Limiter: Sendable {
    case none, window, connection, source, dispatchRate, refillRate
  }

  /// What the remote acknowledged.
  private(set) var sent = RateMeter()
  /// The same without the records of transactions; nil until there was one.
  @Rare private var withoutRecords: RateMeter?
  /// What entered the topic in this region.
  var entered = RateMeter()
  /// The log's counters when they were last looked at.
  var enteredBefore: (messages: UInt64, bytes: UInt64)?
  var limiter = Limiter.none
  var lastFailure = ""

  var sentMessages: RateMeter { withoutRecords ?? sent }

  mutating func noteSent(
    messages: Int, bytes: Int, including records: (count: Int, bytes: Int) = (0, 0), now: NIODeadline
  ) {
    if records.count > 0, withoutRecords == nil { withoutRecords = sent }
    sent.record(messages: messages, bytes: bytes, now: now)
    // Changing a `@Rare` property in place allocates, even if it is nil.
    guard withoutRecords != nil else { return }
    withoutRecords?.record(messages: messages - records.count, bytes: bytes - records.bytes, now: now)
  }
}

/// What a replicator looks like at one moment, for those on other threads.
struct ReplicatorSample: Sendable {
  var topic: TopicName
  var phase: ReplicatorPhase
  var reason: String
  /// `nil` while not known.
  var lag: LagState.Figures?
  /// Whether `lag` is nil because of a wrong clock.
  var isAgeUnknown: Bool = false
  var inFlightBytes: Int
  var windowBytes: Int
  var limiter: ReplicatorFigures.Limiter
  /// Whether it cannot go on although the link stands.
  var isBlocked: Bool
  var resent: Int
  var gaps: ReplicationGaps
  var sentMessagesPerSecond: Double
  var sentBytesPerSecond: Double
  var enteredMessagesPerSecond: Double
  var enteredBytesPerSecond: Double
  /// The bandwidth limit that holds it back, if any.
  var bandwidthLimit: String?
  /// The relays that the messages pass, in order; empty on the direct link.
  var via: [String] = []
  /// Whether a pause holds back a backlog.
  var isPaused: Bool = false
  /// The number of topics that it stands for. Parked topics are summed under the name of their worst.
  var topics: Int = 1
}

extension ReplicatorSample {
  /// What is known of a topic that was closed and is to be loaded again.
  ///
  /// - Parameter lag: what waited in it, until now; `nil` if that was not known.
  init(absent topic: TopicName, lag: LagState.Figures?) {
    self.init(
      topic: topic, phase: .stopped, reason: "the topic is being reloaded", lag: lag, inFlightBytes: 0,
      windowBytes: 0, limiter: .none, isBlocked: false, resent: 0, gaps: ReplicationGaps(), sentMessagesPerSecond: 0,
      sentBytesPerSecond: 0, enteredMessagesPerSecond: 0, enteredBytesPerSecond: 0)
  }
}
