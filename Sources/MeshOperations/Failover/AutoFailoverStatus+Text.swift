import Catalog
import Election
import EventLoops
import Failover
import MeshHealth
import Statistics

extension AutoFailoverStatus {
  private static let shownDecisions: Int = 10

  /// The mode and the options, in one line.
  package var headline: String {
    guard let latest, !latest.isDisabled else { return "Automatic failover: off" }
    let policy: ElectionPolicy = latest.policy
    let options: [String?] = [
      policy.mode == .off ? "turning off" : policy.mode.rawValue,
      "\(latest.activeRegion) is active in term \(latest.term)",
      policy.continuesAlone ? "continues alone" : nil, policy.allowsLoss ? "allows loss" : nil,
      policy.failsBack ? policy.regions.first.map { "fails back to \($0)" } : nil,
    ]
    return "Automatic failover: " + options.compactMap { $0 }.joined(separator: ", ")
  }

  package func lines(_ layout: TableLayout) -> [String] {
    guard let latest else { return [headline] }
    guard !voters.values.allSatisfy(\.isDisabled) else {
      return [
        headline, "When all voters answer, delete their votes: meridian failover auto disable \(latest.namespace)",
      ]
    }
    var table: FittingTable = FittingTable(
      columns: ["VOTER", "MODE", "TERM", "ACTIVE", "ELIGIBLE", "SILENT", "LEASE"].map { FittingTable.Column(title: $0) }
    )
    table.rows = latest.policy.voters.map { row(of: $0, isWitness: $0 == latest.policy.witness) }
    return [headline] + table.lines(layout) + notes(latest) + decisions
  }

  private func row(of voter: String, isWitness: Bool) -> [String] {
    func list(_ names: [String]) -> String { names.isEmpty ? "-" : names.joined(separator: ",") }
    let name: String = isWitness ? "\(voter) (witness)" : voter
    guard let state = voters[voter] else {
      return [name, withoutVote.contains(voter) ? "no vote" : "unreachable", "?", "?", "?", "?", "?"]
    }
    let lease: String = state.leaseLeftMs > 0 ? Humanize.seconds(Double(state.leaseLeftMs) / 1000) : "none"
    return [
      name, state.policy.mode.rawValue, "\(state.term)", state.activeRegion, list(state.eligibleStandbys),
      list(state.silentVoters), state.needsLease && state.activeRegion == voter ? lease : "-",
    ]
  }

  private func notes(_ latest: AutoFailoverState) -> [String] {
    var notes: [String] = reasons(for: [latest.policy.witness].compactMap { $0 }).map { "Unreachable: \($0)" }
    guard !latest.isDisabled else { return notes }
    let active: String = latest.activeRegion
    if let takeover = latest.takeover {
      notes.append("\(active) is taking over from \(takeover.from): \(takeover.problem ?? takeover.cause.explanation).")
    }
    for voter in latest.policy.voters where voters[voter]?.isVoteLost == true {
      let remedy: String = VoteRemedy.text(for: voter, in: latest.namespace, latest.policy, active: active)
      notes.append("\(voter) has lost its vote. \(remedy)")
    }
    if let successor = latest.successor { notes.append("\(active) is handing over to \(successor).") }
    if latest.lacksLease { notes.append("\(active) has no lease, so it serves no clients.") }
    if latest.eligibleStandbys.isEmpty {
      notes.append("No standby is eligible, so the loss of \(active) would cause no failover.")
    } else if latest.eligibleStandbys.allSatisfy({ lacksMajority($0, without: active, latest.policy) }) {
      notes.append("No eligible standby reaches the third voter, so the loss of \(active) would cause no failover.")
    }
    if latest.policy.continuesAlone, !latest.eligibleStandbys.isEmpty, unreachable[active] != nil, unreachable.count > 1
    {
      notes.append("\(active) may have continued alone, so the standby may no longer be eligible.")
    }
    for region in latest.home.heldRegions {
      notes.append("Messages of \(region) are held. Electing \(region) would end the hold.")
    }
    if latest.dampedForMs > 0 {
      notes.append(
        "Automatic failovers are damped: for another \(Humanize.seconds(Double(latest.dampedForMs) / 1000)), only an outage of 30 s causes one."
      )
    }
    let nowMs: Int64 = WallClock.nowMs()
    return notes
      + VoterChecks(voters.values.map { VoterReport($0, nowMs: nowMs) }).findings.flatMap {
        $0.lines(after: $0.severity > .notice ? "Problem: " : "Notice: ")
      }
  }

  /// Only the standby's own view counts: a voter that this machine cannot reach may still answer it.
  private func lacksMajority(_ standby: String, without active: String, _ policy: ElectionPolicy) -> Bool {
    guard let silent = voters[standby]?.silentVoters else { return false }
    return policy.voters.allSatisfy { $0 == standby || $0 == active || silent.contains($0) }
  }

  private var decisions: [String] {
    let all: [(atMs: Int64, text: String)] = voters.sorted { $0.key < $1.key }.flatMap { name, state in
      state.decisions.map { ($0.atMs, "\(name): \($0.text)") }
    }
    let lines: [String] = all.sorted { $0.atMs < $1.atMs }.suffix(Self.shownDecisions).map {
      "  \(ISO8601.string(ms: $0.atMs) ?? "?")  \($0.text)"
    }
    return lines.isEmpty ? [] : ["Recent decisions:"] + lines
  }
}
