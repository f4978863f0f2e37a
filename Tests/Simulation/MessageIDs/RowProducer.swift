import Bytes
import Catalog
import EventLoops
import PulsarClient
import PulsarWire

/// Publishes messages, batches and chunks, one entry at a time. Confined to its client's loop.
final class RowProducer: @unchecked Sendable {
  private struct Entry {
    let names: [String]
    let metadata: MessageMetadata
    let payload: ByteBuffer
  }

  /// The names of the whole messages for all regions that have a receipt.
  private(set) var acknowledged: [String] = []
  private let topic: TopicName
  private let client: LibraryClient
  private var request = ProtoCommandProducer()
  private var attachment: Attachment?
  private var pending: [Entry] = []
  private var count: UInt64 = 0

  init(to topic: TopicName, _ client: LibraryClient) {
    (self.topic, self.client) = (topic, client)
    (request.topic, request.producerName, request.userProvidedProducerName) = ("\(topic)", "rows", true)
    client.persist { try await self.run() }
  }

  var isIdle: Bool { pending.isEmpty }

  /// - Parameter only: its `replicate_to`.
  func publish(only: [String] = []) {
    var metadata = MessageMetadata(producerName: "rows", sequenceID: count, publishTimeMs: client.stage.nowMs)
    (metadata.replicateTo, metadata.partitionKey) = (only, "\(count)")
    // The check of a restored table takes each chunk for a value.
    let hasChunks: Bool = client.witness.story.series?.hasBackups == false
    switch only.isEmpty ? client.stage.workload.number(0...(hasChunks ? 3 : 2)) : 0 {
    case 0, 1: enqueue(["row \(count)"], metadata, ByteBuffer(string: "row \(count)"))
    case 2:
      let names: [String] = (0..<3).map { "row \(count).\($0)" }
      var batch = BatchBuilder()
      for name in names {
        batch.append(metadata: SingleMessageMetadata(partitionKey: name), payload: ByteBuffer(string: name))
      }
      metadata.numMessagesInBatch = 3
      enqueue(names, metadata, batch.finish())
    default:
      let names: [String] = (0..<3).map { "chunk \(count).\($0)" }
      (metadata.uuid, metadata.numChunksFromMessage) = ("rows-\(count)", 3)
      metadata.totalChunkMessageSize = Int32(names.joined().utf8.count)
      for (index, name) in names.enumerated() {
        metadata.chunkID = Int32(index)
        enqueue([name], metadata, ByteBuffer(string: name))
      }
    }
    count += 1
    client.execute { self.attachment?.wake() }
  }

  private func enqueue(_ names: [String], _ metadata: MessageMetadata, _ payload: ByteBuffer) {
    var metadata: MessageMetadata = metadata
    metadata.uncompressedSize = UInt32(payload.readableBytes)
    pending.append(Entry(names: names, metadata: metadata, payload: payload))
  }

  private func run() async throws {
    let link: Attachment = try await Attachment(to: topic, of: client, after: attachment)
    (attachment, request.producerID, request.requestID) = (link, link.id, link.id)
    defer { request.epoch += 1 }
    let answer: ProtoCommandProducerSuccess = try await link.connection.ask(.init(request), link.id).producerSuccess
    if answer.hasTopicEpoch { request.topicEpoch = answer.topicEpoch }
    var isSent: Bool = false
    link.wake()
    for await input in link.inputs {
      if case .refusal(let error) = input {
        guard error.message.hasPrefix("The earlier chunks") else {
          link.connection.close()
          throw PulsarClientError.broker(error.error, error.message)
        }
        while pending.first?.metadata.sequenceID == error.sequenceID { _ = pending.removeFirst() }
        isSent = false
      }
      if case .receipt = input, isSent {
        let entry: Entry = pending.removeFirst()
        isSent = false
        client.stage.note("IDS \(link.region.name) acknowledges \(entry.names) on \(topic.localName)")
        if entry.metadata.chunkID == nil, entry.metadata.replicateTo.isEmpty { acknowledged += entry.names }
        // A failover should be able to separate the chunks of a message.
        if entry.metadata.chunkID == 0 { try await pause(for: client.stage.workload.milliseconds(0...400)) }
      }
      guard !isSent, link.isOpen, let next = pending.first else { continue }
      send(next, link)
      isSent = true
    }
    throw Violation("\(link.region.name) has closed the producer of \(topic.localName)")
  }

  private func send(_ entry: Entry, _ link: Attachment) {
    let command = SendCommand(
      producerID: link.id, sequenceID: entry.metadata.sequenceID, numMessages: Int32(entry.names.count),
      isChunk: entry.metadata.chunkID != nil)
    link.send(command, entry.metadata, payload: entry.payload)
  }
}
