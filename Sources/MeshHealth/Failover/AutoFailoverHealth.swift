import Election

/// The automatic failover of one namespace, from the reports of its regions: an element of `autoFailover` in
/// `meridian lag --json`. Its findings are what `lag`, `doctor` and the console say about it.
struct AutoFailoverHealth: Encodable, Sendable, Equatable {
  struct Decision: Encodable, Sendable, Equatable {
    let voter: String
    let atMs: Int64
    let ageSeconds: Double
    let kind: String
    let text: String
    let cause: ElectionCause?

    var line: String { "\(Humanize.seconds(ageSeconds)) ago, \(voter): \(text)" }
  }

  private enum CodingKeys: CodingKey {
    case namespace, mode, activeRegion, voters, eligibleStandbys, silentVoters, decisions, problems, notices
  }

  /// The alert `AutoFailoverTakeoverStuck` has the same limit.
  private static let takeoverSeconds: Double = 30
  /// How long a decision that was not carried out is a warning.
  private static let warningSeconds: Double = 600

  let namespace: String
  let mode: ElectionPolicy.Mode
  let activeRegion: String
  let voters: [String]
  let eligibleStandbys: [String]
  let silentVoters: [String]
  /// The newest first.
  let decisions: [Decision]
  /// The texts of the findings about the standbys and voters.
  let problems: [String]
  let notices: [String]
  private let fitness: [Finding]
  private let latest: VoterReport
  private let reports: [VoterReport]
  private let withoutVote: [String]

  /// The most urgent first, and then those with the latest decisions.
  static func all(in statuses: [RegionStatus]) -> [AutoFailoverHealth] {
    // Unrelated regions can have a namespace of the same name.
    let groups: [[String]: [VoterReport]] = Dictionary(grouping: statuses.flatMap { $0.votes ?? [] }) {
      [$0.namespace] + $0.policy.voters
    }
    let complete: [String] = statuses.filter { !$0.isTruncated && $0.isComplete }.map(\.region)
    let ranked: [(rank: (Int, Double, String, String), health: AutoFailoverHealth)] = groups.values.compactMap {
      guard let health = AutoFailoverHealth($0, complete: complete) else { return nil }
      let urgency: Int = $0.map(\.urgency).max() ?? 0
      let age: Double = health.decisions.first?.ageSeconds ?? .infinity
      return ((-urgency, age, health.namespace, health.voters.joined(separator: ",")), health)
    }
    return ranked.sorted { $0.rank < $1.rank }.map(\.health)
  }

  /// - Parameter complete: the regions whose reports list all their votes.
  private init?(_ all: [VoterReport], complete: [String]) {
    let reports: [VoterReport] = all.sorted { $0.voter < $1.voter }
    guard let latest = reports.max(by: { ($0.term, $0.revision) < ($1.term, $1.revision) }), !latest.isDisabled else {
      return nil
    }
    (self.latest, self.reports, namespace, mode) = (latest, reports, latest.namespace, latest.policy.mode)
    (activeRegion, voters, eligibleStandbys) = (latest.activeRegion, latest.policy.voters, latest.eligibleStandbys)
    silentVoters = Set(reports.flatMap(\.silentVoters)).sorted()
    fitness = VoterChecks(reports).findings
    (problems, notices) = (fitness.atLeast(.warning).map(\.text), fitness.filter { $0.severity == .notice }.map(\.text))
    withoutVote = latest.policy.regions.filter { name in
      complete.contains(name) && !reports.contains { $0.voter == name }
    }
    decisions = reports.flatMap { report in
      report.decisions.reversed().map {
        Decision(
          voter: report.voter, atMs: $0.atMs, ageSeconds: $0.ageSeconds, kind: $0.kind, text: $0.text, cause: $0.cause)
      }
    }.sorted { $0.ageSeconds < $1.ageSeconds }
  }

  /// Such as `enforcing, us is active, eu is eligible`.
  var summary: String {
    let standbys: String = eligibleStandbys.isEmpty ? "no standby" : eligibleStandbys.joined(separator: " and ")
    return "\(mode == .off ? "turning off" : mode.rawValue), \(activeRegion) is active, "
      + "\(standbys) \(eligibleStandbys.count > 1 ? "are" : "is") eligible"
      + (latest.policy.allowsLoss ? ", allows loss" : "")
  }

  var findings: [Finding] {
    let all: [Finding] =
      service + absences + fitness.map { finding($0.severity, $0.text, remedy: $0.remedy).caused(by: $0.cause) }
      + readiness
      + unusedDecisions
    return all.atLeast(.warning).isEmpty
      ? [Finding(.autoFailover, .ok, of: .init(namespace: namespace), summary)] + all : all
  }

  /// The regions that were replaced without the loss of an acknowledged message, and have not returned.
  var replaced: [String] { (winner?.replacedWithoutLoss ?? []).filter { silentVoters.contains($0) } }

  private var winner: VoterReport? {
    reports.first { $0.voter == activeRegion && $0.term == latest.term && !$0.lacksLease }
  }

  fileprivate var isAfterRestart: Bool { winner?.isAfterRestart == true }

  /// Whether nothing is known to keep the active region from serving.
  var isServed: Bool { service.isEmpty && fitness.atLeast(.critical).isEmpty }

  /// Whether an eligible standby has every message that a synchronous quorum has acknowledged.
  var promisesEveryMessage: Bool { mode == .enforcing && !latest.policy.allowsLoss && latest.takeover == nil }

  /// Who moved the namespace and why, if that was within the last hour.
  var recentMove: String? {
    decisions.first { $0.kind == "promoted" && $0.ageSeconds < 3600 }.map {
      "\(namespace): \(Humanize.seconds($0.ageSeconds)) ago, \($0.voter) \($0.text)."
    }
  }

  var silentWitness: String? { latest.policy.witness.flatMap { silentVoters.contains($0) ? $0 : nil } }

  /// The voters that `name` does not answer.
  func voters(missing name: String) -> [String] { reports.filter { $0.silentVoters.contains(name) }.map(\.voter) }

  private var status: String { "`meridian failover status \(namespace)`" }

  private var service: [Finding] {
    let own: VoterReport? = reports.first { $0.voter == activeRegion && $0.term == latest.term }
    if let takeover = own?.takeover ?? latest.takeover {
      let text: String =
        "\(activeRegion) has been taking over from \(takeover.from) for \(Humanize.seconds(takeover.ageSeconds))"
      return [
        finding(
          takeover.ageSeconds > Self.takeoverSeconds ? .critical : .warning,
          text + (takeover.problem.map { ": \($0)" } ?? ""), remedy: "Clients wait until it ends. See \(status).")
      ]
    }
    guard own?.lacksLease == true else { return [] }
    return [
      finding(
        .critical, "the active region \(activeRegion) has no lease, so it serves no clients",
        remedy: hasOnlyVote
          ? voteRemedy(for: activeRegion) : "Restore its link to one of the other voters. See \(status).")
    ]
  }

  private var absences: [Finding] {
    // A region without a vote gives no answer about this namespace, although it runs.
    let silent: [Finding] = silentVoters.filter { !voteless.contains($0) }.map { name in
      let askers: String = voters(missing: name).joined(separator: " and ")
      return finding(
        .warning, "the voter \(name) does not answer \(askers)",
        remedy: "The loss of another voter would stop the namespace. Start \(name), or repair its links."
      ).caused(by: .silence(name))
    }
    let empty: [Finding] = withoutVote.map {
      finding(.warning, "\($0) has no vote", remedy: voteRemedy(for: $0)).caused(by: .vote($0))
    }
    let unknown: [Finding] = reports.filter { !$0.isLive }.map {
      finding(
        .unknown, "the leader broker of \($0.voter) did not report its vote",
        remedy: "Check it: `meridian health --context \($0.voter)`.")
    }
    let lost: [Finding] = reports.filter { $0.isVoteLost == true }.map {
      finding(
        .critical, "\($0.voter) has lost its vote, so it can neither serve nor be elected",
        remedy: voteRemedy(for: $0.voter)
      ).caused(by: .vote($0.voter))
    }
    return lost + silent + empty + unknown
  }

  var voteless: [String] { withoutVote + reports.filter { $0.isVoteLost == true }.map(\.voter) }

  private func voteRemedy(for region: String) -> String {
    VoteRemedy.text(for: hasOnlyVote ? activeRegion : region, in: namespace, latest.policy, active: activeRegion)
  }

  private var lacksVotes: Bool { latest.policy.regions.allSatisfy { $0 == activeRegion || voteless.contains($0) } }

  /// Whether the other voters answer and cannot vote, as after a restore of votes that they have deleted.
  private var hasOnlyVote: Bool {
    lacksVotes && silentWitness == nil && reports.contains { $0.voter == activeRegion && $0.lacksLease }
  }

  private var readiness: [Finding] {
    var all: [Finding] = []
    if eligibleStandbys.isEmpty, !lacksVotes {
      all.append(
        finding(
          .warning, "no standby is eligible, so the loss of \(activeRegion) would cause no failover",
          remedy:
            "A standby becomes eligible when it has caught up. Repair its link. If a topic has a gap that no operator "
            + "ordered, even an accepted one, run `meridian replication refill TOPIC --region STANDBY --replace`."
        ).caused(by: .ineligible(latest.policy.regions.filter { $0 != activeRegion })))
    }
    if let held = latest.heldRegions?.joined(separator: " and ") {
      all.append(
        finding(
          .warning, "messages of \(held) are held, and electing \(held) would end the hold",
          remedy: "Deliver or discard them: `meridian failover divergence \(namespace)`."))
    }
    // A voter that restarts counts from the beginning, until the active region ends the wait.
    let seconds: Double = (reports.first { $0.voter == activeRegion } ?? latest).dampedSeconds
    if let longest = reports.map(\.dampedSeconds).max(), longest > 0, hasEarlierRelease {
      all.append(
        finding(
          .warning, "it has moved recently, and will not move by itself for \(Humanize.seconds(longest))",
          remedy: "That does not delay `meridian failover run`."))
    } else if seconds > 0 {
      all.append(
        finding(
          .notice,
          "it has moved recently, so for another \(Humanize.seconds(seconds)), only an outage of 30 s moves it again",
          remedy: "That does not delay `meridian failover run`."))
    }
    return all
  }

  private var hasEarlierRelease: Bool { reports.contains { $0.knowsSickness == nil } }

  private var unusedDecisions: [Finding] {
    let recent: [Decision] = decisions.filter { $0.ageSeconds < Self.warningSeconds }
    let observed: Decision? = mode == .observing ? recent.first { $0.kind == "observed" } : nil
    let withheld: Decision? = recent.first { decision in
      // A later decision of that voter supersedes it, and so does the return of a silent region.
      decision.kind == "withheld" && recent.first { $0.voter == decision.voter } == decision
        && (silentVoters.contains(activeRegion) || decision.cause != .silence)
        && (decision.cause != .sickness || hasEarlierRelease
          || reports.contains { $0.sickVoters?.contains(activeRegion) == true })
    }
    return [observed, withheld].compactMap { $0 }.map { decision in
      finding(.warning, decision.line, remedy: "See the decisions: \(status).")
        .caused(by: decision.kind == "withheld" && decision.cause == .silence ? .ineligible([decision.voter]) : nil)
    }
  }

  private func finding(_ severity: Finding.Severity, _ text: String, remedy: String) -> Finding {
    Finding(
      .autoFailover, severity, of: .init(namespace: namespace), "\(namespace): \(text)", remedy: remedy,
      headline: severity > .notice ? "\(namespace): \(text)" : nil)
  }
}

extension MeshLag {
  /// What an operator wants to know first after an election; nil unless one has lost nothing.
  var losslessTakeover: String? {
    let moved: [AutoFailoverHealth] = autoFailover.filter { !$0.replaced.isEmpty && !mayLack($0.namespace) }.sorted {
      $0.namespace < $1.namespace
    }
    guard let first = moved.first else { return nil }
    let more: Int = moved.count { $0.activeRegion == first.activeRegion && $0.replaced == first.replaced } - 1
    return
      "\(first.activeRegion) has taken over from \(first.replaced.joined(separator: " and ")) with every acknowledged message of "
      + first.namespace + (more > 0 ? " and \(Humanize.counted(more, "other namespace"))" : "")
      + exceptions(to: moved)
  }

  /// What limits the claim that these takeovers have kept every acknowledged message.
  func exceptions(to takeovers: [AutoFailoverHealth]) -> String {
    (takeovers.contains { hasGaps(in: $0.activeRegion, of: $0.namespace) } ? ", apart from its recorded gaps" : "")
      + (takeovers.contains(where: \.isAfterRestart) ? ", unless its disks were restored when it restarted" : "")
  }

  /// A standby can be elected although it lacks messages that an operator has skipped.
  func hasGaps(in region: String, of namespace: String) -> Bool {
    LinkGaps.all(in: self).contains { $0.name.to == region && $0.mayAffect(namespace) }
  }

  /// Whether all that a silent region replicated has been taken over without loss, so that its last report means nothing.
  func isReplaced(_ region: String) -> Bool {
    let sent: Set<String> = Set(
      routes.filter { $0.from == region }.map(\.namespace)
        + namespaces.filter { $0.from == region }.map(\.lag.namespace))
    return !sent.isEmpty && regions.first { $0.name == region }?.isTruncated != true
      && sent.isSubset(
        of: autoFailover.filter { $0.replaced.contains(region) && !mayLack($0.namespace) }.map(\.namespace))
  }

  /// The winner has collected from the other survivor, so that one counts too.
  func mayLack(_ namespace: String) -> Bool { copies.contains { $0.namespace.description == namespace } }
}
