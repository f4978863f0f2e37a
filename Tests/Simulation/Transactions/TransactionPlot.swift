/// What a seed adds to a ``Story`` or an ``ElectionPlot`` whose regions also run a ``Bank``.
struct TransactionPlot {
  enum Milestone: String, CaseIterable {
    case commit, abort, timeout, void, adoption, resumption, delegation
    case standbyRelease = "release in a standby"
    case committedOnly = "sent after its commit"
    case secondStage = "through both stages"
  }

  private enum Script {
    case story([Story.Step], with: Set<Story.Feature> = [], without: Set<Story.Feature> = [])
    case plainPeer([Story.Step])
    case promise
    case election([ElectionPlot.Step], hasWitness: Bool?, ElectionPlot.Durability?)
  }

  /// `Tools/simulate` relies on this range, and on the order of the scripts.
  static let seeds: Range<UInt64> = 4_000_000..<5_000_000
  /// As ``ElectionPlot/promiseSeeds``.
  private static let promiseSeeds: Range<UInt64> = 4_800_000..<5_000_000
  static let milestones: [String] = Milestone.allCases.map { "transaction \($0.rawValue)" }

  /// A series of 500 seeds runs 31, so there must be no more. Each gets random features and further steps.
  private static let scripts: [Script] = [
    .story([.plannedFailover]),
    .story([.forcedFailover, .plannedFailover], without: [.quorum]),
    .story([.forcedFailover], with: [.quorum]),
    .story([.pause, .restart], with: [.allActive]),
    .election([.kill], hasWitness: false, .synchronous),
    .story([.disaster], without: [.quorum]),
    .story([.restart], with: [.faults, .deduplication]),
    .plainPeer([.plannedFailover]),
    .story([.disaster], with: [.quorum]),
    .election([.isolate], hasWitness: nil, .asynchronous),
    .story([.refill, .plannedFailover]),
    .story([.failoverAheadOfThird], with: [.relays]),
    .story([.compact, .plannedFailover], with: [.trimming]),
    .election([.storm], hasWitness: nil, nil),
    .story([.rest, .forcedFailover], with: [.offload]),
    .story([.pause, .plannedFailover], with: [.allActive, .faults]),
    .story([.forcedFailover, .forcedFailover], with: [.thirdRegion], without: [.quorum]),
    .election([.plannedFailover, .loseForGood], hasWitness: nil, nil),
    .story([.addRegion, .plannedFailover], without: [.quorum]),
    .story([.refillActive, .forcedFailover]),
    .election([.stopClock], hasWitness: nil, .synchronous),
    .story([.plannedFailover, .forcedFailover], with: [.quorum, .relays, .deduplication]),
    .election([.freeze], hasWitness: true, .continuingAlone),
    .plainPeer([.failoverAheadOfThird]),
    .story([.forcedFailover, .refill], with: [.thirdRegion], without: [.quorum, .trimming]),
  ]

  /// The region that runs with transactions off. It never becomes active.
  let plainPeer: String?
  /// Whether the messages of the checkpoints have a TTL that is shorter than their transactions.
  let hasExpiry: Bool

  /// Nil for the seeds of other scenarios.
  static func story(seed: UInt64, _ dice: Dice) -> Story? {
    guard seeds.contains(seed) else { return nil }
    var (story, plainPeer): (Story, String?)
    switch promiseSeeds.contains(seed) ? .promise : scripts[Int(seed - seeds.lowerBound) % scripts.count] {
    case .promise:
      (story, plainPeer) = (Story(ElectionPlot(Sickness(offset: seed - promiseSeeds.lowerBound), dice)), nil)
    case .story(let steps, let with, let without):
      // Transactions are refused if all regions are active and there is a quorum.
      let excluded: Set<Story.Feature> = with.contains(.allActive) ? [.quorum, .uploadedSchemas] : [.allActive]
      (story, plainPeer) = (Story(steps, with: with, without: without.union(excluded), dice), nil)
    case .plainPeer(let steps):
      // Such a peer gets the topics of a transaction one by one, so a forced failover can leave it with some.
      story = Story(
        steps, with: [.thirdRegion], without: [.allActive, .quorum, .relays, .backlogLimit],
        avoiding: [.forcedFailover, .disaster], dice)
      plainPeer = MeshShape.names[2]
    case .election(let steps, let hasWitness, let durability):
      (story, plainPeer) = (Story(ElectionPlot(steps, hasWitness: hasWitness, durability: durability, dice)), nil)
    }
    story.transactions = TransactionPlot(plainPeer: plainPeer, hasExpiry: !story.has(.trimming) && dice.percent(40))
    return story
  }

  var summary: String {
    "transactions" + (plainPeer.map { " except in \($0)" } ?? "") + (hasExpiry ? ", expiry" : "")
  }
}

extension Tally {
  func note(transaction milestone: TransactionPlot.Milestone) { note("transaction \(milestone.rawValue)") }
}
