import Catalog
import EventLoops
import Statistics

/// Runs a ``BackupPlot`` beside a seed's scenario. In the end it destroys all regions, and restores in a new one (R22).
final class Archivist {
  /// Those of the story, if there is one.
  var witness: Witness?
  var books: Books?
  private let mesh: TopicSimulation
  private let plot: BackupPlot
  private let mistakes: Mistakes?
  private let stormEnd: NIODeadline
  /// Those that write backups, also after they are rebuilt.
  private let regions: [String]
  private var watches: [BackupWatch] = []
  private var isEnding: Bool = false

  init(_ mesh: TopicSimulation, _ plot: BackupPlot) {
    (self.mesh, self.plot) = (mesh, plot)
    stormEnd = mesh.stage.now + .milliseconds(Int64(mesh.shape.stormMs))
    regions = mesh.stage.dice.pick(mesh.shape.story == nil ? 1 : 2, of: mesh.shape.regions)
    mistakes = mesh.shape.story == nil ? Mistakes(in: mesh.regions[0]) : nil
    stage.note("BACKUP in \(regions), every \(plot.interval): \(plot.policy)")
    if mistakes != nil { watch(Mistakes.namespace, in: mesh.regions[0], after: .zero) }
  }

  private var stage: Stage { mesh.stage }
  private var dice: Dice { stage.dice }

  /// Called four times per second.
  func check() {
    let namespace: NamespaceName = mesh.shape.targets[0].name.namespace
    for region in mesh.regions where regions.contains(region.name) {
      guard !watches.contains(where: { $0.region === region && $0.chronicle.namespace == namespace }) else { continue }
      watch(namespace, in: region, after: dice.percent(60) ? .zero : stage.milliseconds(0...6000))
    }
    for watch in watches where !watch.region.isLost {
      watch.look()
      guard !isEnding, dice.permille(12) else { continue }
      watch.region.vault.begin(
        dice.pick(Vault.Outage.allCases), for: stage.milliseconds(200...4000), in: watch.region.name)
    }
  }

  /// Advances the time.
  func finish() throws {
    isEnding = true
    stage.afterStep = check
    try mistakes?.end()
    try awaitBackups()
    stage.note("FAULT all regions are destroyed")
    stage.afterStep = {}
    mesh.destroy()
    let rescue = try RescueRegion(stage)
    let usable: [BackupWatch] = dice.pick(watches.count, of: watches.filter { !$0.promises.isEmpty })
    let count: Int = books == nil ? 4 : 6
    for (turn, watch) in (0..<count).flatMap({ _ in usable }).prefix(count).enumerated() {
      let promises: [BackupWatch.Promise] = watch.promises + lastPromise(of: watch)
      if turn < usable.count { try rescue.verify(dice.pick(promises)) }
      let atMs: Int64 = time(in: promises, of: watch)
      // The first promise of a time has the fewest objects after it, and the last one the fewest before it.
      let valid: [BackupWatch.Promise] = promises.filter { $0.includes(atMs) }
      guard let promise = dice.percent(60) ? valid.first : valid.last else { continue }
      try restore(watch, promise, atMs: atMs, in: rescue)
    }
  }

  private func watch(_ namespace: NamespaceName, in region: RegionLife, after delay: TimeAmount) {
    watches.append(BackupWatch(Chronicle(of: namespace, in: region), plot.policy, from: stage.now + delay))
    // A story has time limits that further faults would break.
    guard mesh.shape.story == nil else { return }
    region.vault.onWrite = { [self] broker in
      if stage.now < stormEnd, dice.percent(2) { stage.after(stage.milliseconds(0...25)) { self.strike(broker) } }
    }
  }

  private func strike(_ broker: BrokerHost) {
    let (time, isKilled): (TimeAmount, Bool) = (stage.milliseconds(100...3000), dice.percent(50))
    stage.note("FAULT \(broker.name) is \(isKilled ? "killed" : "frozen") in a round")
    guard !isKilled, let machine = broker.machine else { return broker.crash(for: time) }
    machine.process.isStopped = true
    stage.after(time) { machine.process.isStopped = machine.isDead }
  }

  /// Without faults, every backup must catch up. Some elections end while a region is down.
  private func awaitBackups() throws {
    guard mesh.shape.story?.election?.comparesRegions != false else { return }
    let nowMs: Int64 = stage.nowMs
    try stage.run(atMost: .seconds(40)) {
      watches.lazy.filter { !$0.region.isLost && $0.hasNamespace && $0.chronicle.skewMs < 5000 }
        .compactMap { $0.delay(behind: nowMs) }.first
    }
  }

  /// A deleted namespace has no status, but its last moment must be restorable.
  private func lastPromise(of watch: BackupWatch) -> [BackupWatch.Promise] {
    guard !watch.hasNamespace, plot.policy.maxBacklogBytes == nil, watch.chronicle.skewMs == 0,
      let last = watch.promises.last, let atMs = mistakes?.lastMomentMs, atMs >= last.window.upperBound
    else { return [] }
    let objects: Vault.Objects = last.objects.merging(watch.region.vault.objects) { $1 }
    return [BackupWatch.Promise(status: last.status, window: atMs...atMs, atMs: stage.nowMs, objects: objects)]
  }

  /// Mostly a time at which something was happening, such as between the markers of a transaction.
  private func time(in promises: [BackupWatch.Promise], of watch: BackupWatch) -> Int64 {
    let busy: [Int64] =
      watch.chronicle.namespace == Mistakes.namespace && dice.percent(70)
      ? mistakes?.timesMs ?? []
      : watch.chronicle.logs.flatMap(\.messages).map {
        $0.content.stampMs + Int64(dice.number(0...dice.pick([10, 40, 100])))
      }
    let covered: [Int64] = busy.filter { time in promises.contains { $0.includes(time) } }
    if !covered.isEmpty, dice.percent(70) { return dice.pick(covered) }
    let window: ClosedRange<Int64> = dice.pick(promises).window
    return dice.pick([
      window.lowerBound, window.upperBound, Int64(dice.number(Int(window.lowerBound)...Int(window.upperBound))),
    ])
  }

  private func restore(_ watch: BackupWatch, _ promise: BackupWatch.Promise, atMs: Int64, in rescue: RescueRegion)
    throws
  {
    let name: String = "the restore to \(Stage.show(atMs)) of \(watch.name) as of \(Stage.show(promise.atMs))"
    stage.note("BACKUP \(name)")
    do {
      let check = RestoreCheck(
        restored: try rescue.restore(promise, atMs: atMs), watch: watch, witness: witness, atMs: atMs)
      for log in check.restored.logs { stage.note("BACKUP \(log.name) has \(log.messages.map { $0.number ?? -1 })") }
      if let fault = check.fault ?? books.flatMap({ RestoredBooks($0, check).fault }) { throw Violation(fault) }
      if watch.chronicle.namespace == Mistakes.namespace,
        let fault = mistakes?.fault(in: check.restored, between: check.times)
      {
        throw Violation(fault)
      }
      for (shiftMs, milestone): (Int64, BackupPlot.Milestone) in [(-1000, .surplusNoticed), (1000, .lossNoticed)] {
        let wrong = RestoreCheck(restored: check.restored, watch: watch, witness: witness, atMs: atMs + shiftMs)
        if wrong.fault != nil { stage.tally.note(backup: milestone) }
      }
    } catch {
      throw Violation("R22: \(name) \(error)".split(separator: "\n").joined(separator: " | "))
    }
    stage.tally.note(backup: .restore)
  }
}
