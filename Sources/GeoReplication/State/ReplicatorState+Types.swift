import Statistics
import EventLoops
import TopicLog

extension ReplicatorState {
  /// Timings of the machine.
  public struct Configuration: Sendable {
    /// First pause after a failure.
    public var backoffInitial: TimeAmount
    /// Longest pause.
    public var backoffMaximum: TimeAmount
    /// A stream with entries under way but no acknowledgement for so long is opened anew.
    public var stallTimeout: TimeAmount
    /// Bounds of the bytes under way.
    public var window: LinkWindow.Bounds

    /// Timings with their defaults.
    public init(
      backoffInitial: TimeAmount = .milliseconds(100), backoffMaximum: TimeAmount = .seconds(10),
      stallTimeout: TimeAmount = .seconds(30),
      window: LinkWindow.Bounds = .init(minimum: 4 << 20, maximum: 128 << 20)
    ) {
      self.backoffInitial = backoffInitial
      self.backoffMaximum = backoffMaximum
      self.stallTimeout = stallTimeout
      self.window = window
    }
  }

  /// What the machine needs to know of an entry that was read.
  public struct EntryFacts: Sendable, Equatable {
    /// Where it is in the local log.
    public var position: Position
    /// Bytes that it takes on the wire.
    public var bytes: Int
    /// Messages in it.
    public var messages: Int
    /// When the local broker stored it, in milliseconds since 1970.
    public var storedAtMs: Int64
    /// Messages that entered the topic in this region up to and including this entry.
    public var localMessages: UInt64
    /// Bytes that entered the topic in this region up to and including this entry.
    public var localBytes: UInt64
    /// Whether it is sent with the ID of its transaction.
    var keepsTransaction: Bool = false
    /// Whether it is a record of a transaction, which counts as one message in the lag.
    var isRecord: Bool = false

    /// The facts of one entry.
    public init(
      position: Position, bytes: Int, messages: Int, storedAtMs: Int64, localMessages: UInt64, localBytes: UInt64
    ) {
      self.position = position
      self.bytes = bytes
      self.messages = messages
      self.storedAtMs = storedAtMs
      self.localMessages = localMessages
      self.localBytes = localBytes
    }
  }

  /// What the carrier of the machine has to do.
  public enum Action: Sendable, Equatable {
    /// Open a stream to the remote; its result comes back with this epoch. A newer epoch replaces an older one there.
    case openStream(epoch: UInt64)
    /// End the stream of that epoch.
    case closeStream(epoch: UInt64)
    /// Move the cursor: everything up to there is stored remotely or need not be.
    case markDelete(Position)
    /// Call ``retry(now:)`` after so long (the carrier adds jitter).
    case retry(after: TimeAmount)
    /// Ask for more to read: see ``nextRead(available:)``.
    case read
    /// Move the cursor back: what is behind the position goes again, and must not be trimmed before.
    case rewind(Position)
    /// The remote will never get the entries after `from` up to `through`, at most: log the gap and save it with the cursor.
    case gap(from: Position, through: Position, reason: ReplicationGap.Reason)
    /// Send the gap records to the remote, and call ``gapsReported(epoch:)`` when it has stored them.
    case reportGaps(epoch: UInt64)
  }

  /// What a remote is owed that had entries of the topic and has none now.
  public enum Owed: Sendable, Equatable {
    /// Everything that the log still has, as the remote was set up anew. `isWhole`: nothing of this region was ever trimmed.
    case history(isWhole: Bool)
    /// The entries after this one, and all that it had not received. It lacks the earlier ones for that reason.
    case entries(after: Position, ReplicationGap.Reason = .startsAtLatest)
    /// What it had not received before, and no more, for that reason.
    case backlog(ReplicationGap.Reason)
  }

  /// An entry that was sent and is not acknowledged.
  struct InFlight: Sendable {
    var facts: EntryFacts
    /// When it was stored, by the loop's clock.
    var bornAtMs: Int64
    var sentAt: NIODeadline
    var deliveredWhenSent: Int
    /// The last entry that was skipped right after this one: acknowledged along with it.
    var skippedFacts: Counters?
    /// Whether it was never sent before.
    var isNew: Bool
  }

  /// Reasons for a failed stream, as operators read them.
  enum Reason {
    static let reportingGap: String = "reopening the stream to report a replication gap"

    static func restored(_ watermark: Position, _ here: String) -> String {
      "the remote region has this topic's entries up to \(watermark), but \(here): this region was restored from an older copy. "
        + "Restore a newer backup, or repair the copy here with `meridian replication refill --replace`"
    }

    static func neverSent(_ watermark: Position, last: Position) -> String {
      "the remote region reports this topic's entries up to \(watermark), but this region has sent none after \(last): another sender may "
        + "have used this region's name. If this persists, delete the topic in the remote region"
    }

    static func dropped(_ position: Position) -> String {
      "the remote cluster drops \(position) as a duplicate although it was never sent before: it remembers an earlier "
        + "incarnation of this region. Disable and re-enable deduplication for the namespace in that cluster"
    }
  }

  /// The counters of the log at some entry, and when it was stored.
  struct Counters: Sendable, Equatable {
    var position: Position
    var messages: UInt64
    var bytes: UInt64
    var storedAtMs: Int64

    init(_ facts: EntryFacts) {
      position = facts.position
      messages = facts.localMessages
      bytes = facts.localBytes
      storedAtMs = facts.storedAtMs
    }

    init(position: Position, messages: UInt64, bytes: UInt64, storedAtMs: Int64) {
      self.position = position
      self.messages = messages
      self.bytes = bytes
      self.storedAtMs = storedAtMs
    }
  }
}
