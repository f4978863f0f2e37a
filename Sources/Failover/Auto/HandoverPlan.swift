import Catalog
import Election

/// What a command asks of the voters, when only they can change the active region. A value without I/O.
struct HandoverPlan: Sendable {
  private enum Route {
    /// The target is already active.
    case stay
    /// The voters are already moving the namespace to the target.
    case underWay
    /// The holder serves, and hands over.
    case handOver
    /// The holder has not finished its own takeover, and hands over without a drain.
    case passOn
    /// The target stands for election.
    case takeOver
  }

  let holder: String
  private let target: String
  private let options: FailoverCoordinator.Options
  private let route: Route
  /// The holder would cancel a failover to a target that it does not hear.
  private let isCutOff: Bool

  /// Nil if the command can activate the target itself.
  init?(_ namespace: NamespaceName, to target: String, _ options: FailoverCoordinator.Options, survey: FailoverSurvey)
    throws(FailoverError)
  {
    guard let holder = survey.electedRegion else { return nil }
    let (elected, own): (String?, AutoFailoverState?) = (survey.electedTarget, survey.states[holder]?.auto)
    (self.holder, self.target, self.options) = (holder, target, options)
    isCutOff = own?.silentVoters.contains(target) == true
    if holder == target || elected == target {
      route = elected == nil ? .stay : .underWay
    } else if let elected, !options.isForced {
      throw FailoverError(.refused, "the voters are moving namespace \(namespace) to \(elected): try again afterwards")
    } else if isCutOff, !options.isForced {
      throw FailoverError(.refused, "the backlog cannot drain: region \(holder) gets no answers from \(target)")
    } else if elected == nil, !options.isForced || own?.leaseLeftMs ?? 0 > 0 {
      route = .handOver
    } else {
      route = own?.takeover != nil && own?.successor == nil ? .passOn : .takeOver
    }
  }

  var moves: Bool { route != .stay }
  var drains: Bool { route == .handOver && !isCutOff }
  var wait: FailoverStepAction {
    .awaitElection(takesOver: moves, failingAs: route == .handOver ? .timedOut : .refused)
  }

  var preparation: FailoverStepAction {
    var order = AutoFailoverOrder(.prepare)
    (order.holds, order.acceptsLoss, order.address) = (options.holds, options.acceptsLoss, options.address)
    order.messageIds = options.messageIDs
    return .order(order, to: target)
  }

  /// The order that starts the election; nil if none is needed.
  func order(isDrained: Bool) -> FailoverStepAction? {
    switch route {
    case .stay, .underWay: return nil
    case .handOver, .passOn:
      var order = AutoFailoverOrder(.handOver)
      (order.region, order.isDrained) = (target, isDrained)
      return .order(order, to: holder)
    case .takeOver:
      var order = AutoFailoverOrder(.takeOver)
      order.acceptsLoss = options.acceptsLoss
      return .order(order, to: target)
    }
  }

  /// Nil if the election can be expected after this answer to ``order(isDrained:)``.
  func refusal(in answer: AutoFailoverAnswer) -> FailoverError? {
    guard let refusal = answer.refusal else { return nil }
    let isBehind: Bool = answer.isRefused(as: .notEligible)
    guard route == .takeOver else {
      let remedy: String =
        isBehind
        ? "; wait until it has caught up, or stop \(holder) and add --allow-loss, or add --without-majority" : ""
      // This kind makes the caller cancel the failover that it has begun.
      return FailoverError(.timedOut, "region \(holder) does not hand over to \(target): \(refusal)\(remedy)")
    }
    // The voters may have been faster than the operator.
    guard answer.state?.activeRegion != target else { return nil }
    let remedy: String = isBehind ? "; to accept that, add --allow-loss" : ""
    return FailoverError(.refused, "region \(target) cannot be elected: \(refusal)\(remedy)")
  }

  /// Throws if the target has activated itself without the hold that the command asked for.
  func requireHold(in home: NamespaceHome) throws(FailoverError) {
    guard moves, options.holds, home.takeover?.lateMessages == .deliver else { return }
    throw FailoverError(.refused, "the voters have already made \(target) active, so late messages are not held")
  }

  /// Throws if the target has activated itself before it got the command's choice.
  func requireChoice(in home: NamespaceHome) throws(FailoverError) {
    guard let choice = options.messageIDs, choice != home.messageIDs else { return }
    throw FailoverError(
      .refused, "the voters have already made \(target) active: repeat the command for \(choice.rawValue) message IDs")
  }

  /// Why `target` does not serve yet, according to its own state; nil if it does.
  static func obstacle(for target: String, in state: FailoverState) -> String? {
    guard let auto = state.auto, auto.activeRegion == target, auto.successor == nil else {
      return "it has not been elected"
    }
    if let takeover = auto.takeover { return takeover.problem ?? "it is taking over from \(takeover.from)" }
    guard auto.leaseLeftMs > 0 || !auto.needsLease else { return "it has no lease" }
    return state.home.region == target && state.home.transition == nil ? nil : "a failover is still in progress"
  }
}
