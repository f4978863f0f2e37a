import Bytes
import Catalog
import EventLoops
import PulsarClient
import PulsarWire

/// Knows every event, and judges what applications see (R14 to R16). Like ``History``, it believes only clients and bookies.
final class Witness: @unchecked Sendable {
  /// The latest event of each key, including deletions.
  typealias Table = [String: Event]

  static let topic: TopicName = MeshShape.Kind.moving.name

  let story: Story
  let stage: Stage
  /// Whether the active region is cut off, so that other regions cannot know its latest schemas.
  var isSplit: Bool = false
  /// Whether a takeover or a refill is in progress, in which a region can forget its producers.
  var isForgetting: Bool = false { didSet { if isForgetting { remembersSequenceIDs = false } } }
  /// Whether applications may repeat the sequence IDs of earlier steps on purpose.
  private(set) var remembersSequenceIDs: Bool
  private(set) var events: [Event] = []
  /// The first violation of each check. A story continues after one, because it can hide another.
  private(set) var violations: [(check: String, text: String)] = []
  private let history: History
  private var meanings: [MessageID: Event] = [:]
  /// The last epoch in which each life of a region was active.
  private var epochs: [Int: Int] = [:]

  init(_ story: Story, _ mesh: TopicSimulation) {
    (self.story, stage, history) = (story, mesh.stage, mesh.history)
    remembersSequenceIDs = story.has(.deduplication) && !story.has(.allActive)
    mesh.archivist?.witness = self
    history.onOrder = { [self] number, bookie, region in
      events[number].copies[region.number, default: []].insert(bookie)
      if events[number].isReplay { report("R15, own IDs", "\(events[number]) repeats a sequence ID, but is stored") }
    }
    history.onMetadataChange = { [self] key, region in
      guard key == PolicyKey.namespaces + "\(Self.topic.namespace)" else { return }
      let home: NamespaceHome = region.home(of: .moving)
      if home.isActive(region.name) { epochs[region.number] = home.epoch }
    }
  }

  func topic(_ partition: Int) -> TopicName { story.has(.partitions) ? Self.topic.partition(partition) : Self.topic }

  func region(of connection: PulsarConnection) -> RegionLife? {
    history.lives.last { connection.address.host.hasPrefix($0.name) }
  }

  func epoch(of region: RegionLife) -> Int { epochs[region.number] ?? 0 }

  func report(_ check: String, _ text: String) {
    guard !hasFailed(check) else { return }
    stage.note("BROKEN: \(check): \(text)")
    violations.append((check, "\(check): \(text) (at \(stage.now.uptimeNanoseconds / 1_000_000) ms)"))
  }

  /// Advances the time until no check returns a complaint, and reports those that still do after the limit.
  func expect(within limit: TimeAmount = .seconds(20), _ checks: [(name: String, complaint: () -> String?)]) throws {
    try stage.wait(limit) { checks.allSatisfy { hasFailed($0.name) || $0.complaint() == nil } }
    for check in checks { if let text = check.complaint() { report(check.name, text) } }
  }

  private func hasFailed(_ check: String) -> Bool { violations.contains { $0.check == check } }

  // MARK: Producers

  func add(partition: Int, by producer: String, schema: RecordSchema?) -> Event {
    // Keys that are written once end up in the compacted view alone.
    let isUnique: Bool = stage.workload.percent(30)
    // The set of busy keys moves on, so that a later write does not cover up a wrong value.
    let key: String = isUnique ? "once\(events.count)" : "k\(events.count / 8 + stage.workload.number(0...2))"
    let event: Event = Event(
      events.count, partition: partition, key: "\(partition)/\(key)",
      isDeletion: !isUnique && stage.workload.percent(20),
      producer: producer, schema: schema, at: stage.now)
    events.append(event)
    return event
  }

  /// Why a message that is sent now may be stored once for each of its attempts.
  func repeatExcuse(in region: RegionLife) -> Excuse? {
    !story.has(.deduplication)
      ? .resend : isForgetting ? .forgottenSequenceID : epoch(of: region) == 0 ? .severalActiveRegions : nil
  }

  func sent(_ event: Event, to region: RegionLife) {
    let epoch: Int = epochs[region.number] ?? 0
    event.attempts.append(region.number)
    event.repeatExcuse = event.repeatExcuse ?? repeatExcuse(in: region)
    (event.firstEpoch, event.lastEpoch) = (min(event.firstEpoch, epoch), max(event.lastEpoch, epoch))
  }

  func acknowledged(_ event: Event, by region: RegionLife) {
    (event.acknowledgedAt, event.lastEpoch) = (stage.now, max(event.lastEpoch, epochs[region.number] ?? 0))
    stage.tally.note("events acknowledged")
    guard !event.isReplay else { return stage.tally.note(.deduplication) }
    guard event.isStored(in: region) else {
      event.mayBeLost = true
      return report("R15, receipts", "\(region.name) acknowledges \(event), and has not stored it")
    }
    guard story.has(.quorum) else { return }
    stage.tally.note(.quorum)
    if history.lives.count(where: event.isStored) < 2 { report("R12", "\(event) is acknowledged without a quorum") }
  }

  // MARK: Consumers

  func event(with properties: [MessageProperty], at id: MessageID) throws -> Event {
    guard let number = properties.flatMap({ History.numbers(in: ByteBuffer(string: $0.value)) }).first else {
      report("R14, messages", "nobody has published the message at \(id)")
      throw Violation("unknown message")
    }
    let event: Event = events[number - History.firstOrder]
    if let other = meanings.updateValue(event, forKey: id), other !== event {
      report("R14, message IDs", "\(id) is the ID of both \(other) and \(event)")
    }
    return event
  }

  /// What is wrong with a table that has caught up.
  func fault(in table: Table) -> String? {
    for (key, writes) in Dictionary(grouping: events.filter { !$0.isReplay }, by: \.key).sorted(by: { $0.key < $1.key })
    {
      func successor(of event: Event) -> Event? {
        writes.last {
          $0.mustSurvive && $0.supersedes(event) && (!story.has(.eventTime) || $0.eventTimeMs > event.eventTimeMs)
        }
      }
      let mayBeDeleted: Bool = writes.contains { $0.isDeletion && successor(of: $0) == nil }
      if let value = table[key], !value.isDeletion {
        guard let newer = successor(of: value) else { continue }
        return "has \(value) instead of \(newer)"
      }
      if !mayBeDeleted, let lacking = writes.last(where: \.mustSurvive) { return "lacks \(lacking)" }
    }
    return nil
  }
}
