import Catalog
import LogModel

/// Asks for the digests of part of a log. It carries all state, so any owner of the topic can answer it, repeatedly.
package struct DigestRequest: Codable, Sendable {
  struct Window: Codable, Sendable {
    let origin: MessageOrigin
    /// The last origin position to compare.
    let through: Position
    /// The highest origin position in the earlier pages.
    var highest: Position = .earliest
    /// The region has received the entries up to here from a compacted view, according to the earlier pages.
    var compactedThrough: Position?
  }

  static let pageBytes: ClosedRange<Int> = 1...(16 << 20)

  /// Positions in the log that is read.
  var after: Position
  var through: Position
  var windows: [Window]
  let regions: [String]
  var maxBytes: Int = pageBytes.upperBound
  /// Lists this bucket entry by entry, and nothing else.
  var bucket: DigestBucket?
  /// Lists only these origin entry IDs of the bucket, with their data.
  var export: Set<Int64>?
  /// Asks for these rows of the compacted topic instead.
  var table: TableShard?
  /// Asks for a ``RangeDigest`` instead.
  var isRange: Bool?

  package func validate() throws(BrokerError) {
    guard Self.pageBytes.contains(maxBytes) else {
      throw BrokerError(.badRequest, "Invalid maxBytes \(maxBytes): expected 1 to \(Self.pageBytes.upperBound)")
    }
    guard windows.count <= 1024, regions.count <= 256 else {
      throw BrokerError(.badRequest, "Invalid digest request: expected at most 1024 windows and 256 regions")
    }
    guard (0...TableShard.maximumBits).contains(table?.bits ?? 0) else {
      throw BrokerError(.badRequest, "Invalid table shard: expected 0 to \(TableShard.maximumBits) bits")
    }
    guard export == nil || bucket != nil else {
      throw BrokerError(.badRequest, "Invalid digest request: export requires a bucket")
    }
  }
}

/// The answer to a ``DigestRequest``.
package struct DigestPage: Codable, Sendable {
  var digests: [OriginDigest] = []
  /// For each origin, the first entry that does not come after all earlier ones.
  var misplaced: [OriginDigest] = []
  /// Nil if the page has no aborted or void messages.
  var hidden: [HiddenMessages.Run]?
  /// For the next request.
  var windows: [DigestRequest.Window]
  /// The position after which the next page starts; nil on the last page.
  var next: Position?
  /// Whether unread entries were trimmed, and with them those of all earlier pages.
  var wasOvertaken: Bool = false
  var retention: RetentionState = RetentionState()
  /// Messages after the end of their window.
  var newerMessages: Int = 0
  /// Messages that are stored after those of a later failover epoch.
  var lateMessages: Int?
  /// Messages from Pulsar clusters, by cluster. Their positions can repeat, so they identify nothing.
  var pulsarMessages: [String: Int] = [:]
  /// Encoded ``TableRow``s.
  var rows: String?
  var range: RangeDigest?
  var entriesRead: Int = 0
  var bytesRead: Int = 0

  /// Whether the counts can be added up without overflow.
  var isPlausible: Bool {
    let counts: [Int] = (digests + misplaced).flatMap { [$0.messages, $0.bytes] } + pulsarMessages.values
    return (counts + [newerMessages, lateMessages ?? 0, entriesRead, bytesRead]).allSatisfy {
      (0..<1 << 40).contains($0)
    }
  }
}

/// Which old messages a region's retention no longer has to keep. By default it keeps all.
package struct RetentionState: Codable, Sendable {
  package var trimmedThrough: Position = .earliest
  /// Messages stored until this time have expired.
  var expiredThroughMs: Int64 = .min
  /// Whether there is no retention, or the log has reached the retention size.
  var isExhausted: Bool = false

  package init() {}

  /// A limit of nil keeps everything.
  package init(timeLimit: Duration?, sizeLimit: Int64?, size: Int64, trimmedThrough: Position, nowMs: Int64) {
    self.trimmedThrough = trimmedThrough
    isExhausted = timeLimit == .zero || size >= sizeLimit ?? .max
    guard let seconds = timeLimit?.components.seconds, seconds > 0 else { return }
    // The origin's clock may be ahead of this one.
    expiredThroughMs = nowMs - seconds * 1000 + min(60_000, seconds * 100)
  }
}
