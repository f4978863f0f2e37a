import Statistics
import Topics
import Access
import Bytes
import Catalog
import EventLoops
import GeoReplication
import Glibc
import PulsarClient
import TopicLog

/// The truth about every message, and the rules of replication (ARCHITECTURE.md) that are held against it.
///
/// It believes no broker: where a message is stored it knows from the bytes that reach bookies, and the rest from clients.
final class History {
  final class Record: CustomStringConvertible, @unchecked Sendable {
    let number: Int
    let kind: MeshShape.Kind
    let origin: RegionLife
    let publisher: Machine
    /// Where it is to be, its origin included. It is empty if the message must be refused.
    var regions: [String]
    /// The regions that a policy keeps it out of at the moment.
    var denied: Set<String> = []
    let publishedAt: NIODeadline
    var acknowledgedAt: NIODeadline?
    /// The regions for which an operator may have skipped it.
    var gaps: Set<String> = []
    /// Whether its producer got an error.
    var isRejected: Bool = false
    /// The bookies that it has reached, by region.
    var copies: [String: Set<String>] = [:]
    // By the number of a region's life:
    var positions: [Int: MessageID] = [:]
    var putBack: Set<Int> = []
    var consumed: Set<Int> = []
    /// Those that deleted the topic while the origin still counted it as unreplicated, and so may get it once more.
    var unconfirmedAtDeletion: Set<Int> = []

    init(_ number: Int, _ kind: MeshShape.Kind, _ origin: RegionLife, _ publisher: Machine, _ regions: [String]) {
      (self.number, self.kind, self.origin, self.publisher, self.regions) = (number, kind, origin, publisher, regions)
      publishedAt = origin.stage.now
    }

    var description: String { "message \(number) of \(origin.name) (\(kind.rawValue))" }

    func position(in life: RegionLife) -> Position? {
      positions[life.number].map { Position(ledgerID: $0.ledgerID, entryID: $0.entryID) }
    }

    /// Whether an ack quorum of that region's bookies can have it.
    func isStored(in region: String) -> Bool { copies[region]?.count ?? 0 >= 2 }
  }

  /// Whether an origin's policies exclude the last region.
  enum Exclusion { case possible, inForce }

  /// The number of what no application has published.
  static let forged = 999_999
  /// The numbers from here on belong to ``FailoverHistory``.
  static let firstOrder: Int = 500_000
  /// Those from here on belong to the ``Books``.
  static let firstPosting: Int = 700_000
  static func payload(_ number: Int) -> String { "<message \(number)>" }

  var lives: [RegionLife] = []
  let policies: PolicyOperator
  /// Whether the last region still refuses the stuck topic.
  var isRefusing = true
  /// By origin.
  var exclusions: [String: Exclusion] = [:]
  /// Whether a region has lost messages, so that gaps may be reported.
  var allowsGapRecords: Bool = false
  /// The regions of a story that a refill could not give everything.
  var partlyRefilled: Set<String> = []
  /// The most bytes that were added to a payload.
  var padding: Int = 0
  /// Changes the policies that a region is set up with.
  var adjustPolicies: (inout NamespacePolicies) -> Void = { _ in }
  /// Whether each region has producers and consumers that stay connected.
  var hasApplications: Bool
  /// False if the bookies get the messages of another mesh.
  var watchesBookies: Bool = true
  /// Is called when a producer gets a receipt.
  var onReceipt: (Record) -> Void = { _ in }
  /// Is called when an order reaches a bookie.
  var onOrder: (_ number: Int, _ bookie: String, RegionLife) -> Void = { _, _, _ in }
  /// Is called with all bytes that reach a bookie.
  var onBytes: (ByteBuffer, _ bookie: String, RegionLife) -> Void = { _, _, _ in }
  var onPosting: (_ number: Int, _ bookie: String, RegionLife) -> Void = { _, _, _ in }
  var onMetadataChange: (_ key: String, RegionLife) -> Void = { _, _ in }
  private(set) var records: [Record] = []
  /// What is acknowledged and not yet stored in a region, oldest first.
  private var debts: [(record: Record, to: String)] = [] {
    didSet { firstDebts = nil }
  }
  /// Of each topic and link, the debt with the lowest known position.
  private var firstDebts: [(record: Record, to: String, position: Position)]?
  /// Until the regions are joined, they owe each other nothing.
  private var isApart: Bool
  private let stage: Stage
  private let shape: MeshShape

  init(_ stage: Stage, _ shape: MeshShape) {
    self.stage = stage
    self.shape = shape
    policies = PolicyOperator(stage)
    hasApplications = shape.scenario != .unloading && shape.story == nil
    isApart = shape.operation?.startsApart == true
  }

  func add(_ kind: MeshShape.Kind, from origin: RegionLife, by publisher: Machine, only: [String]?) -> Record {
    let regions = shape.regions.filter {
      $0 == origin.name || only?.contains($0) != false && (kind != .resident || $0 != shape.regions.last)
    }
    let record = Record(records.count, kind, origin, publisher, regions)
    if let exclusion = exclusions[origin.name] {
      record.gaps = Set(shape.regions.suffix(1))
      if exclusion == .inForce { record.denied = record.gaps }
    }
    if isApart { record.gaps = Set(regions).subtracting([origin.name]) }
    records.append(record)
    return record
  }

  /// From now on, every message must reach all of its regions.
  func join() {
    isApart = false
    for record in records { record.gaps = [] }
  }

  func forgetDebts(of life: RegionLife) { debts.removeAll { $0.record.origin === life } }

  /// An operator is about to skip messages that were published so far.
  func allowGap(from origin: RegionLife, to region: String) {
    for record in records where record.origin === origin && record.kind == .plain { record.gaps.insert(region) }
    debts.removeAll { $0.record.gaps.contains($0.to) }
  }

  private func isRefused(_ record: Record, by region: String) -> Bool {
    isRefusing && record.kind == .stuck && region == shape.regions.last && region != record.origin.name
  }

  // MARK: What happens

  /// Bytes have reached a bookie.
  func arrived(_ bytes: ByteBuffer, at bookie: String, in region: RegionLife) {
    onBytes(bytes, bookie, region)
    for number in watchesBookies ? Self.numbers(in: bytes) : [] {
      guard number != Self.forged else { return stage.fail("R10: a forged entry has entered \(region.name)") }
      guard number < Self.firstPosting else {
        onPosting(number - Self.firstPosting, bookie, region)
        continue
      }
      guard number < Self.firstOrder else {
        onOrder(number - Self.firstOrder, bookie, region)
        continue
      }
      let record = records[number]
      if !record.regions.contains(region.name) || record.denied.contains(region.name)
        || isRefused(record, by: region.name)
      {
        stage.fail("R3: \(record) has entered \(region.name)")
      }
      record.copies[region.name, default: []].insert(bookie)
      if record.isStored(in: region.name) { debts.removeAll { $0.record === record && $0.to == region.name } }
    }
  }

  func acknowledged(_ record: Record, at id: MessageID) {
    stage.note("\(record) is acknowledged as \(id)")
    stage.tally.note("messages acknowledged")
    if !record.isStored(in: record.origin.name) { stage.fail("R1: \(record) is acknowledged before it is stored") }
    record.acknowledgedAt = stage.now
    debts += record.regions.filter { !record.isStored(in: $0) && !record.gaps.contains($0) }.map { (record, $0) }
    onReceipt(record)
    // The receipt of a duplicate has no position.
    if id.ledgerID >= 0 { place(record, at: id, in: record.origin) }
  }

  /// Only a message without a permitted path, or that a gap keeps from its quorum, may get an error.
  func rejected(_ record: Record, _ error: any Error) {
    stage.note("\(record) is rejected: \(error)")
    record.isRejected = true
    if record.regions.isEmpty { return stage.tally.note("messages without a path refused") }
    if shape.scenario == .quorum, !record.gaps.isEmpty { return stage.tally.note("messages rejected after a skip") }
    stage.fail("A producer without a time limit gave up \(record): \(error)")
  }

  func delivered(_ message: ReceivedMessage, of kind: MeshShape.Kind, in region: RegionLife) -> Record? {
    guard let number = Self.numbers(in: message.payload).first, number < records.count, records[number].kind == kind
    else {
      stage.fail("\(region.name) delivers at \(message.id) what nobody has published there")
      return nil
    }
    let record = records[number]
    stage.note("\(record) is delivered in \(region.name) as \(message.id)")
    if message.replicatedFrom != (record.origin === region ? nil : record.origin.name) {
      stage.fail("R3: \(record) came to \(region.name) from \(message.replicatedFrom ?? "nowhere")")
    }
    place(record, at: message.id, in: region)
    return record
  }

  // MARK: Rules

  private func place(_ record: Record, at shown: MessageID, in region: RegionLife) {
    // A consumer that moves after a cumulative acknowledgement sees the same entries in a higher epoch.
    var id: MessageID = shown
    id.ledgerID = ClientMessageIDs.stored(Position(ledgerID: shown.ledgerID, entryID: shown.entryID)).ledgerID
    if let known = record.positions.updateValue(id, forKey: region.number) {
      if known != id, record.unconfirmedAtDeletion.remove(region.number) == nil {
        stage.fail("R1: \(record) is twice in \(region.name), at \(known) and \(id)")
      }
      return
    }
    for other in records where other !== record && other.kind == record.kind {
      guard let theirs = other.positions[region.number] else { continue }
      if theirs == id { stage.fail("R1: \(record) and \(other) are both at \(id) in \(region.name)") }
      guard other.origin === record.origin else { continue }
      let isInOrder =
        other.publisher === record.publisher
        ? (other.number < record.number) == (theirs < id)
        : record.positions.allSatisfy { life, own in other.positions[life].map { ($0 < own) == (theirs < id) } ?? true }
      if !isInOrder { stage.fail("R2: \(record) and \(other) have changed places in \(region.name)") }
    }
  }

  /// After every turn of a broker: no cursor and no watermark is ahead of what is stored, and no lag is too low.
  func checkPositions(of broker: BrokerHost, in region: RegionLife) {
    guard !debts.isEmpty, broker.core != nil else { return }
    let first = firstDebts ?? findFirstDebts()
    firstDebts = first
    for topic in broker.topics where topic.eventLoop.inEventLoop {
      for (record, to, position) in first where topic.name.namespace.localName == record.kind.rawValue {
        if record.origin === region {
          if let cursor = topic.log.cursors["pulsar.repl." + to], cursor.markDelete >= position {
            stage.fail("R1: the cursor towards \(to) has passed \(record), which is not stored there")
          }
          checkLag(of: topic, to: to, behind: record, at: broker)
          if topic.log.trimmedThrough >= position { stage.fail("R8: \(record) is trimmed before \(to) has it") }
        } else if to == region.name,
          let mark = topic.watermarks[OriginKey(region: record.origin.name, incarnation: record.origin.incarnation)],
          Position(ledgerID: mark.ledgerID, entryID: mark.entryID) >= position
        {
          stage.fail("R4: the watermark of \(to) has passed \(record), which is not stored there")
        }
      }
    }
  }

  private func checkLag(of topic: Topic, to: String, behind first: Record, at broker: BrokerHost) {
    guard let lag = broker.core?.replication.lag(of: topic, to: to), let since = first.acknowledgedAt else { return }
    let owed = debts.count { $0.record.origin === first.origin && $0.record.kind == first.kind && $0.to == to }
    let age = Double((stage.now - since).nanoseconds) / 1e9 - Double(first.origin.clockErrorMs) / 1000
    guard lag.messages < owed || lag.seconds < age - 0.005, first.origin.owner(of: first.kind) === broker else {
      return
    }
    stage.fail("R7: \(broker.name) counts \(lag) towards \(to), which lacks \(owed) messages since \(age) s")
  }

  private func findFirstDebts() -> [(record: Record, to: String, position: Position)] {
    var first: [(record: Record, to: String, position: Position)] = []
    for (record, to) in debts {
      guard let id = record.positions[record.origin.number],
        !first.contains(where: { $0.to == to && $0.record.origin === record.origin && $0.record.kind == record.kind })
      else { continue }
      first.append((record, to, Position(ledgerID: id.ledgerID, entryID: id.entryID)))
    }
    return first
  }

  /// The lag may be unknown, but never too low; and what is under way stays within the window.
  func check(_ report: LagReport, askedAt: NIODeadline, of region: RegionLife) {
    for link in report.links {
      // A window that is not full takes one more read.
      if link.inFlightBytes > link.windowBytes + 250 * link.topics + padding {
        stage.fail("R9: \(region.name) has \(link.inFlightBytes) bytes under way in a window of \(link.windowBytes)")
      }
      if link.gaps > 0, !allowsGapRecords, !partlyRefilled.contains(link.to), records.allSatisfy(\.gaps.isEmpty) {
        stage.fail("R8: \(region.name) reports a gap towards \(link.to)")
      }
      let owed = debts.filter {
        $0.record.origin === region && $0.to == link.to && $0.record.acknowledgedAt ?? askedAt < askedAt
      }
      guard let since = owed.first?.record.acknowledgedAt else { continue }
      stage.tally.note("lags compared with a backlog")
      if let messages = link.behindMessages, messages < owed.count {
        stage.fail("R7: \(region.name) says that \(link.to) lacks \(messages) messages, but it lacks \(owed.count)")
      }
      let age = Double((askedAt - since).nanoseconds) / 1e9
      if let seconds = link.behindSeconds, seconds < age - 0.005 - Double(region.clockErrorMs) / 1000 {
        stage.fail("R7: \(region.name) says that \(link.to) is \(seconds) s behind, but it is \(age) s")
      }
    }
  }

  /// Whether the region has something that the last one refuses.
  func isStuck(_ region: RegionLife) -> Bool {
    debts.contains { $0.record.origin === region && isRefused($0.record, by: $0.to) }
  }

  /// The first thing that still has to happen to a message; nil if all are everywhere.
  var missing: String? { missing(countingDelivery: true) }

  /// Like ``missing``, for regions without consumers.
  var unstored: String? { missing(countingDelivery: false) }

  private func missing(countingDelivery: Bool) -> String? {
    for record in records where !record.origin.isLost {
      guard record.acknowledgedAt != nil else {
        if record.publisher.isDead || record.isRejected { continue }
        return "\(record) is not acknowledged"
      }
      for life in lives where !life.isLost && record.regions.contains(life.name) && !isRefused(record, by: life.name) {
        if record.gaps.contains(life.name) { continue }
        if !record.isStored(in: life.name) { return "R1: \(record) is not stored in \(life.name)" }
        if countingDelivery, record.kind != .expiring, !record.consumed.contains(life.number) {
          return "R1: \(record) is not delivered in \(life.name)"
        }
      }
    }
    return nil
  }

  /// The numbers of all payloads in some bytes.
  static func numbers(in bytes: ByteBuffer) -> [Int] {
    bytes.withUnsafeReadableBytes { bytes in
      guard var next = bytes.baseAddress else { return [] }
      let end = next + bytes.count
      var numbers: [Int] = []
      while let found = memchr(next, 0x3C, end - next) {
        next = UnsafeRawPointer(found) + 1
        guard end - next > 9, memcmp(next, "message ", 8) == 0 else { continue }
        numbers.append(strtol((next + 8).assumingMemoryBound(to: CChar.self), nil, 10))
      }
      return numbers
    }
  }
}
