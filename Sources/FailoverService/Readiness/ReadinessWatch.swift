import Broker
import Catalog
import Election
import EventLoops
import Failover
import MeshHealth

/// Keeps checking the standbys of the namespaces that this region holds, because nobody reads a plan before an election. Only the
/// elector's broker does anything, and only the ``VoidOutputWatch`` loads topics.
struct ReadinessWatch {
  private enum Outcome {
    case checked([Finding], unchecked: [String])
    case failed(String, local: [Finding]?)
  }

  private let broker: Broker
  private let reports: (any MeshReporting)?
  private let voidOutput: VoidOutputWatch
  private var verdicts: [Standby: StandbyVerdict] = [:]
  private var last: (terms: [NamespaceName: Term], policies: UInt64, at: NIODeadline)?

  init(_ broker: Broker, _ reports: (any MeshReporting)?, _ voidOutput: VoidOutputWatch) {
    (self.broker, self.reports, self.voidOutput) = (broker, reports, voidOutput)
  }

  /// Call it every second.
  mutating func tick() async {
    let held: [NamespaceName: NamespaceMandate] = broker.elector.view == nil ? [:] : broker.heldMandates
    let (terms, revision): ([NamespaceName: Term], UInt64) = (held.mapValues(\.version.term), broker.policies.revision)
    if let last, last.terms == terms {
      let isUrgent: Bool = last.policies != revision || verdicts.values.contains { $0.isUnsettled || $0.doubt != nil }
      // Two checks must fit into a minute.
      let interval: Int = (isUrgent ? 2000 : 10_000) + min(20 * verdicts.count, 15_000)
      guard .now() >= last.at + .milliseconds(Int64(interval)) else { return }
    }
    last = (terms, revision, .now())
    let standbys: [Standby] = held.flatMap { namespace, mandate in
      mandate.policy.regions.filter { $0 != mandate.holder }.map { Standby(namespace: namespace, region: $0) }
    }.sorted()
    voidOutput.keep(only: Set(standbys))
    let before: [Standby: StandbyVerdict] = exchange(&verdicts, with: [:])
    for (standby, outcome) in zip(standbys, await check(standbys)) {
      var verdict: StandbyVerdict = before[standby] ?? StandbyVerdict(of: standby.region)
      switch outcome {
      case .checked(let findings, let unchecked): verdict.take(findings, unchecked: unchecked)
      case .failed(let reason, let local): verdict.fail(reason, local: local)
      }
      verdicts[standby] = verdict
    }
    publish(held)
  }

  private func publish(_ held: [NamespaceName: NamespaceMandate]) {
    var all: [NamespaceName: VoterNotes.Checked] = [:]
    for (namespace, mandate) in held {
      var (findings, incomplete): ([StandbyFinding], [String: String]) = ([], [:])
      for region in mandate.policy.regions {
        guard let verdict = verdicts[Standby(namespace: namespace, region: region)] else { continue }
        findings += verdict.findings
        incomplete[region] = verdict.doubt ?? (mandate.policy.allowsLoss ? nil : verdict.incompleteness)
      }
      all[namespace] = VoterNotes.Checked(term: mandate.version.term, findings: findings, incomplete: incomplete)
    }
    broker.elector.note { $0.readiness = all }
  }

  private func check(_ standbys: [Standby]) async -> [Outcome] {
    guard !standbys.isEmpty else { return [] }
    let mesh: Readiness.Mesh = Readiness.Mesh([await reports?.recentReports()].compactMap { $0 })
    let facts: [FailoverFacts] = await TopicGlance(at: standbys).facts(around: broker)
    return await Array(zip(standbys, facts)).concurrentMap(atOnce: 32) { [broker, voidOutput] standby, facts in
      guard !broker.leases.isSilent(standby.region) else { return .failed("it does not answer", local: nil) }
      do {
        return try await withTimeout(.seconds(10)) { try await Self.check(standby, facts, mesh, broker, voidOutput) }
      } catch {
        var readiness: Readiness = Readiness(standby.namespace, to: standby.region, in: mesh)
        readiness.add(.topics(facts), of: broker.policies.localCluster)
        readiness.isUnattended = true
        return .failed("\(error)", local: readiness.findings)
      }
    }
  }

  private static func check(
    _ standby: Standby, _ facts: FailoverFacts, _ mesh: Readiness.Mesh, _ broker: Broker, _ voidOutput: VoidOutputWatch
  ) async throws -> Outcome {
    var survey: FailoverSurvey = FailoverSurvey()
    survey.states[broker.policies.localCluster] = try await broker.failover.state(of: standby.namespace)
    let inquiry: ReadinessInquiry = ReadinessInquiry(
      namespace: standby.namespace, target: standby.region, broker: broker, isRoutine: true, voidOutput: voidOutput)
    var result: (readiness: Readiness, unchecked: [String]) = try await inquiry.run(facts, survey, in: mesh)
    result.readiness.isUnattended = true
    return .checked(result.readiness.findings, unchecked: result.unchecked)
  }
}
