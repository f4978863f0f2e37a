import Statistics
import TopicLog
import Topics

/// What the broker remembers of one unloaded topic. It is kept as packed bytes, because there can be millions.
struct IdleSummary: Equatable, Sendable {
  struct Subscription: Equatable, Sendable {
    var name: String
    var backlogEntries: Int64
    var backlogSize: Int64
    var acknowledgedRanges: Int64
  }

  var idleSinceMs: Int64 = 0
  /// 0 if the topic has not been loaded for maintenance.
  var visitedMs: Int64 = 0
  var isKept: Bool = false
  /// No entry is newer than this.
  var lastClosedMs: Int64 = 0
  var storageSize: Int64 = 0
  var offloadedSize: Int64 = 0
  var backlogSize: Int64 = 0
  var backlogStart: Position?
  /// When the entry at `backlogStart` was stored; 0 until it has been read.
  var oldestMs: Int64 = 0
  var subscriptions: [Subscription] = []
  /// No unacknowledged entry is older than this; 0 without a backlog.
  var backlogSinceMs: Int64 = 0

  var stats: TopicStats {
    var stats: TopicStats = TopicStats()
    (stats.storageSize, stats.offloadedStorageSize, stats.backlogSize) = (storageSize, offloadedSize, backlogSize)
    for subscription in subscriptions {
      var of: SubscriptionStats = SubscriptionStats()
      of.isDurable = true
      (of.msgBacklog, of.msgBacklogNoDelayed) = (subscription.backlogEntries, subscription.backlogEntries)
      of.backlogSize = subscription.backlogSize
      of.nonContiguousDeletedMessagesRanges = Int(subscription.acknowledgedRanges)
      stats.subscriptions[subscription.name] = of
    }
    return stats
  }

  /// The topic with this history and a log that was read again.
  func topic(with log: StoredLog) -> IdleTopic {
    var topic: IdleTopic = IdleTopic(log, idleSinceMs: idleSinceMs)
    (topic.visitedMs, topic.isKept) = (visitedMs == 0 ? nil : visitedMs, isKept)
    if let backlogStart, oldestMs != 0 { topic.oldest = (backlogStart, oldestMs) }
    return topic
  }

  /// The numbers as varints, in an array without spare capacity.
  var packed: [UInt8] {
    var bytes: [UInt8] = []
    func put(_ numbers: Int64...) {
      for number in numbers {
        var rest: UInt64 = UInt64(bitPattern: number)
        while rest >= 0x80 {
          bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
          rest >>= 7
        }
        bytes.append(UInt8(rest))
      }
    }
    put(lastClosedMs, backlogSinceMs)
    put(idleSinceMs, visitedMs, isKept ? 1 : 0, storageSize, offloadedSize, backlogSize, oldestMs)
    if let backlogStart { put(1, backlogStart.ledgerID, backlogStart.entryID) } else { put(0) }
    for subscription in subscriptions {
      put(Int64(subscription.name.utf8.count))
      bytes += subscription.name.utf8
      put(subscription.backlogEntries, subscription.backlogSize, subscription.acknowledgedRanges)
    }
    return bytes.withUnsafeBufferPointer { Array($0) }
  }
}

extension IdleSummary {
  init(_ topic: IdleTopic) {
    (idleSinceMs, visitedMs, isKept) = (topic.idleSinceMs, topic.visitedMs ?? 0, topic.isKept)
    (lastClosedMs, storageSize, offloadedSize) = (topic.log.lastClosedMs, topic.log.totalSize, topic.log.offloadedSize)
    (backlogSize, backlogStart) = (topic.backlogSize, topic.backlogStart)
    if let oldest = topic.oldest, oldest.position == backlogStart { oldestMs = oldest.storedMs }
    backlogSinceMs = max(oldestMs, backlogStart.flatMap(topic.log.storedAfterMs) ?? 0)
    subscriptions = topic.subscriptions.map {
      Subscription(
        name: $0.name, backlogEntries: $0.cursor.messageBacklog.entries, backlogSize: $0.cursor.messageBacklog.bytes,
        acknowledgedRanges: Int64($0.cursor.acknowledgedRanges))
    }
  }

  /// Reads ``packed``; nil for an empty array.
  init?(packed bytes: [UInt8]) {
    guard !bytes.isEmpty else { return nil }
    var rest: ArraySlice<UInt8> = bytes[...]
    func next() -> Int64 { Self.takeNumber(from: &rest) }
    (lastClosedMs, backlogSinceMs) = (next(), next())
    (idleSinceMs, visitedMs, isKept) = (next(), next(), next() == 1)
    (storageSize, offloadedSize, backlogSize, oldestMs) = (next(), next(), next(), next())
    if next() == 1 { backlogStart = Position(ledgerID: next(), entryID: next()) }
    while !rest.isEmpty {
      let length: Int = Int(next())
      let name: String = String(decoding: rest.prefix(length), as: UTF8.self)
      rest = rest.dropFirst(length)
      subscriptions.append(
        Subscription(name: name, backlogEntries: next(), backlogSize: next(), acknowledgedRanges: next()))
    }
  }

  typealias Times = (lastClosedMs: Int64, backlogSinceMs: Int64)

  /// Reads only the start of ``packed``, for a scan of many topics; nil for an empty array.
  static func times(packed bytes: [UInt8]) -> Times? {
    var rest: ArraySlice<UInt8> = bytes[...]
    return bytes.isEmpty ? nil : (takeNumber(from: &rest), takeNumber(from: &rest))
  }

  private static func takeNumber(from rest: inout ArraySlice<UInt8>) -> Int64 {
    var (number, shift): (UInt64, UInt64) = (0, 0)
    while let byte = rest.popFirst() {
      number |= UInt64(byte & 0x7f) << shift
      if byte < 0x80 { break }
      shift += 7
    }
    return Int64(bitPattern: number)
  }
}
