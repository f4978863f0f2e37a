import Catalog
import EventLoops

/// Takes the regions of one namespace through a failover. It keeps no state, so any call can be interrupted and repeated.
///
/// The target of a failover in progress stores the decision that ends it before any other region does. An activation and
/// a cancellation can therefore never both succeed. With automatic failover, the active region takes that place.
package struct FailoverCoordinator: Sendable {
  package struct Options: Sendable {
    /// Whether to go on without the regions that cannot be reached or drained.
    package var isForced: Bool = false
    /// Whether to hold back the messages that those regions have not delivered.
    package var holds: Bool = false
    /// Where clients reach the target; nil for the URLs in its own cluster record.
    package var address: BrokerAddress?
    /// With automatic failover: whether a target that may lack acknowledged messages can be elected.
    package var acceptsLoss: Bool = false
    /// With automatic failover: whether to turn elections off instead of asking the voters.
    package var overrules: Bool = false
    /// Nil keeps the stored choice.
    package var messageIDs: MessageIDChoice?
    /// How long the regions may be compared for a series of message IDs before clients are stopped; nil for no limit.
    package var comparisonTimeLimit: Duration?
    /// Who starts the failover and why, as a clause for the history.
    package var origin: String?

    package init() {}
  }

  /// Reported before the action that it names.
  package enum Event: Hashable, Sendable {
    case draining, collecting, movingSubscriptions, activating, redirecting, cancelling
    /// A region has not finished the current step, and is asked again.
    case waiting(region: String, reason: String)
  }

  package struct Outcome: Sendable {
    package let home: NamespaceHome
    /// The regions that have not confirmed the record, with the reasons. They learn it over their links.
    package let unconfirmed: [String: String]
    /// Why the target of a forced failover may lack messages that another survivor has.
    package var uncollected: [String] = []
    /// The standbys that may have released transactions which the target of a forced failover voids.
    package var missedSurvivors: [String] = []
    /// What ``FailoverCoordinator/run(to:_:)`` did. Without a new epoch, `renumbered` is about the next failover.
    package var messageIDs: MessageIDOutlook = .renumbered(.notChosen)
  }

  /// How long a step of a planned failover may take, and the collection of a forced one. A step gets that time again
  /// whenever fewer unloaded topics are left to check.
  package var stepTimeout: Duration = .seconds(30)
  /// How long to wait for a region that the command can do without.
  package var patience: Duration = .seconds(3)
  /// An error that it throws stops the command.
  package var onEvent: @Sendable (Event) async throws -> Void = { _ in }

  private let namespace: NamespaceName
  private let sites: [String: any FailoverSite]

  /// - Parameter sites: the Meridian regions that have the namespace, by name, including those that are down.
  package init(_ namespace: NamespaceName, sites: [String: any FailoverSite]) {
    (self.namespace, self.sites) = (namespace, sites)
  }

  /// Asks every region for its state. Changes nothing.
  package func survey() async -> FailoverSurvey {
    var survey = await driver.ask(Set(sites.keys)) { try await $0.state(of: namespace) }
    let named = [survey.home.region, survey.home.transition?.to].compactMap { $0 }
    for region in survey.states.values.flatMap(\.destinations) + named where sites[region] == nil {
      survey.unreachable[region] = "its admin API was not found"
    }
    for cluster in survey.states.values.flatMap(\.pulsarClusters) { survey.unreachable[cluster] = nil }
    return survey
  }

  /// Makes `target` the active region. If it is already, cancels any failover away from it.
  package func run(to target: String, _ options: Options = Options()) async throws -> Outcome {
    var survey: FailoverSurvey = await survey()
    if options.isForced, options.overrules, survey.electedRegion != nil, let auto = survey.auto {
      // A restored region can have a vote that the target has deleted.
      let voter: String = try survey.check(to: target, isForced: true).auto == nil ? auto.voter : target
      if let refusal = try await driver.give(AutoFailoverOrder(.overrule), to: voter).refusal {
        throw FailoverError(.refused, "region \(voter) cannot turn elections off: \(refusal)")
      }
      survey = await self.survey()
    }
    // A command that is refused must not have prepared anything.
    _ = try FailoverCourse(namespace, to: target, options, survey: survey, regions: Set(sites.keys))
    var planner = MessageIDPlanner(driver, to: target, options, survey: survey)
    let ids: MessageIDPlan = try await planner.prepare()
    let course = try FailoverCourse(
      namespace, to: target, options, survey: planner.survey, regions: Set(sites.keys), ids: ids)
    return try await driver.run(course).outcome
  }

  /// What ``run(to:_:)`` would do about message IDs. Changes nothing.
  package func messageIDPlan(to target: String, _ options: Options, survey: FailoverSurvey) async -> MessageIDPlan {
    var planner = MessageIDPlanner(driver, to: target, options, survey: survey)
    return await planner.preview()
  }

  /// One attempt at the failover that follows an election. Returns the activation, which the caller stores.
  /// - Parameters:
  ///   - options: only `holds`, `acceptsLoss`, `address` and `messageIDs` apply.
  ///   - sources: the regions that are known to have stored the winner's term.
  package static func takeOver(
    _ namespace: NamespaceName, _ plan: TakeoverPlan, _ options: Options, own: any TakeoverSite,
    others: [String: any TakeoverSite], sources: [String], silent: Set<String>
  ) async throws -> FailoverDecision {
    var sites: [String: any FailoverSite] = others.mapValues { $0 }
    sites[plan.winner] = own
    let driver = FailoverDriver(
      namespace: namespace, sites: sites, stepTimeout: .seconds(options.acceptsLoss ? 30 : 120), patience: .seconds(3),
      isWinner: true, onEvent: { _ in try Task.checkCancellation() })
    let state: FailoverState = try await own.fence(plan.term, in: namespace)
    guard !plan.isDone(in: state.home) else { return FailoverDecision(state.home, basedOn: state.home) }
    let contacts: [String] = plan.contacts(sources: sources, silent: silent)
    let survey: FailoverSurvey = await driver.fence(plan.term, in: contacts, of: others)
    return try await driver.run(FailoverCourse(namespace, plan, options, own: state, others: survey)).activation
  }

  /// Gives up the failover in progress: the regions that served before it serve again. Its target must be reachable, or
  /// with automatic failover the active region.
  package func cancel() async throws -> Outcome {
    let survey = await survey()
    if let target = survey.electedTarget {
      throw FailoverError(.refused, "the voters are already moving namespace \(namespace) to \(target)")
    }
    if let target = survey.home.transition?.to {
      try survey.require(survey.electedRegion ?? target)
      try await onEvent(.cancelling)
    }
    return try await driver.conclude(survey.home.cancelling(), survey)
  }

  /// Makes all regions active.
  package func release() async throws -> Outcome {
    var survey = await survey()
    try survey.requireNoHold()
    try survey.requireNoElections(of: namespace)
    try survey.requireStandbysOfSeries()
    if survey.home.series != nil {
      // If the active region is lost just after storing the release, no standby may continue the series.
      let warned: NamespaceHome = survey.home.noting(RenumberingReason(.noSeries, "a release was begun"))
      survey.unreachable = try await driver.conclude(warned, survey).unconfirmed
      try survey.requireStandbysOfSeries()
      for region in survey.states.keys { survey.states[region]?.home = warned }
    }
    let next = survey.home.releasing(unreachable: Set(survey.unreachable.keys), nowMs: WallClock.nowMs())
    return try await driver.conclude(next, survey)
  }

  /// Starts the next cycle of epochs, in which message IDs are low again.
  package func resetEpochs(isForced: Bool) async throws -> Outcome {
    let survey: FailoverSurvey = await survey()
    if !isForced {
      for region in survey.unreachable.keys.sorted() { try survey.require(region) }
      try survey.requireNoHold()
      if let target = survey.home.transition?.to {
        throw FailoverError(.refused, "a failover to \(target) is in progress: finish or cancel it first")
      }
    }
    if let region = survey.states.filter({ $0.value.epochsLeft == nil }).keys.min() {
      throw FailoverError(.refused, "region \(region) runs a release that cannot reset epochs: upgrade it first")
    }
    return try await driver.conclude(survey.home.resettingEpochs(nowMs: WallClock.nowMs()), survey)
  }

  /// Ends the hold of a forced failover. To discard the messages, the regions that hold them must be reachable.
  package func endHold(discarding: Bool) async throws -> Outcome {
    let survey = await survey()
    let (home, outcome) = (survey.home, discarding ? NamespaceHome.LateMessages.discarded : .deliver)
    guard !home.heldRegions.isEmpty || home.takeover?.lateMessages == outcome else {
      throw FailoverError(.refused, "no messages of namespace \(namespace) are held")
    }
    if discarding {
      for region in home.heldRegions { try survey.require(region) }
      _ = try await driver.drain(Set(home.heldRegions), expecting: home, isRequired: true) { site in
        let state = try await site.settle(home, of: namespace)
        return state.pending.isEmpty && state.home == home ? try await site.discardHeld(of: namespace) : state
      }
    }
    return try await driver.conclude(home.endingHold(outcome), survey)
  }

  private var driver: FailoverDriver {
    FailoverDriver(
      namespace: namespace, sites: sites, stepTimeout: stepTimeout, patience: patience, isWinner: false,
      onEvent: onEvent)
  }
}
