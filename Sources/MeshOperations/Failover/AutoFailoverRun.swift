import Catalog
import Election
import EventLoops
import Failover

/// Carries out the steps of an ``AutoFailoverCourse``. Each reads the voters again, and can be repeated.
struct AutoFailoverRun: Sendable {
  let voters: AutoFailoverVoters
  let stepTimeout: Duration

  /// The voters begin by observing, which takes no lease. Clients are served wherever this step stops.
  func enrol(_ wanted: ElectionPolicy, active: String) async throws {
    var policy: ElectionPolicy = wanted
    policy.mode = .observing
    var order: AutoFailoverOrder = AutoFailoverOrder(.enable)
    let home: NamespaceHome = try await voters.home(in: active)
    guard home.region == active else { throw MeshError("\(active) is no longer the active region: repeat the command") }
    let before: AutoFailoverStatus = await voters.status()
    // The clock also exceeds the terms of votes that have been deleted.
    let term: Term = max(before.voters.values.map(\.promisedTerm).max() ?? 0, WallClock.nowMs())
    (order.region, order.policy, order.home, order.afterTerm) = (active, policy, home, term)
    do {
      // The witness cannot turn elections off, so it must never be the only voter with a vote.
      for voter in policy.voters.filter({ $0 != active }) + [active] {
        let answer: AutoFailoverAnswer = try await voters.send(order, to: voter)
        guard let refusal = answer.refusal else { continue }
        // A voter with an old vote may have learned the new one from another voter.
        let mayHaveVote: Bool = voter != active || (answer.state?.term ?? 0) > term
        guard mayHaveVote, answer.isRefused(as: .stillEnabled) else { throw MeshError("\(voter): \(refusal)") }
        guard answer.state?.policy.hasVoters(of: policy) == false else { continue }
        throw MeshError(
          "\(voter) still has a vote on \(voters.namespace) with other voters"
            + (voter == policy.witness ? ": restart the witness with an empty data directory" : ""))
      }
      try await wait { status in
        for voter in policy.voters {
          guard let state = status.voters[voter], state.term > term else { return status.absence(of: voter) }
        }
        return status.brokenLink(among: policy.voters)
      }
    } catch {
      let isUndone: Bool = await undo()
      let rest: String =
        isUndone ? "" : " Repeat the command, or run `meridian failover auto disable \(voters.namespace)`."
      throw MeshError(lines: ["\(error)", "Automatic failover was not enabled, and \(active) still serves.\(rest)"])
    }
  }

  func configure(_ policy: ElectionPolicy, active: String) async throws {
    try await wait { status in
      guard let latest = status.latest, latest.policy.hasVoters(of: policy) else {
        throw MeshError("another command has changed the voters: repeat this one")
      }
      // Observing voters follow a planned failover a moment later.
      guard latest.activeRegion == active else {
        return "the voters have elected \(latest.activeRegion), not \(active)"
      }
      guard latest.policy == policy else {
        // A region that cannot get a lease must not be made to need one.
        let beginsLease: Bool = policy.mode == .enforcing && !latest.needsLease
        if beginsLease, let problem = status.brokenLink(among: policy.voters) { return problem }
        return try await send(policy, to: latest.activeRegion)
      }
      guard status.voters.values.count(where: { $0.policy == policy && $0.term == latest.term }) > 1 else {
        return "no other voter has stored the change"
      }
      guard latest.needsLease else { return nil }
      guard policy.mode == .enforcing else { return "\(latest.activeRegion) still needs a lease" }
      return latest.leaseLeftMs > 0 ? nil : "\(latest.activeRegion) has no lease"
    }
  }

  func awaitStandby() async throws {
    try await wait { status in
      // A standby can be elected only if a voter besides the active region knows that it is eligible.
      guard let latest = status.latest, !latest.eligibleStandbys.isEmpty,
        status.voters.values.allSatisfy({ $0.term == latest.term && !$0.eligibleStandbys.isEmpty })
      else {
        return "automatic failover is enabled, but no standby has caught up yet: see `meridian lag`"
      }
      return latest.policy.voters.first(where: status.withoutVote.contains).map(status.absence)
    }
  }

  /// Gives a standby that has lost its vote a new one, while elections stay on. It starts as not eligible.
  func rejoin(_ region: String) async throws {
    try await wait { status in
      guard let latest = status.latest, latest.policy.mode != .off else {
        throw MeshError("another command has disabled the automatic failover of \(voters.namespace)")
      }
      guard status.voters[region].map({ $0.isVoteLost == true }) ?? true else {
        return status.brokenLink(among: latest.policy.voters)
      }
      guard latest.activeRegion != region else {
        throw MeshError("\(region) has no vote, but is the active region: see `meridian lag \(voters.namespace)`")
      }
      var order: AutoFailoverOrder = AutoFailoverOrder(.configure)
      (order.policy, order.rejoins) = (latest.policy, true)
      if let refusal = try await voters.send(order, to: region).refusal { throw MeshError("\(region): \(refusal)") }
      return
        "\(region) has no vote yet. \(latest.activeRegion) must have finished its failover, and the third voter must have "
        + "a vote. Otherwise run `meridian failover auto disable \(voters.namespace)`, and enable it again"
    }
  }

  func awaitEligibility(of region: String) async throws {
    try await wait { status in
      let isKnown: Bool = status.voters.values.allSatisfy {
        $0.eligibleStandbys.contains(region) || $0.activeRegion == region
      }
      return isKnown && status.voters[region] != nil
        ? nil : "\(region) is not eligible for \(voters.namespace) yet: see `meridian lag \(voters.namespace)`"
    }
  }

  func takeOver(in region: String) async throws {
    let answer: AutoFailoverAnswer = try await voters.send(AutoFailoverOrder(.takeOver), to: region)
    // The region may have been elected since the plan.
    if let refusal = answer.refusal, answer.state?.activeRegion != region { throw MeshError("\(region): \(refusal)") }
    try await wait { status in
      guard let latest = status.latest, status.voters[latest.activeRegion] != nil else {
        return "\(region) was not elected: the other voters may still hear the active region"
      }
      return latest.takeover.map { "\(latest.activeRegion) has not taken over: \($0.problem ?? "it is still working")" }
    }
  }

  /// Returns when elections are off, and every voter that hears the active region knows it.
  func turnOff() async throws {
    let silenceCounts: NIODeadline = .now() + .seconds(5)
    try await wait { status in
      // A witness from an earlier set of voters hears from nobody, and decides nothing.
      let regions: [AutoFailoverState] = status.newestFirst.filter { $0.voter != $0.policy.witness }
      guard let first = regions.first else { return nil }
      let views: [AutoFailoverState] = status.newestFirst.filter { $0.policy.hasVoters(of: first.policy) }
      guard let latest = views.first, let behind = (views + regions).first(where: { !$0.isDisabled }) else {
        return nil
      }
      let holder: AutoFailoverState? = status.voters[latest.activeRegion]
      // With a lost vote, it may take another region for the active one, and would then refuse a new policy. With the only
      // vote, as after a restore, nobody could confirm the change, but nobody could be elected either.
      let isAlone: Bool =
        latest.policy.voters.count { status.withoutVote.contains($0) || status.voters[$0]?.isVoteLost == true } == 2
      if let holder, holder.isVoteLost == true || isAlone, !latest.isDisabled {
        let answer: AutoFailoverAnswer = try await voters.send(AutoFailoverOrder(.overrule), to: holder.voter)
        return "\(holder.voter): \(answer.refusal ?? "the change is not confirmed")"
      }
      if let holder, !latest.isDisabled {
        if holder.takeover != nil { return "\(holder.voter) has not finished its takeover" }
        guard holder.policy.mode != .off else { return "no other voter has confirmed it to \(holder.voter)" }
        var policy: ElectionPolicy = holder.policy
        policy.mode = .off
        return try await send(policy, to: holder.voter)
      }
      if let holder, behind.policy.hasVoters(of: latest.policy) {
        let isCutOff: Bool = .now() > silenceCounts && holder.silentVoters.contains(behind.voter)
        return isCutOff ? nil : "\(behind.voter) has not heard of it"
      }
      // An active region that is merely out of reach may be serving under its lease.
      if latest.needsLease, status.unreachable[latest.activeRegion] != nil {
        return status.absence(of: latest.activeRegion)
      }
      // No active region can announce the change. Overruling does, and leaves the clients where they are.
      let region: String = (regions.first { !$0.isDisabled } ?? first).voter
      let answer: AutoFailoverAnswer = try await voters.send(AutoFailoverOrder(.overrule), to: region)
      return "\(region): \(answer.refusal ?? "the other voters have not heard of it")"
    }
  }

  /// A voter that has missed the change could not learn it from voters without votes, so then they are kept.
  /// - Returns: whether the votes were deleted.
  @discardableResult
  func forget() async throws -> Bool {
    let status: AutoFailoverStatus = await voters.status()
    guard let latest = status.latest else { return true }
    guard latest.policy.voters.allSatisfy({ status.unreachable[$0] == nil && status.voters[$0]?.isDisabled != false })
    else { return false }
    for state in status.newestFirst.reversed() where state.isDisabled {
      let answer: AutoFailoverAnswer = try await voters.send(AutoFailoverOrder(.forget), to: state.voter)
      if let refusal = answer.refusal, answer.state != nil { throw MeshError("\(state.voter): \(refusal)") }
    }
    return true
  }

  private func undo() async -> Bool {
    do {
      let brief: AutoFailoverRun = AutoFailoverRun(voters: voters, stepTimeout: min(stepTimeout, .seconds(10)))
      try await brief.turnOff()
      return try await forget()
    } catch { return false }
  }

  /// Returns what to wait for. A refusal can pass, as during a handover.
  private func send(_ policy: ElectionPolicy, to holder: String) async throws -> String {
    var order: AutoFailoverOrder = AutoFailoverOrder(.configure)
    order.policy = policy
    let answer: AutoFailoverAnswer = try await voters.send(order, to: holder)
    return "\(holder): \(answer.refusal ?? "the change is not confirmed")"
  }

  /// - Parameter obstacle: returns nil when the wait is over.
  private func wait(_ obstacle: (AutoFailoverStatus) async throws -> String?) async throws {
    let deadline: NIODeadline = .now() + TimeAmount(stepTimeout)
    while true {
      let status: AutoFailoverStatus = await voters.status()
      let silent: String? = voters.clients.map(\.name).first { status.unreachable[$0] != nil }
      // Without the answer of a voter, a step could take its vote for deleted.
      let reason: String? = if let silent { status.absence(of: silent) } else { try await obstacle(status) }
      guard let reason else { return }
      guard .now() < deadline else { throw MeshError("timed out: \(reason)") }
      try await pause(for: .milliseconds(200))
    }
  }
}

extension AutoFailoverStatus {
  fileprivate func brokenLink(among names: [String]) -> String? {
    for name in names {
      guard let state = voters[name] else { return absence(of: name) }
      guard let other = state.silentVoters.first else { continue }
      return "\(other) does not answer \(name): check their network, and run `meridian join \(name) \(other)`"
    }
    return nil
  }

  fileprivate func absence(of voter: String) -> String {
    unreachable[voter].map { "\(voter) is unreachable: \($0)" } ?? "\(voter) has not stored its vote"
  }
}
