import EventLoops
import Ledgers

/// What a region knows about a restore before it begins. The names are on the wire.
package struct RestoreOutlook: Codable, Sendable {
  /// How many bytes of messages fit before a bookie becomes read-only; nil if the bookies do not say.
  var roomBytes: Int64?
  /// The regions that cannot keep the topics closed.
  var earlierReleases: [String] = []
  var sharesIDs: Bool = false

  /// Ledgers spread evenly, so the fullest disk decides. Bookies on one host with the same size probably share it.
  static func room(on bookies: [BookieInfo], replicas: Int) -> Int64? {
    var disks: [String: Int64] = [:]
    for bookie in bookies where !bookie.isReadOnly {
      guard let free = bookie.freeDiskBytes, let total = bookie.totalDiskBytes else { continue }
      // One hundredth stays for the other namespaces.
      let reserved: Double = Double(total) * (1.01 - min(1, max(0.1, bookie.diskUsageLimit ?? 0.95)))
      let key: String = "\(bookie.host) \(total)"
      disks[key] = min(disks[key] ?? .max, max(0, free &- Int64(reserved)))
    }
    return disks.values.min().map { $0 / Int64(max(1, replicas)) &* Int64(disks.count) }
  }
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
