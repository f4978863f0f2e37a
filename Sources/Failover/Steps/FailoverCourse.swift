import Catalog

/// Which steps a failover needs, and in which regions, according to their first answers. A value without I/O.
struct FailoverCourse: Sendable {
  /// Who activates the target.
  enum Kind: Sendable {
    /// The command does.
    case manual
    /// The command only drains, and asks the voters.
    case voted(HandoverPlan)
    /// The winner of an election activates itself.
    case elected(TakeoverPlan)
  }

  let namespace: NamespaceName
  let target: String
  let options: FailoverCoordinator.Options
  let survey: FailoverSurvey
  let kind: Kind
  /// The greatest known record.
  let home: NamespaceHome
  /// Where clients reach the target.
  let address: BrokerAddress
  /// The regions to drain, unless they are lost.
  let draining: Set<String>
  let ids: MessageIDPlan
  /// Whether the active region takes a new epoch only to start or end a series. That needs no election.
  let isInPlace: Bool
  private(set) var steps: Set<FailoverStep> = []
  /// The regions that are left behind from the start.
  private(set) var lost: Set<String>
  private(set) var schemaSources: [String] = []
  /// The regions of the step `copy`.
  private(set) var followers: Set<String>
  /// The region of the step `drainSurvivor`.
  private(set) var debtor: String?
  /// Whether survivors can confirm transactions until they have applied the record. An election's term prevents that.
  private(set) var needsFreeze: Bool = false

  /// The course of a command. Throws if it is refused, before any client is stopped.
  /// - Parameters:
  ///   - regions: those that can be called.
  ///   - ids: nil if no series is to start, or to end in place.
  init(
    _ namespace: NamespaceName, to target: String, _ options: FailoverCoordinator.Options, survey: FailoverSurvey,
    regions: Set<String>, ids: MessageIDPlan? = nil
  ) throws {
    let state: FailoverState = try survey.check(to: target, isForced: options.isForced)
    let handover: HandoverPlan? = try HandoverPlan(namespace, to: target, options, survey: survey)
    (self.namespace, self.target, self.options, self.survey) = (namespace, target, options, survey)
    let stays: Bool = survey.isSettled(in: target)
    self.ids =
      ids ?? MessageIDPlan(outlook: survey.messageIDOutlook(in: target, choice: options.messageIDs), takesEpoch: !stays)
    isInPlace = stays && ids?.takesEpoch == true
    kind = isInPlace ? .manual : handover.map(Kind.voted) ?? .manual
    home = survey.home
    address = options.address ?? (survey.home.region == target ? survey.home.address : nil) ?? state.address
    draining = regions
    lost = Set(survey.unreachable.keys)
    followers = Set(survey.states.keys)
    if isInPlace {
      try home.changingAddress(to: address).validate()
      add([.reportDraining, .begin, .copy, .drain, .reportMovingSubscriptions, .moveSubscriptions, .verifySeries])
      add([.reportActivating, .activate, .reportRedirecting, .announce])
    } else if let handover {
      selectSteps(for: handover)
    } else {
      try selectManualSteps()
    }
  }

  /// The course of an election's winner.
  /// - Parameters:
  ///   - own: the winner's state, after it has applied its term.
  ///   - others: the answers of the other regions that were asked to apply it.
  init(
    _ namespace: NamespaceName, _ plan: TakeoverPlan, _ options: FailoverCoordinator.Options, own: FailoverState,
    others: FailoverSurvey
  ) throws(FailoverError) {
    let fenced: Set<String> = Set(others.states.keys)
    let drains: Bool = plan.drains(fenced: fenced)
    (self.namespace, target, self.options, survey) = (namespace, plan.winner, options, others)
    kind = .elected(plan)
    home = max(own.home, plan.known, others.home)
    address = options.address ?? own.address
    draining = [plan.from]
    let states: [String: FailoverState] = others.states.merging([plan.winner: own]) { $1 }
    ids = MessageIDPlan(outlook: plan.outlook(after: home, choice: options.messageIDs, states), takesEpoch: true)
    isInPlace = false
    lost = plan.lost(fenced: fenced, hasDrained: drains)
    followers = fenced
    debtor = plan.debtor(fenced: fenced, held: home.heldRegions)
    try plan.requireEpoch(after: home, of: namespace)
    add([.begin, .copy], if: drains || plan.needsCollection(lost: lost) && !fenced.isEmpty)
    add([.drain, .collect], if: drains)
    add([.collectBeforeDrain, .drainSurvivor, .activate])
  }

  /// What every region must know before the target may start a series, or end one in place.
  var change: SharedMessageIDs.Change? {
    isInPlace || ids.nextSeries != nil ? SharedMessageIDs.Change(to: ids.nextSeries) : nil
  }

  private mutating func selectManualSteps() throws {
    let isUndecided: Bool = home.mayHaveEnded(in: lost)
    guard home.region != target || isUndecided else { return selectCancellation() }
    try home.activating(target, at: address, lost: lost, nowMs: 0).validate()
    schemaSources = survey.states.keys.sorted().filter { $0 != target && home.isActive($0) }
    needsFreeze = survey.states.values.contains { $0.hasTransactions == true }
    if isUndecided {
      // The record must keep naming the lost target until the activation, which skips the epoch that it may have used.
      // The other regions are fenced by that record, but not drained.
      lost.formUnion(followers.subtracting([target]))
      add([.copy], if: needsFreeze)
    } else {
      add([.begin, .drain, .reportMovingSubscriptions, .moveSubscriptions, .verifySeries])
      add([.copy, .collectBeforeDrain], if: home.epoch > 0 && !lost.isEmpty && survey.states.count > 1)
    }
    add([.sendSchemas, .reportDraining, .collect, .reportActivating, .activate, .reportRedirecting, .announce])
  }

  private mutating func selectSteps(for handover: HandoverPlan) {
    // Even for a target that is active already: without a lease, it is active in name only.
    add([.awaitElection, .announce])
    guard handover.moves else { return selectCancellation() }
    schemaSources = [handover.holder]
    followers.remove(handover.holder)
    add(
      [.sendSchemas, .reportDraining, .begin, .copy, .drain, .reportMovingSubscriptions, .moveSubscriptions],
      if: handover.drains)
    add([.verifySeries, .recordSeries, .copySeries], if: handover.drains && ids.nextSeries != nil)
    add([.prepare, .reportActivating, .activate, .reportRedirecting])
  }

  private mutating func selectCancellation() {
    add([.reportCancelling], if: home.transition != nil)
    add([.cancel])
  }

  private mutating func add(_ more: Set<FailoverStep>, if isNeeded: Bool = true) {
    if isNeeded { steps.formUnion(more) }
  }
}
