/// What a seed adds to a ``Story`` or an ``ElectionPlot`` whose namespace has shared message IDs.
struct SeriesPlot {
  enum Milestone: String, CaseIterable {
    case start, end
    case localHistory = "start with local history"
    case planned = "through a planned failover"
    case takeover = "through a takeover"
    case promise = "promise kept"
    case keptID = "ID kept"
    case keptEnd = "end ID kept"
    case exactStart = "exact start ID"
    case translatedStart = "translated start ID"
  }

  /// When the operator chooses `shared`.
  enum Start: CaseIterable {
    case beforeMessages, inActiveRegion, withNextFailover
  }

  /// It happens before one of the steps.
  enum Incident: CaseIterable {
    case crash, newTopic
    case localMessage, localSubscription, restoredStandby, release, optOut
  }

  private enum Script {
    case story([Story.Step], with: Set<Story.Feature> = [], without: Set<Story.Feature> = [], Incident? = nil)
    case election([ElectionPlot.Step], hasWitness: Bool?, ElectionPlot.Durability?)
  }

  /// `Tools/simulate` relies on this range.
  static let seeds: Range<UInt64> = 6_000_000..<7_000_000
  static let milestones: [String] = Milestone.allCases.map { "series \($0.rawValue)" }
  private static let move: Story.Step = .plannedFailover
  /// A run of 500 seeds has 20, so there must be no more. Each gets random features and further steps.
  private static let scripts: [(script: Script, holds: Bool)] = [
    (.story([move, move], .crash), true),
    (.election([.kill, .plannedFailover], hasWitness: true, .continuingAlone), true),
    (.story([.forcedFailover, move, move], without: [.quorum]), false),
    (.story([move, .compact, move], with: [.trimming]), true),
    (.story([move, .refill, move]), false),
    (.story([move, move], without: [.quorum, .relays], .localMessage), false),
    (.election([.plannedFailover, .kill], hasWitness: false, .synchronous), true),
    (.story([move, .disaster, move]), false),
    (.story([.rest, move, .rest], .newTopic), true),
    (.story([.wander, move, move], without: [.uploadedSchemas, .quorum]), false),
    (.election([.storm, .plannedFailover], hasWitness: nil, nil), false),
    (.story([move, move], without: [.trimming, .offload], .restoredStandby), false),
    (.story([.failoverAheadOfThird, .grow, move], with: [.offload]), true),
    (.story([.forcedFailover, .forcedFailover, move], with: [.thirdRegion]), false),
    (.story([move, .replace, move], without: [.namespaceSubscriptions], .localSubscription), false),
    (.election([.killInTurn], hasWitness: true, .continuingAlone), true),
    (.story([move, .addRegion, move], without: [.quorum], .optOut), false),
    (.election([.isolate, .plannedFailover], hasWitness: nil, nil), false),
    (.story([move, .refillActive, move], without: [.quorum], .release), false),
    (.election([.killBesideIdleTopics, .stopInTurn], hasWitness: nil, .continuingAlone), true),
  ]

  let start: Start
  /// Whether nothing happens that may end the series.
  let holds: Bool
  let hasBackups: Bool
  let incident: Incident?
  /// The index of the step that follows the incident.
  let incidentStep: Int

  /// Nil for the seeds of other scenarios.
  static func story(seed: UInt64, _ dice: Dice) -> Story? {
    guard seeds.contains(seed) else { return nil }
    let (script, holds): (Script, Bool) = scripts[Int(seed - seeds.lowerBound) % scripts.count]
    var (story, incident): (Story, Incident?)
    var starts: [Start] = [.beforeMessages, .inActiveRegion]
    switch script {
    case .story(let steps, let with, let without, let planned):
      let harmful: Set<Story.Step> = holds ? [.forcedFailover, .disaster, .refill, .refillActive, .replace] : []
      story = Story(steps, with: with, without: without.union([.allActive]), avoiding: harmful, dice)
      incident = planned ?? dice.pick([nil, .crash, .newTopic])
      if story.has(.allActive) { starts = [.withNextFailover] } else if !holds { starts = Start.allCases }
    case .election(let steps, let hasWitness, let durability):
      var election = ElectionPlot(steps, hasWitness: hasWitness, durability: durability, dice)
      if holds { election.steps = steps }
      (story, incident) = (Story(election), nil)
    }
    // The books and the backups do not expect a region to go back in time, or all regions to become active again.
    let isPlain: Bool = incident == .restoredStandby || incident == .release
    if !isPlain, dice.percent(25) { story.transactions = TransactionPlot(plainPeer: nil, hasExpiry: false) }
    // A backup loads the topics that a failover must leave alone.
    let allowsBackups: Bool = !isPlain && story.election?.steps.contains(.killBesideIdleTopics) != true
    story.series = SeriesPlot(
      start: dice.pick(starts), holds: holds, hasBackups: allowsBackups && dice.percent(10), incident: incident,
      incidentStep: dice.number(0...1))
    return story
  }

  var summary: String {
    "shared IDs \(start)" + (holds ? ", which must hold" : "") + (hasBackups ? ", backups" : "")
      + (incident.map { ", \($0) before step \(incidentStep)" } ?? "")
  }
}

extension Tally {
  func note(series milestone: SeriesPlot.Milestone) { note("series \(milestone.rawValue)") }
}
