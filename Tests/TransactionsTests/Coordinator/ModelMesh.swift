import Catalog
import PulsarWire

@testable import Transactions

/// Three regions with real coordinators and model topics, under a seeded schedule.
///
/// A pipeline copies topic 0 to topics 1 and 3, and topic 1 to topic 2. A writer fills topics 4 and 5.
final class ModelMesh {
  static let regions = ["us", "eu", "ap"]
  static let topics = (0..<6).map { try! TopicName("bank/ledger/t\($0)") }

  private var dice: CoordinatorDice
  private(set) var nowMs: Int64 = 1_800_000_000_000
  private var tasks: [(dueMs: Int64, work: () -> Void)] = []
  private(set) var all: [ModelRegion] = []
  private(set) var jobs: [ModelJob] = []
  private var speeds: [Double] = []
  private var inputs = 0
  /// By region and transaction, what the topics have applied.
  private(set) var outcomes: [String: [TransactionID: TransactionOutcome]] = [:]
  private(set) var failures: [String] = []
  private(set) var isCalm = false
  var tracer: ((String) -> Void)?

  init(seed: UInt64, isSynchronous: Bool) {
    dice = CoordinatorDice(seed: seed)
    all = Self.regions.enumerated().map { ModelRegion($1, tag: UInt16($0), mesh: self) }
    speeds = (0..<54).map { _ in [0.03, 0.3, 1, 1][pick(0...3)] }
    for region in all {
      region.standing = NamespaceStanding(activeRegion: "us", hasSynchronousQuorum: isSynchronous)
      for topic in region.topics { topic.applied = { [unowned self, unowned region] in check($0, $1, in: region) } }
    }
  }

  subscript(name: String) -> ModelRegion { all.first { $0.name == name }! }
  var anyRegion: ModelRegion { all[pick(0...2)] }
  /// Without a quorum, a region that was left behind cannot know it, and answers as if it were active.
  var anyRegionForEnd: ModelRegion {
    let region = anyRegion
    let isDeposed = all.contains { $0.standing.epoch > region.standing.epoch } && !region.standing.isFrozen
    return isDeposed && !region.standing.hasSynchronousQuorum ? self.anyRegionForEnd : region
  }
  var isUnlucky: Bool { !isCalm && chance(0.04) }

  func chance(_ probability: Double) -> Bool { Double(dice.next() >> 11) < probability * 0x1p53 }
  func pick(_ range: ClosedRange<Int>) -> Int { range.lowerBound + Int(dice.next() % UInt64(range.count)) }
  func trace(_ line: @autoclosure () -> String) { tracer?("\(nowMs % 1_000_000) \(line())") }

  func fail(_ message: String) {
    trace("FAILED \(message)")
    failures.append(message)
  }

  func later(isSlow: Bool = false, _ work: @escaping () -> Void) {
    tasks.append((nowMs + Int64(pick(0...(isSlow ? 5000 : isUnlucky ? 1000 : 100))), work))
  }

  private func check(_ id: TransactionID, _ outcome: TransactionOutcome, in region: ModelRegion) {
    let earlier = outcomes[region.name, default: [:]].updateValue(outcome, forKey: id)
    if let earlier, (earlier == .committed) != (outcome == .committed) {
      fail("\(region.name) has two outcomes of \(id)")
    }
    guard outcome == .committed, earlier == nil, let job = jobs.first(where: { $0.id == id }) else { return }
    if job.commits != true { fail("\(region.name) shows \(id), which was not committed") }
    if region.topics.enumerated().contains(where: { $1.entries(of: id) != job.entries(in: $0) }) {
      fail("\(id) is torn in \(region.name)")
    }
  }

  // MARK: Links

  func isDelivered(from: ModelRegion, to: ModelRegion) -> Bool {
    zip(from.topics, to.topics).allSatisfy { $0.received[from.name]?.count == $1.received[from.name]?.count }
  }

  @discardableResult
  private func deliver(_ topic: Int, of origin: String, from: ModelRegion, to: ModelRegion) -> Bool {
    guard from !== to, !from.isCutOff, !to.isCutOff else { return false }
    let (source, sink) = (from.topics[topic], to.topics[topic])
    let count = sink.received[origin]?.count ?? 0
    if origin == from.name, let last = sink.received[origin]?.last, to.standing.epoch <= from.standing.epoch,
      !to.standing.isFrozen || to.standing.isTarget
    {
      source.vouched = max(source.vouched, last.place.position + 1)
    }
    guard count < source.received[origin]?.count ?? 0 else { return false }
    sink.store(source.received[origin]![count])
    return true
  }

  // MARK: Schedule

  private func step() throws {
    nowMs += 100
    let due = tasks.filter { $0.dueMs <= nowMs }.sorted { $0.dueMs < $1.dueMs }
    tasks.removeAll { $0.dueMs <= nowMs }
    for task in due { task.work() }
    for job in jobs where !job.isDone { job.step() }
    for _ in 0..<12 {
      let link = pick(0...53)
      let (from, to, topic) = (all[link % 3], all[link / 3 % 3], link / 9)
      var hasChanged = false
      while isCalm || chance(0.85 * speeds[link]), deliver(topic, of: from.name, from: from, to: to) {
        hasChanged = true
      }
      if hasChanged { to.report(to.topics[topic]) }
    }
    let region = anyRegion
    let topic = region.topics[pick(0...5)]
    region.handle(.tick)
    region.report(topic)
    if region.topics[0].isWritable, chance(0.5) { startJob(in: region) }
    guard !isCalm else { return }
    if chance(0.015) {
      trace("\(region.name) crashes")
      try region.crash()
    }
    if chance(0.02) { region.checkpoint() }
    if chance(0.02) { topic.crash() } else if chance(0.3) { topic.snapshot() }
  }

  private func startJob(in region: ModelRegion) {
    let kind = pick(0...3)
    guard jobs.count(where: { !$0.isDone && !$0.isWriter }) < 6 else { return }
    if kind < 2, let input = region.topics[kind].next {
      var todo: [(topic: Int, body: ModelTopic.Entry.Body)] = (kind == 0 ? [1, 3] : [2]).map {
        ($0, .message(input.value))
      }
      todo.insert((kind, .intent(input: input.place, horizon: input.index)), at: pick(0...todo.count))
      jobs.append(ModelJob(todo, isWriter: false, at: region, mesh: self))
    } else if kind == 2, !isCalm, chance(0.5) {
      inputs += 1
      region.topics[0].append(.message(inputs), of: nil)
    } else if kind == 3, !isCalm, chance(0.4) {
      jobs.append(ModelJob([(4, .message(0)), (5, .message(0))], isWriter: true, at: region, mesh: self))
    }
  }

  func run(atMost steps: Int) throws { for _ in 0..<pick(0...steps) { try step() } }

  /// Runs without faults until nothing is left to do.
  func settle() throws {
    isCalm = true
    defer { isCalm = false }
    for _ in 0..<300 {
      for _ in 0..<10 { try step() }
      let isQuiet = all.allSatisfy { region in
        all.allSatisfy { isDelivered(from: region, to: $0) }
          && region.topics.allSatisfy { !$0.hasUndecided }
          && (!region.topics[0].isWritable || region.topics[0].next == nil && region.topics[1].next == nil)
      }
      guard isQuiet, jobs.allSatisfy(\.isDone) else { continue }
      // One that was never used, or was delegated and has no part here, is kept until its deadline.
      let views = all.map { $0.state.view() }
      if views.allSatisfy({ $0.undecided.isEmpty && $0.open.allSatisfy { $0.topics.isEmpty } }) { return }
    }
    fail(
      "it hangs: \(all.map { $0.state.view() }.map { ($0.open, $0.undecided) }), \(jobs.filter { !$0.isDone }.map(\.id))"
    )
  }

  // MARK: Failovers

  private func freeze(_ regions: [ModelRegion], for target: ModelRegion) throws {
    for region in regions.shuffled(using: &dice) {
      trace("\(region.name) freezes")
      (region.standing.isFrozen, region.standing.isTarget) = (true, region === target)
      try run(atMost: 5)
    }
  }

  private func activate(_ target: ModelRegion, _ entry: NamespaceStanding.Entry) {
    let old = target.standing
    var standing = NamespaceStanding(
      epoch: old.epoch + 1, activeRegion: target.name, entry: entry, hasSynchronousQuorum: old.hasSynchronousQuorum)
    standing.previousRegion = old.activeRegion
    standing.lastForcedEpoch = old.entry == .drained ? old.lastForcedEpoch : old.epoch
    trace("\(target.name) is active")
    target.standing = standing
  }

  private func tell(_ region: ModelRegion, of target: ModelRegion) throws {
    try run(atMost: 15)
    trace("\(region.name) learns of it")
    region.standing = target.standing
  }

  func failOver(to name: String) throws {
    let target = self[name]
    try freeze(all, for: target)
    for from in all { for topic in 0..<6 { while deliver(topic, of: from.name, from: from, to: target) {} } }
    try run(atMost: 10)
    activate(target, .drained)
    for region in all.shuffled(using: &dice) where region !== target { try tell(region, of: target) }
  }

  /// The lost region keeps running, and returns.
  func force(from old: String, to name: String) throws {
    let (lost, target) = (self[old], self[name])
    let survivor = all.first { $0 !== lost && $0 !== target }!
    lost.isCutOff = chance(0.6)
    try run(atMost: 10)
    try freeze([target, survivor], for: target)
    for origin in [survivor.name, old] {
      for topic in 0..<6 { while deliver(topic, of: origin, from: survivor, to: target) {} }
    }
    try run(atMost: 10)
    activate(target, target.standing.hasSynchronousQuorum ? .collected : .forced)
    try tell(survivor, of: target)
    try run(atMost: 80)
    lost.isCutOff = false
    try tell(lost, of: target)
  }
}

/// SplitMix64.
struct CoordinatorDice: RandomNumberGenerator {
  var seed: UInt64

  mutating func next() -> UInt64 {
    seed &+= 0x9e37_79b9_7f4a_7c15
    let a = (seed ^ (seed >> 30)) &* 0xbf58_476d_1ce4_e5b9
    let b = (a ^ (a >> 27)) &* 0x94d0_49bb_1331_11eb
    return b ^ (b >> 31)
  }
}
