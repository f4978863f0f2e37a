import Catalog
import TopicLog

@testable import Simulation
@testable import Topics

/// Random events in a ``ModelMesh``, with a cumulative consumer and with readers that store their IDs.
final class ModelHistory {
  private enum Action: CaseIterable {
    case publish, replicate, consume, acknowledge, read, move, lose, revive, maintain

    var weight: Int { [.publish: 6, .replicate: 6, .read: 4, .consume: 3, .maintain: 1][self] ?? 2 }
  }

  private struct Checkpoint {
    let last: ModelBroker.Delivery
    /// What a library sends if it reconnects with the next message in its queue.
    let beforeNext: Position
    let seen: Set<Int>
    let epoch: Int
    /// Nil unless the ID is a shared one.
    let series: MessageIDSeries?
  }

  /// How often stored IDs were still exact after a failover.
  private(set) var keptIDs = 0
  private let dice: Dice
  private let mesh: ModelMesh
  private let hasPartialMessages: Bool
  private var serving: ModelRegion
  private var floor = Position.earliest
  private var consumed: Set<Int> = []
  private var checkpoints: [Checkpoint] = []

  init(seed: UInt64, _ mutant: SeriesMutant? = nil) {
    dice = Dice(seed)
    mesh = ModelMesh(regions: dice.number(2...3), mutant)
    (serving, hasPartialMessages) = (dice.pick(mesh.regions), dice.percent(40))
    mesh.isUpgraded = dice.percent(70)
  }

  func run() throws {
    if dice.percent(50) { mesh.failOver(to: serving) }
    let actions = Action.allCases.flatMap { repeatElement($0, count: $0.weight * dice.pick([1, 3, 6])) }
    for _ in 0..<70 {
      try perform(dice.pick(actions), in: dice.pick(mesh.regions))
      serving = mesh.active ?? serving
    }
    try consume(.max)
  }

  private func perform(_ action: Action, in region: ModelRegion) throws {
    switch action {
    case .publish:
      let origin = region.staleEpoch == nil ? mesh.active ?? region : region
      let isPartial = hasPartialMessages && dice.percent(mesh.home.series == nil ? 5 : 30)
      if origin.isUp || origin.staleEpoch != nil {
        mesh.publish(in: origin, only: isPartial ? dice.pick(mesh.regions) : nil)
      }
    case .replicate:
      let source = dice.pick(mesh.regions)
      for _ in 0..<dice.pick([1, 4]) { mesh.replicate(from: source, to: region) }
      if source.isUp, region.isUp, dice.percent(50) { region.acknowledged.formUnion(source.acknowledged) }
    case .consume: try consume(2)
    case .acknowledge:
      try ModelBroker(serving, of: mesh).acknowledge(floor)
      try require(serving.acknowledged.isSubset(of: consumed), "\(floor.short) acknowledges an unseen message")
    case .read: try read(in: mesh.active ?? (region.isUp ? region : serving))
    case .move:
      guard mesh.isWhole else { return }
      // Some series must come close to their last epoch.
      let rushes = mesh.home.series?.hasLocalHistory == true && dice.percent(10)
      for _ in 0..<(rushes ? MessageIDSeries.reservedEpochs - 2 : 1) {
        mesh.failOver(to: region, mayStart: dice.percent(90))
      }
    case .lose:
      let survivors = mesh.regions.filter { $0.isUp && $0 !== region }
      guard region.isUp, !survivors.isEmpty else { return }
      mesh.lose(region)
      if region === serving { mesh.failOver(to: dice.pick(survivors), isForced: true) }
    case .revive: mesh.revive(region, withdraws: dice.percent(50))
    case .maintain:
      region.openLedger()
      mesh.isUpgraded = true
      if mesh.isWhole, dice.percent(20) { mesh.release() }
    }
  }

  private func consume(_ count: Int) throws {
    let knowsSeries = mesh.mutant != .earlierReleaseServes || dice.percent(80)
    let all = try ModelBroker(serving, of: mesh, knowsSeries: knowsSeries).deliveries
    try require(zip(all, all.dropFirst()).allSatisfy { $0.id < $1.id }, "IDs do not rise: \(all)")
    let due = all.filter { !serving.acknowledged.contains($0.number) }
    let dropped = due.filter { $0.id <= floor && !consumed.contains($0.number) }
    try require(dropped.isEmpty, "the consumer drops \(dropped) after \(floor.short)")
    for delivery in due.filter({ $0.id > floor }).prefix(count) {
      mesh.note("the consumer takes \(delivery)")
      floor = delivery.id
      consumed.insert(delivery.number)
    }
    guard mesh.hidden.isEmpty, mesh.mutant != .alwaysOriginIDs else { return }
    let isDense = zip([.earliest] + all.map(\.id), all).allSatisfy { $1.id.entryID == 0 || $1.id == $0.successor }
    try require(isDense, "Spark would build an ID that no message has: \(all)")
  }

  private func read(in region: ModelRegion) throws {
    let broker = try ModelBroker(region, of: mesh)
    var readers = [(rest: broker.deliveries, seen: Set<Int>())]
    for checkpoint in dice.pick(4, of: checkpoints) {
      readers.append((try resume(checkpoint, broker, in: region), checkpoint.seen))
    }
    let (rest, seen) = dice.pick(readers)
    guard !rest.isEmpty else { return }
    let count = dice.number(1...rest.count)
    let last = rest[count - 1]
    let isShared = broker.deliveries.contains(last) && last.id.ledgerID >> 53 >= mesh.home.series?.firstEpoch ?? 0
    mesh.note("a reader in \(region.name) stores \(last)")
    checkpoints.append(
      Checkpoint(
        last: last, beforeNext: rest.dropFirst(count).first?.id.moved(by: -1) ?? last.id,
        seen: seen.union(rest.prefix(count).map(\.number)), epoch: mesh.home.epoch,
        series: isShared ? mesh.home.series : nil))
  }

  private func resume(_ checkpoint: Checkpoint, _ broker: ModelBroker, in region: ModelRegion) throws -> [ModelBroker
    .Delivery]
  {
    let last = checkpoint.last
    var context: String {
      "after \(last), having read \(checkpoint.seen.sorted()); \(region.name) shows \(broker.deliveries)"
    }
    let after = broker.read(from: last.id).filter { $0.id > last.id }
    let reconnected = broker.read(from: checkpoint.beforeNext).filter { $0.id > checkpoint.beforeNext }
    let sought = broker.read(from: last.id.successor)
    // A reader may miss the local messages of a region that it has left.
    let due = Set(broker.entries.filter { $0.message.destinations.count == mesh.regions.count }.map(\.message.number))
      .subtracting(checkpoint.seen)
    for (start, rest) in [(last.id, after), (checkpoint.beforeNext, reconnected), (last.id.successor, sought)] {
      try require(due.isSubset(of: rest.map(\.number)), "a reader from \(start.short) gets only \(rest) \(context)")
    }
    guard let series = checkpoint.series, series == mesh.home.series, !mesh.hidden.contains(last.number),
      region.positions[last.number] ?? .latest <= mesh.inherited
    else { return after }
    try require(broker.deliveries.contains(last), "an end ID has changed \(context)")
    let isBounded = broker.deliveries.allSatisfy { $0.id > last.id || checkpoint.seen.contains($0.number) }
    try require(isBounded, "a bounded read has grown \(context)")
    let exact = broker.deliveries.filter { $0.id > last.id }
    try require(after == exact && sought == exact, "a reader gets \(after), and a seek \(sought) \(context)")
    if checkpoint.epoch < mesh.home.epoch { keptIDs += 1 }
    return after
  }

  private func require(_ condition: Bool, _ complaint: @autoclosure () -> String) throws {
    if !condition { throw Violation(([complaint()] + mesh.journal).joined(separator: "; ")) }
  }
}
