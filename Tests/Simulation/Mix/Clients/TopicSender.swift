import Bytes
import Catalog
import FoundationEssentials
import PulsarClient
import PulsarWire

/// A named Java producer with one entry in flight, which it resends wherever it connects next. Confined to its client's loop.
final class TopicSender: @unchecked Sendable {
  private(set) var lastError: String = "none"
  private let topic: TopicName
  private let client: LibraryClient
  private let judge: Judge
  private var request = ProtoCommandProducer()
  private var attachment: Attachment?
  private var schemaVersion: ByteBuffer?

  init(_ name: String, of topic: TopicName, schema: RecordSchema?, _ client: LibraryClient, _ judge: Judge) {
    (self.topic, self.client, self.judge) = (topic, client, judge)
    (request.topic, request.producerName, request.userProvidedProducerName) = ("\(topic)", name, true)
    if let schema { request.schema = schema.proto }
  }

  /// Sends one entry. Returns false after a refusal that the library passes on to the application.
  func send(_ messages: [Promise], in transaction: TransactionID? = nil) async -> Bool {
    while true {
      do {
        try await attempt(messages, transaction)
        return true
      } catch {
        lastError = "\(error)"
        client.stage.note("\(messages[0]) is not acknowledged: \(error)")
        if case PulsarClientError.broker(let code, _) = error, [.notAllowedError, .incompatibleSchema].contains(code) {
          return false
        }
        await client.backOff()
      }
    }
  }

  /// Lets the topic unload.
  func close() {
    guard let link = attachment.take(), link.isOpen else { return }
    link.connection.send(
      ProtoBaseCommand(ProtoCommandCloseProducer.with { ($0.producerID, $0.requestID) = (link.id, link.id) }))
  }

  private func link() async throws -> Attachment {
    if let attachment, attachment.isOpen { return attachment }
    let link: Attachment = try await Attachment(to: topic, of: client, after: attachment.take())
    (request.producerID, request.requestID) = (link.id, link.id)
    defer { request.epoch += 1 }
    do {
      let answer: ProtoCommandProducerSuccess = try await link.connection.ask(.init(request), link.id).producerSuccess
      if answer.hasTopicEpoch { request.topicEpoch = answer.topicEpoch }
      if request.hasSchema { schemaVersion = schemaVersion ?? ByteBuffer(bytes: answer.schemaVersion) }
    } catch {
      // It may carry the address of another region.
      link.connectionClosed(.connection("refused"))
      attachment = link
      throw error
    }
    attachment = link
    return link
  }

  private func attempt(_ messages: [Promise], _ transaction: TransactionID?) async throws {
    let link: Attachment = try await link()
    for message in messages { judge.sent(message, to: link.region) }
    write(messages, transaction, to: link)
    for await input in link.inputs {
      switch input {
      case .receipt(let receipt) where receipt.sequenceID == messages[0].number:
        for message in messages { judge.acknowledged(message, by: link.region) }
        return
      case .refusal(let error):
        if error.error != .notAllowedError { link.connection.close() }
        throw PulsarClientError.broker(error.error, error.message)
      case .receipt, .entry, .wake: break
      }
    }
    throw Violation("\(link.region.name) has closed the producer")
  }

  private func write(_ messages: [Promise], _ transaction: TransactionID?, to link: Attachment) {
    let (first, last): (UInt64, UInt64) = (UInt64(messages[0].number), UInt64(messages[messages.count - 1].number))
    var metadata = MessageMetadata(
      producerName: request.producerName, sequenceID: first, publishTimeMs: client.stage.nowMs)
    var command = SendCommand(
      producerID: link.id, sequenceID: first, numMessages: Int32(messages.count),
      highestSequenceID: last > first ? last : nil)
    var payload: ByteBuffer = Self.payload(messages[0])
    if last > first {
      var batch = BatchBuilder()
      for message in messages {
        batch.append(metadata: SingleMessageMetadata(partitionKey: message.key), payload: Self.payload(message))
      }
      (payload, metadata.numMessagesInBatch, metadata.highestSequenceID) = (batch.finish(), Int32(messages.count), last)
    } else {
      metadata.partitionKey = messages[0].key
    }
    (metadata.uncompressedSize, metadata.schemaVersion) = (UInt32(payload.readableBytes), schemaVersion)
    if let transaction { (command.txnMostBits, command.txnLeastBits) = (transaction.coordinator, transaction.number) }
    (metadata.txnMostBits, metadata.txnLeastBits) = (transaction?.coordinator, transaction?.number)
    link.send(command, metadata, payload: payload)
  }

  /// Random bytes keep their size on a compressed link, so that bandwidth limits and quotas take effect.
  private static func payload(_ message: Promise) -> ByteBuffer {
    var payload = ByteBuffer(string: History.payload(message.number))
    let dice = Dice(UInt64(message.number))
    for _ in 0..<25 { payload.writeInteger(dice.next()) }
    return payload
  }
}
