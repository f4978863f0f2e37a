import Catalog
import Topics

/// What a seed of the ``ApplicationScenario`` turns on, and what happens in it.
struct Story {
  /// A feature's milestone counts only when the feature has taken effect.
  enum Feature: String, CaseIterable {
    case faults, thirdRegion, allActive, relays, quorum
    case schemas, uploadedSchemas, deduplication, partitions, batches, namespaceSubscriptions
    case compaction, automaticCompaction, eventTime, trimming, offload
    case bandwidthLimit, backlogLimit, idleUnloading, closedStart, sharedCredentials
  }

  /// Applications publish during each step. The mesh then settles, and is checked.
  enum Step: String, CaseIterable {
    case plannedFailover, forcedFailover, failoverAheadOfThird, disaster, refill, refillActive, replace, addRegion
    case restart, wander, evolve, grow, compact, subscribe, pause, fillBacklog, rest
    /// These end the story.
    case failBackWithoutHistory, separate, removeLink

    var isEnding: Bool { [.failBackWithoutHistory, .separate, .removeLink].contains(self) }

    var needs: Set<Feature> {
      switch self {
      case .failoverAheadOfThird, .addRegion: [.thirdRegion]
      case .removeLink: [.relays]
      case .wander: [.allActive]
      case .evolve: [.schemas]
      case .grow: [.partitions]
      case .compact, .subscribe: [.compaction]
      case .fillBacklog: [.backlogLimit]
      case .rest: [.idleUnloading]
      default: []
      }
    }
  }

  /// `Tools/simulate` relies on this range, and on the order of the plots.
  static let seeds: Range<UInt64> = 1_000_000..<2_000_000

  /// Sequences that chance alone would rarely produce. Each gets random features and further steps.
  private static let plots: [(steps: [Step], with: Set<Feature>, without: Set<Feature>)] = [
    ([.evolve, .plannedFailover], [], []),
    ([.plannedFailover, .evolve], [.uploadedSchemas], []),
    ([.wander, .plannedFailover], [.deduplication], [.uploadedSchemas]),
    ([.restart], [.deduplication], []),
    ([.compact, .subscribe, .plannedFailover], [.trimming], []),
    ([.compact, .subscribe, .plannedFailover], [], [.trimming, .automaticCompaction]),
    ([.compact, .refill, .plannedFailover], [.trimming], []),
    ([.plannedFailover, .refill, .plannedFailover], [], []),
    ([.failoverAheadOfThird], [], [.relays]),
    ([.forcedFailover, .compact], [.schemas], [.quorum]),
    ([.disaster, .plannedFailover], [], []),
    ([.replace, .refill], [.relays], [.trimming]),
    ([.plannedFailover, .refill, .plannedFailover, .refill], [], [.trimming]),
    ([.plannedFailover, .compact, .addRegion], [], [.quorum]),
    ([.grow, .plannedFailover], [], []),
    ([.compact, .replace], [.trimming], []),
    ([.rest, .fillBacklog], [], []),
    ([.failBackWithoutHistory], [], [.trimming]),
    ([.pause, .separate], [], [.quorum]),
    ([.removeLink], [], [.quorum]),
    ([.refillActive, .refill], [], []),
    ([.refillActive, .restart, .forcedFailover], [.deduplication], []),
  ]

  private static let milestones: [String] = {
    let features: [String] = Feature.allCases.map { "feature \($0)" }
    let steps: [String] = Step.allCases.map { "step \($0)" }
    let faults: [String] = StoreFault.allCases.map(\.rawValue)
    return features + steps + faults + [TokenLeaks.milestone]
  }()

  private(set) var steps: [Step]
  /// Takes the place of the steps.
  private(set) var election: ElectionPlot?
  /// Nil unless a ``Bank`` runs beside the other applications.
  var transactions: TransactionPlot?
  /// Nil unless the namespace has shared message IDs, and ``StreamJobs`` store them.
  var series: SeriesPlot?
  private var features: Set<Feature>

  init(_ election: ElectionPlot) {
    (steps, self.election, features) = ([], election, election.features)
    if !election.hasWitness { features.insert(.thirdRegion) }
    if election.durability == .synchronous { features.insert(.quorum) }
  }

  /// Only the settings of a ``Mix``, which has its own steps.
  init(_ features: Set<Feature>, _ election: ElectionPlot?) {
    (steps, self.election, self.features) = ([], election, features)
  }

  init(seed: UInt64, _ dice: Dice) {
    let plot: (steps: [Step], with: Set<Feature>, without: Set<Feature>) = Self.plots[
      Int(seed - Self.seeds.lowerBound) % Self.plots.count]
    self.init(plot.steps, with: plot.with, without: plot.without, dice)
  }

  /// Adds random features and steps.
  init(_ first: [Step], with: Set<Feature>, without: Set<Feature>, avoiding: Set<Step> = [], _ dice: Dice) {
    let rare: Set<Feature> = [.thirdRegion, .relays, .quorum, .uploadedSchemas, .eventTime, .automaticCompaction]
    steps = first
    features = Set(Feature.allCases.filter { dice.percent(rare.contains($0) ? 15 : $0 == .faults ? 60 : 40) })
    features = features.subtracting(without).union(with).union(steps.flatMap(\.needs))
    if has(.relays) || has(.quorum) { features.insert(.thirdRegion) }
    if has(.trimming) || has(.eventTime) || has(.automaticCompaction) { features.insert(.compaction) }
    if has(.uploadedSchemas) { features = features.union([.schemas]).subtracting([.allActive]) }
    let possible: [Step] = Step.allCases.filter { !$0.isEnding && $0 != .addRegion && $0.needs.isSubset(of: features) }
    for step in dice.pick(steps.count > 2 ? 1 : 2, of: possible.filter { !avoiding.contains($0) }) {
      steps.insert(step, at: step == .wander ? 0 : steps.count { !$0.isEnding })
    }
  }

  var summary: String { "\(steps.map(\.rawValue)) with \(features.map(\.rawValue).sorted())" }

  var milestones: [String] {
    if series != nil { return SeriesPlot.milestones }
    return transactions != nil
      ? TransactionPlot.milestones : election == nil ? Self.milestones : ElectionPlot.milestones
  }

  /// Whether a forced failover may leave acknowledged messages behind.
  var allowsLoss: Bool { election?.durability.allowsLoss ?? !has(.quorum) }

  func has(_ feature: Feature) -> Bool { features.contains(feature) }

  func configure(_ broker: inout BrokerConfiguration) {
    broker.compaction.monitorInterval = .seconds(2)
    if let transactions, !broker.isWitness {
      broker.transactionCoordinatorEnabled = broker.clusterName != transactions.plainPeer
      broker.maxActiveTransactionsPerCoordinator = Hoarder.capacity
    }
    if has(.eventTime) { broker.compaction.order = .eventTime }
    if has(.idleUnloading) { broker.topicIdleUnloadTime = .seconds(1) }
    guard has(.offload) else { return }
    (broker.offload[OffloadFields.driver], broker.offload[OffloadFields.directory]) = ("filesystem", "file:///memory")
    (broker.offload[OffloadFields.thresholdBytes], broker.offload[OffloadFields.deletionLagMs]) = ("0", "0")
  }

  func policies(for regions: [String]) -> NamespacePolicies {
    var policies: NamespacePolicies = NamespacePolicies(replicationClusters: regions)
    policies.deduplicationEnabled = has(.deduplication)
    var grants: AuthPolicies = AuthPolicies()
    grants.namespaceAuth[TokenIssuer.role] = ["consume", "produce"]
    if has(.sharedCredentials) { policies.authPolicies = grants }
    if has(.namespaceSubscriptions) { policies.replicateSubscriptions = true }
    if has(.uploadedSchemas) { policies.isAllowAutoUpdateSchema = false }
    if has(.relays) { policies.relay = Layout.full.topology(of: regions) }
    if has(.quorum) { policies.replicationQuorum = ReplicationQuorum(regions: 2, maxLagMs: 0) }
    if let election { policies.replicationQuorum = election.durability.quorum }
    if has(.compaction) { policies.compactionThreshold = has(.automaticCompaction) ? 600 : 1 << 30 }
    if has(.bandwidthLimit) {
      policies.replicationBandwidth = BandwidthLimit(bytesPerSecond: transactions == nil ? 2000 : 20_000)
    }
    if has(.backlogLimit) { policies.replicationBacklogLimit = .init(maxAgeSeconds: 10, action: .hold) }
    if !has(.trimming) { policies.retentionPolicies = .init(retentionTimeInMinutes: -1, retentionSizeInMB: -1) }
    return policies
  }
}

extension Tally {
  func note(_ feature: Story.Feature) { note("feature \(feature)") }
}
