import Bytes
import EventLoops
import FoundationEssentials
import PulsarClient
import PulsarWire

/// The producer of one partition. It numbers and labels a message once, and resends those bytes wherever it connects next.
/// Confined to its client's loop.
final class LibraryProducer: @unchecked Sendable {
  private struct Entry {
    let events: [Event]
    var metadata: MessageMetadata
    let payload: ByteBuffer
    let lastID: Int64
    /// Its refusal can arrive after the split, because it follows the receipts of earlier entries, which await the quorum.
    var wasSentInSplit: Bool = false
  }

  let client: LibraryClient
  let partition: Int
  /// Java can change it while the producer is open.
  var schema: RecordSchema?
  /// Whether it publishes when it next loses its broker, before it has heard from another.
  var publishesWhenClosed: Bool = false
  private(set) var isCreated: Bool = false
  private let label: String
  private let choosesIDs: Bool
  private let initialSchema: RecordSchema?
  private var request: ProtoCommandProducer = ProtoCommandProducer()
  private var attachment: Attachment?
  private var versions: [RecordSchema?: Data] = [:]
  private var pending: [Entry] = []
  private var nextID: Int64 = 0
  private var lastPublishedID: Int64 = -1
  private var isClosed: Bool = false

  /// - Parameter choosesIDs: whether the application sets the sequence IDs, which then rise through its restarts.
  init(
    _ label: String, name: String?, partition: Int, schema: RecordSchema?, choosesIDs: Bool, _ client: LibraryClient
  ) {
    (self.label, self.partition, self.choosesIDs, self.client) = (label, partition, choosesIDs, client)
    (self.schema, initialSchema) = (schema, schema)
    (request.topic, request.userProvidedProducerName) = ("\(witness.topic(partition))", name != nil)
    if let name { request.producerName = name }
    if let schema { request.schema = schema.proto }
    client.persist { try await self.run() }
  }

  private var witness: Witness { client.witness }

  /// Publishes one entry.
  /// - Parameter only: its `replicate_to`.
  func publish(count: Int = 1, only: [String] = []) {
    guard isCreated, !isClosed else { return }
    let events: [Event] = (0..<count).map { _ in witness.add(partition: partition, by: label, schema: schema) }
    if !only.isEmpty { for event in events { event.mayBeLost = true } }
    enqueue(events, from: choosesIDs ? Int64(events[0].number) : nextID, only: only)
    nextID += Int64(count)
  }

  /// Repeats an acknowledged sequence ID, as an application does that has lost its own progress.
  func replay() {
    guard choosesIDs, lastPublishedID >= 0, pending.isEmpty, !isClosed else { return }
    let event: Event = witness.add(partition: partition, by: label, schema: schema)
    event.isReplay = true
    enqueue([event], from: lastPublishedID, only: [])
  }

  func close() {
    isClosed = true
    for event in pending.flatMap(\.events) { event.mayBeLost = true }
    client.execute { self.attachment?.wake() }
  }

  private func enqueue(_ events: [Event], from firstID: Int64, only: [String]) {
    let lastID: Int64 = firstID + Int64(events.count) - 1
    // C++ gives a batch the ID of its last message, and sends no range.
    var metadata: MessageMetadata = MessageMetadata(
      producerName: request.producerName, sequenceID: UInt64(client.library != .cPlusPlus ? firstID : lastID),
      publishTimeMs: WallClock.nowMs())
    func value(_ event: Event) -> ByteBuffer { ByteBuffer(string: event.isDeletion ? "" : "\(event.number)") }
    var payload: ByteBuffer = value(events[0])
    if events.count == 1 {
      (metadata.partitionKey, metadata.properties) = (events[0].key, [events[0].label])
      metadata.eventTimeMs = events[0].eventTimeMs
    } else {
      var batch: BatchBuilder = BatchBuilder()
      for (event, id) in zip(events, firstID...) {
        var single: SingleMessageMetadata = SingleMessageMetadata(properties: [event.label], partitionKey: event.key)
        (single.eventTimeMs, single.sequenceID) = (event.eventTimeMs, UInt64(id))
        batch.append(metadata: single, payload: value(event))
      }
      (payload, metadata.numMessagesInBatch) = (batch.finish(), Int32(events.count))
      if client.library != .cPlusPlus { metadata.highestSequenceID = UInt64(lastID) }
    }
    (metadata.uncompressedSize, metadata.replicateTo) = (UInt32(payload.readableBytes), only)
    metadata.schemaVersion = versions[schema].map { ByteBuffer(bytes: $0) }
    pending.append(Entry(events: events, metadata: metadata, payload: payload, lastID: lastID))
    client.stage.note("\(events) published with sequence ID \(firstID)")
    attachment?.wake()
  }

  private func run() async throws {
    guard !isClosed else { return }
    let link: Attachment = try await Attachment(to: witness.topic(partition), of: client, after: attachment)
    attachment = link
    try await open(link)
    do {
      try await serve(link)
    } catch {
      link.connection.close()
      throw error
    }
    guard !isClosed else {
      let close: ProtoCommandCloseProducer = .with { ($0.producerID, $0.requestID) = (link.id, link.id) }
      return link.connection.send(ProtoBaseCommand(close))
    }
    if publishesWhenClosed { publish() }
    publishesWhenClosed = false
    throw Violation("\(link.region.name) has closed \(label)")
  }

  private func open(_ link: Attachment) async throws {
    (request.producerID, request.requestID) = (link.id, link.id)
    defer { request.epoch += 1 }
    let answer: ProtoCommandProducerSuccess
    do {
      answer = try await link.connection.ask(.init(request), link.id).producerSuccess
    } catch PulsarClientError.broker(.incompatibleSchema, let text) where !witness.isSplit && !isClosed {
      witness.report("R14, moved producers", "\(link.region.name) refuses the schema of \(label): \(text)")
      return close()
    }
    (request.producerName, isCreated) = (answer.producerName, true)
    if answer.hasTopicEpoch { request.topicEpoch = answer.topicEpoch }
    if initialSchema != nil { versions[initialSchema] = answer.schemaVersion }
    // Java takes the broker's ID until it has numbered a message, and C++ until it has a receipt.
    if client.library != .cPlusPlus ? nextID == 0 : lastPublishedID == -1, !choosesIDs {
      (lastPublishedID, nextID) = (answer.lastSequenceID, answer.lastSequenceID + 1)
    }
    client.stage.note("\(label) is open in \(link.region.name), after sequence ID \(answer.lastSequenceID)")
  }

  private func serve(_ link: Attachment) async throws {
    var sent: Int = 0
    link.wake()
    for await input in link.inputs {
      guard !isClosed else { return }
      switch input {
      case .receipt(let receipt):
        guard sent > 0, receipt.sequenceID >= pending[0].metadata.sequenceID else { continue }
        guard receipt.sequenceID == pending[0].metadata.sequenceID else { throw Violation("a receipt is missing") }
        let entry: Entry = pending.removeFirst()
        (sent, lastPublishedID) = (sent - 1, entry.lastID)
        client.stage.note("\(entry.events) acknowledged by \(link.region.name)")
        for event in entry.events { witness.acknowledged(event, by: link.region) }
      case .refusal(let error):
        // After any other error, the libraries reconnect and resend.
        let isFinal: Bool = [.checksumError, .notAllowedError].contains(error.error)
        if isFinal, !witness.isSplit, pending.first?.wasSentInSplit != true {
          witness.report("R14, sends", "\(link.region.name) fails a send of \(label): \(error.message)")
        }
        guard isFinal, sent > 0,
          error.sequenceID == pending[0].metadata.sequenceID
        else { throw PulsarClientError.broker(error.error, error.message) }
        let events: [Event] = pending.removeFirst().events
        sent -= 1
        for event in events { event.mayBeLost = true }
      case .wake, .entry: break
      }
      while sent < pending.count, link.isOpen {
        if pending[sent].metadata.schemaVersion == nil, let schema = pending[sent].events[0].schema {
          let version: Data = try await version(of: schema, link)
          pending[sent].metadata.schemaVersion = ByteBuffer(bytes: version)
        }
        pending[sent].wasSentInSplit = witness.isSplit
        send(pending[sent], link)
        sent += 1
      }
    }
  }

  /// Java never asks again for the version of an additional schema, even in another region.
  private func version(of schema: RecordSchema, _ link: Attachment) async throws -> Data {
    if let known = versions[schema] { return known }
    var question: ProtoCommandGetOrCreateSchema = .init()
    (question.topic, question.schema, question.requestID) = (request.topic, schema.proto, link.connection.makeID())
    let answer: ProtoCommandGetOrCreateSchemaResponse = try await link.connection.ask(
      .init(question), question.requestID
    ).getOrCreateSchemaResponse
    guard !answer.hasErrorCode else { throw PulsarClientError.broker(answer.errorCode, answer.errorMessage) }
    versions[schema] = answer.schemaVersion
    return answer.schemaVersion
  }

  private func send(_ entry: Entry, _ link: Attachment) {
    let command: SendCommand = SendCommand(
      producerID: link.id, sequenceID: entry.metadata.sequenceID, numMessages: Int32(entry.events.count),
      highestSequenceID: entry.metadata.highestSequenceID > 0 ? entry.metadata.highestSequenceID : nil)
    for event in entry.events { witness.sent(event, to: link.region) }
    link.send(command, entry.metadata, payload: entry.payload)
  }
}
