import Catalog
import EventLoops
import Failover
import PulsarWire
import TopicLog
import Topics

/// Reads every region's log as its consumers would, after a step of the ``ElectionScenario`` has settled.
///
/// Each region shows every acknowledged event, and as often as the others do. After a clean loss of the active region,
/// none shows a late message.
final class WithdrawalCheck: @unchecked Sendable {
  private let mesh: TopicSimulation
  private let witness: Witness
  private let plot: ElectionPlot
  private var counts: [String: [Int: Int]] = [:]
  private var running: Int = 0
  private var late: String?
  private var failure: String?
  /// The regions that have trimmed a partition.
  private var trimmed: Set<String> = []

  init(_ mesh: TopicSimulation, _ witness: Witness, _ plot: ElectionPlot) {
    (self.mesh, self.witness, self.plot) = (mesh, witness, plot)
  }

  func run(partitions: Int) throws {
    guard !plot.durability.allowsLoss, mesh.regions[0].home(of: .moving).takeover != nil else { return }
    // Late messages may still be on their way.
    for _ in 0..<10 {
      try read(load((0..<partitions).map(witness.topic)))
      if failure == nil, Set(counts.values).count == 1 { break }
      try mesh.stage.wait(.seconds(1))
    }
    if let failure { return witness.report("late messages", failure) }
    // In other faults, a third region or a connection that survives can carry late messages.
    let isClean: Bool = plot.steps == [.kill] || plot.steps == [.isolate] || plot.steps == [.mute]
    if isClean, let late { witness.report("late messages", "\(late) had no receipt, but is shown") }
    for event in witness.events {
      let shown: [Int] = mesh.regions.map { counts[$0.name]?[event.number] ?? 0 }
      guard Set(shown).count > 1 || event.mustSurvive && shown[0] == 0,
        !mesh.stage.excuse("\(event)", by: .retention, if: event.isConsumed && !trimmed.isEmpty)
      else { continue }
      witness.report("late messages", "\(mesh.regions.map(\.name)) show \(event) \(shown) times")
    }
  }

  private func load(_ names: [TopicName]) throws -> [Topic] {
    func loaded(in region: RegionLife) -> [Topic] {
      region.brokers.flatMap(\.topics).filter { names.contains($0.name) }
    }
    try mesh.stage.run(atMost: .seconds(30)) {
      let lacking: [RegionLife] = mesh.regions.filter { loaded(in: $0).count != names.count }
      for host in lacking.flatMap(\.brokers) {
        // Only the owner succeeds.
        host.machine?.run { for name in names { _ = try? await host.core?.broker.topics.loadIfExists(name) } }
      }
      return lacking.first.map { "\($0.name) does not load \(names)" }
    }
    return mesh.regions.flatMap(loaded)
  }

  private func checkExport(of position: Position, in topic: Topic) {
    guard let other = mesh.regions.map(\.name).first(where: { $0 != topic.localCluster }) else { return }
    let before = Position(ledgerID: position.ledgerID, entryID: position.entryID - 1)
    mesh.stage.tally.note("withdrawals")
    running += 1
    Task(on: topic.eventLoop) { [self] in
      defer { running -= 1 }
      let page: DivergencePage? = try? await DivergentEntries(of: topic, from: other).page(after: before)
      let counts: TopicDivergence? = try? await DivergentEntries(of: topic, from: other).summary(after: before)
      guard page?.entries.first?.position != position || counts?.withdrawnMessages == nil else { return }
      witness.report("export", "\(topic.localCluster) does not export its withdrawn entry \(position)")
    }
  }

  private func read(_ topics: [Topic]) throws {
    (counts, running, failure) = ([:], topics.count, nil)
    for topic in topics { topic.eventLoop.execute { self.read(topic, after: .earliest) } }
    try mesh.stage.run(atMost: .seconds(10)) { running > 0 ? "a log cannot be read" : nil }
  }

  private func read(_ topic: Topic, after position: Position) {
    topic.log.readVisible(from: topic.log.position(after: position), maxEntries: 1000, maxBytes: 1 << 20) { [self] in
      guard case .success(let entries) = $0 else {
        return (failure, running) = ("\(topic.localCluster) cannot read \(topic.name): \($0)", running - 1)
      }
      if topic.log.trimmedThrough != .earliest { trimmed.insert(topic.localCluster) }
      for number in entries.flatMap({ Set(History.numbers(in: $0.payload)) }) {
        counts[topic.localCluster, default: [:]][number - History.firstOrder, default: 0] += 1
      }
      for entry in entries where (try? EntryHeader.parse(entry.payload))?.brokerEntryMetadata?.overtakenBy ?? 0 != 0 {
        if !entry.isMarker { late = "entry \(entry.position) in \(topic.localCluster)" }
      }
      if let hidden = entries.first(where: { $0.isMarker && topic.log.withdrawn?.covers($0.position) == true }),
        topic.log.visibility == nil
      {
        checkExport(of: hidden.position, in: topic)
      }
      if let last = entries.last { read(topic, after: last.position) } else { running -= 1 }
    }
  }
}
