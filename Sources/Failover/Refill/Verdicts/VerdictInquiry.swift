import Catalog
import LogModel
import PulsarWire

/// Collects the evidence for a plan's ``RefillVerdicts`` from all topics of the namespace. Changes nothing.
struct VerdictInquiry: Sendable {
  private typealias Evidence = RefillVerdicts.Evidence

  let namespace: NamespaceName
  let sites: [String: any RefillSite]
  let plan: RefillPlan

  private var reader: EvidenceReader { EvidenceReader(namespace: namespace, sites: sites) }

  func run() async throws -> RefillVerdicts {
    var verdicts: RefillVerdicts = RefillVerdicts(in: plan.stored)
    let copies: [RefillTopic] = plan.topics.flatMap { Array($0.sources.values) + [$0.target].compactMap { $0 } }
    let wasForced: Bool = copies.contains { $0.mayHaveVoidOutput == true }
    guard plan.needsPreparation, wasForced || copies.contains(where: { $0.hasTransactions == true }) else {
      return verdicts
    }
    var states: [(region: String, state: RefillState)] = []
    for (region, site) in sites.sorted(by: { $0.key < $1.key }) {
      let state: RefillState = try await site.refillState(of: namespace, to: region)
      guard state.followsVerdicts == true else {
        if wasForced {
          verdicts.obstacle = "\(region) must be upgraded before it can follow the verdicts of a forced failover"
        }
        return verdicts
      }
      states.append((region, state))
    }
    guard let latest = states.map(\.state).max(by: { $0.epoch ?? 0 < $1.epoch ?? 0 }), latest.epoch != 0 else {
      return verdicts
    }
    do {
      try await decide(&verdicts, in: states.filter(\.state.hasNamespace).map(\.region), active: latest.activeRegion)
    } catch let error as FailoverError {
      verdicts.obstacle = "\(error)"
    }
    return verdicts
  }

  private func decide(_ verdicts: inout RefillVerdicts, in regions: [String], active: String?) async throws {
    var evidence: Evidence = [:]
    for region in regions { evidence[region] = try await reader.topics(in: region) }
    try await reader.ask(&evidence) { _, _ in .standing }
    let all: [TransactionEvidence.Standing] = evidence.values.flatMap(\.values).map(\.standing)
    guard all.contains(where: { $0.followsForcedFailover || $0.hasSkips }) else { return }

    let judge: [TopicName: TransactionEvidence]? = active.flatMap { sites[$0] == nil ? nil : evidence[$0] ?? [:] }
    let isBlank: Bool = judge?.values.contains(where: \.standing.hasTransactions) == false
    try await reader.ask(&evidence) { topic, copy in
      var standing: TransactionEvidence.Standing? = judge.map { $0[topic]?.standing ?? .init() }
      // A rebuilt active region has lost its verdicts, as if it had trimmed everything.
      if active == plan.order.region, isBlank || copy.standing.unjudgedAtMs != nil {
        standing?.isTrimmed = true
        if copy.standing.unjudgedAtMs != nil { standing?.cuts = [] }
      }
      return copy.standing.hasTransactions ? .suspects(active: standing) : nil
    }
    var ids: Set<TransactionID> = verdicts.void
    for copy in evidence.values.flatMap(\.values) {
      ids.formUnion(copy.hidden.union(copy.voided).union(copy.unconfirmed))
    }
    let suspects: TransactionRanges = TransactionRanges(ids)
    guard !suspects.isEmpty else { return }
    let excess: FailoverError = FailoverError(
      .refused, "\(ids.count) transactions may be void, which is more than a refill can list")
    guard suspects.fits else { throw excess }
    try await reader.ask(&evidence) { $1.standing.hasTransactions ? .outcomes(of: suspects) : nil }

    let emptied: [TopicName] = plan.topics.filter { plan.replaces || $0.target?.isUnused != false }.map(\.name)
    let covered: [TopicName] = plan.topics.map(\.name)
    var found: RefillVerdicts = verdicts
    found.decide(
      evidence, target: plan.order.region, active: active, covered: Set(covered), emptied: Set(emptied))
    guard TransactionRanges(found.void).fits, TransactionRanges(found.committed).fits else { throw excess }
    for region in regions where region != plan.order.region {
      found.inputSteps += try await inputSteps(of: found.void, in: covered, of: region, evidence[region] ?? [:])
    }
    let own: [TopicName: TransactionEvidence] = evidence[plan.order.region] ?? [:]
    let kept: [TopicName] = Set(own.keys).subtracting(emptied).sorted()
    found.consumedInputs = try await inputSteps(of: found.void, in: kept, of: plan.order.region, own).map(\.topic)
    verdicts = found
  }

  /// A region that shows a void transaction also reports its inputs as acknowledged.
  private func inputSteps(
    of void: Set<TransactionID>, in topics: [TopicName], of region: String, _ copies: [TopicName: TransactionEvidence]
  ) async throws -> [RefillStep] {
    let applied: Set<TransactionID> = void.intersection(copies.values.flatMap(\.shown))
    let question: TransactionEvidence.Question = .inputs(of: TransactionRanges(applied))
    let steps: [RefillStep] = topics.compactMap { topic in
      guard let copy = copies[topic], let start = copy.intentsAfter, !copy.acknowledging.isDisjoint(with: applied)
      else { return nil }
      return RefillStep(topic, .examine(question: question, after: start))
    }
    let answers: [RefillAnswer] = try await sites[region]?.require(steps, in: namespace, of: region) ?? []
    return zip(steps, answers).compactMap { step, answer in
      guard let inputs = answer.evidence?.inputs, !inputs.isEmpty else { return nil }
      return RefillStep(step.topic, .keepInputs(order: plan.order.id, inputs: inputs, from: region))
    }
  }
}
