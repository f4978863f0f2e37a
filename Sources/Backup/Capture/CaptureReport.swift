import Catalog
import Ownership
import Topics

/// One broker's part of a round.
struct CaptureReport: Codable, Sendable {
  var packs: [PackReference] = []
  /// The hashes that the broker owned throughout; nil for the only broker of a region.
  var ranges: [HashRange]?
  var startedAtMs: Int64
  var finishedAtMs: Int64 = 0
  /// With these packs, each of its topics is saved through this time; nil if that is unknown.
  var coveredThroughMs: Int64?
  /// What holds the window or the base back.
  var obstacle: String?
  /// Whether the base has all of its topics, once this round is recorded.
  var isBaseComplete: Bool = true
  /// Whether the next round should start at once.
  var hasMore: Bool = false
  var hasTransactions: Bool = false
  /// Why the backup has a hole, and needs a new base. It is repeated until a round is committed.
  var skipReason: String?
  var backlogBytes: Int64 = 0

  /// - Parameter timeMs: nil if the topic's coverage is unknown.
  mutating func limitCoverage(to timeMs: Int64?) {
    coveredThroughMs = timeMs.flatMap { limit in coveredThroughMs.map { min($0, limit) } }
  }

  /// Some topic may have anything unsaved.
  mutating func noteUnknown(because reason: String?) {
    (coveredThroughMs, isBaseComplete, obstacle) = (nil, false, obstacle ?? reason)
  }
}

extension BackupProgress.Interruption {
  var explanation: String {
    switch self {
    case .backlogLimit: "the unsaved data exceeded --max-backlog"
    case .diskSpace: "the unsaved data was about to fill a bookie's disk"
    case .changedHistory: "a repair changed the history of a topic"
    case .abandonedDeletion: "the deletion of a topic with open transactions did not finish"
    }
  }
}
