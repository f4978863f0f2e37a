import Bytes
import Catalog
import Election
import Failover
import Statistics

/// Compares the regions that clients leave with the region that they move to. A value without I/O.
struct FailoverChecks {
  private(set) var findings: [Finding] = []
  private let situation: Readiness

  private var namespace: NamespaceName { situation.namespace }
  private var target: String { situation.to }
  private var isForced: Bool { situation.isForced }
  private var unchecked: Finding.Severity { isForced || situation.isUnattended ? .warning : .critical }

  init(_ situation: Readiness) {
    self.situation = situation
    for (source, observation) in situation.sources {
      switch observation {
      case .topics(let facts): checkSubscriptions(facts, in: source)
      case .lastReport(let status): checkSubscriptions(lastReported: status, in: source)
      case .refusals(let clients, let grants): checkRefusals(clients: clients, grants: grants, in: source)
      case .credentials(let refused): checkCredentials(refused, in: source)
      case .failure(let reason):
        add(
          unchecked, .incomplete, "failed to inspect \(source)", items: [reason],
          remedy: "Check the region: meridian doctor --context \(source)")
      }
    }
    guard let known = situation.target else { return }
    let destinations: [String] = known.survey.states[target]?.destinations ?? []
    let available: Int = destinations.count {
      known.survey.unreachable[$0] == nil && outage(from: target, to: $0) == nil
    }
    let elections: ElectionPolicy? = situation.endsElections ? nil : known.survey.auto?.policy
    checkTarget(known.facts, known.policies, available: available + 1, elections: elections)
    if known.survey.states[target]?.isClosed == true {
      add(
        isForced ? .warning : .critical, .closed, "\(target) is closed to clients until its refill ends",
        remedy: "Refill its other namespaces, or open it: meridian replication open --region \(target)")
    }
    if let order = known.policies.refill, order.purpose == .refill {
      add(
        order.region == target && known.survey.home.region != target ? .critical : .warning, .refill,
        order.conflict(in: namespace),
        remedy: "Until then, \(order.region) lacks messages, and a forced failover cannot collect from other survivors."
      )
    }
    checkLinks(known.survey, destinations: destinations)
  }

  /// Adds a finding, unless it is about `items` and there are none.
  private mutating func add(
    _ severity: Finding.Severity, _ code: Finding.Code, _ message: String, items: [String]? = nil,
    remedy: String
  ) {
    if let finding = situation.finding(severity, code, message, items: items, remedy: remedy) {
      findings.append(finding)
    }
  }

  private mutating func checkSubscriptions(_ facts: FailoverFacts, in source: String) {
    func list(_ condition: (FailoverFacts.Subscription) -> Bool) -> [String] {
      facts.topics.filter(\.isReplicated).flatMap { topic -> [String] in
        topic.subscriptions.filter(condition).map { one -> String in
          "\(one.name) on \(topic.name)" + (one.copy?.problem.map { " (\($0))" } ?? "")
        }
      }
    }
    add(
      unchecked, .incomplete, "\(source) failed to inspect all topics", items: facts.problems,
      remedy: "Check the region: meridian doctor --context \(source)")
    add(
      situation.isUnattended ? .notice : .critical, .unreplicatedTopic,
      "\(source) does not replicate these topics to \(target)",
      items: facts.topics.filter { !$0.isReplicated }.map(\.name),
      remedy: "Their clients would move without their messages. Check their replication clusters and residency.")
    add(
      .critical, .unreplicatedSubscription,
      "these subscriptions of \(source) are not replicated, so their consumers would skip or repeat messages",
      items: list { !$0.isReplicated && $0.isExempt != true },
      remedy:
        "Replicate them: meridian replication enable \(namespace) --regions \(regions(from: source)) --subscriptions")
    add(
      situation.isUnattended || situation.acceptsExemptions ? .notice : .critical, .unreplicatedSubscription,
      "these subscriptions of \(source) are not replicated on purpose, so their consumers would skip or repeat messages",
      items: list { !$0.isReplicated && $0.isExempt == true },
      remedy: "To replicate one: meridian topics set-replicated-subscription-status TOPIC --subscription NAME --enable")
    add(
      .critical, .wouldSkip, "consumers of these subscriptions of \(source) would skip messages in \(target)",
      items: list { $0.copy?.wouldSkip == true },
      remedy: SubscriptionLag.skipRemedy(for: "\(namespace)", in: source))
    add(
      situation.isUnattended && !list(\.isStuck).isEmpty ? .critical : .warning,
      .staleSubscription, "\(target) has not confirmed the position of these subscriptions of \(source)",
      items: list { one in
        guard one.isReplicated, let copy = one.copy else { return one.isReplicated }
        return !copy.wouldSkip && (copy.problem != nil || copy.staleSeconds == nil)
      }, remedy: "A planned failover waits for them; a forced one does not. See `meridian lag --subs`.")
  }

  private func regions(from source: String) -> String {
    let others: [String] = situation.target?.survey.auto?.policy.regions.filter { $0 != source && $0 != target } ?? []
    return ([source, target] + others).joined(separator: ",")
  }

  /// Only warnings, because nothing can be corrected in a region that is gone.
  private mutating func checkSubscriptions(lastReported status: RegionStatus?, in source: String) {
    let remedy =
      "Before their consumers connect, set their positions in \(target): see docs/guides/failover.md#unreplicated-subscriptions"
    guard let all = status?.subscriptions else {
      return add(.warning, .incomplete, "\(source) may have had subscriptions that were not replicated", remedy: remedy)
    }
    guard let lag = all.first(where: { $0.namespace == namespace.description && $0.to == target }) else { return }
    let counts: [(Finding.Code, Int, String)] = [
      (.unreplicatedSubscription, lag.unreplicated, "were not replicated"),
      (.wouldSkip, lag.unreliable.skipping, "would skip messages in \(target)"),
      (.staleSubscription, lag.unreliable.unconfirmed, "\(target) had not confirmed"),
    ]
    for (code, count, what) in counts where count > 0 {
      add(.warning, code, "the last report of \(source) had subscriptions that \(what) (\(count))", remedy: remedy)
    }
  }

  private mutating func checkRefusals(clients: [String], grants: [String], in source: String) {
    let remedy: String =
      "Grant access: meridian namespaces grant-permission \(namespace) --role ROLE --actions ACTIONS --context \(target)"
    add(
      isForced || situation.leavesFailingRegion ? .warning : .critical, .missingGrant,
      "\(target) would refuse clients that are connected to \(source)", items: clients,
      remedy: remedy)
    add(.warning, .missingGrant, "\(target) lacks grants that \(source) has", items: grants, remedy: remedy)
  }

  /// An operator's tool that is connected as a superuser must not keep the applications in a failing region.
  private mutating func checkCredentials(_ refused: [String], in source: String) {
    add(
      situation.isUnattended ? .notice : isForced ? .warning : .critical, .refusedCredentials,
      "\(target) would refuse the credentials of clients that are connected to \(source)", items: refused,
      remedy:
        "Use a role with grants, and run `meridian replication enable \(namespace) --regions \(regions(from: source)) "
        + "--share-credentials`. For a functions worker or "
        + "another superuser, list both regions' public keys in tokenPublicKey in both regions. That shares superusers: "
        + "each region can then administer the other.")
  }

  /// - Parameter available: the regions that the target can replicate to, and itself.
  private mutating func checkTarget(
    _ facts: FailoverFacts, _ policies: NamespacePolicies, available: Int, elections: ElectionPolicy?
  ) {
    add(
      .warning, .incomplete, "\(target) failed to inspect all topics", items: facts.problems,
      remedy: "Check the region: meridian doctor --context \(target)")
    add(
      .warning, .noRetention, "\(target) has no retention for these topics, so it keeps only what subscriptions need",
      items: facts.topics.filter { !$0.hasRetention }.map(\.name),
      remedy: "For readers and rewinds: meridian namespaces set-retention \(namespace) --time 1d --size 10G "
        + "--context \(target)")
    guard let quorum = policies.replicationQuorum, quorum.regions > available else { return }
    guard elections?.continuesAlone != true || elections?.mode != .enforcing else { return }
    let remedy: String =
      elections == nil
      ? "meridian namespaces remove-replication-quorum \(namespace) --context \(target)"
      : "meridian failover auto enable \(namespace) --active \(target) --continue-alone"
    add(
      .warning, .quorum,
      "producers in \(target) will get no receipts: the replication quorum needs \(quorum.regions) regions, "
        + "and has \(available)",
      remedy: "To continue without it: \(remedy)")
  }

  /// - Parameter destinations: the regions that the target replicates the namespace to.
  private mutating func checkLinks(_ survey: FailoverSurvey, destinations: [String]) {
    let senders: [String] = survey.states.values.filter { $0.destinations.contains(target) }.map(\.region)
    let drained: [String] = senders.filter { !survey.home.isActive($0) && hasNoBacklog($0) }
    let sources: [String] = senders.filter { !drained.contains($0) }
    add(
      .warning, .linkDown, "these standbys have nothing to drain, but their links to \(target) are down",
      items: drained.compactMap { name in outage(from: name, to: target).map { "from \(name): \($0)" } },
      remedy: "They may fall behind until the links are repaired.")
    add(
      isForced || survey.home.region == target ? .warning : .critical, .linkDown,
      "these links to \(target) are down and cannot drain",
      items: sources.compactMap { name in outage(from: name, to: target).map { "from \(name): \($0)" } },
      remedy: isForced ? "Their backlog stays behind until they return." : "Repair the links, or add --force.")
    add(
      .warning, .noWayBack, "\(target) does not replicate the namespace to these regions",
      items: Array(Set(survey.states.keys).union(survey.unreachable.keys).subtracting(destinations + [target])),
      remedy: "A failback needs that direction: see `meridian replication enable`.")
    add(
      .warning, .pulsarCluster, "Apache Pulsar clusters cannot be fenced",
      items: survey.states.values.flatMap(\.pulsarClusters), remedy: "Their clients keep publishing and consuming.")
    guard survey.unreachable.keys.contains(where: survey.home.isActive) else { return }
    let isUnheard: Bool = situation.sources.contains {
      if case .lastReport(nil) = $0.observation { true } else { false }
    }
    add(
      .warning, .otherSurvivor, "these regions may have messages of a lost region that \(target) lacks",
      items: survey.states.keys.filter { $0 != target },
      remedy: "A forced failover collects them first, and reports what it could not collect."
        + (isUnheard ? " The lost region's residency rules are unknown: check that they allow \(target)." : ""))
  }

  private func hasNoBacklog(_ source: String) -> Bool {
    guard let report = situation.mesh.statuses.first(where: { $0.region == source })?.report else { return false }
    return report.links.contains { $0.to == target && $0.behindMessages == 0 }
      || report.namespaces.contains {
        $0.to == target && $0.namespace == situation.namespace.description && $0.behindMessages == 0
      }
  }

  /// Why a link is down; nil if it is not.
  private func outage(from source: String, to: String) -> String? {
    situation.mesh.statuses.first { $0.region == source }?.report.links.first {
      $0.to == to && $0.state == .down
    }?.reason
  }
}
