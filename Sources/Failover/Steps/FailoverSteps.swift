import Catalog

/// The state machine of a failover, whoever starts it. A value without I/O.
///
/// Its driver carries out one action at a time, and passes the result to ``handle(_:nowMs:)``. Nothing of it is stored:
/// an interrupted failover starts again from the regions' records.
struct FailoverSteps: Sendable {
  private let course: FailoverCourse
  private var step: FailoverStep?
  private var remaining: [FailoverStep]
  private var home: NamespaceHome
  /// The record that the schemas were sent for.
  private var planned: NamespaceHome?
  private var lost: Set<String>
  private var ids: MessageIDOutlook
  private var collection: SurvivorCollection.Outcome = .init()
  private var needsCollection: Bool = true
  /// For each drain that has run, the regions that did not finish it.
  private var undrained: [FailoverStep: Set<String>] = [:]

  /// The result of a command, once no action is left.
  private(set) var outcome: FailoverCoordinator.Outcome
  /// The result of an election's winner, once no action is left. Until then, it changes nothing.
  private(set) var activation: FailoverDecision

  init(_ course: FailoverCourse) {
    (self.course, home, lost) = (course, course.home, course.lost)
    ids = course.ids.outlook
    remaining = FailoverStep.allCases.filter(course.steps.contains)
    outcome = FailoverCoordinator.Outcome(home: course.home, unconfirmed: [:])
    activation = FailoverDecision(course.home, basedOn: course.home)
  }

  /// Returns the first action, or nil if none is needed.
  mutating func start(nowMs: Int64) throws(FailoverError) -> FailoverStepAction? { try advance(nowMs: nowMs) }

  /// Takes the result of the last action. Returns the next one, or nil at the end.
  mutating func handle(_ event: FailoverStepEvent, nowMs: Int64) throws(FailoverError) -> FailoverStepAction? {
    switch event {
    case .done: break
    case .answered(let answer):
      guard step == .activate, let error = handover?.refusal(in: answer) else { break }
      remaining = []
      return .giveUp(error)
    case .collected(let result):
      collection = result
      // The drain freezes every broker of the regions that are not lost.
      needsCollection = course.needsFreeze && !result.wasFrozen
    case .drained(let slow):
      if let step { undrained[step] = slow }
      // Not after the second step: a forced failover accepts that consumers repeat what was not reported.
      if step == .drain { leaveBehind(slow) }
    case .verified(let obstacle):
      guard let obstacle else { break }
      ids = .renumbered(obstacle)
      // A new epoch would renumber for nothing.
      if course.isInPlace { remaining = [.reportCancelling, .cancel, .announce] }
    case .amended(let record): home = record
    case .elected(let record):
      try handover?.requireHold(in: record)
      try handover?.requireChoice(in: record)
      home = record
    case .announced(let result):
      outcome = result
      outcome.messageIDs = effect(of: result.home)
      outcome.uncollected = collection.problems
      guard !collection.isExhaustive else { break }
      outcome.missedSurvivors = course.survey.standbys(among: lost.union(course.survey.states.keys), before: home)
    }
    return try advance(nowMs: nowMs)
  }

  private mutating func advance(nowMs: Int64) throws(FailoverError) -> FailoverStepAction? {
    while !remaining.isEmpty {
      let next: FailoverStep = remaining.removeFirst()
      step = next
      if let action = try enter(next, nowMs: nowMs) { return action }
    }
    return nil
  }

  /// Returns nil if the step needs no call.
  private mutating func enter(_ step: FailoverStep, nowMs: Int64) throws(FailoverError) -> FailoverStepAction? {
    switch step {
    case .reportCancelling: return .report(.cancelling)
    case .cancel: return cancel()
    case .prepare: return handover?.preparation
    case .sendSchemas:
      var next: NamespaceHome = home.beginning(to: course.target, nowMs: nowMs, origin: course.options.origin)
        .planning(course.change)
      // An elected target decides by itself, and may not learn of the active region's mark or of a failed comparison.
      if handover != nil, case .renumbered(let reason) = ids, reason != .notChosen { next = next.noting(reason) }
      planned = next
      return course.options.isForced ? nil : .sendSchemas(from: course.schemaSources, before: next)
    case .reportDraining: return .report(.draining)
    case .begin: return begin(nowMs: nowMs)
    case .copy: return .copy(decision(basedOn: home), to: course.followers)
    case .collectBeforeDrain, .collect: return needsCollection ? collect() : nil
    case .drain: return drain()
    case .reportMovingSubscriptions: return .report(.movingSubscriptions)
    case .moveSubscriptions:
      home = home.movingSubscriptions()
      return drain()
    case .drainSurvivor: return course.debtor.map { .drain(home, in: [$0], isRequired: false) }
    case .verifySeries: return course.ids.nextSeries.map { .verify($0, under: home) }
    case .recordSeries: return recordSeries()
    case .copySeries: return .copy(decision(basedOn: home), to: [course.target])
    case .reportActivating: return .report(.activating)
    case .activate: return try activate(nowMs: nowMs)
    case .awaitElection: return handover?.wait
    case .reportRedirecting: return .report(.redirecting)
    case .announce: return .announce(home)
    }
  }

  private var handover: HandoverPlan? {
    if case .voted(let plan) = course.kind { plan } else { nil }
  }

  private func decision(basedOn base: NamespaceHome) -> FailoverDecision {
    if case .manual = course.kind, course.survey.electedRegion == nil { return FailoverDecision(home, basedOn: base) }
    return .askingVoters(home, basedOn: base)
  }

  /// The region that could end a failover in progress stores the record first.
  private mutating func begin(nowMs: Int64) -> FailoverStepAction? {
    let base: NamespaceHome = home
    home = base.beginning(to: course.target, nowMs: nowMs, origin: course.options.origin)
    switch course.kind {
    case .manual:
      home = home.planning(course.change)
      let first: String = course.survey.electedRegion ?? base.transition?.to ?? course.target
      return home == base ? nil : .decide(decision(basedOn: base), in: first)
    case .voted(let plan):
      home = planned ?? home
      return .decide(decision(basedOn: base), in: plan.holder)
    case .elected: return .decide(decision(basedOn: home), in: course.target)
    }
  }

  private func collect() -> FailoverStepAction? {
    // The target rejects the messages that an earlier failover holds.
    let origins: Set<String> = lost.subtracting(home.heldRegions)
    var survivors: Set<String> = Set(course.survey.states.keys).subtracting([course.target])
    if case .elected(let plan) = course.kind {
      guard plan.needsCollection(lost: origins) else { return nil }
      survivors.subtract(lost)
    }
    return origins.isEmpty ? nil : .collect(origins: origins, from: survivors)
  }

  private func drain() -> FailoverStepAction {
    let regions: Set<String> = course.draining.subtracting(lost)
    guard case .elected = course.kind else {
      return .drain(home, in: regions, isRequired: !course.options.isForced || course.isInPlace)
    }
    // Both steps at once, so that each topic that can still drain also sends its acknowledgements.
    return .drain(home.movingSubscriptions(), in: regions, isRequired: false)
  }

  private mutating func leaveBehind(_ slow: Set<String>) {
    if let handover {
      // The winner of the election decides which regions are lost.
      guard slow.contains(handover.holder) else { return }
      remaining.removeAll { $0 == .reportMovingSubscriptions || $0 == .moveSubscriptions }
    } else if !slow.isSubset(of: [course.target]) {
      lost.formUnion(slow.subtracting([course.target]))
      needsCollection = true
    }
  }

  /// Keeps the revision, for which the schemas have been sent.
  private mutating func recordSeries() -> FailoverStepAction? {
    let base: NamespaceHome = home
    if case .renumbered(let reason) = ids {
      home.sharedIDs?.change?.obstacle = reason
    } else {
      home.sharedIDs?.change?.isVerified = true
    }
    return handover.map { .decide(decision(basedOn: base), in: $0.holder) }
  }

  /// Ends a failover without a new epoch.
  private mutating func cancel() -> FailoverStepAction {
    let (base, options): (NamespaceHome, FailoverCoordinator.Options) = (home, course.options)
    var next: NamespaceHome = base.cancelling().choosing(options.messageIDs)
    if options.messageIDs != nil, next.series == nil || next.sharedIDs?.setback != nil {
      next = next.noting(ids.reason)
    }
    // The address is the target's, and a restored vote can name the target although another region is active.
    if next.region == course.target, let address = options.address { next = next.changingAddress(to: address) }
    guard course.isInPlace else { return .conclude(next) }
    home = next
    return .decide(decision(basedOn: base), in: course.target)
  }

  /// What the command has done to message IDs, if it ends with this record.
  private func effect(of last: NamespaceHome) -> MessageIDOutlook {
    guard last.epoch != course.home.epoch else { return ids.series == nil ? ids : SeriesRules(last).present }
    guard let series = last.series, series != course.home.series else { return SeriesRules(last).present }
    return .starts(series, because: ids.reason ?? .notChosen)
  }

  private mutating func activate(nowMs: Int64) throws(FailoverError) -> FailoverStepAction? {
    let (base, options): (NamespaceHome, FailoverCoordinator.Options) = (home, course.options)
    switch course.kind {
    case .manual:
      home = base.activating(course.target, at: course.address, lost: lost, holds: options.holds, nowMs: nowMs)
      // Without a takeover in the record, nobody would check later what is missing.
      if ids.isKept, lost.isEmpty, let region = undrained[.moveSubscriptions]?.subtracting([course.target]).min() {
        ids = .renumbered(RenumberingReason(.leftBehind, "region \(region) did not send all of its subscriptions"))
      }
      home = SeriesRules(base, choice: options.messageIDs).applying(ids, to: home)
      activation = FailoverDecision(home, basedOn: base)
      if collection.isExhaustive, course.steps.contains(.drain), !lost.isEmpty,
        !course.survey.mayHaveContinuedAlone(isOverruled: options.overrules)
      {
        activation.isCollected = true
      }
      return .decide(activation, in: course.target)
    case .voted(let plan):
      let slow: Set<String> = undrained[.moveSubscriptions] ?? [plan.holder]
      // A series also depends on the third region, whose backlog the winner fetches only after an undrained handover.
      return plan.order(isDrained: ids.isKept ? slow.isSubset(of: [course.target]) : !slow.contains(plan.holder))
    case .elected(let plan):
      let isLossAccepted: Bool = options.acceptsLoss || plan.isLossAccepted
      if !isLossAccepted { try requireNothingMissing(plan) }
      home = plan.activation(after: base, lost: lost, holds: options.holds, at: course.address, nowMs: nowMs)
      // Likewise for a survivor whose backlog the election has not waited for.
      if ids.isKept, home.takeover == nil, plan.mayLackEarlierEpoch, undrained[.drainSurvivor] != [] {
        ids = .renumbered(RenumberingReason(.leftBehind, "a failover that allowed loss did not drain every region"))
      }
      home = SeriesRules(base, choice: options.messageIDs).applying(ids, to: home)
      activation = FailoverDecision(home, basedOn: max(base, base.movingSubscriptions()))
      // The term has frozen the survivors, and a region that has not applied it counts as lost.
      if home.takeover != nil, !isLossAccepted, !plan.policy.allowsLoss { activation.isCollected = true }
      // The winner's broker stores it, if the term is still the latest.
      return nil
    }
  }

  private func requireNothingMissing(_ plan: TakeoverPlan) throws(FailoverError) {
    func backlogs(after step: FailoverStep) -> [String] {
      undrained[step, default: []].sorted().map { "\($0) has not sent its backlog" }
    }
    let missing: [String] = collection.problems + backlogs(after: .drainSurvivor)
    guard !missing.isEmpty else { return }
    let unfenced: [String] = plan.policy.regions.compactMap { region in
      course.survey.unreachable[region].map { "\(region): \($0)" }
    }
    let reasons: String = (missing + unfenced + backlogs(after: .drain)).joined(separator: "; ")
    throw FailoverError(
      .timedOut,
      "\(course.target) may lack acknowledged messages (\(reasons)). To go on without them, run "
        + "`meridian failover run \(course.namespace) --to \(course.target) --force --allow-loss`")
  }
}
