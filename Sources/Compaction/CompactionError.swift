/// Why a compaction could not be started, or the compacted view not be read or deleted.
package enum CompactionError: Error, Equatable, CustomStringConvertible {
  case inProgress
  case damaged(String)

  package var description: String {
    switch self {
    case .inProgress: "Compaction already in progress"
    case .damaged(let reason): "the compacted view is damaged: \(reason)"
    }
  }
}
