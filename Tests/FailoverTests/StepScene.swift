import FailoverFixtures
import Catalog
import Election

@testable import Failover

/// What a failover to `eu` finds, and how its actions end. `us` is active, and `ap` is the third region.
struct StepScene: Sendable {
  enum Starter { case command, commandWithVoters, winner }

  var starter = Starter.command
  var isForced = false
  var acceptsLoss = false
  var home = MandateSketch.activeInUS
  /// The region that the votes name, if it is not the active one.
  var holder: String?
  var address: BrokerAddress?
  var cause = ElectionCause.silence
  var hasWitness = false
  var hasTransactions = false
  var down: Set<String> = []
  /// The regions that do not finish a drain that can do without them.
  var slow: Set<String> = []
  var collection = SurvivorCollection.Outcome()
  var refusal: ElectionDecision.Refusal?

  struct Trace {
    var actions: [FailoverStepAction] = []
    /// Nil unless the steps have activated the target.
    var activation: FailoverDecision?
    var error: FailoverError?
  }

  func play() throws -> Trace {
    var trace = Trace()
    do {
      var steps = FailoverSteps(try course())
      var next = try steps.start(nowMs: 10)
      while let action = next {
        trace.actions.append(action)
        next = try steps.handle(answer(action), nowMs: 10)
      }
      if steps.activation.home != home { trace.activation = steps.activation }
    } catch let error as FailoverError {
      trace.error = error
    }
    return trace
  }

  private func course() throws -> FailoverCourse {
    var sketch = MandateSketch(holder: holder ?? home.region ?? "us", home: home)
    sketch.policy = hasWitness ? MandateSketch.pair : MandateSketch.trio
    if starter == .winner { (sketch.holder, sketch.takeover) = ("eu", .init(cause: cause)) }
    let (vote, regions) = (try sketch.vote(), sketch.policy.regions)
    let plan = TakeoverPlan(vote.mandate)
    var (options, survey) = (FailoverCoordinator.Options(), FailoverSurvey())
    (options.isForced, options.acceptsLoss, options.address) = (isForced, acceptsLoss, address)
    for name in plan?.contacts(sources: [], silent: []) ?? regions {
      if down.contains(name) { survey.unreachable[name] = "down" } else { survey.states[name] = state(name, vote) }
    }
    if let plan { return try FailoverCourse(.publicDefault, plan, options, own: state("eu", vote), others: survey) }
    return try FailoverCourse(.publicDefault, to: "eu", options, survey: survey, regions: Set(regions))
  }

  private func state(_ name: String, _ vote: NamespaceVote) -> FailoverState {
    var state = FailoverState(
      namespace: "public/default", region: name, home: home, address: MandateSketch.address(name),
      destinations: vote.mandate.policy.regions.filter { $0 != name })
    state.hasTransactions = hasTransactions
    if starter != .command { state.auto = AutoFailoverState(namespace: "public/default", voter: name, vote: vote) }
    if name == vote.mandate.holder { state.auto?.leaseLeftMs = 8000 }
    return state
  }

  private func answer(_ action: FailoverStepAction) throws -> FailoverStepEvent {
    switch action {
    case .report, .sendSchemas, .decide, .copy: .done
    case .order: .answered(AutoFailoverAnswer(refusal: refusal, state: nil))
    case .verify: .verified(obstacle: nil)
    case .collect: .collected(collection)
    case .drain(_, let regions, let isRequired): .drained(except: isRequired ? [] : slow.intersection(regions))
    case .awaitElection: .elected(home.activating("eu", at: MandateSketch.address("eu"), nowMs: 10))
    case .conclude(let home), .announce(let home): .announced(.init(home: home, unconfirmed: [:]))
    case .giveUp(let error): throw error
    }
  }
}
