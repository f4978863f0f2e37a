/// What a step of a ``Mix`` does.
enum Action: Equatable {
  enum Work: String, CaseIterable { case publish, consume, resume, commit, abort }

  enum Operation: String, CaseIterable {
    case plannedFailover, forcedFailover, cleanStop, toggleElections, addRegion, meshApply, compact, pauseLink
    case rebuild, refill, refillWithout, cancelRefill, replace, restoreDisks, restoreMetadata, restoreTopic
    case toggleAddress
  }

  /// An operator changes one region, usually a standby, in a way that discards messages.
  enum Mistake: String, CaseIterable { case truncate, expire, deleteTopic, shortTTL, evictingQuota, zeroRetention }

  case work(Work)
  case operation(Operation)
  case mistake(Mistake)
  case fault(Fault)
  case outage(Outage)
  /// Ends every command that is running.
  case killCommands
  /// The object stores of tiered storage and backups hang.
  case hangingStores

  static let groups: [[Action]] = [
    Work.allCases.map(work), Operation.allCases.map(operation), Mistake.allCases.map(mistake), outages,
    Fault.allCases.filter { ![.rebuiltRegion, .intruder, .applicationCrash].contains($0) }.map(fault)
      + [.killCommands, .hangingStores],
  ]
  static let outages: [Action] = [.kill, .freeze, .isolate, .deafen, .mute, .sicken, .loseMetadata].map(outage)
  static let all: [Action] = groups.flatMap { $0 }

  var name: String {
    switch self {
    case .work(let kind): kind.rawValue
    case .operation(let kind): kind.rawValue
    case .mistake(let kind): kind.rawValue
    case .fault(let kind): kind.rawValue
    case .outage(let kind): kind.rawValue
    case .killCommands: "killCommands"
    case .hangingStores: "hangingStores"
    }
  }

  var isWork: Bool { if case .work = self { true } else { false } }

  /// Whether it removes messages as a policy would, which delays no election.
  var isDiscard: Bool { if case .mistake(let kind) = self { kind != .deleteTopic } else { false } }

  var needs: [Mix.Feature] {
    switch self {
    case .work(.commit), .work(.abort): [.transactions]
    case .operation(.toggleElections): [.elections]
    case .operation(.toggleAddress): [.sharedAddress]
    case .operation(.addRegion): [.lateRegion]
    case .operation(.compact): [.compaction]
    case .operation(.refillWithout): [.thirdRegion]
    case .operation(.restoreTopic): [.backups]
    default: []
    }
  }

  var excludes: [Mix.Feature] {
    switch self {
    // The wrong policy would reach every region, where it is no longer a standby's mistake.
    case .mistake(.shortTTL), .mistake(.evictingQuota), .mistake(.zeroRetention):
      [.policySync, .sharedCredentials, .lateRegion]
    default: []
    }
  }
}
