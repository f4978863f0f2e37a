import Catalog

/// Who votes in a seed of the ``ElectionScenario``, under which policy, and what happens.
struct ElectionPlot {
  enum Step: String, CaseIterable {
    /// These strike the active region. Each elects a standby, unless the voters only observe or have moved before.
    case kill, isolate, deafen, mute, freeze, stopClock, sicken, loseMetadata, killBesideIdleTopics
    /// These must not move the namespace.
    case cutLink, cutEachLink, loseStandby, loseWitness, wipeWitness, restart, changeLeader, addNamespaces
    case plannedFailover, forcedFailover, disable
    /// Commands skip the election, or the drain before it. They must be refused.
    case bypassVoters
    /// Several faults at once, anywhere.
    case storm
    /// It ends the run.
    case loseForGood
    /// The active region stops cleanly, or is killed, and then the next one does.
    case stopInTurn, killInTurn
    /// The preferred region is killed, returns, and gets the namespace back.
    case failBack
    /// R19: after a ``Sickness``, any voter is destroyed as soon as health says OK. It ends the run.
    case promise

    var isEnding: Bool { self == .loseForGood || self == .promise }
  }

  enum Durability: CaseIterable {
    case synchronous, continuingAlone, limitedLag, asynchronous

    var allowsLoss: Bool { self == .limitedLag || self == .asynchronous }
    var continuesAlone: Bool { self == .continuingAlone || self == .limitedLag }

    var quorum: ReplicationQuorum? {
      self == .asynchronous ? nil : ReplicationQuorum(regions: 2, maxLagMs: self == .limitedLag ? 500 : 0)
    }
  }

  /// `Tools/simulate` relies on this range, and on the order of the plots.
  static let seeds: Range<UInt64> = 2_000_000..<3_000_000

  /// These test R19. Each has the ``Sickness`` after that of the seed before it.
  static let promiseSeeds: Range<UInt64> = 2_500_000..<3_000_000

  /// A series of 500 seeds runs 20 of these, so there must be no more. Nil leaves the choice to the seed.
  private static let plots: [(steps: [Step], hasWitness: Bool?, durability: Durability?)] = [
    ([.kill], true, .continuingAlone),
    ([.isolate], nil, .asynchronous),
    ([.cutLink, .kill], true, .continuingAlone),
    ([.freeze], nil, nil),
    ([.stopClock], nil, .synchronous),
    ([.storm], true, .continuingAlone),
    ([.deafen], nil, nil),
    ([.plannedFailover, .changeLeader, .loseMetadata], nil, nil),
    ([.kill, .forcedFailover], nil, nil),
    ([.wipeWitness, .mute], true, nil),
    ([.storm], false, nil),
    ([.loseStandby, .loseForGood], nil, nil),
    ([.sicken], nil, nil),
    ([.restart, .bypassVoters, .disable], nil, nil),
    ([.addNamespaces, .loseWitness], true, nil),
    ([.killBesideIdleTopics], nil, nil),
    ([.isolate], nil, nil),
    ([.cutLink, .isolate], false, .synchronous),
    ([.storm], nil, nil),
    ([.changeLeader, .freeze], nil, .asynchronous),
  ]
  private static let observingPlot: Int = 16

  static let milestones: [String] = plots.flatMap(\.steps).map { "election \($0)" }

  var steps: [Step]
  /// Otherwise there are three regions.
  var hasWitness: Bool = true
  var durability: Durability = .continuingAlone
  var brokers: Int = 1
  /// Whether a broker's session outlasts the voters' promises.
  var hasLongSessions: Bool = false
  var isObserving: Bool = false
  /// Whether each broker's boot clock is up to 5 % fast or slow.
  var hasDrift: Bool = false
  var features: Set<Story.Feature> = []
  private(set) var sickness: Sickness?
  /// Whether the run ends with `disable` and the ``Audit`` of all regions.
  private(set) var comparesRegions: Bool = false

  init(_ steps: [Step]) { self.steps = steps }

  /// Nil for the seeds of other scenarios.
  init?(seed: UInt64, _ dice: Dice) {
    if let drill = ElectionDrill(rawValue: seed) {
      self = drill.plot
      return
    }
    guard Self.seeds.contains(seed) else { return nil }
    if Self.promiseSeeds.contains(seed) {
      self.init(Sickness(offset: seed - Self.promiseSeeds.lowerBound), dice)
      return
    }
    let index: Int = Int(seed - Self.seeds.lowerBound) % Self.plots.count
    self.init(
      Self.plots[index].steps, hasWitness: Self.plots[index].hasWitness, durability: Self.plots[index].durability,
      isObserving: index == Self.observingPlot, dice)
  }

  /// A namespace that is configured to survive the loss of any voter.
  init(_ sickness: Sickness, _ dice: Dice) {
    let hasWitness: Bool = sickness == .witnessDisk || dice.percent(50)
    let before: [Step] =
      sickness == .none ? [dice.pick([.stopInTurn, .stopInTurn, .killInTurn, .killInTurn, .failBack])] : []
    self.init(
      before + [.promise], hasWitness: hasWitness,
      durability: hasWitness || dice.percent(40) ? .continuingAlone : .synchronous, dice)
    self.sickness = sickness
    if steps.contains(.failBack) { steps = [.failBack, .promise] }
    if dice.percent(40) { features.formUnion([.trimming, .compaction]) }
    if sickness == .lateGrant { features.insert(.sharedCredentials) }
  }

  /// Adds random features and steps.
  init(_ first: [Step], hasWitness: Bool?, durability: Durability?, isObserving: Bool = false, _ dice: Dice) {
    steps = first
    self.hasWitness = hasWitness ?? dice.percent(60)
    self.durability = durability ?? dice.pick(Durability.allCases)
    (self.isObserving, hasDrift) = (isObserving, dice.percent(50))
    if !isObserving, dice.percent(25) {
      let extra: Step = dice.pick([.plannedFailover, .plannedFailover, .restart, .changeLeader, .cutLink, .isolate])
      // A second outage of the active region meets the damping.
      if extra != .isolate { steps.insert(extra, at: 0) } else if steps.last?.isEnding != true { steps.append(extra) }
    }
    brokers = steps.contains(.changeLeader) || dice.percent(30) ? 2 : 1
    comparesRegions = steps.last?.isEnding != true
    let possible: [Story.Feature] = [
      .schemas, .deduplication, .partitions, .batches, .namespaceSubscriptions, .compaction,
    ]
    features = Set(possible.filter { _ in dice.percent(40) })
    if steps.contains(.killBesideIdleTopics) { features.formUnion([.deduplication, .idleUnloading]) }
  }

  /// Three regions from an earlier release have none, so the winner must collect. Most plots have them.
  var lacksRelays: Bool { sickness == nil && steps.contains(.cutLink) }

  /// Whether producers get receipts while one region is missing.
  var survivesLoss: Bool { !hasWitness || durability != .synchronous }

  var summary: String {
    "\(steps.map(\.rawValue)) with \(hasWitness ? "two regions and a witness" : "three regions"), \(durability), "
      + "\(brokers) brokers\(isObserving ? ", observing" : "")\(hasDrift ? ", drift" : ""), "
      + (sickness.map { "\($0), " } ?? "") + "\(features.map(\.rawValue).sorted())"
  }
}
