import Bytes
import EventLoops
import FoundationEssentials
import PulsarClient
import PulsarWire

/// A typed consumer, reader or table view of all partitions. Confined to its client's loop.
final class LibraryConsumer: @unchecked Sendable {
  enum Kind {
    case cumulative, individual, reader
    /// A reader that stops at the last message ID, as a table view does when it is created.
    case snapshot

    var isDurable: Bool { self == .cumulative || self == .individual }
  }

  private final class Partition: @unchecked Sendable {
    let index: Int
    var attachment: Attachment?
    /// The last cumulative acknowledgement. The libraries silently drop messages at or below it.
    var floor: MessageID = .earliest
    var isReady: Bool = false

    init(_ index: Int) { self.index = index }
  }

  let name: String
  let kind: Kind
  let readsCompacted: Bool
  /// How many more entries the application takes.
  var appetite: Int = .max {
    didSet { if appetite > oldValue { client.execute { for part in self.partitions { part.attachment?.wake() } } } }
  }
  private(set) var log: [Event] = []
  private let client: LibraryClient
  private var partitions: [Partition] = []
  /// Never invalidated, as in the libraries.
  private var schemas: [Data: String] = [:]
  private var drops: [Int: String] = [:]

  init(_ name: String, _ kind: Kind, readsCompacted: Bool, partitions: Int, _ client: LibraryClient) {
    (self.name, self.kind, self.readsCompacted, self.client) = (name, kind, readsCompacted, client)
    grow(to: partitions)
  }

  private var witness: Witness { client.witness }

  /// Whether it has subscribed or, for a snapshot, read to the end.
  var isReady: Bool { partitions.allSatisfy(\.isReady) }
  var table: Witness.Table { Dictionary(log.map { ($0.key, $0) }) { $1 } }

  /// What the application still lacks, or has wrong.
  var fault: String? {
    guard isReady else {
      return "\(name) \(kind == .snapshot ? "does not reach the last message" : "cannot subscribe")"
    }
    if readsCompacted { return witness.fault(in: table).map { "\(name) \($0)" } }
    let missesTrimmed: Bool = !kind.isDurable && witness.story.has(.trimming)
    let seen: Set<Int> = Set(log.map(\.number))
    return witness.events.first {
      $0.mustSurvive && !seen.contains($0.number)
        && !client.stage.excuse("\($0)", by: .retention, if: missesTrimmed && $0.isConsumed)
    }
    .map { drops[$0.number] ?? "\(name) does not receive \($0)" }
  }

  func grow(to count: Int) {
    for part in (partitions.count..<count).map(Partition.init) {
      partitions.append(part)
      client.persist { try await self.run(part) }
    }
  }

  private func run(_ part: Partition) async throws {
    let link: Attachment = try await Attachment(to: witness.topic(part.index), of: client, after: part.attachment)
    part.attachment = link
    var request: ProtoCommandSubscribe = ProtoCommandSubscribe()
    (request.topic, request.subscription, request.subType) = ("\(witness.topic(part.index))", name, .exclusive)
    (request.consumerID, request.requestID, request.initialPosition) = (link.id, link.id, .earliest)
    (request.durable, request.readCompacted) = (kind.isDurable, readsCompacted)
    if !kind.isDurable {
      request.startMessageID =
        MessageIDData(ledgerID: part.floor.ledgerID, entryID: part.floor.entryID, batchIndex: part.floor.batchIndex)
        .proto
    } else if !witness.story.has(.namespaceSubscriptions) {
      request.replicateSubscriptionState = true
    }
    _ = try await link.connection.ask(.init(request), link.id)
    client.stage.note("\(name) subscribes to partition \(part.index) in \(link.region.name), after \(part.floor)")
    defer { link.closeConsumer() }
    try await consume(part, link)
    part.isReady = true
  }

  /// Only a snapshot returns.
  private func consume(_ part: Partition, _ link: Attachment) async throws {
    part.isReady = kind != .snapshot
    let end: MessageID = kind == .snapshot ? try await lastMessageID(link) : .latest
    var isAtEnd: Bool { end.entryID < 0 || (part.floor.ledgerID, part.floor.entryID) >= (end.ledgerID, end.entryID) }
    var queue: [(command: MessageCommand, entry: ByteBuffer)] = []
    link.connection.send(FlowCommand(consumerID: link.id, messagePermits: 1000))
    link.wake()
    for await input in link.inputs {
      if case .entry(let command, let entry) = input { queue.append((command, entry)) }
      while link.isOpen, appetite > 0, !queue.isEmpty {
        try await take(queue[0].command, queue[0].entry, part, link)
        queue.removeFirst()
      }
      if isAtEnd { return }
    }
    throw Violation("\(link.region.name) has closed \(name)")
  }

  private func lastMessageID(_ link: Attachment) async throws -> MessageID {
    let request: ProtoCommandGetLastMessageId = .with { ($0.consumerID, $0.requestID) = (link.id, link.id) }
    let id: MessageIDData = MessageIDData(
      try await link.connection.ask(.init(request), link.id).getLastMessageIDResponse.lastMessageID)
    client.stage.note("\(name) reads to \(id.ledgerID):\(id.entryID)")
    return MessageID(ledgerID: id.ledgerID, entryID: id.entryID)
  }

  private func take(_ command: MessageCommand, _ entry: ByteBuffer, _ part: Partition, _ link: Attachment) async throws
  {
    let range: Range<Int> = try entry.withUnsafeReadableBytes { try EntryLayout($0).metadata }
    let metadata: MessageMetadata = try MessageMetadata(decoding: entry.subslice(range))
    var messages: [(index: Int, properties: [MessageProperty])] = [(-1, metadata.properties)]
    if let count = metadata.numMessagesInBatch {
      var batch: BatchReader = .init(payload: entry.subslice(range.upperBound..<entry.readableBytes), count: Int(count))
      messages = []
      while let next = try batch.next() {
        let isUnacknowledged: Bool = (command.ackSet.first ?? -1) >> next.index & 1 == 1
        if isUnacknowledged, !next.metadata.compactedOut { messages.append((next.index, next.metadata.properties)) }
      }
      client.stage.tally.note(.batches)
    }
    let version: Data? = metadata.schemaVersion.map { Data($0.readableBytesView) }
    if let version, schemas[version] == nil { schemas[version] = try await client.schema(version: version) }
    let schema: String? = version.flatMap { schemas[$0] }
    let count: Int = log.count
    for (index, properties) in messages {
      let id: MessageID = MessageID(
        ledgerID: command.messageID.ledgerID, entryID: command.messageID.entryID, batchIndex: Int32(index))
      let event: Event = try witness.event(with: properties, at: id)
      client.stage.note("\(name) \(id > part.floor ? "receives" : "drops") \(event) from \(link.region.name) as \(id)")
      guard id > part.floor else {
        drops[event.number] = "\(name) drops \(event), because its ID \(id) is not above \(part.floor)"
        continue
      }
      if schema != event.schema?.text {
        witness.report(
          "R14, schemas", "\(name) decodes \(event) of f\(event.schema?.field ?? -1) with \(schema ?? "nothing")")
      }
      if schema != nil { client.stage.tally.note(.schemas) }
      log.append(event)
      if kind.isDurable { event.isConsumed = true }
      if kind != .individual { part.floor = id }
    }
    guard log.count > count else { return }
    if appetite != .max { appetite -= 1 }
    link.connection.send(
      AckCommand(
        consumerID: link.id, type: kind == .individual ? .individual : .cumulative, messageIDs: [command.messageID]))
  }
}
