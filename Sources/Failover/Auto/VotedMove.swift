import Catalog
import Election
import EventLoops

/// The part of a manual failover that goes through the voters: the orders, and the wait for the elected region.
struct VotedMove: Sendable {
  /// An election is given up after 30 seconds.
  private static let electionTime: TimeAmount = .seconds(35)

  let namespace: NamespaceName
  let target: String
  let sites: [String: any FailoverSite]
  let options: FailoverCoordinator.Options
  let onEvent: @Sendable (FailoverCoordinator.Event) async throws -> Void

  /// The target runs the failover by itself once it is elected, so it needs the command's options.
  func prepare() async throws {
    var order: AutoFailoverOrder = AutoFailoverOrder(.prepare)
    (order.holds, order.acceptsLoss, order.address) = (options.holds, options.acceptsLoss, options.address)
    _ = try await give(order, to: target)
  }

  /// The failure has the kind `timedOut`, so that the caller cancels the failover that it has begun.
  func handOver(from holder: String, isDrained: Bool) async throws {
    var order: AutoFailoverOrder = AutoFailoverOrder(.handOver)
    (order.region, order.isDrained) = (target, isDrained)
    let answer: AutoFailoverAnswer = try await give(order, to: holder)
    guard let refusal = answer.refusal else { return }
    let remedy: String =
      answer.isRefused(as: .notEligible)
      ? "; wait until it has caught up, or stop \(holder) and add --allow-loss, or add --without-majority" : ""
    throw await giveUp(
      FailoverError(.timedOut, "region \(holder) does not hand over to \(target): \(refusal)\(remedy)"))
  }

  func takeOver() async throws {
    var order: AutoFailoverOrder = AutoFailoverOrder(.takeOver)
    order.acceptsLoss = options.acceptsLoss
    let answer: AutoFailoverAnswer = try await give(order, to: target)
    // The voters may have been faster than the operator.
    guard let refusal = answer.refusal, answer.state?.activeRegion != target else { return }
    let remedy: String = answer.isRefused(as: .notEligible) ? "; to accept that, add --allow-loss" : ""
    throw await giveUp(FailoverError(.refused, "region \(target) cannot be elected: \(refusal)\(remedy)"))
  }

  func overrule() async throws {
    guard let refusal = try await give(AutoFailoverOrder(.overrule), to: target).refusal else { return }
    throw FailoverError(.refused, "region \(target) cannot turn elections off: \(refusal)")
  }

  /// Returns the target's record once it serves.
  func awaitActivation(within limit: Duration, failingAs kind: FailoverError.Kind) async throws -> NamespaceHome {
    let start: NIODeadline = .now()
    var isElected: Bool = false
    while true {
      var reason: String
      do {
        let state: FailoverState = try await site(target).state(of: namespace)
        isElected = state.auto?.activeRegion == target
        guard let obstacle = obstacle(in: state) else { return state.home }
        reason = obstacle
      } catch {
        reason = "\(error)"
      }
      guard .now() < start + Self.electionTime + (isElected ? TimeAmount(limit) : .zero) else {
        if !isElected, options.isForced {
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

  private func obstacle(in state: FailoverState) -> String? {
    guard let auto = state.auto, auto.activeRegion == target, auto.successor == nil else {
      return "it has not been elected"
    }
    if let takeover = auto.takeover { return takeover.problem ?? "it is taking over from \(takeover.from)" }
    guard auto.leaseLeftMs > 0 || !auto.needsLease else { return "it has no lease" }
    return state.home.region == target && state.home.transition == nil ? nil : "a failover is still in progress"
  }

  /// A takeover that is under way must not use the options of a command that was refused.
  private func giveUp(_ error: FailoverError) async -> FailoverError {
    // The refusal matters more, and the options expire by themselves.
    _ = try? await give(AutoFailoverOrder(.prepare), to: target)
    return error
  }

  private func give(_ order: AutoFailoverOrder, to region: String) async throws -> AutoFailoverAnswer {
    do { return try await site(region).obey(order, in: namespace) } catch {
      try Task.checkCancellation()
      throw FailoverError(.timedOut, "region \(region) has not accepted the order: \(error)")
    }
  }

  private func site(_ region: String) throws(FailoverError) -> any FailoverSite {
    guard let site = sites[region] else { throw FailoverError(.unreachable, "its admin API was not found") }
    return site
  }
}

extension FailoverSurvey {
  /// What the region with the latest mandate knows; nil without automatic failover.
  package var auto: AutoFailoverState? {
    let all: [AutoFailoverState] = states.sorted { $0.key < $1.key }.compactMap(\.value.auto)
    return all.max { ($0.term, $0.revision) < ($1.term, $1.revision) }.flatMap { $0.isDisabled ? nil : $0 }
  }

  /// The active region according to the voters; nil unless only they can change it.
  package var electedRegion: String? { auto.flatMap { $0.needsLease ? $0.activeRegion : nil } }

  /// The region that the voters are moving the namespace to. Such a move cannot be cancelled.
  package var electedTarget: String? {
    guard let auto, auto.needsLease else { return nil }
    if let successor = auto.successor { return successor }
    if auto.takeover != nil { return auto.activeRegion }
    return home.transition.flatMap { $0.handoverTerm == auto.term ? $0.to : nil }
  }

  /// Throws if automatic failover keeps the namespace from being active in all regions.
  package func requireNoElections(of namespace: NamespaceName) throws(FailoverError) {
    if auto != nil { throw FailoverError(.refused, HomeRules.releaseRefusal(of: namespace)) }
  }
}
