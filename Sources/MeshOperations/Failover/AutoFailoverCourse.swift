import Catalog
import Election
import Failover
import MeshHealth

/// Decides the steps from the voters' present state to the wanted one, and what speaks against them. It does no I/O.
struct AutoFailoverCourse: Sendable {
  enum Step: Sendable, Equatable {
    case takeOver(in: String)
    case turnOff, forget
    case turnOn(AutoFailoverPolicy, in: [String], ElectionPolicy)
    case move(to: String)
    case enrol(ElectionPolicy, active: String)
    case rejoin(String)
    case configure(ElectionPolicy, active: String)
    case awaitStandby
    case choose(MessageIDChoice, active: String)

    var text: String {
      switch self {
      case .takeOver(let region): "Elect \(region) in place of the lost active region"
      case .turnOff: "Turn elections off"
      case .forget: "Delete the votes"
      case .turnOn(.replicateSubscriptions, let regions, _):
        "Turn on the replication of subscriptions in \(regions.joined(separator: ", "))"
      case .turnOn(.relay, _, _): "Turn on relays, so that each standby keeps what the other one lacks"
      case .move(let region): "Make \(region) the active region with a planned failover"
      case .enrol(let policy, _): "Enrol the voters \(policy.voters.joined(separator: ", ")), and test their links"
      case .rejoin(let region): "Restore the vote of \(region)"
      case .configure(let policy, _):
        policy.mode == .enforcing ? "Enforce elections, and wait for the lease" : "Observe without failing over"
      case .choose(let choice, _): "Use \(choice.rawValue) message IDs"
      case .awaitStandby: "Wait until a standby is eligible"
      }
    }
  }

  private(set) var steps: [Step] = []
  private(set) var findings: [Finding] = []
  /// The regions to which a failover must be possible.
  private(set) var targetsToCheck: [String] = []
  private let namespace: NamespaceName
  /// Whether a step makes every region replicate its subscriptions.
  private(set) var replicatesSubscriptions: Bool = false
  /// Nil keeps the stored choice.
  private(set) var messageIDs: MessageIDChoice?

  var hasProblems: Bool { findings.contains { $0.severity == .critical } }

  /// Adds what `failover plan` reports for one target.
  mutating func include(_ others: [Finding], refusal: String?) {
    if let refusal { add(.critical, String(refusal.dropLast(refusal.hasSuffix(".") ? 1 : 0))) }
    for finding in others where !findings.contains(where: { $0.lines == finding.lines }) { findings.append(finding) }
  }

  /// An elected region announces its own address, whereas `failover run` prefers that of the operator's context.
  mutating func compareAddresses(of region: String, own: BrokerAddress, planned: BrokerAddress) {
    guard own.serviceURLs != planned.serviceURLs else { return }
    add(
      .warning,
      "an automatic failover sends clients to \(own.serviceURLs.joined(separator: " or ")), "
        + "but this machine reaches \(region) at \(planned.serviceURLs.joined(separator: " or "))",
      remedy: "If clients cannot reach the first address, set publicServiceUrls in \(region).")
  }

  // MARK: Disabling

  static func disabling(_ status: AutoFailoverStatus, of namespace: NamespaceName) -> AutoFailoverCourse {
    var course: AutoFailoverCourse = AutoFailoverCourse(namespace: namespace)
    guard let latest = status.latest else {
      // One voter alone elects nobody, but the only region that answers may be the one that has lost its vote.
      if status.unreachable.count >= status.withoutVote.count {
        course.add(.critical, "too few regions answer to tell whether it is enabled", items: status.reasons)
      }
      return course
    }
    let lost: [String] = latest.policy.voters.filter { status.unreachable[$0] != nil }
    if latest.needsLease, lost.count > 1 {
      course.add(
        .critical, "two of the three voters must be reachable", items: status.reasons,
        remedy: "If both are lost: meridian failover run \(namespace) --to REGION --force --without-majority")
    } else if latest.needsLease, lost == [latest.activeRegion] {
      course.replaceLostRegion(latest)
    }
    course.steps.append(.turnOff)
    guard let absent = lost.first else {
      course.steps.append(.forget)
      return course
    }
    course.add(
      .notice, "\(absent) is unreachable, so the other voters keep a record that tells it when it returns",
      remedy: "Repeat the command then to delete the record. You can enable automatic failover again before that.")
    return course
  }

  /// Only the active region can turn elections off, so a lost one needs a successor first.
  private mutating func replaceLostRegion(_ latest: AutoFailoverState) {
    guard let heir = latest.eligibleStandbys.first else {
      return add(
        .critical, "the active region \(latest.activeRegion) is unreachable, and no standby is eligible",
        remedy: "If it is lost, first run: meridian failover run \(namespace) --to REGION --force --allow-loss")
    }
    steps.append(.takeOver(in: heir))
    add(.warning, "the active region \(latest.activeRegion) is unreachable, so all clients will move to \(heir)")
  }

  // MARK: Enabling

  /// - Parameter policies: by region.
  static func enabling(
    _ settings: AutoFailoverOperation.Settings, of namespace: NamespaceName, _ survey: FailoverSurvey,
    policies: [String: NamespacePolicies], _ status: AutoFailoverStatus
  ) -> AutoFailoverCourse {
    var course: AutoFailoverCourse = AutoFailoverCourse(namespace: namespace)
    let policy: ElectionPolicy = Self.policy(settings, survey, status)
    course.checkVoters(policy, survey)
    guard !course.hasProblems else { return course }
    course.checkQuorum(policy, regions: survey.states.keys.sorted(), policies.compactMapValues { $0.replicationQuorum })

    let home: NamespaceHome = survey.home
    let moves: Bool = home.region != settings.active || home.transition != nil
    let live: [AutoFailoverState] = status.voters.values.filter { !$0.isDisabled }
    let current: AutoFailoverState? = home.region.flatMap { status.voters[$0] }.flatMap { $0.isDisabled ? nil : $0 }
    // An empty witness enrols itself, but a region without a vote does not.
    let isIntact: Bool =
      current.map { $0.policy.hasVoters(of: policy) && $0.activeRegion == home.region } == true
      && !policy.regions.contains(where: status.withoutVote.contains)
    let absent: [String] = status.reasons(for: policy.voters)
    if isIntact, !moves, absent.count == 1, current?.policy.mode == .enforcing || policy.mode == .observing {
      course.add(.warning, "a voter is unreachable, so the failover plan was not checked", items: absent)
      course.steps = [.configure(policy, active: settings.active)]
      return course
    }
    if !absent.isEmpty { course.add(.critical, "all three voters must be reachable", items: absent) }
    if current == nil && live.count(where: \.needsLease) > 1 || current?.isVoteLost == true {
      course.add(
        .critical, "the active region has lost its vote, and the other voters still have theirs",
        remedy: "See `meridian failover status \(namespace)`, and run `meridian failover auto disable \(namespace)`.")
    }
    if let old = home.region, old != settings.active {
      course.add(.warning, "all clients will move from \(old) to \(settings.active)")
    }
    // A stale vote with the same voters needs no step: the voter adopts the later term from the active region.
    let mustClear: Bool =
      current != nil || live.contains { $0.voter != $0.policy.witness && !$0.policy.hasVoters(of: policy) }
    course.turnOn(settings.policies, policies, for: policy)
    if !isIntact, mustClear { course.steps.append(.turnOff) }
    if isIntact { course.steps += policy.regions.filter { status.voters[$0]?.isVoteLost == true }.map(Step.rejoin) }
    if moves { course.steps.append(.move(to: settings.active)) }
    if !isIntact { course.steps.append(.enrol(policy, active: settings.active)) }
    course.steps += [.configure(policy, active: settings.active), .awaitStandby]
    if absent.isEmpty { course.targetsToCheck = policy.regions.filter { moves || $0 != settings.active } }
    return course
  }

  /// The step comes last, so that a namespace whose regions cannot share IDs still gets its automatic failover.
  mutating func choose(_ choice: MessageIDChoice?, active: String, _ survey: FailoverSurvey) {
    guard let choice, !hasProblems else { return }
    messageIDs = choice
    let isBroken: Bool = MessageIDStatus(of: namespace, survey).standbys.values.contains {
      $0.changes && ($0.reason?.kind != .unconfirmed || survey.home.region != active)
    }
    guard choice != survey.home.messageIDs || choice == .shared && isBroken else { return }
    steps.append(.choose(choice, active: active))
    guard choice == .shared || survey.home.series != nil else { return }
    add(
      .warning, "message IDs will change now, and clients will reconnect",
      remedy: "This includes the last ID of every partition with messages. First let bounded jobs finish. "
        + MessageIDSeries.checkpointRepair)
  }

  private mutating func turnOn(
    _ allowed: [AutoFailoverPolicy], _ policies: [String: NamespacePolicies], for election: ElectionPolicy
  ) {
    for policy in allowed {
      let unset: [String] = policy.regionsToChange(in: policies, for: election)
      guard !unset.isEmpty else { continue }
      steps.append(.turnOn(policy, in: unset, election))
      if policy == .replicateSubscriptions { replicatesSubscriptions = true }
    }
  }

  private static func policy(
    _ settings: AutoFailoverOperation.Settings, _ survey: FailoverSurvey, _ status: AutoFailoverStatus
  ) -> ElectionPolicy {
    let others: Set<String> = Set(survey.states.keys).union(survey.unreachable.keys).subtracting([settings.active])
    var regions: [String] = [settings.active] + others.sorted()
    let live: ElectionPolicy? = status.newestFirst.first { !$0.isDisabled }?.policy
    // Another order makes other voters. Only failback, which returns to the first region, is worth that.
    if let live, Set(live.regions) == Set(regions), !settings.failsBack || live.regions.first == settings.active {
      regions = live.regions
    }
    var policy: ElectionPolicy = ElectionPolicy(
      regions: regions, witness: settings.witness ?? (regions.count == 2 ? live?.witness : nil),
      mode: settings.observes ? .observing : .enforcing, continuesAlone: settings.continuesAlone,
      failsBack: settings.failsBack)
    policy.allowsLoss = settings.allowsLoss
    return policy
  }

  private mutating func checkVoters(_ policy: ElectionPolicy, _ survey: FailoverSurvey) {
    let names: String = policy.regions.joined(separator: ", ")
    if let witness = policy.witness, policy.regions.contains(witness) {
      return add(.critical, "\(witness) is a region of \(namespace), so it cannot be its witness")
    }
    guard policy.isWellFormed else {
      let remedy: String =
        switch policy.regions.count {
        case 1: "Replicate it first with `meridian replication enable`."
        case 2: "Start `meridian witness` at a third site, join it to both regions, and add --witness NAME."
        case 3: "Omit --witness."
        default: "Replicate the namespace to at most three regions."
        }
      return add(
        .critical,
        "automatic failover needs three regions, or two regions and a witness, but \(namespace) has \(names)"
          + (policy.witness.map { " and the witness \($0)" } ?? ""), remedy: remedy)
    }
    for (name, state) in survey.states.sorted(by: { $0.key < $1.key }) {
      if !state.pulsarClusters.isEmpty {
        add(.critical, "\(name) replicates to Apache Pulsar clusters, which cannot vote", items: state.pulsarClusters)
      }
      let missing: [String] = policy.regions.filter { $0 != name && !state.destinations.contains($0) }
      guard !missing.isEmpty else { continue }
      add(
        .critical, "\(name) does not replicate \(namespace) to \(missing.joined(separator: ", "))",
        remedy: "Run: meridian replication enable \(namespace) --regions \(policy.regions.joined(separator: ","))")
    }
  }

  private mutating func checkQuorum(_ policy: ElectionPolicy, regions: [String], _ quorums: [String: ReplicationQuorum])
  {
    let risks: [String] = regions.compactMap { name in
      guard let quorum = quorums[name], quorum.regions > 1 else {
        return "\(name) has no replication quorum: its whole replication backlog is at risk"
      }
      return quorum.maxLagMs == 0 ? nil : "\(name) acknowledges messages up to \(quorum.maxLagMs) ms before replication"
    }
    if !risks.isEmpty {
      add(
        policy.allowsLoss ? .notice : .critical, "an automatic failover can lose acknowledged messages", items: risks,
        remedy: policy.allowsLoss
          ? "" : "Run `meridian namespaces set-replication-quorum \(namespace) --regions 2`, or add --allow-loss.")
    }
    guard !policy.continuesAlone, quorums.values.contains(where: { $0.regions >= policy.regions.count }) else { return }
    add(
      .warning, "after the loss of a region, the survivor will hold producers, because the quorum needs every region",
      remedy: "Add --continue-alone to acknowledge messages without the lost region until it returns.")
  }

  private mutating func add(_ severity: Finding.Severity, _ text: String, items: [String] = [], remedy: String = "") {
    let subject: Finding.Subject = Finding.Subject(namespace: "\(namespace)")
    include([Finding(.operation, severity, of: subject, text, items: items, remedy: remedy)], refusal: nil)
  }
}

extension ElectionPolicy {
  /// Whether voters with the two policies talk to each other. The order of the regions counts.
  func hasVoters(of other: ElectionPolicy) -> Bool { regions == other.regions && witness == other.witness }
}
