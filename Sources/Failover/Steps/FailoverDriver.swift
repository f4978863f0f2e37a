import Catalog
import Election
import EventLoops

/// Carries out the actions of ``FailoverSteps``: the calls, with their retries, deadlines and cancellation.
struct FailoverDriver: Sendable {
  typealias Call = @Sendable (any FailoverSite) async throws -> FailoverState
  typealias Outcome = FailoverCoordinator.Outcome

  /// An election is given up after 30 seconds.
  private static let electionTime: TimeAmount = .seconds(35)

  let namespace: NamespaceName
  let sites: [String: any FailoverSite]
  let stepTimeout: Duration
  let patience: Duration
  /// True in the winner of an election. Nobody serves meanwhile, so it abandons the calls to a region that hangs, and
  /// does not stop for another region's record.
  let isWinner: Bool
  let onEvent: @Sendable (FailoverCoordinator.Event) async throws -> Void

  /// Returns the state machine at its end.
  func run(_ course: FailoverCourse) async throws -> FailoverSteps {
    var steps = FailoverSteps(course)
    var next: FailoverStepAction? = try steps.start(nowMs: WallClock.nowMs())
    while let action = next {
      let event: FailoverStepEvent = try await perform(action, course)
      next = try steps.handle(event, nowMs: WallClock.nowMs())
    }
    return steps
  }

  private func perform(_ action: FailoverStepAction, _ course: FailoverCourse) async throws -> FailoverStepEvent {
    switch action {
    case .report(let event): try await onEvent(event)
    case .order(let order, let region): return .answered(try await give(order, to: region))
    case .sendSchemas(let regions, let home):
      for region in regions { try await sendSchemas(from: region, before: home) }
    case .decide(let decision, let region):
      let stored: NamespaceHome = try await decide(decision, in: region)
      if decision.home.epoch > decision.basedOn.epoch, stored.series != decision.home.series { return .amended(stored) }
    case .verify(let series, let home): return .verified(obstacle: await verify(series, under: home, course))
    case .copy(let decision, let regions):
      _ = await ask(regions, until: callDeadline) { try await $0.decide(decision, of: namespace) }
    case .collect(let origins, let survivors):
      return .collected(try await collect(origins, from: survivors, in: course.target))
    case .drain(let home, let regions, let isRequired):
      let failures: [String: String] = try await drain(regions, expecting: home, isRequired: isRequired) {
        try await $0.settle(home, of: namespace)
      }
      return .drained(except: Set(failures.keys))
    case .awaitElection(let takesOver, let kind):
      return .elected(try await awaitElection(course, within: takesOver ? stepTimeout : .zero, failingAs: kind))
    case .conclude(let home): return .announced(try await conclude(home, course.survey))
    case .announce(let home): return .announced(try await announce(home, course.survey))
    case .giveUp(let error):
      // A takeover that is under way must not use the options of a command that was refused. If this fails, the refusal
      // matters more, and the options expire by themselves.
      _ = try? await give(AutoFailoverOrder(.prepare), to: course.target)
      throw error
    }
    return .done
  }

  // MARK: Records

  /// Stores and announces a decision that needs no draining.
  func conclude(_ next: NamespaceHome, _ survey: FailoverSurvey) async throws -> Outcome {
    try next.validate()
    let preferred: [String?] = [survey.electedRegion, survey.home.transition?.to, survey.home.region]
    let candidates: [String] = preferred.compactMap { $0 } + survey.states.keys.sorted()
    guard let region = candidates.first(where: { survey.states[$0] != nil }) else {
      throw FailoverError(.unreachable, "no region is reachable: \(Self.describe(survey.unreachable))")
    }
    if next != survey.home { try await decide(FailoverDecision(next, basedOn: survey.home), in: region) }
    return try await announce(next, survey)
  }

  private func announce(_ home: NamespaceHome, _ survey: FailoverSurvey) async throws -> Outcome {
    let failures = try await drain(Set(survey.states.keys), expecting: home, isRequired: false) {
      try await $0.settle(home, of: namespace)
    }
    return Outcome(
      home: home, unconfirmed: survey.unreachable.merging(failures) { $1 },
      missedSurvivors: survey.standbys(among: Set(home.takeover?.regions ?? []), before: home))
  }

  @discardableResult
  private func decide(_ decision: FailoverDecision, in region: String) async throws -> NamespaceHome {
    let state: FailoverState
    if isWinner {
      // The region is its own, so a failure does not mean that it is unreachable.
      state = try await site(region).decide(decision, of: namespace)
    } else {
      state = try await ask([region]) { try await $0.decide(decision, of: namespace) }.require(region)
    }
    guard state.home.isCopy(of: decision.home) else { throw superseded(in: region) }
    return state.home
  }

  // MARK: Data

  /// Only shortens the pause for clients, so a region that keeps failing is left to the steps, which report the reason.
  private func sendSchemas(from region: String, before home: NamespaceHome) async throws {
    guard let site = sites[region] else { return }
    var request = SchemaPreparation(home: home, isFirst: true)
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

  private func collect(_ origins: Set<String>, from survivors: Set<String>, in target: String) async throws
    -> SurvivorCollection.Outcome
  {
    let refills: [String: any RefillSite] = sites.filter { $0.key == target || survivors.contains($0.key) }
      .compactMapValues(\.refill)
    if isWinner, refills[target] == nil || refills.count < 2 {
      return SurvivorCollection.Outcome(problems: ["no other region can confirm what it has"])
    }
    var collection = SurvivorCollection(
      namespace: namespace, target: target, sites: refills, deadline: .now() + TimeAmount(stepTimeout),
      patience: TimeAmount(patience), onEvent: onEvent)
    // A command has only one attempt, so it keeps the rest of the time for the topics that must be loaded.
    let comparison = WatermarkComparison(
      namespace: namespace, origins: origins, target: try site(target),
      deadline: isWinner ? .distantFuture : .now() + TimeAmount(stepTimeout * 2 / 3))
    collection.complete = { await comparison.complete($0, in: sites[$1]) }
    return try await collection.run(lost: origins)
  }

  private func verify(_ series: MessageIDSeries, under home: NamespaceHome, _ course: FailoverCourse) async
    -> RenumberingReason?
  {
    guard let prepared = course.ids.findings else {
      return RenumberingReason(.unchecked, "the regions were not compared")
    }
    let comparison = SeriesComparison(namespace, target: course.target, home: home, sites: sites)
    return SeriesRules.obstacle(to: series, after: await comparison.confirm(prepared, attempt: series.id))
  }

  /// Calls each region until nothing is pending there. Returns the reasons of those that did not finish in time.
  /// - Parameter isRequired: whether to wait for `stepTimeout` without progress and then throw, instead of `patience`.
  func drain(_ regions: Set<String>, expecting home: NamespaceHome, isRequired: Bool, _ call: @escaping Call)
    async throws -> [String: String]
  {
    var deadline = ProgressDeadline(TimeAmount(isRequired ? stepTimeout : patience), now: .now())
    let cutoff: NIODeadline? = callDeadline
    var regions: Set<String> = regions
    while true {
      let answers: FailoverSurvey = await ask(regions, until: cutoff, call)
      var failures: [String: String] = answers.unreachable
      for (region, state) in answers.states.sorted(by: { $0.key < $1.key }) {
        // An interrupted attempt may have got one step further, and that step includes this one.
        if !state.home.isCopy(of: home), !state.home.isCopy(of: home.movingSubscriptions()) {
          guard isWinner else { throw superseded(in: region) }
          failures[region] = "it has another failover record"
        }
        if !state.pending.isEmpty { failures[region] = state.pending.joined(separator: "; ") }
      }
      try Task.checkCancellation()
      guard !failures.isEmpty else { return [:] }
      let unchecked: Int = isRequired ? answers.states.values.compactMap(\.uncheckedTopics).reduce(0, &+) : 0
      if deadline.hasPassed(remaining: unchecked, now: .now()) {
        guard isRequired else { return failures }
        throw FailoverError(.timedOut, "timed out waiting for \(Self.describe(failures))")
      }
      for (region, reason) in failures.sorted(by: { $0.key < $1.key }) {
        try await onEvent(.waiting(region: region, reason: reason))
      }
      regions = Set(failures.keys)
      try await pause(for: .milliseconds(100))
    }
  }

  // MARK: Voters

  /// Makes these regions apply the winner's term.
  func fence(_ term: Term, in regions: [String], of others: [String: any TakeoverSite]) async -> FailoverSurvey {
    let asked: [(String, any TakeoverSite)] = regions.compactMap { region in others[region].map { (region, $0) } }
    return await Self.survey(asked) { _, site in
      let state: FailoverState = try await withTimeout(TimeAmount(patience)) {
        try await site.fence(term, in: namespace)
      }
      try state.home.validate()
      return state
    }
  }

  func give(_ order: AutoFailoverOrder, to region: String) async throws -> AutoFailoverAnswer {
    do { return try await site(region).obey(order, in: namespace) } catch {
      try Task.checkCancellation()
      throw FailoverError(.timedOut, "region \(region) has not accepted the order: \(error)")
    }
  }

  /// Returns the target's record once it serves.
  private func awaitElection(_ course: FailoverCourse, within limit: Duration, failingAs kind: FailoverError.Kind)
    async throws -> NamespaceHome
  {
    let target: String = course.target
    let start: NIODeadline = .now()
    var isElected: Bool = false
    while true {
      var reason: String
      do {
        let state: FailoverState = try await site(target).state(of: namespace)
        isElected = state.auto?.activeRegion == target
        guard let obstacle = HandoverPlan.obstacle(for: target, in: state) else { return state.home }
        reason = obstacle
      } catch {
        reason = "\(error)"
      }
      guard .now() < start + Self.electionTime + (isElected ? TimeAmount(limit) : .zero) else {
        if !isElected, course.options.isForced {
          reason +=
            ". Either the active region still has its lease, or no other voter answers. Only if both other voters are "
            + "lost, add --without-majority"
        }
        throw FailoverError(kind, "timed out waiting for region \(target): \(reason)")
      }
      try await onEvent(.waiting(region: target, reason: reason))
      try await pause(for: .milliseconds(50))
    }
  }

  // MARK: Asking

  private var callDeadline: NIODeadline? { isWinner ? .now() + TimeAmount(patience) : nil }

  /// Calls the regions concurrently, once each.
  func ask(_ regions: Set<String>, until deadline: NIODeadline? = nil, _ call: @escaping Call) async -> FailoverSurvey {
    let asked: [(String, any FailoverSite)] = regions.sorted().compactMap { region in sites[region].map { (region, $0) }
    }
    return await Self.survey(asked) { region, site in
      let state: FailoverState
      if let deadline {
        state = try await withTimeout(deadline - .now()) { try await call(site) }
      } else {
        state = try await call(site)
      }
      try state.home.validate()
      guard state.region == region else { throw FailoverError(.unreachable, "region \(state.region) answered") }
      return state
    }
  }

  private static func survey<Site: Sendable>(
    _ sites: [(String, Site)], _ call: @escaping @Sendable (String, Site) async throws -> FailoverState
  ) async -> FailoverSurvey {
    let answers: [Result<FailoverState, any Error>] = await sites.concurrentMap { region, site in
      do { return .success(try await call(region, site)) } catch { return .failure(error) }
    }
    var survey = FailoverSurvey()
    for ((region, _), answer) in zip(sites, answers) {
      switch answer {
      case .success(let state): survey.states[region] = state
      case .failure(let error): survey.unreachable[region] = "\(error)"
      }
    }
    return survey
  }

  private func site(_ region: String) throws(FailoverError) -> any FailoverSite {
    guard let site = sites[region] else { throw FailoverError(.unreachable, "its admin API was not found") }
    return site
  }

  private func superseded(in region: String) -> FailoverError {
    let command: String = isWinner ? "a command" : "another command"
    return FailoverError(.superseded, "\(command) has changed the failover of \(namespace) in region \(region)")
  }

  private static func describe(_ failures: [String: String]) -> String {
    failures.map { "region \($0): \($1)" }.sorted().joined(separator: "; ")
  }
}
