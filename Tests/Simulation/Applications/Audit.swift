import AdminClient
import EventLoops
import MeshHealth
import Statistics
import Verification

/// Checks a mesh that has no faults any more. Its methods advance the time.
final class Audit {
  private let mesh: TopicSimulation
  private let witness: Witness
  private let shop: Shop
  private let admin: StoryOperator
  /// By the life of a region, how many events its sources may have trimmed before it joined.
  private var missed: [Int: Int] = [:]

  init(_ mesh: TopicSimulation, _ witness: Witness, _ shop: Shop, _ admin: StoryOperator) {
    (self.mesh, self.witness, self.shop, self.admin) = (mesh, witness, shop, admin)
  }

  private var stage: Stage { mesh.stage }
  private var story: Story { witness.story }

  func noteJoined(_ region: RegionLife) {
    if story.has(.trimming) { missed[region.number] = witness.events.count }
    shop.bank?.noteJoined(region)
  }

  /// Waits until every event is acknowledged, replicated and seen by every running consumer.
  func settle() throws {
    try shop.bank?.settle()
    try stage.run(atMost: .seconds(30)) {
      witness.events.first { $0.acknowledgedAt == nil && !$0.mayBeLost }.map { "\($0) gets no receipt" }
    }
    let running: [LibraryConsumer] = shop.consumers.filter { $0.appetite == .max }
    try witness.expect(
      [("R1", { self.unreplicated })] + running.map { consumer in ("R14, \(consumer.name)", { consumer.fault }) })
  }

  private var unreplicated: String? {
    admin.regions.lazy.compactMap { [self] region in
      witness.events.first {
        $0.mustSurvive && !$0.isStored(in: region)
          && !stage.excuse("\($0)", by: .retention, if: $0.number < missed[region.number] ?? 0)
      }
      .map { "\($0) is not stored in \(region.name)" }
    }.first
  }

  /// Makes all regions active, so that each can be read, and compares them.
  func finish() throws {
    try shop.bank?.close()
    try checkLag()
    var report: VerifyReport = try admin.verify()
    let void: [Posting] = shop.bank?.voidOutput ?? []
    report.differences.removeAll { one in
      let named: [Posting] = void.filter { $0.topic == one.topic }
      return stage.excuse("\(named)", by: .voidCommit, if: one.messages <= named.map(\.attempts).reduce(0, +))
    }
    report.conclude()
    if story.has(.automaticCompaction), !story.steps.contains(.compact) {
      let state: CompactionStatus = try admin.get(
        AdminClient.path(of: witness.topic(0)) + "/compaction", in: admin.members[0])
      if state.status == .success { stage.tally.note(.automaticCompaction) }
    }
    for client in shop.clients { client.machine.crash() }
    try admin.release()
    try compareLogs()
    try shop.bank?.read(compacted: false)
    // Event time decides only within the compacted view.
    let tablesAgree: Bool = try compareTables { !story.has(.eventTime) && $0.firstEpoch > 0 }
    check(report, tablesAgree: tablesAgree)
    guard story.has(.compaction) else { return }
    try shop.bank?.read(compacted: true)
    try admin.compact((0..<shop.partitions).map(witness.topic), in: admin.members)
    try compareTables { story.has(.eventTime) || $0.firstEpoch > 0 }
    try checkAcknowledgementsInView()
  }

  private func checkAcknowledgementsInView() throws {
    let (region, path): (String, String) = (stage.dice.pick(admin.members), AdminClient.path(of: witness.topic(0)))
    let client: LibraryClient = LibraryClient("selective", .java, regions: [region], mesh, witness)
    let consumer: SelectiveConsumer = SelectiveConsumer(of: witness.topic(0), client)
    try consumer.visit()
    try admin.send("PUT", path + "/unload", in: region)
    try consumer.visit()
    client.machine.crash()
  }

  /// Sources cannot prove that a region has lost nothing if it died with a backlog, or if they have trimmed its messages.
  private var isComplete: Bool { !story.has(.trimming) && !story.steps.contains(.disaster) }

  private func checkLag() throws {
    guard isComplete, mesh.history.lives.contains(where: \.isLost) else { return }
    let end: NIODeadline = stage.now + .seconds(20)
    while let alarm = try admin.findings().first(where: { [.loss, .gap].contains($0.code) && $0.severity >= .warning })
    {
      guard stage.now < end else { return witness.report("R7", "nothing is lost, but lag says: \(alarm.text)") }
      try stage.wait(.seconds(2))
    }
  }

  /// Tables can differ if several active regions have written a key.
  private func check(_ report: VerifyReport, tablesAgree: Bool) {
    let alarms: [VerifyReport.Difference] = report.differences.filter { $0.kind.verdict == .different }
    let keys: Int = alarms.count { [.missingKey, .differentValue].contains($0.kind) }
    let isExplained: Bool = !tablesAgree && keys > 0 && keys == alarms.count
    guard !isExplained, report.verdict == .different || isComplete && report.verdict != .equal else { return }
    witness.report("verify", "\(report.verdict): \(report.differences) \(report.notCompared)")
  }

  private func read(compacted: Bool) throws -> [LibraryConsumer] {
    var readers: [LibraryConsumer] = try runReaders(compacted ? "table" : "log", compacted: compacted)
    // Without retention, a reader waits in vain if the log is trimmed after it has asked for the last message.
    if !compacted, story.has(.trimming), !readers.allSatisfy(\.isReady) {
      readers = zip(readers, try runReaders("trimmed-log", compacted: false)).map { first, second in
        !first.isReady && Set(second.log.map(\.number)).isSubset(of: first.log.map(\.number)) ? second : first
      }
    }
    for fault in readers.compactMap(\.fault) { witness.report(compacted ? "R16, tables" : "R1, logs", fault) }
    return readers
  }

  private func runReaders(_ kind: String, compacted: Bool) throws -> [LibraryConsumer] {
    let clients: [LibraryClient] = admin.members.map {
      LibraryClient("\(kind)-of-\($0)", .java, regions: [$0], mesh, witness)
    }
    let readers: [LibraryConsumer] = clients.map {
      LibraryConsumer($0.machine.name, .snapshot, readsCompacted: compacted, partitions: shop.partitions, $0)
    }
    try stage.wait(.seconds(15)) { readers.allSatisfy(\.isReady) }
    for client in clients { client.machine.crash() }
    return readers
  }

  private func compareLogs() throws {
    let readers: [LibraryConsumer] = try read(compacted: false)
    let places: [[Int: Int]] = readers.map { Dictionary(zip($0.log.map(\.number), 0...), uniquingKeysWith: min) }
    if places.contains(where: { $0[0] == nil }) { stage.tally.note(.trimming) }
    for (reader, own) in zip(readers, places) {
      for (event, place) in zip(reader.log, 0...) where own[event.number] != place {
        if stage.excuse("\(event)", by: event.repeatExcuse, if: event.attempts.count > 1) { continue }
        witness.report("R1, duplicates", "\(reader.name) has \(event) twice")
      }
      // A region may have trimmed the first copy of a resent event.
      let ordered: [Event] = zip(reader.log, 0...).filter { own[$0.number] == $1 }.map(\.0)
        .filter {
          !stage.excuse("\($0)", by: .lateMessage, if: $0.isLate)
            && !stage.excuse("\($0)", by: .resend, if: $0.attempts.count > 1 && story.has(.trimming))
        }
      for (other, theirs) in zip(readers, places) where other !== reader {
        for partition in 0..<shop.partitions {
          let shared: [Event] = ordered.filter { $0.partition == partition && theirs[$0.number] != nil }
          for (a, b) in zip(shared, shared.dropFirst()) where theirs[a.number] ?? 0 > theirs[b.number] ?? 0 {
            guard a.firstEpoch > 0 || b.firstEpoch > 0 || Set(a.attempts + b.attempts).count == 1 else { continue }
            witness.report("R16, order", "\(a) is before \(b) in \(reader.name), and after it in \(other.name)")
          }
        }
      }
    }
  }

  /// - Parameter decides: whether an event makes all regions agree on its key.
  /// - Returns: whether the regions agree on all keys.
  @discardableResult
  private func compareTables(where decides: (Event) -> Bool) throws -> Bool {
    let tables: [Witness.Table] = try read(compacted: true).map { $0.table.filter { !$0.value.isDeletion } }

    for event in witness.events where event.mustSurvive && decides(event) {
      guard tables.contains(where: { $0[event.key] !== tables[0][event.key] }) else { continue }
      let values: [String] = zip(admin.members, tables).map { "\($0) has \($1[event.key]?.description ?? "nothing")" }
      witness.report("R16, agreement", values.joined(separator: ", "))
    }
    return Set(tables.map { $0.mapValues(\.number) }).count == 1
  }
}
