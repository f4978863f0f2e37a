import TopicLog

/// What a topic owed a region that it could not send to, when it was closed. Saved in the properties of that region's cursor.
///
/// Any release may load the topic and leave the properties as they are. They therefore carry a checksum of the cursors that
/// they describe, and are ignored once one of those has changed.
package struct ParkedBacklog: Equatable, Sendable {
  private static let version: Int64 = 1
  private static let parts: [String] = ["mark", "messages", "bytes", "ageMs", "atMs", "reports"]

  package var messages: UInt64
  package var bytes: UInt64
  /// The age of the oldest message at `measuredAtMs`.
  package var ageMs: Int64
  package var measuredAtMs: Int64
  /// Whether the region lacks changes of replicated subscriptions.
  package var owesReports: Bool = false
  /// The entries after the cursor, of any origin. It is not saved, because the cursor has it.
  package var entries: Int64 = 0

  package init(messages: UInt64, bytes: UInt64, ageMs: Int64, measuredAtMs: Int64) {
    (self.messages, self.bytes, self.ageMs, self.measuredAtMs) = (messages, bytes, ageMs, measuredAtMs)
  }

  /// A clock that was set back does not make the backlog younger than it was measured.
  package func ageMs(nowMs: Int64) -> Int64 { ageMs + max(0, nowMs - measuredAtMs) }

  static func isPresent(in properties: [String: Int64]) -> Bool { properties[.parked, for: "check"] != nil }

  static func remove(from properties: inout [String: Int64]) { properties.removeAll(.parked) }

  /// - Parameter mark: the settled mark of the topic's policies.
  /// - Parameter digest: see ``digest(of:to:)``.
  func write(into properties: inout [String: Int64], mark: Int64, digest: Int64) {
    let values: [Int64] = [
      mark, Int64(clamping: messages), Int64(clamping: bytes), ageMs, measuredAtMs, owesReports ? 1 : 0,
    ]
    for (part, value) in zip(Self.parts, values) { properties[.parked, for: part] = value }
    properties[.parked, for: "check"] = Self.checksum([Self.version, digest] + values)
  }

  /// Nil unless the properties were written for cursors with this digest.
  static func read(from properties: [String: Int64], digest: Int64) -> (backlog: ParkedBacklog, mark: Int64)? {
    let values: [Int64] = parts.compactMap { properties[.parked, for: $0] }
    guard values.count == parts.count, properties[.parked, for: "check"] == checksum([version, digest] + values),
      values[1] >= 0, values[2] >= 0, values[3...4].allSatisfy({ (0..<1 << 60).contains($0) })
    else { return nil }
    var backlog: ParkedBacklog = ParkedBacklog(
      messages: UInt64(values[1]), bytes: UInt64(values[2]), ageMs: values[3], measuredAtMs: values[4])
    backlog.owesReports = values[5] != 0
    return (backlog, values[0])
  }

  /// Changes whenever an entry is added, or the region's cursor or a subscription moves.
  static func digest(of log: StoredLog, to region: String) -> Int64 {
    let own: String = Topic.replicatorCursorName(region)
    var sum: Int64 = 0
    for (name, cursor) in log.cursors where name == own || IdleTopic.isSubscription(name) {
      let numbers: [Int64] = [
        cursor.next?.ledgerID ?? -1, cursor.next?.entryID ?? -1, cursor.backlogEntries,
        cursor.properties[.incarnation] ?? 0, cursor.properties[.sentViewLedger] == nil ? 0 : 1,
        cursor.properties[.gapCount, for: region] ?? 0,
      ]
      // A sum does not depend on the order of the cursors.
      sum &+= checksum(name.utf8.map { Int64($0) } + numbers)
    }
    return sum
  }

  private static func checksum(_ numbers: [Int64]) -> Int64 {
    var hash: UInt64 = 0xcbf2_9ce4_8422_2325
    for number in numbers {
      hash = (hash ^ UInt64(bitPattern: number)) &* 0x9e37_79b9_7f4a_7c15
      hash ^= hash >> 29
    }
    return Int64(bitPattern: hash)
  }
}
