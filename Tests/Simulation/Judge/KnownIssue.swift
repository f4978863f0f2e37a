/// A fault of the product that mixes find. Each has a directed test in `KnownIssueTests`. Delete its case with the fix, so
/// that seeds fail again if it returns.
enum KnownIssue: String, CaseIterable {
  /// A region has lost idle topics, and health says OK. `StandbyInspector` trusts a settled topic while the destination's
  /// incarnation is unchanged, which a restore or a deletion keeps.
  case lostCopy
  /// A standby has discarded messages, and health says OK. `SubscriptionReporter` knows only where a copy started, and
  /// trimming moves no watermark.
  case discardedCopy
  /// A refill reports success without restoring. `RefillCoordinator` asks only whether the sources have more to send.
  case incompleteRefill
  /// A rebuilt region shows half of a commit. `ReplicaRules` depends on `TopicFence.emptyInEpoch`, which is not stored.
  case tornRefill
  /// An election hides restored messages. `LogImport` leaves them unsettled, so `WithdrawalRule` expects a resend.
  case hiddenRestore
  /// The active region returns to a snapshot from before `auto disable`, and never serves again. Its old vote needs a
  /// lease, but the other voters have deleted theirs, so none grants one or confirms another `disable`.
  case restoredVote
  /// `ledgers adopt` attaches entries that replication has already stored again. `OrphanAdoption` looks only for entries
  /// that one writer sent to two ledgers.
  case adoptedTwice
  /// Adopted messages block their link, because their schema version is newer than the metadata dump.
  case adoptedSchema

  /// Matches by the kind of breach, and by what had damaged that very message.
  init?(_ breach: Breach) {
    let losses: [Action] = [.operation(.restoreDisks), .operation(.restoreMetadata), .mistake(.deleteTopic)]
    let isLost: Bool = breach.causes.contains(where: losses.contains)
    let isDiscarded: Bool = breach.causes.contains(where: Action.Mistake.allCases.map(Action.mistake).contains)
    switch breach.kind {
    case .refill where isLost || isDiscarded: self = .incompleteRefill
    case .remedy where breach.causes.contains(.operation(.restoreDisks)) && breach.text.contains("has no lease"):
      self = .restoredVote
    case .duplicate where breach.causes.contains(.operation(.restoreMetadata)): self = .adoptedTwice
    case .remedy
    where breach.causes.contains(.operation(.restoreMetadata)) && breach.text.contains("schema was deleted"):
      self = .adoptedSchema
    case .subscription, .log, .table, .tornCommit:
      let isTorn: Bool = breach.isAboutTransaction && breach.causes == [.operation(.rebuild)]
      guard isLost || isDiscarded || isTorn || breach.causes.contains(.operation(.restoreTopic)) else { return nil }
      self = isLost ? .lostCopy : isDiscarded ? .discardedCopy : isTorn ? .tornRefill : .hiddenRestore
    default: return nil
    }
  }
}
