import Catalog
import Failover
import Verification

/// The rules of ``Readiness`` about the target's storage, address, history, quotas and schemas.
struct TargetFitness {
  private let readiness: Readiness
  private var name: String { readiness.to }

  init(_ readiness: Readiness) { self.readiness = readiness }

  var findings: [Finding] { copy + (condition + [heldProducers] + schemas).compactMap { $0 } }

  /// A discarded backlog must not keep clients in a failing region.
  private var copy: [Finding] {
    guard let survey = readiness.target?.survey else { return [] }
    let health = CopyHealth(survey.states[name]?.copy, of: readiness.namespace, in: name, isActive: false)
    let skipping: [Finding] = readiness.leavesFailingRegion ? [] : health?.discardedBacklogs ?? []
    return (health?.findings ?? []).map {
      ($0.code == .doubt || skipping.contains($0)) && survey.home.region != name ? $0.rated(.critical) : $0
    }
  }

  private var heldProducers: Finding? {
    guard let target = readiness.target else { return nil }
    var others: [[String: BacklogQuota]] = []
    for case (_, .topics(let facts)) in readiness.sources { others += facts.admission.map { [$0.quotas] } ?? [] }
    let holds: [ProducerHolds.Hold] = target.facts.admission?.holds(unlikeIn: others) ?? []
    return readiness.finding(
      target.survey.home.region == name || readiness.leavesFailingRegion ? .warning : .critical, .heldProducers,
      "\(name) would refuse the producers of these topics", items: holds.map { "\($0.topic) (\($0.cause))" },
      remedy: "Let the backlog drain, or raise the limit in \(name). To delete an unused subscription: "
        + "meridian topics unsubscribe TOPIC --subscription NAME --context \(name)")
  }

  private var condition: [Finding?] {
    guard let target = readiness.target else { return [] }
    // A repeated command moves nobody.
    let severity: Finding.Severity = target.survey.home.region == name ? .warning : .critical
    let state: FailoverState? = target.survey.states[name]
    let isSick: Bool =
      state?.isClosed != true && target.survey.states.values.contains { $0.auto?.sickVoters?.contains(name) == true }
    let storage: String = target.facts.storageProblem ?? (isSick ? "its test writes fail" : "")
    let address: AddressStatus? = state?.auto?.publicAddress
    let rolledBack: [String] = target.facts.topics.filter { $0.isRolledBack == true }.map(\.name)
    return [
      readiness.finding(
        severity, .storage, "\(name) cannot store messages", items: storage.isEmpty ? [] : [storage],
        remedy: "Check its disks and bookies: meridian doctor --context \(name)"),
      readiness.finding(
        severity, .clientAddress, "the public address of \(name) does not answer",
        items: address?.deadForMs == nil ? [] : address?.failing, remedy: "Start its proxy or load balancer."),
      readiness.finding(
        severity, .rolledBack,
        "\(name) was restored from an older copy, and lacks messages that it published in these topics",
        items: rolledBack,
        remedy: "Run \(RepairCommand.replacing(rolledBack, in: name)), or see docs/guides/rebuild-a-region.md"),
    ]
  }

  private var schemas: [Finding?] {
    func topics(_ kind: SchemaDifference.Kind) -> [String] {
      readiness.schemas.filter { $0.kind == kind }.map(\.description)
    }
    return [
      readiness.finding(
        .critical, .schemas, "\(name) uses the schema versions of these topics for other schemas",
        items: topics(.conflicting),
        remedy: "Check the link, and make the schemas compatible: see docs/concepts/schemas.md#conflicts"),
      readiness.finding(
        .warning, .schemas, "\(name) lacks schema versions of these topics", items: topics(.missing),
        remedy: "A planned failover sends them, unless they are incompatible: see docs/concepts/schemas.md#conflicts"),
      readiness.finding(
        .warning, .schemas, "the regions numbered the schemas of these topics differently", items: topics(.translated),
        remedy:
          "Restart their Java and Go producers if they are older than the conflict, or their waiting messages are refused."
      ),
    ]
  }
}
