import Broker
import Catalog
import EventLoops
import Statistics
import Topics

/// Checks rule R12 whenever a producer gets a receipt: enough regions store the message. With a maximum lag, the
/// acknowledged messages that too few regions store must span less than that lag.
final class QuorumScenario: Scenario, @unchecked Sendable {
  /// What happens while a region cannot reach the others.
  private enum Event: String, CaseIterable {
    case resend, reload, crash, gap
  }

  static let maxHeldReceipts: Int = 6

  private let mesh: TopicSimulation
  private let quorum: ReplicationQuorum

  init(_ mesh: TopicSimulation, _ quorum: ReplicationQuorum) { (self.mesh, self.quorum) = (mesh, quorum) }

  private var stage: Stage { mesh.stage }

  func start() throws {
    if stage.dice.percent(20) { try enableOverBacklog(in: stage.dice.pick(mesh.regions)) }
    try stage.run(atMost: .seconds(20)) { unenforced }
    mesh.history.onReceipt = { self.check(receiptOf: $0) }
    stage.after(stage.milliseconds(0...2000)) { self.runOutage() }
  }

  func finish() throws {
    if mesh.shape.topics.contains(.bystander) { try fillGate(in: stage.dice.pick(mesh.regions)) }
    try stage.run(atMost: .seconds(60)) { mesh.history.missing ?? unenforced }
  }

  // MARK: Rules

  private func check(receiptOf record: History.Record) {
    guard record.kind == .plain else { return }
    guard !isSafe(record) else { return stage.tally.note("receipts with a quorum") }
    guard quorum.maxLagMs > 0 else {
      return stage.fail("R12: \(record) is acknowledged before \(quorum.regions) regions store it")
    }
    stage.tally.note("receipts within the maximum lag")
    for older in mesh.history.records where older.origin === record.origin && older.kind == .plain {
      guard let since = older.acknowledgedAt, older.gaps.isEmpty, !isSafe(older),
        record.publishedAt - since >= .milliseconds(quorum.maxLagMs)
      else { continue }
      stage.fail("R12: \(record) is acknowledged, but \(older) has lacked its quorum for over \(quorum.maxLagMs) ms")
    }
  }

  private func isSafe(_ record: History.Record) -> Bool {
    record.regions.count(where: record.isStored) >= min(quorum.regions, record.regions.count)
  }

  private var unenforced: String? {
    mesh.regions.first { $0.topic?.quorumStats?.isInForce != true }.map { "the quorum is not in force in \($0.name)" }
  }

  // MARK: Outages

  /// Disconnects the region from as many others as it takes to prevent a quorum, or from all. Returns their names.
  @discardableResult
  private func isolate(_ region: RegionLife, for time: TimeAmount) -> [String] {
    let others = mesh.shape.regions.filter { $0 != region.name }
    let fewest = mesh.shape.relay == nil ? others.count + 2 - quorum.regions : others.count
    let unreachable = stage.dice.pick(stage.dice.number(fewest...others.count), of: others)
    for other in unreachable { mesh.disconnect(region, from: other, for: time) }
    return unreachable
  }

  private func runOutage() {
    let (region, event) = (stage.dice.pick(mesh.regions), stage.dice.pick(Event.allCases))
    stage.tally.note("quorum \(event)")
    let unreachable = isolate(region, for: event == .gap ? .seconds(1) : .seconds(3))
    for time: Int64 in [0, 700, 1500] { stage.after(.milliseconds(time)) { region.application?.publish(.plain) } }
    stage.after(stage.milliseconds(20...400)) {
      switch event {
      case .resend: for wire in region.application?.machine.wires ?? [] { wire.sever() }
      case .reload:
        region.operate("unload the topic") { try await $0.operations.unloadTopic(MeshShape.Kind.plain.name) }
      case .crash: region.owner()?.crash(for: .milliseconds(100))
      case .gap: for other in unreachable { region.skipReplication(to: other) }
      }
    }
  }

  /// A new quorum must not hold receipts, or claim to be in force, until the topic has caught up.
  private func enableOverBacklog(in region: RegionLife) throws {
    stage.tally.note("quorums enabled over a backlog")
    isolate(region, for: .milliseconds(1500))
    for policy in [nil, quorum] {
      try region.operateAndWait("change the quorum") {
        try await $0.policies.updateNamespace(MeshShape.Kind.plain.name.namespace) { $0.replicationQuorum = policy }
      }
      try expectReceipt(.plain, in: region, "a quorum that is not in force")
    }
    if region.topic?.quorumStats?.isInForce != false { stage.fail("R12: the quorum is in force over a backlog") }
  }

  /// A producer that keeps sending must be stopped, while another topic on its connection keeps working.
  private func fillGate(in region: RegionLife) throws {
    stage.tally.note("quorums filled to the limit")
    try expectReceipt(.bystander, in: region, "a healthy region", within: .seconds(30))
    isolate(region, for: .seconds(2))
    for step in 0..<Self.maxHeldReceipts + 4 {
      let time = step == 0 ? 0 : quorum.maxLagMs + 40 * Int64(step)
      stage.after(.milliseconds(time)) { region.application?.publish(.plain) }
    }
    stage.world.advanceTime(by: .milliseconds(quorum.maxLagMs + 500))
    try expectReceipt(.bystander, in: region, "the quorum of another topic", within: .milliseconds(750))
    let held = region.topic?.quorumStats?.heldReceipts ?? 0
    // Entries that are being stored when the limit is reached are held too.
    if held > Self.maxHeldReceipts + 2 { stage.fail("\(region.name) holds \(held) receipts, which exceeds the limit") }
  }

  private func expectReceipt(
    _ kind: MeshShape.Kind, in region: RegionLife, _ obstacle: String, within limit: TimeAmount = .milliseconds(250)
  ) throws {
    var record: History.Record?
    stage.after(.zero) { record = region.application?.publish(kind) }
    try stage.run(atMost: limit) {
      record?.acknowledgedAt == nil ? "\(obstacle) holds a receipt in \(region.name)" : nil
    }
  }
}
