/// A fault of the product that mixes find. Each has a directed test in `KnownIssueTests`. Delete its case with the fix, so
/// that seeds fail again if it returns.
enum KnownIssue: String, CaseIterable {
  /// The active region returns to a snapshot from before `auto disable`, and never serves again. Its old vote needs a
  /// lease, but the other voters have deleted theirs, so none grants one or confirms another `disable`.
  case restoredVote
  /// Adopted messages block their link, because their schema version is newer than the metadata dump.
  case adoptedSchema

  /// Matches by the kind of breach, and by what had damaged that very message.
  init?(_ breach: Breach) {
    switch breach.kind {
    case .remedy where breach.causes.contains(.operation(.restoreDisks)) && breach.text.contains("has no lease"):
      self = .restoredVote
    case .remedy
    where breach.causes.contains(.operation(.restoreMetadata)) && breach.text.contains("schema was deleted"):
      self = .adoptedSchema
    default: return nil
    }
  }
}
