import Catalog
import EventLoops

/// Finds out what a failover command can do about message IDs, while clients are still served.
struct MessageIDPlanner: Sendable {
  private let driver: FailoverDriver
  private let target: String
  private let options: FailoverCoordinator.Options
  /// With what has been confirmed or stored since.
  private(set) var survey: FailoverSurvey

  init(_ driver: FailoverDriver, to target: String, _ options: FailoverCoordinator.Options, survey: FailoverSurvey) {
    (self.driver, self.target, self.options, self.survey) = (driver, target, options, survey)
  }

  /// Changes nothing in the regions.
  mutating func preview() async -> MessageIDPlan {
    await confirmTakeover()
    var (plan, wantsSeries): (MessageIDPlan, Bool) = draft()
    if wantsSeries { plan = await starting(plan, id: 0) { await $0.preview() } }
    if options.isForced, plan.takesEpoch, plan.outlook.isKept, let reason = markOfSurvivor {
      plan.outlook = .renumbered(reason)
    }
    let kept: MessageIDSeries? = plan.outlook.isKept ? plan.outlook.series : nil
    guard plan.takesEpoch, rules.choice == .shared || survey.home.series != nil, kept?.hasLocalHistory != false else {
      return plan
    }
    plan.changingPartitions = await SeriesComparison(
      driver.namespace, target: target, home: survey.home, sites: driver.sites
    )
    .partitions(endingBefore: kept?.firstEpoch ?? .max, within: .seconds(options.isForced ? 1 : 10))
    return plan
  }

  /// Also makes the regions ready for a series that is to start.
  mutating func prepare() async throws -> MessageIDPlan {
    await confirmTakeover()
    let (plan, wantsSeries): (MessageIDPlan, Bool) = draft()
    if let refusal = plan.refusal { throw FailoverError(.refused, refusal) }
    guard wantsSeries else { return plan }
    // Enrolling erases marks that may not have reached every region, so none of them may continue the old series.
    let next: NamespaceHome =
      survey.home.series == nil ? survey.home.choosing(.shared) : survey.home.noting(plan.outlook.reason)
    if next != survey.home { adopt(try await driver.conclude(next, survey).home) }
    let id: Int64 = WallClock.nowMs() * 1000 + Chance.number(in: Int64(0)...999)
    return await starting(plan, id: id) { await $0.prepare(attempt: id) }
  }

  private var rules: SeriesRules { SeriesRules(survey.home, choice: options.messageIDs) }

  /// A mark travels with the messages that a forced failover collects. Only the run finds out whether there are any.
  private var markOfSurvivor: RenumberingReason? {
    for (region, state) in survey.states.sorted(by: { $0.key < $1.key }) where state.home.series == survey.home.series {
      guard let mark: SeriesMark = state.seriesMark else { continue }
      return RenumberingReason(.marked, "\(target) may have to collect messages from \(region), and \(mark)")
    }
    return nil
  }

  private var mayCompare: Bool {
    rules.choice == .shared && !options.isForced && options.comparisonTimeLimit != .zero && survey.electedTarget == nil
  }

  /// The plan without a new series, and whether to try for one.
  private func draft() -> (plan: MessageIDPlan, wantsSeries: Bool) {
    let stays: Bool = survey.isSettled(in: target)
    var plan = MessageIDPlan(
      outlook: stays ? outlookInPlace : survey.messageIDOutlook(in: target, choice: options.messageIDs),
      takesEpoch: !stays || rules.choice == .local && survey.home.series != nil)
    if stays, plan.takesEpoch { plan.refusal = refusalToEnd }
    if options.messageIDs == .shared, survey.home.messageIDs == .local, let member = survey.memberWithoutSeries {
      plan.refusal = "\(member) runs a release without shared message IDs: upgrade it first"
    }
    guard mayCompare, plan.refusal == nil, let reason = plan.outlook.reason else { return (plan, false) }
    // Without a move, only an operator's request renumbers, and not while the series may still be confirmed.
    if stays, options.messageIDs == nil || reason.kind == .unconfirmed { return (plan, false) }
    guard let obstacle = SeriesRules.obstacleToStart(in: survey) else { return (plan, true) }
    plan.outlook = .renumbered(obstacle)
    return (plan, false)
  }

  /// `kept` only if every region that answers could continue the series.
  private var outlookInPlace: MessageIDOutlook {
    survey.states.sorted { $0.key < $1.key }
      .map {
        rules.outlook(in: $0.key, standing: $0.value.home.series == survey.home.series ? $0.value.seriesMark : nil)
      }
      .first { !$0.isKept } ?? rules.present
  }

  private var refusalToEnd: String? {
    do throws(FailoverError) {
      try survey.requireStandbysOfSeries()
      try survey.requireNoHold()
    } catch { return error.description }
    guard survey.home.epochsLeft < 2 else { return nil }
    return "too few failover epochs are left: first run `meridian failover reset-epochs \(driver.namespace)`"
  }

  /// The records of the failover then carry the result to the regions.
  private mutating func confirmTakeover() async {
    let home: NamespaceHome = survey.home
    guard mayCompare, home.awaitsConfirmation, survey.unreachable.isEmpty else { return }
    let confirmation = TakeoverConfirmation(driver.namespace, home: home, sites: driver.sites)
    let judged: NamespaceHome? = await inTime {
      guard let difference = await confirmation.run() else { return home.confirmingTakeover() }
      return difference.kind == .unchecked ? home : home.refutingTakeover(reason: difference.text)
    }
    adopt(judged ?? home)
  }

  private func starting(
    _ draft: MessageIDPlan, id: Int64, _ compare: @escaping @Sendable (SeriesComparison) async -> SeriesFindings
  ) async -> MessageIDPlan {
    let comparison = SeriesComparison(driver.namespace, target: target, home: survey.home, sites: driver.sites)
    var plan: MessageIDPlan = draft
    plan.findings = await inTime { await compare(comparison) }
    switch plan.findings.map({ rules.series(id: id, in: target, $0) }) {
    case .success(let series)?:
      (plan.outlook, plan.takesEpoch) = (.starts(series, because: draft.outlook.reason ?? .notChosen), true)
    case .failure(let reason)?: plan.outlook = .renumbered(reason)
    case nil: plan.outlook = .renumbered(RenumberingReason(.unchecked, "comparing the regions took too long"))
    }
    return plan
  }

  /// Nil at the time limit.
  private func inTime<Value: Sendable>(_ work: @escaping @Sendable () async -> Value) async -> Value? {
    guard let limit = options.comparisonTimeLimit else { return await work() }
    return try? await withTimeout(TimeAmount(limit)) { await work() }
  }

  private mutating func adopt(_ next: NamespaceHome) {
    let greatest: NamespaceHome = survey.home
    for (region, state) in survey.states where state.home == greatest { survey.states[region]?.home = next }
  }
}
