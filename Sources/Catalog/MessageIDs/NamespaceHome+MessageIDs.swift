/// What the failover record says about message IDs.
extension NamespaceHome {
  /// Nil with the choice `local`.
  package var sharedIDs: SharedMessageIDs? {
    get { sharedMessageIds?.box.value }
    set { sharedMessageIds = newValue.map { SharedMessageIDs.Stored($0) } }
  }

  package var messageIDs: MessageIDChoice { sharedMessageIds == nil ? .local : .shared }

  /// Nil if clients get local IDs in this epoch.
  package var series: MessageIDSeries? { sharedMessageIds?.box.value.series }

  /// The series that the failover in progress is about to start.
  package var nextSeries: MessageIDSeries? { sharedMessageIds?.box.value.change?.series }

  /// Whether the series depends on what this epoch's forced failover left behind, and that is not known yet.
  package var awaitsConfirmation: Bool {
    takeover != nil && series != nil && sharedIDs?.isConfirmed != true && sharedIDs?.setback == nil
  }

  /// Records that nothing was left behind. It keeps the revision, so that it never supersedes a failover.
  package func confirmingTakeover() -> NamespaceHome {
    var next: NamespaceHome = self
    if awaitsConfirmation { next.sharedIDs?.isConfirmed = true }
    return next
  }

  /// Records what was left behind, so that the next failover ends the series. It keeps the revision too.
  package func refutingTakeover(reason: String) -> NamespaceHome {
    var next: NamespaceHome = self
    if awaitsConfirmation { next.sharedIDs?.setback = RenumberingReason(.leftBehind, reason) }
    return next
  }

  /// Whether the records differ at most in what was found out about the series without a decision.
  package func isSameDecision(as other: NamespaceHome) -> Bool { withoutFindings == other.withoutFindings }

  /// Whether a region with this record has stored `sent`. An earlier release drops all about message IDs, and a marked
  /// target drops the series.
  package func isCopy(of sent: NamespaceHome) -> Bool {
    var expected: NamespaceHome = sent
    if sharedIDs == nil { expected.sharedIDs = nil }
    if series == nil { expected.sharedIDs?.series = nil }
    return isSameDecision(as: expected)
  }

  /// Whether this record rules out a decision that is based on `base`.
  package func supersedes(_ base: NamespaceHome) -> Bool { self > base && !isSameDecision(as: base) }

  /// What a later epoch without a series keeps of ``sharedIDs``.
  /// - Parameter cause: what ends the series, if there is one.
  package func sharedIDs(after cause: String) -> SharedMessageIDs? {
    guard let sharedIDs else { return nil }
    var next: SharedMessageIDs = SharedMessageIDs()
    next.setback = series == nil ? sharedIDs.setback : RenumberingReason(.noSeries, cause)
    return next
  }

  /// The highest epoch that the target of the failover in progress may have begun.
  package var claimedEpoch: Int { sharedIDs?.claimedEpoch ?? epoch + 1 }

  /// This record as it replaces `present`. An earlier release drops the series from the records that it passes on.
  func keepingSeries(of present: NamespaceHome) -> NamespaceHome {
    guard present.series != nil, (epoch, sinceMs, region) == (present.epoch, present.sinceMs, present.region) else {
      return self
    }
    var next: NamespaceHome = self
    var shared: SharedMessageIDs = sharedIDs ?? SharedMessageIDs()
    (shared.series, shared.skippedEpochs) = (present.series, present.sharedIDs?.skippedEpochs)
    shared.isConfirmed = shared.isConfirmed ?? present.sharedIDs?.isConfirmed
    shared.setback = shared.setback ?? present.sharedIDs?.setback
    next.sharedIDs = shared
    return next
  }

  private var withoutFindings: NamespaceHome {
    var plain: NamespaceHome = self
    plain.sharedIDs?.isConfirmed = nil
    plain.sharedIDs?.setback = nil
    return plain
  }
}
