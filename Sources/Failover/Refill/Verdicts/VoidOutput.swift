import Catalog
import PulsarWire

/// The transactions that a standby shows, although a forced failover has made them void in the active region. It has the
/// rules of a refill, so that replacing the topics ends it.
package struct VoidOutput: Sendable, Equatable {
  package let active: String
  package var void: [String] = []
  /// Those of the standby that show them.
  package var topics: [TopicName] = []
  /// Commits that the active region has yet to judge.
  package var undecided: [String] = []
  /// Commits of which the active region has trimmed or lost every trace.
  package var unknown: [String] = []

  package init(active: String) { self.active = active }

  /// False if the states rule it out, so that no log need be read.
  package static func isPossible(in standby: FailoverState, _ home: NamespaceHome) -> Bool {
    guard home.region != nil, home.region != standby.region, standby.hasTransactions == true else { return false }
    // Its own verdicts applied until this epoch, which began without a loss.
    if home.previous == standby.region, home.takeover == nil || home.takeover?.losslessIn != nil { return false }
    return standby.mayHaveVoidOutput == true || home.takeover?.regions.contains(standby.region) == true
  }

  /// Reads the topics that have had transactions in both regions. Changes nothing.
  /// - Parameter open: the transactions from before the failover that are undecided in the active region.
  package init(
    of namespace: NamespaceName, in standby: (name: String, site: any RefillSite),
    active: (name: String, site: any RefillSite), open: Set<String> = []
  ) async throws {
    self.init(active: active.name)
    let reader: EvidenceReader = EvidenceReader(
      namespace: namespace, sites: [standby.name: standby.site, active.name: active.site])
    var own: RefillVerdicts.Evidence = [standby.name: try await reader.topics(in: standby.name)]
    try await reader.ask(&own) { _, _ in .standing }
    let copies: [TopicName: TransactionEvidence] =
      own[standby.name]?.filter(\.value.standing.followsForcedFailover) ?? [:]
    own[standby.name] = copies
    var judge: RefillVerdicts.Evidence = [active.name: copies.mapValues { _ in TransactionEvidence() }]
    try await reader.ask(&judge) { _, _ in .suspects(active: nil) }
    try await reader.ask(&own) { topic, _ in .suspects(active: judge[active.name]?[topic]?.standing) }

    var ids: Set<TransactionID> = Set(open.compactMap(Self.id))
    for copy in own.values.flatMap(\.values) + judge.values.flatMap(\.values) {
      ids.formUnion(copy.hidden.union(copy.voided).union(copy.unconfirmed))
    }
    guard !ids.isEmpty else { return }
    let suspects: TransactionRanges = try Self.ranges(of: ids)
    try await reader.ask(&own) { _, _ in .outcomes(of: suspects) }
    let exposed: Set<TransactionID> = Set(own.values.flatMap(\.values).flatMap(\.exposed))
    guard !exposed.isEmpty else { return }
    // The active region is read last, so that a commit that it makes meanwhile does not look void.
    try await reader.ask(&judge) { _, _ in .outcomes(of: suspects) }

    let rules: VerdictRules = VerdictRules(own.merging(judge) { $1 }, target: standby.name, active: active.name)
    let found: Set<TransactionID> = exposed.filter { rules.verdict(on: $0) == .void }
    let unjudged: [String] = exposed.filter { rules.verdict(on: $0) == .unknown }.sorted().map(\.description)
    void = found.sorted().map(\.description)
    topics = own[standby.name]?.filter { !$0.value.exposed.isDisjoint(with: found) }.keys.sorted() ?? []
    (undecided, unknown) = (unjudged.filter(open.contains), unjudged.filter { !open.contains($0) })
  }

  private static func ranges(of ids: Set<TransactionID>) throws -> TransactionRanges {
    let ranges: TransactionRanges = TransactionRanges(ids)
    guard ranges.fits else { throw FailoverError(.refused, "too many transactions may be void: \(ids.count)") }
    return ranges
  }

  private static func id(_ text: String) -> TransactionID? {
    let halves: [UInt64] = text.split(separator: ":").compactMap { UInt64($0) }
    return halves.count == 2 ? TransactionID(coordinator: halves[0], number: halves[1]) : nil
  }
}
