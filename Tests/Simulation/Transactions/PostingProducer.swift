import Bytes
import Catalog
import EventLoops
import PulsarClient
import PulsarWire
import TopicLog
import Topics

/// A named Java producer with one entry in flight, which it resends wherever it connects next. Confined to its client's loop.
final class PostingProducer: @unchecked Sendable {
  /// The application can set it back, to repeat the sequence IDs of an aborted transaction.
  var nextID: UInt64 = 0
  private let client: LibraryClient
  private let books: Books
  private let topic: TopicName
  private var request: ProtoCommandProducer = ProtoCommandProducer()
  private var attachment: Attachment?
  private var isCreated: Bool = false

  init(_ name: String, of topic: TopicName, _ client: LibraryClient, _ books: Books) {
    (self.topic, self.client, self.books) = (topic, client, books)
    (request.topic, request.producerName, request.userProvidedProducerName) = ("\(topic)", name, true)
  }

  /// Sends the postings as one entry. Throws only a refusal that the library passes on to the application.
  func send(_ postings: [Posting]) async throws {
    let ids: ClosedRange<UInt64> = nextID...nextID + UInt64(postings.count - 1)
    nextID = ids.upperBound + 1
    while true {
      let refusal: ProtoCommandSendError?
      do {
        refusal = try await attempt(postings, ids, on: link())
      } catch {
        postings[0].deal?.error = "\(error)"
        books.stage.note("TXN \(request.producerName) sends \(postings) again: \(error)")
        await client.backOff()
        continue
      }
      guard let refusal else { return }
      if postings[0].deal == nil, !books.witness.isSplit {
        books.witness.report("R14, sends", "\(postings) is refused: \(refusal.message)")
      }
      throw PulsarClientError.broker(refusal.error, refusal.message)
    }
  }

  private func link() async throws -> Attachment {
    if let attachment, attachment.isOpen, isCreated { return attachment }
    let link: Attachment = try await Attachment(to: topic, of: client, after: attachment)
    (attachment, isCreated, request.producerID, request.requestID) = (link, false, link.id, link.id)
    defer { request.epoch += 1 }
    _ = try await link.connection.ask(.init(request), link.id)
    isCreated = true
    return link
  }

  private func attempt(_ postings: [Posting], _ ids: ClosedRange<UInt64>, on link: Attachment) async throws
    -> ProtoCommandSendError?
  {
    for posting in postings {
      posting.attempts += 1
      posting.repeatExcuse = posting.repeatExcuse ?? books.witness.repeatExcuse(in: link.region)
      posting.targets.insert(link.region.number)
    }
    link.connection.write(frame(postings, ids, producer: link.id))
    link.connection.flush()
    for await input in link.inputs {
      switch input {
      case .receipt(let receipt) where receipt.sequenceID == ids.lowerBound:
        let position: Position? = receipt.messageID.flatMap { $0.ledgerID < 0 ? nil : $0.stored }
        for posting in postings { books.acknowledged(posting, by: link.region, at: position) }
        return nil
      case .refusal(let error):
        if error.error == .notAllowedError { return error }
        isCreated = false
        link.connection.close()
        throw PulsarClientError.broker(error.error, error.message)
      case .receipt, .entry, .wake: break
      }
    }
    throw Violation("\(link.region.name) has closed the producer")
  }

  /// Each posting has its own key, so compaction must keep them all.
  private func frame(_ postings: [Posting], _ ids: ClosedRange<UInt64>, producer: UInt64) -> ByteBuffer {
    var metadata: MessageMetadata = MessageMetadata(
      producerName: request.producerName, sequenceID: ids.lowerBound, publishTimeMs: WallClock.nowMs())
    var command: SendCommand = SendCommand(
      producerID: producer, sequenceID: ids.lowerBound, numMessages: Int32(postings.count),
      highestSequenceID: postings.count > 1 ? ids.upperBound : nil)
    var payload: ByteBuffer = ByteBuffer(string: postings[0].payload)
    if postings.count == 1 {
      metadata.partitionKey = "p\(postings[0].number)"
    } else {
      var batch: BatchBuilder = BatchBuilder()
      for (posting, id) in zip(postings, ids) {
        var single: SingleMessageMetadata = SingleMessageMetadata(properties: [], partitionKey: "p\(posting.number)")
        single.sequenceID = id
        batch.append(metadata: single, payload: ByteBuffer(string: posting.payload))
      }
      (payload, metadata.numMessagesInBatch) = (batch.finish(), Int32(postings.count))
      metadata.highestSequenceID = ids.upperBound
    }
    metadata.uncompressedSize = UInt32(payload.readableBytes)
    if let id = postings[0].deal?.id {
      (command.txnMostBits, command.txnLeastBits) = (id.coordinator, id.number)
      // Go puts the ID only in the command.
      if postings[0].number % 4 != 0 { (metadata.txnMostBits, metadata.txnLeastBits) = (id.coordinator, id.number) }
    }
    var (bytes, frame): (ByteBuffer, ByteBuffer) = (ByteBuffer(), ByteBuffer())
    EntryEncoder.encode(metadata, payload: payload, into: &bytes)
    bytes.writeImmutableBuffer(payload)
    PulsarFrameEncoder.encode(command, payloadLength: bytes.readableBytes, into: &frame)
    frame.writeImmutableBuffer(bytes)
    return frame
  }
}

extension MessageIDData {
  /// The entry's position in the log, without the epoch that clients may see in it.
  var stored: Position { ClientMessageIDs.stored(Position(ledgerID: ledgerID, entryID: entryID)) }
}
