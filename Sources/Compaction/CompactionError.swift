/// Why a compaction could not be started, or the compacted view not be read or deleted.
package enum CompactionError: Error, Equatable, CustomStringConvertible {
  case inProgress
  case damaged(String)
  case undecided

  package var description: String {
    switch self {
    case .inProgress: "Compaction already in progress"
    case .undecided: "the outcome of a transaction in the log is not known yet"
    case .damaged(let reason): "the compacted view is damaged: \(reason)"
    }
  }
}
