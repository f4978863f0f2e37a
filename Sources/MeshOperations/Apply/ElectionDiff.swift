import Catalog
import Election
import Failover
import JSONCoding
import MeshHealth

/// Plans the automatic failover of a namespace, around the changes that regions refuse while it is on.
struct ElectionDiff {
  private let view: NamespaceView
  private var name: NamespaceName { view.name }

  init(_ namespace: MeshSpec.Namespace, mesh: MeshDiff) { view = NamespaceView(wanted: namespace, mesh: mesh) }

  func addSteps(to plan: inout ApplyPlan) {
    let votes: [AutoFailoverState] = view.copies.compactMap { $0.region.vote(on: name) }
    let live: ElectionPolicy? = votes.first { !$0.isDisabled }?.policy
    let voters: [String] = (live?.voters ?? []) + (view.wanted.elections?.policy?.voters ?? [])
    let absent: [String] = view.mesh.spec.members.map(\.name).filter { view.mesh.regions[$0] == nil }
    guard view.isComplete, !voters.contains(where: absent.contains) else { return }
    let turnOff: ApplyPlan.Action = .elections(name, regions: view.wanted.regions, .off)
    let offLine: String = "turn off the automatic failover of \(name)"
    guard let setup = view.wanted.elections else {
      guard let live else { return }
      plan.remove(.loosenElections, offLine, turnOff)
      guard !plan.prunes else { return view.requireNoFailover(&plan) }
      return requireFit(live, &plan, remedy: "Add `autoFailover` to the namespace, or use --prune.")
    }
    guard let policy = setup.policy else {
      // The voters keep their records for a lost one, which the file no longer has.
      let members: [String] = view.mesh.spec.members.map(\.name)
      let awaitsLostVoter: Bool = live == nil && votes.contains { !$0.policy.voters.allSatisfy(members.contains) }
      guard !setup.isMet(by: votes), !awaitsLostVoter else { return }
      plan.add(.loosenElections, [offLine], turnOff)
      return view.requireNoFailover(&plan)
    }
    let unset: [AutoFailoverPolicy] = setup.policies.filter { one in
      let all: [NamespacePolicies] = view.copies.map { $0.region.namespaces[name]?.policies ?? NamespacePolicies() }
      return !one.regionsToChange(in: Dictionary(zip(view.copies.map(\.region.name), all)) { $1 }, for: policy).isEmpty
    }
    let turnOn: [String] = unset.map { "turn on \($0.rawValue) of \(name) for its automatic failover" }
    guard !setup.isMet(by: votes) else {
      reportLostVotes(votes, &plan)
      return requireFit(policy, &plan, remedy: "")
    }
    var phase: ApplyPlan.Phase = .elections
    if let live, Set(live.regions) != Set(policy.regions) {
      plan.add(.loosenElections, ["\(offLine) while its regions change"], turnOff)
    } else if let live, setup.hasVoters(of: live), policy.allowsLoss, !live.allowsLoss {
      phase = .loosenElections
    } else if let live, !setup.hasVoters(of: live), plan.prunes || policy.allowsLoss {
      // The former witness cannot be removed, nor the quorum weakened, while it votes.
      plan.add(.loosenElections, ["\(offLine) while its witness changes"], turnOff)
    }
    plan.add(phase, [line(for: policy)] + turnOn, .elections(name, regions: view.wanted.regions, setup))
    checkStart(policy, &plan)
    checkFailBack(policy, replacing: live, &plan)
  }

  /// No step is held back, because the repair may need it.
  private func reportLostVotes(_ votes: [AutoFailoverState], _ plan: inout ApplyPlan) {
    guard plan.purpose == .apply, let latest = votes.max(by: { ($0.term, $0.revision) < ($1.term, $1.revision) }) else {
      return
    }
    for vote in votes where vote.isVoteLost == true {
      let remedy: String = VoteRemedy.text(for: vote.voter, in: "\(name)", latest.policy, active: latest.activeRegion)
      plan.unreachable.append("the vote of \(vote.voter) on \(name), which it has lost. \(remedy)")
    }
  }

  /// Failback returns to the region that is active when elections are set up.
  private func checkFailBack(_ policy: ElectionPolicy, replacing live: ElectionPolicy?, _ plan: inout ApplyPlan) {
    guard policy.failsBack, let active = view.home?.region, let preferred = (live ?? policy).regions.first,
      active != preferred
    else { return }
    plan.report(
      .warning, "\(name) will fail back to \(active), which is active now, and not to \(preferred)",
      remedy: "To prefer \(preferred), first run: meridian failover run \(name) --to \(preferred)")
  }

  private func line(for policy: ElectionPolicy) -> String {
    let chosen: [String] = ElectionSetup.options(of: policy)
    return "set up the automatic failover of \(name) with the voters \(policy.voters.joined(separator: ", "))"
      + (chosen.isEmpty ? "" : " and \(chosen.joined(separator: ", "))")
      + (view.home?.region.map { "; \($0) stays active" } ?? "; \(policy.regions.first ?? "") becomes active")
  }

  private func checkStart(_ policy: ElectionPolicy, _ plan: inout ApplyPlan) {
    view.requireNoFailover(&plan)
    if let first = policy.regions.first { view.warnOfFirstActivation(in: first, &plan) }
    let extra: Set<String> = Set(view.copies.flatMap { view.extraDestinations($0, in: $1) })
    guard !plan.prunes, !extra.isEmpty else { return }
    plan.report(
      .critical, "\(name) is also replicated to \(extra.sorted().joined(separator: ", ")), which would not vote",
      remedy: "Add it to the namespace's regions, or use --prune.")
  }

  /// Finds now what a region would refuse in the middle of the run.
  private func requireFit(_ policy: ElectionPolicy, _ plan: inout ApplyPlan, remedy: String) {
    for (copy, region) in view.copies {
      guard let old = region.namespaces[name]?.policies else { continue }
      var new: NamespacePolicies = old
      new.replicationClusters += view.missingDestinations(copy, in: region)
      if let quorum = copy.settings[NamespaceSetting.quorum] {
        new.replicationQuorum = try? DeclaredPolicy.decode(ReplicationQuorum.self, quorum)
      }
      if let denied = copy.settings["residencyDeny"] {
        new.residencyDeny = view.mesh.names.denying(denied.names)
      }
      do { try VoterGuard(name, policy).check(new, insteadOf: old) } catch {
        plan.report(.critical, error.reason, remedy: remedy)
      }
    }
  }
}
