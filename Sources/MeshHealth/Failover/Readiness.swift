import Bytes
import Catalog
import Failover
import Statistics
import Verification

/// Judges whether the clients of a namespace can move to a region: facts in, findings out. Commands, the console, the
/// brokers' own moves and the health of automatic failover differ only in how they collect the facts.
package struct Readiness: Sendable {
  /// What is known about a region that clients leave.
  package enum Observation: Sendable {
    case topics(FailoverFacts)
    /// The connected clients, and the grants, that the target would refuse.
    case refusals(clients: [String], grants: [String])
    /// The connected roles whose credentials the target would refuse, with the reasons.
    case credentials(refused: [String])
    /// The region does not answer.
    case lastReport(RegionStatus?)
    case failure(String)
  }

  /// The region that clients move to, and its place in the mesh.
  package struct Target: Sendable {
    let survey: FailoverSurvey
    let facts: FailoverFacts
    package let policies: NamespacePolicies

    package init(survey: FailoverSurvey, facts: FailoverFacts, policies: NamespacePolicies) {
      (self.survey, self.facts, self.policies) = (survey, facts, policies)
    }
  }

  /// The regions' reports, prepared once for any number of namespaces.
  package struct Mesh: Sendable {
    let lag: MeshLag
    let statuses: [RegionStatus]

    /// - Parameter reports: of the regions that answered.
    package init(_ reports: [MeshReports]) {
      let view: MeshView = MeshView(reports.map { MeshView.Answer(name: nil, adminURL: "", reports: $0) })
      lag = view.lag(asOfMs: reports.first?.local.report.asOfMs ?? 0)
      statuses = reports.map(\.local) + view.currentStatuses
    }
  }

  let namespace: NamespaceName
  let to: String
  let isForced: Bool
  let mesh: Mesh
  private(set) var sources: [(region: String, observation: Observation)] = []
  /// Nil if only sources were asked.
  package var target: Target?
  /// The topics of each region that answered, for their transactions.
  package var topics: [String: FailoverFacts] = [:]
  package var schemas: [SchemaDifference] = []
  package var voidOutput: VoidOutput?
  /// Whether brokers decide without an operator. What was exempted on purpose, or could not be checked, then stops nothing.
  package var isUnattended: Bool = false
  /// Whether the active region gives the namespace up. One client without a grant must not keep the others there.
  package var leavesFailingRegion: Bool = false
  /// Whether an exempted subscription is only a notice, even for an operator.
  package var acceptsExemptions: Bool = false
  /// Whether the failover turns automatic failover off, and with it the option to continue alone.
  package var endsElections: Bool = false

  package init(_ namespace: NamespaceName, to: String, isForced: Bool = false, in mesh: Mesh = Mesh([])) {
    (self.namespace, self.to, self.isForced, self.mesh) = (namespace, to, isForced, mesh)
  }

  package mutating func add(_ observation: Observation, of region: String) { sources.append((region, observation)) }

  /// What would stop clients or make them miss messages, the worst first. A critical one stops a planned move.
  package var findings: [Finding] {
    // Consumers would skip the messages that the target lacks, although a refill can still fetch them.
    let stopsAtLoss: Bool = !isForced && target?.survey.home.region != to
    let reported: [Finding] = Finding.all(in: HealthFacts(mesh.lag.filtered(link: nil, namespace: "\(namespace)")))
      .with(.gap, .loss, .relayedLoss, .blockedRelay).filter { $0.subject.to == to }
    let missing: [Finding] =
      reported.atLeast(.warning).map { $0.code == .loss && stopsAtLoss ? $0.rated(.critical) : $0 }
      + (stopsAtLoss && !isUnattended ? deletions(unlessAcceptedIn: reported.with(.gap)) : [])
    let transactions: [Finding]? = target.flatMap {
      TransactionCheck(
        namespace: namespace, target: to, survey: $0.survey, facts: topics, quorum: $0.policies.replicationQuorum,
        distrustsQuorum: (endsElections || $0.survey.electedRegion == nil) && $0.survey.mayHaveContinuedAlone()
      ).findings
    }
    // Nothing here can stop a forced failover, whose clients are already down.
    let flaws: [Finding] = TargetFitness(self).findings + LibraryCheck(self).findings + voidFindings
    let fitness: [Finding] = (flaws + (transactions ?? [])).map { isForced ? $0.rated(min($0.severity, .warning)) : $0 }
    return (missing + FailoverChecks(self).findings + fitness).worstFirst
  }

  package var problems: [Finding] { findings.atLeast(.critical) }

  private var voidFindings: [Finding] {
    guard let output = voidOutput else { return [] }
    let topics: [String] = output.topics.map(\.description)
    let count: String = Humanize.counted(output.void.count, "transaction")
    return [
      finding(
        .critical, .voidTransactions,
        "\(to) would deliver the output of \(count) that a forced failover voided in \(output.active)", items: topics,
        remedy: "Save that output if you need it, with `meridian failover divergence \(namespace) --export FILE`. "
          + "Then run \(RepairCommand.replacing(topics, in: to)). If the transactions consumed from another namespace "
          + "that the failover did not move, their inputs stay acknowledged, so that output is the only one."),
      finding(
        .critical, .voidTransactions, "\(to) has committed transactions that \(output.active) may still void",
        items: output.undecided, remedy: "Wait a few seconds for the verdicts, and repeat the command."),
      finding(
        .notice, .voidTransactions,
        "\(to) shows commits from before a forced failover whose verdicts \(output.active) no longer has",
        items: output.unknown, remedy: "If they were void, consumers can get their output twice."),
    ].compactMap { $0 }
  }

  /// Once replication has recreated a deleted topic, its watermark looks complete to the audit.
  private func deletions(unlessAcceptedIn gaps: [Finding]) -> [Finding] {
    var all: [String: FailoverFacts] = topics
    for case (let source, .topics(let facts)) in sources { all[source] = facts }
    return all.sorted { $0.key < $1.key }.compactMap { source, facts in
      let accepted: [AcceptedGaps] = mesh.statuses.flatMap { $0.acceptedGaps ?? [] }.filter {
        $0.origin.region == source && $0.to == to
      }
      let areAllAccepted: Bool = gaps.contains { $0.subject.region == source && $0.severity == .notice }
      func isOpen(_ gap: ReplicationGap) -> Bool { !accepted.contains { $0.gaps.includes(gap) ?? areAllAccepted } }
      let topics: [String] = facts.topics.filter { $0.deletedInTarget.map(isOpen) == true }.map(\.name)
      return finding(
        .critical, .gap, "\(to) has deleted messages that \(source) retains in these topics", items: topics,
        remedy: "Run \(RepairCommand.replacing(topics, in: to)). "
          + "To accept the loss: `meridian accept-loss --link \(source):\(to) --namespace \(namespace)`.")
    }
  }

  /// Nil if it is about `items`, and there are none.
  func finding(
    _ severity: Finding.Severity, _ code: Finding.Code, _ text: String, items: [String]? = nil, remedy: String
  ) -> Finding? {
    guard items?.isEmpty != true else { return nil }
    let sorted: [String] = Set((items ?? []).map(Name.init)).sorted().map(\.text)
    return Finding(code, severity, of: .init(to: to, namespace: "\(namespace)"), text, items: sorted, remedy: remedy)
  }
}
