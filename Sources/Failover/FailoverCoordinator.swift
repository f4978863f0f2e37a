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
    var survey = await ask(Set(sites.keys)) { try await $0.state(of: namespace) }
    let named = [survey.home.region, survey.home.transition?.to].compactMap { $0 }
    for region in survey.states.values.flatMap(\.destinations) + named where sites[region] == nil {
      survey.unreachable[region] = "its admin API was not found"
    }
    for cluster in survey.states.values.flatMap(\.pulsarClusters) { survey.unreachable[cluster] = nil }
    return survey
  }

  /// Makes `target` the active region. If it is already, cancels any failover away from it.
  package func run(to target: String, _ options: Options = Options()) async throws -> Outcome {
    let survey = await survey()
    let state = try survey.check(to: target, isForced: options.isForced)
    if let holder = survey.electedRegion {
      let move = VotedMove(namespace: namespace, target: target, sites: sites, options: options, onEvent: onEvent)
      guard options.isForced, options.overrules else { return try await run(move, from: holder, survey) }
      try await move.overrule()
      var plain: Options = options
      plain.overrules = false
      return try await run(to: target, plain)
    }
    var (home, lost) = (survey.home, Set(survey.unreachable.keys))
    let isUndecided = home.mayHaveEnded(in: lost)
    if home.region == target, !isUndecided {
      if home.transition != nil { try await onEvent(.cancelling) }
      let next = home.cancelling()
      return try await conclude(options.address.map(next.changingAddress) ?? next, survey)
    }
    let address = options.address ?? (home.region == target ? home.address : nil) ?? state.address
    // Before any client is stopped.
    try home.activating(target, at: address, lost: lost, nowMs: 0).validate()
    if !options.isForced {
      let planned: NamespaceHome = home.beginning(to: target, nowMs: WallClock.nowMs())
      for region in survey.states.keys.sorted() where region != target && home.isActive(region) {
        try await sendSchemas(from: region, before: planned)
      }
    }

    try await onEvent(.draining)
    let hasTransactions: Bool = survey.states.values.contains { $0.hasTransactions == true }
    let collection: SurvivorCollection.Outcome
    if isUndecided {
      // The record must keep naming the lost target until the activation, which skips the epoch that it may have used.
      // The other regions are fenced by that record, but not drained.
      lost.formUnion(survey.states.keys.filter { $0 != target })
      if hasTransactions { await copy(home, survey) }
      collection = try await collect(lost, in: target, survey)
    } else {
      let next = home.beginning(to: target, nowMs: WallClock.nowMs())
      home = try await decide(next, basedOn: home, in: home.transition?.to ?? target)
      // The survivors cannot drain while the target waits for earlier messages of a lost region.
      var early: SurvivorCollection.Outcome?
      if home.epoch > 0, !lost.isEmpty, survey.states.count > 1 {
        await copy(home, survey)
        early = try await collect(lost, in: target, survey)
      }
      let slow: Set<String> = try await step(home, without: lost, options).subtracting([target])
      lost.formUnion(slow)
      // The step has frozen every broker of the regions that are not lost.
      if let early, slow.isEmpty, early.wasFrozen || !hasTransactions {
        collection = early
      } else {
        collection = try await collect(lost, in: target, survey)
      }
      try await onEvent(.movingSubscriptions)
      home = home.movingSubscriptions()
      // A forced failover accepts that consumers repeat what was not reported.
      _ = try await step(home, without: lost, options)
    }
    try await onEvent(.activating)
    let active = home.activating(target, at: address, lost: lost, holds: options.holds, nowMs: WallClock.nowMs())
    let isExhaustive: Bool = collection.problems.isEmpty && collection.wasFrozen && !collection.isPartial
    home = try await decide(
      active, basedOn: home, in: target, isCollected: isExhaustive && !isUndecided && !lost.isEmpty)
    try await onEvent(.redirecting)
    var outcome: Outcome = try await announce(home, survey)
    outcome.uncollected = collection.problems
    if !isExhaustive { outcome.missedSurvivors = survey.standbys(among: lost.union(survey.states.keys), before: home) }
    return outcome
  }

  /// Only drains. The elected region activates itself.
  private func run(_ move: VotedMove, from holder: String, _ survey: FailoverSurvey) async throws -> Outcome {
    let (target, options, elected): (String, Options, String?) = (move.target, move.options, survey.electedTarget)
    if holder == target, elected == nil {
      if survey.home.transition != nil { try await onEvent(.cancelling) }
      let next: NamespaceHome = survey.home.cancelling()
      _ = try await conclude(options.address.map(next.changingAddress) ?? next, survey)
      // Without a lease, the region is active in name only.
      return try await announce(move.awaitActivation(within: .zero, failingAs: .refused), survey)
    }
    let isUnderWay: Bool = elected == target || holder == target
    if let elected, !isUnderWay, !options.isForced {
      throw FailoverError(.refused, "the voters are moving namespace \(namespace) to \(elected): try again afterwards")
    }
    let own: AutoFailoverState? = survey.states[holder]?.auto
    // The active region would cancel a failover to a silent target.
    let isCutOff: Bool = own?.silentVoters.contains(target) == true
    if isCutOff, !isUnderWay, !options.isForced {
      throw FailoverError(.refused, "the backlog cannot drain: region \(holder) gets no answers from \(target)")
    }
    try await move.prepare()
    let drains: Bool = !isUnderWay && elected == nil && (!options.isForced || own?.leaseLeftMs ?? 0 > 0)
    let isDrained: Bool = drains && !isCutOff ? try await drain(holder, to: target, survey, options) : false
    try await onEvent(.activating)
    if drains || !isUnderWay && own?.takeover != nil && own?.successor == nil {
      try await move.handOver(from: holder, isDrained: isDrained)
    } else if !isUnderWay {
      try await move.takeOver()
    }
    let home: NamespaceHome = try await move.awaitActivation(
      within: stepTimeout, failingAs: drains ? .timedOut : .refused)
    guard !options.holds || home.takeover?.lateMessages != .deliver else {
      throw FailoverError(.refused, "the voters have already made \(target) active, so late messages are not held")
    }
    try await onEvent(.redirecting)
    return try await announce(home, survey)
  }

  /// Returns whether `holder` has finished both steps.
  private func drain(_ holder: String, to target: String, _ survey: FailoverSurvey, _ options: Options) async throws
    -> Bool
  {
    let next: NamespaceHome = survey.home.beginning(to: target, nowMs: WallClock.nowMs())
    if !options.isForced { try await sendSchemas(from: holder, before: next) }
    try await onEvent(.draining)
    let first: FailoverSurvey = await ask([holder]) {
      try await $0.decide(.askingVoters(next, basedOn: survey.home), of: namespace)
    }
    guard try first.require(holder).home == next else { throw superseded(in: holder) }
    _ = await ask(Set(survey.states.keys).subtracting([holder])) {
      try await $0.decide(.askingVoters(next, basedOn: next), of: namespace)
    }
    let lost: Set<String> = Set(survey.unreachable.keys)
    guard try await !step(next, without: lost, options).contains(holder) else { return false }
    try await onEvent(.movingSubscriptions)
    return try await !step(next.movingSubscriptions(), without: lost, options).contains(holder)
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
    return try await conclude(survey.home.cancelling(), survey)
  }

  /// Makes all regions active.
  package func release() async throws -> Outcome {
    let survey = await survey()
    try survey.requireNoHold()
    try survey.requireNoElections(of: namespace)
    let next = survey.home.releasing(unreachable: Set(survey.unreachable.keys), nowMs: WallClock.nowMs())
    return try await conclude(next, survey)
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
    return try await conclude(survey.home.resettingEpochs(nowMs: WallClock.nowMs()), survey)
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
      let failures = try await repeating(in: Set(home.heldRegions), expecting: home, for: stepTimeout, extends: true) {
        site in
        let state = try await site.settle(home, of: namespace)
        return state.pending.isEmpty && state.home == home ? try await site.discardHeld(of: namespace) : state
      }
      try Self.requireNone(failures)
    }
    return try await conclude(home.endingHold(outcome), survey)
  }

  // MARK: Steps

  /// Only shortens the pause for clients, so a region that keeps failing is left to the steps, which report the reason.
  private func sendSchemas(from region: String, before home: NamespaceHome) async throws {
    guard let site = sites[region] else { return }
    var request: SchemaPreparation = SchemaPreparation(home: home, isFirst: true)
    var deadline: NIODeadline?
    while true {
      try Task.checkCancellation()
      do {
        if try await site.sendSchemas(request, of: namespace) { return }
        request.isFirst = false
        deadline = nil
      } catch {
        let limit: NIODeadline = deadline ?? (NIODeadline.now() + TimeAmount(patience))
        guard NIODeadline.now() < limit else { return }
        deadline = limit
        try await pause(for: .milliseconds(100))
      }
    }
  }

  /// A region that misses the record refuses the collection.
  private func copy(_ home: NamespaceHome, _ survey: FailoverSurvey) async {
    let decision: FailoverDecision = FailoverDecision(home, basedOn: home)
    _ = await ask(Set(survey.states.keys)) { try await $0.decide(decision, of: namespace) }
  }

  private func collect(_ lost: Set<String>, in target: String, _ survey: FailoverSurvey) async throws
    -> SurvivorCollection.Outcome
  {
    // The target rejects the messages that an earlier failover holds.
    let origins: Set<String> = lost.subtracting(survey.home.heldRegions)
    var collection: SurvivorCollection = SurvivorCollection(
      namespace: namespace, target: target,
      sites: sites.filter { survey.states[$0.key] != nil }.compactMapValues(\.refill),
      deadline: .now() + TimeAmount(stepTimeout), patience: TimeAmount(patience), onEvent: onEvent)
    if let site = sites[target] {
      // The rest of the time is for the topics that must be loaded.
      let comparison: WatermarkComparison = WatermarkComparison(
        namespace: namespace, origins: origins, target: site, deadline: .now() + TimeAmount(stepTimeout * 2 / 3))
      collection.complete = { await comparison.complete($0, in: sites[$1]) }
    }
    return try await collection.run(lost: origins)
  }

  private func decide(_ next: NamespaceHome, basedOn home: NamespaceHome, in region: String, isCollected: Bool = false)
    async throws
    -> NamespaceHome
  {
    guard next != home else { return home }
    var decision: FailoverDecision = FailoverDecision(next, basedOn: home)
    if isCollected { decision.isCollected = true }
    let answers = await ask([region]) { [decision] in try await $0.decide(decision, of: namespace) }
    guard try answers.require(region).home == next else { throw superseded(in: region) }
    return next
  }

  /// Returns the regions that a forced failover leaves behind.
  private func step(_ home: NamespaceHome, without lost: Set<String>, _ options: Options) async throws -> Set<String> {
    let failures = try await repeating(
      in: Set(sites.keys).subtracting(lost), expecting: home, for: options.isForced ? patience : stepTimeout,
      extends: !options.isForced
    ) { try await $0.settle(home, of: namespace) }
    if !options.isForced { try Self.requireNone(failures) }
    return Set(failures.keys)
  }

  /// Stores and announces a decision that needs no draining.
  private func conclude(_ next: NamespaceHome, _ survey: FailoverSurvey) async throws -> Outcome {
    try next.validate()
    let preferred: [String?] = [survey.electedRegion, survey.home.transition?.to, survey.home.region]
    let candidates: [String] = preferred.compactMap { $0 } + survey.states.keys.sorted()
    guard let region = candidates.first(where: { survey.states[$0] != nil }) else {
      throw FailoverError(.unreachable, "no region is reachable: \(Self.describe(survey.unreachable))")
    }
    return try await announce(decide(next, basedOn: survey.home, in: region), survey)
  }

  private func announce(_ home: NamespaceHome, _ survey: FailoverSurvey) async throws -> Outcome {
    let failures = try await repeating(in: Set(survey.states.keys), expecting: home, for: patience) {
      try await $0.settle(home, of: namespace)
    }
    return Outcome(
      home: home, unconfirmed: survey.unreachable.merging(failures) { $1 },
      missedSurvivors: survey.standbys(among: Set(home.takeover?.regions ?? []), before: home))
  }

  // MARK: Asking

  private typealias Call = @Sendable (any FailoverSite) async throws -> FailoverState

  /// Calls each region until nothing is pending there. Returns the reasons of those that did not finish in time.
  /// - Parameter extends: whether progress with unloaded topics starts the time again.
  private func repeating(
    in regions: Set<String>, expecting home: NamespaceHome, for limit: Duration, extends: Bool = false,
    _ call: @escaping Call
  ) async throws -> [String: String] {
    var deadline: ProgressDeadline = ProgressDeadline(TimeAmount(limit), now: .now())
    var regions = regions
    while true {
      let answers = await ask(regions, call)
      var failures = answers.unreachable
      for (region, state) in answers.states.sorted(by: { $0.key < $1.key }) {
        // An interrupted command may have got one step further, and that step includes this one.
        guard state.home == home || state.home == home.movingSubscriptions() else { throw superseded(in: region) }
        if !state.pending.isEmpty { failures[region] = state.pending.joined(separator: "; ") }
      }
      try Task.checkCancellation()
      let unchecked: Int = extends ? answers.states.values.compactMap(\.uncheckedTopics).reduce(0, &+) : 0
      guard !failures.isEmpty, !deadline.hasPassed(remaining: unchecked, now: .now()) else { return failures }
      for (region, reason) in failures.sorted(by: { $0.key < $1.key }) {
        try await onEvent(.waiting(region: region, reason: reason))
      }
      regions = Set(failures.keys)
      try await pause(for: .milliseconds(100))
    }
  }

  private func ask(_ regions: Set<String>, _ call: @escaping Call) async -> FailoverSurvey {
    await withTaskGroup(of: (String, FailoverState?, String?).self) { group in
      for region in regions.sorted() {
        guard let site = sites[region] else { continue }
        group.addTask {
          do {
            let state = try await call(site)
            try state.home.validate()
            return state.region == region ? (region, state, nil) : (region, nil, "region \(state.region) answered")
          } catch {
            return (region, nil, "\(error)")
          }
        }
      }
      var survey = FailoverSurvey()
      for await (region, state, failure) in group {
        survey.states[region] = state
        survey.unreachable[region] = failure
      }
      return survey
    }
  }

  private func superseded(in region: String) -> FailoverError {
    FailoverError(.superseded, "another command has changed the failover of \(namespace) in region \(region)")
  }

  private static func requireNone(_ failures: [String: String]) throws(FailoverError) {
    if !failures.isEmpty { throw FailoverError(.timedOut, "timed out waiting for \(describe(failures))") }
  }

  private static func describe(_ failures: [String: String]) -> String {
    failures.map { "region \($0): \($1)" }.sorted().joined(separator: "; ")
  }
}
