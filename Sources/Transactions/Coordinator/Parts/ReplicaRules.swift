import Catalog

/// Decides from its parts what becomes of a transaction of another region or of an earlier epoch, in one namespace.
struct ReplicaRules {
  enum Step: Equatable {
    case wait
    /// The outcome is stored and the parts are resolved. The cause matters for a void one.
    case end(TransactionOutcome, VoidTransaction.Cause)
    /// The same, but with markers that tell the other regions.
    case verdict(TransactionOutcome)
    case adopt
    /// Each part that has a marker follows it.
    case followMarkers
    case ask(String, RegionQuestion.Capacity)
    case checkArrival([String])
    case survey
  }

  /// How long an incomplete commit is normal, and how long a transaction without a marker is.
  static let patienceMs: Int64 = 3000
  static let longPatienceMs: Int64 = 30_000

  /// Sorted by topic.
  var parts: [TransactionPart]
  var standing: NamespaceStanding
  var region: String
  var nowMs: Int64
  var ageMs: Int64 = 0
  /// Whether this coordinator drove the transaction until a failover, so that the region has all that was written
  /// until then.
  var wasOwn: Bool = false
  /// The last answer in this epoch.
  var told: RegionAnswer.Status?
  var arrival: ArrivalCheck.Result = .pending
  /// Whether a survey of this epoch is complete, which began after the arrival check if there was one.
  var isSurveyed: Bool = false

  var step: Step {
    if standing.isFrozen, !standing.isTarget { return .wait }
    guard let active = standing.activeRegion else { return stepWithoutActiveRegion }
    if let first = parts.first, parts.allSatisfy({ standing.leavesAlone(epoch: $0.epoch, of: $0.region) }) {
      return stepByMarkers ?? follow(first.region, as: .origin)
    }
    if active == region { return standing.isFrozen ? .wait : judgement }
    return stepByMarkers ?? follow(active, as: .judge)
  }

  // MARK: Other regions

  /// Whether a commit rests only on a marker that a forced failover may have left behind. The active region cannot tell
  /// an outcome that it has forgotten from a transaction that it never saw.
  var isUnjudged: Bool {
    guard told == .forgotten, let marker = Self.latestMarker(of: parts) else { return false }
    return marker.region != region && marker.epoch < standing.epoch && standing.entry(after: marker.epoch) != .drained
  }

  /// Whether a transaction that is void because a part is lost may be committed in other regions.
  var mayBeCommitted: Bool {
    if case .ended(let outcome, _, _) = told { return outcome == .committed }
    let marker: TransactionPart.Marker? = Self.latestMarker(of: parts)
    guard marker?.outcome ?? .committed == .committed else { return false }
    // A failover that has made its inputs void does so in every region.
    return !parts.contains { part in
      let epoch: Int = marker?.epoch ?? part.epoch
      return part.hasVoidInputs == true && epoch < standing.epoch && standing.entry(after: epoch) != .drained
    }
  }

  private var stepWithoutActiveRegion: Step {
    guard let first = parts.first else { return .wait }
    // This region has not heard of an activation yet.
    if first.epoch > standing.epoch || Self.latestMarker(of: parts)?.epoch ?? 0 > standing.epoch {
      return stepByMarkers ?? .wait
    }
    if parts.contains(where: { $0.contents == .broken }) { return .end(.void, .lost) }
    if let marker = Self.latestMarker(of: parts), marker.outcome != .committed {
      return .end(marker.outcome, .failover)
    }
    if parts.contains(where: Self.isReleasable) { return .followMarkers }
    return follow(first.region, as: .origin)
  }

  static func isReleasable(_ part: TransactionPart) -> Bool {
    part.marker?.outcome == .committed && part.contents == .whole
  }

  /// Only the markers of the region that may decide in this epoch count.
  private var stepByMarkers: Step? {
    if let marker = Self.latestMarker(of: parts), standing.leavesAlone(epoch: marker.epoch, of: marker.region) {
      if marker.outcome != .committed { return .end(marker.outcome, .failover) }
      if Self.isComplete(parts), parts.allSatisfy({ $0.marker?.epoch == marker.epoch }) { return release }
    }
    return parts.contains { $0.contents == .broken } ? .end(.void, .lost) : nil
  }

  private var release: Step { parts.contains(where: \.awaitsInputs) ? .wait : .end(.committed, .lost) }

  private func follow(_ decider: String, as capacity: RegionQuestion.Capacity) -> Step {
    let marker: TransactionPart.Marker? = Self.latestMarker(of: parts)
    var (isFinished, isJudged): (Bool, Bool) = (true, capacity == .judge)
    var cause: VoidTransaction.Cause { isJudged ? .failover : .lost }
    switch told {
    case .ended(let outcome, let finished, let isVerdict):
      (isFinished, isJudged) = (finished, isJudged || isVerdict)
      if outcome != .committed { return .end(outcome, cause) }
    case .forgotten: if marker?.outcome != .committed { return .end(.void, cause) }
    case .pending, .open, nil:
      let isOverdue: Bool = marker != nil || parts.contains { $0.isExpired(nowMs: nowMs) }
      let asks: Bool = capacity == .judge || ageMs >= (isOverdue ? Self.patienceMs : Self.longPatienceMs)
      return asks ? .ask(decider, capacity) : .wait
    }
    let isOwn: Bool = wasOwn || parts.allSatisfy(\.isLocal)
    if parts.isEmpty { return isSurveyed ? .end(.committed, cause) : .survey }
    // Nothing is added after a marker, and its region had all that came before.
    if isOwn, !mayBeResumed || parts.contains(where: { $0.marker?.region == region }) { return .end(.committed, cause) }
    if Self.isComplete(parts) { return release }
    guard isFinished else { return .ask(decider, capacity) }
    let begins: [TransactionRecord.Begin] = parts.compactMap(\.begin)
    guard case .delivered(let lastGapMs) = arrival else {
      var writers: Set<String> = Set(
        parts.map(\.region) + parts.compactMap(\.marker?.region) + [decider] + interimRegions)
      // A verdict's marker may have overtaken all the entries.
      if isJudged, begins.isEmpty, let previous = standing.previousRegion { writers.insert(previous) }
      return .checkArrival(writers.filter { $0 != region }.sorted())
    }
    // What has arrived may not have been reported yet.
    guard isSurveyed else { return .survey }
    if let lastGapMs, lastGapMs >= begins.first.map({ $0.openedAtMs &- TransactionLimits.clockSkewMs }) ?? .min {
      return .end(.void, .lost)
    }
    // What is missing has come as history or belongs to a deleted topic, unless a failover has left it behind: this
    // region may have stored it as late while it was active.
    // Otherwise a refill brings the rest, which would tear a void transaction.
    let knownEpochs: Int = standing.previousRegion == nil || standing.previousRegion == region ? 1 : 2
    let hasStoodBy: Bool =
      !begins.isEmpty && parts.allSatisfy { $0.region != region && $0.epoch >= standing.epoch - knownEpochs }
    let mayBeLate: Bool =
      isJudged && !isOwn && !hasStoodBy && parts.contains { standing.entry(after: $0.epoch) != .drained }
    // A topic that was empty in this epoch has stored everything as a standby, even if an earlier incarnation was active.
    let hasNothingLate: Bool =
      parts.count >= marker?.participants ?? .max
      && parts.allSatisfy { $0.begin != nil && ($0.contents == .whole || $0.emptyInEpoch == standing.epoch) }
    return mayBeLate && !hasNothingLate ? .end(.void, .failover) : release
  }

  /// Whether a later active region may have added messages. Its resume records may not have arrived.
  private var mayBeResumed: Bool {
    guard let epoch = parts.map(\.epoch).min(), epoch < standing.epoch else { return false }
    if parts.contains(where: { $0.hasIntents || $0.begin != nil && $0.marker?.epoch == $0.epoch }) { return false }
    return standing.epoch > epoch + 1 || standing.entry == .drained
  }

  /// The regions that may have added messages between the first epoch and that of the decision.
  private var interimRegions: [String] {
    guard mayBeResumed, let epoch = parts.map(\.epoch).min(),
      Self.latestMarker(of: parts)?.epoch ?? standing.epoch > epoch + 1
    else { return [] }
    guard standing.epoch == epoch + 2, let previous = standing.previousRegion else { return standing.peers }
    return [previous]
  }

  // MARK: The active region

  /// The parts that can no longer change.
  var enteredParts: [TransactionPart] { parts.filter { $0.enteredEpoch >= standing.epoch } }

  /// After a drain, the entries that a refilled topic lacks before a marker have come as history.
  private func countingHistory(_ part: TransactionPart) -> TransactionPart {
    guard part.contents == .awaited, part.messages == 0, part.begin == nil, let marker = part.marker,
      part.emptyInEpoch ?? -1 >= marker.epoch, standing.entry(after: marker.epoch) == .drained
    else { return part }
    var whole: TransactionPart = part
    whole.contents = .whole
    return whole
  }

  private var judgement: Step {
    let parts: [TransactionPart] = enteredParts.map(countingHistory)
    guard let epoch = parts.map(\.epoch).min() else { return isSurveyed ? .verdict(.void) : .survey }
    let marker: TransactionPart.Marker? = Self.latestMarker(of: parts)
    if let marker, marker.outcome != .committed { return .verdict(marker.outcome) }
    if parts.contains(where: { $0.contents != .whole }) { return .verdict(.void) }

    // A predecessor that never had a part has left no marker, but has processed the transaction's inputs again.
    if let previous = standing.previousRegion, previous != region, standing.entry == .drained,
      !parts.contains(where: { $0.region == previous || $0.marker?.region == previous })
    {
      switch told {
      case .pending, nil: return .ask(previous, .predecessor)
      case .ended(let outcome, _, _) where outcome != .committed: return .verdict(outcome)
      case .ended, .open, .forgotten: break
      }
    }

    let commit: Step = parts.contains(where: \.awaitsInputs) ? .wait : .verdict(.committed)
    // A region's markers do not count its own topics, so only a survey shows that all of them are here.
    let isOwn: Bool = marker?.region == region
    if !isOwn, Self.isComplete(parts) { return commit }
    guard isSurveyed else { return .survey }
    if isOwn, parts.allSatisfy(Self.isReleasable) { return commit }
    if let marker, !isOwn {
      let isMissing: Bool =
        Self.count(in: marker).map { parts.count < $0 } ?? (standing.entry(after: epoch) != .drained)
      if isMissing { return .verdict(.void) }
    }

    let hasIntents: Bool = parts.contains(where: \.hasIntents)
    switch standing.entry(after: epoch) {
    case .forced: return .verdict(.void)
    case .collected: if hasIntents || !parts.allSatisfy({ $0.begin?.isSynchronous == true }) { return .verdict(.void) }
    case .drained: break
    }
    if marker != nil { return commit }
    return hasIntents || parts.contains { $0.isExpired(nowMs: nowMs) } ? .verdict(.void) : .adopt
  }

  // MARK: Markers

  private static func latestMarker(of parts: [TransactionPart]) -> TransactionPart.Marker? {
    parts.compactMap(\.marker).max { $0.epoch < $1.epoch }
  }

  /// Nil if the marker does not count this region's topics, because it became a destination later.
  private static func count(in marker: TransactionPart.Marker) -> Int? {
    (1...TransactionLimits.participants).contains(marker.participants) ? marker.participants : nil
  }

  private static func isComplete(_ parts: [TransactionPart]) -> Bool {
    guard let count = latestMarker(of: parts).flatMap(count(in:)) else { return false }
    return parts.count >= count && parts.allSatisfy(isReleasable)
  }
}
