import EventLoops

/// What a region knows about a restore before it begins. The names are on the wire.
package struct RestoreOutlook: Codable, Sendable {
  /// How many bytes of messages fit before a bookie becomes read-only; nil if the bookies do not say.
  var roomBytes: Int64?
  /// The regions that cannot keep the topics closed.
  var earlierReleases: [String] = []
  var sharesIDs: Bool = false
  /// The same as `roomBytes` for the other regions of the namespace, as far as they have answered.
  var peerRoomBytes: [String: Int64]?
}

/// Keeps a restore within the free space, which bookies report only every few seconds. A value without I/O.
struct RestoreSpace: Sendable {
  private static let reportDelay: TimeAmount = .seconds(15)

  private var recent: [(at: NIODeadline, bytes: Int64)] = []
  private var room: (at: NIODeadline, bytes: Int64)?

  func needsReport(now: NIODeadline) -> Bool { room.map { now - $0.at >= .seconds(1) } ?? true }

  mutating func report(_ bytes: Int64?, now: NIODeadline) {
    room = (now, bytes ?? .max)
    recent.removeAll { now - $0.at > Self.reportDelay }
    recent.append((now, 0))
  }

  /// Returns whether the bytes may be written. Each is also in a journal for a while.
  mutating func spend(_ bytes: Int) -> Bool {
    guard let room, recent.reduce(Int64(bytes), { $0 + $1.bytes }) <= room.bytes / 2 else { return false }
    recent[recent.count - 1].bytes += Int64(bytes)
    return true
  }
}
