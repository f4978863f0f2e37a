import Bytes
import PulsarWire
import Queues

/// From entries to messages.
extension PartitionConsumer {
  func received(message: MessageCommand, entry: ByteBuffer) {
    guard case .open = state else { return }
    if isSeeking {
      heldWhileSeeking.append((message, entry))
      return
    }
    do {
      try take(message, entry)
    } catch {
      corruptEntries += 1
      dropped += error.permits
      logger.warning(
        "discarded corrupt entry \(message.messageID.ledgerID):\(message.messageID.entryID) of \(topic): "
          + "\(error.description)"
      )
      guard case .open(let connection) = state else { return }
      connection.send(
        AckCommand(
          consumerID: id, type: .individual,
          messageIDs: [MessageIDData(ledgerID: message.messageID.ledgerID, entryID: message.messageID.entryID)],
          validationError: error.reason))
    }
  }

  @inline(__always)
  private func take(_ command: MessageCommand, _ bytes: ByteBuffer) throws(EntryDecoder.Corrupt) {
    let decoder = try bytes.withUnsafeReadableBytes(EntryDecoder.init)
    var id = MessageID(ledgerID: command.messageID.ledgerID, entryID: command.messageID.entryID, partition: partition)
    if acks.deliveredRange != id.range { enterRange(of: id) }
    if decoder.facts.markerType != nil {
      dropped += 1
      return acknowledgeNow(id.entry)
    }
    let sender = sender(of: bytes, decoder)
    var payload = decoder.payload(of: bytes)
    if decoder.facts.isEncrypted {
      // Only the application has the keys: it gets the bytes as they are.
      dropped += decoder.messageCount - 1
    } else if decoder.facts.isChunk, let uuid = decoder.metadata(of: bytes).uuid {
      guard let whole = try assemble(payload, of: uuid, &id, decoder) else { return }
      payload = whole
    } else {
      try decoder.decompress(&payload, limit: configuration.maxMessageBytes)
      if decoder.isBatch { return try take(batch: payload, id, decoder, command, from: sender) }
    }
    guard start?.drops(id) != true else { return dropped += 1 }
    gathered.append(
      ReceivedMessage(
        id: id, payload: payload, rawKey: decoder.facts.hasPartitionKey ? decoder.metadata(of: bytes).key : nil,
        sequenceID: decoder.facts.sequenceID, publishTimeMs: decoder.facts.publishTimeMs,
        eventTimeMs: decoder.facts.eventTimeMs, redeliveryCount: Int(command.redeliveryCount),
        someProperties: decoder.facts.hasProperties ? decoder.metadata(of: bytes).properties : nil, sender: sender))
  }

  /// Ids of another region cannot be compared with those from before.
  @inline(never)
  private func enterRange(of id: MessageID) {
    acks.enter(range: id.range)
    if isDurable, start?.id.range != id.range { start = nil }
  }

  @inline(__always)
  private func sender(of entry: ByteBuffer, _ decoder: EntryDecoder) -> ReceivedMessage.Sender {
    if let sender, decoder.isFrom(sender, entry) { return sender }
    let new = ReceivedMessage.Sender(topic: topic, decoder.metadata(of: entry))
    sender = new
    return new
  }

  /// Takes a chunk. With the last one it returns the message, and says in `id` where that begins.
  @inline(never)
  private func assemble(
    _ chunk: ByteBuffer, of uuid: String, _ id: inout MessageID, _ decoder: EntryDecoder
  ) throws(EntryDecoder.Corrupt) -> ByteBuffer? {
    resumeAt = nil  // from here on the assembler knows
    let outcome = chunks.add(
      uuid: uuid, chunk: Int(decoder.facts.chunkID ?? -1), of: Int(decoder.facts.numChunksFromMessage ?? 0),
      total: Int(decoder.facts.totalChunkMessageSize ?? 0), payload: chunk, entry: id.entry)
    guard case .complete(let whole) = outcome else {
      dropped += 1
      return nil
    }
    var payload = whole.payload
    do {
      try decoder.decompress(&payload, limit: configuration.maxMessageBytes)
    } catch {
      // The last chunk is acknowledged with the reason; the others go with it.
      for chunk in whole.entries.dropLast() { acknowledgeNow(chunk) }
      throw error
    }
    acks.delivered(chunks: whole.entries)
    id.firstChunk = whole.entries.first.map { MessageID.Chunk(ledgerID: $0.ledgerID, entryID: $0.entryID) }
    return payload
  }

  /// Takes the messages of a batch that are still wanted; none if one of them is damaged.
  @inline(never)
  private func take(
    batch: ByteBuffer, _ entry: MessageID, _ decoder: EntryDecoder, _ command: MessageCommand,
    from sender: ReceivedMessage.Sender
  ) throws(EntryDecoder.Corrupt) {
    let (count, before) = (decoder.messageCount, gathered.count)
    var id = entry
    id.batchSize = Int32(clamping: count)
    // Not before the first message: the count is not believed until then.
    var wanted: BatchBits?
    do {
      try decoder.forEachMessage(of: batch) { message in
        if wanted == nil { wanted = acks.delivered(batch: entry.entry, count: count, ackSet: command.ackSet) }
        id.batchIndex = Int32(message.index)
        guard !message.metadata.compactedOut, wanted?.contains(message.index) == true, start?.drops(id) != true else {
          return
        }
        gathered.append(
          ReceivedMessage(
            id: id, payload: message.payload, rawKey: message.metadata.key,
            sequenceID: message.metadata.sequenceID ?? decoder.facts.sequenceID &+ UInt64(message.index),
            publishTimeMs: decoder.facts.publishTimeMs, eventTimeMs: message.metadata.eventTimeMs,
            redeliveryCount: Int(command.redeliveryCount), someProperties: message.metadata.someProperties,
            sender: sender))
      }
    } catch {
      while gathered.count > before { gathered.removeLast() }
      acks.forget(batch: entry.entry)
      throw error
    }
    dropped += count - (gathered.count - before)
  }

  private func acknowledgeNow(_ entry: AckTracker.Entry) {
    if acks.acknowledge(MessageID(ledgerID: entry.ledgerID, entryID: entry.entryID)) { sendAcknowledgements() }
  }

  func receivedAll() {
    guard !gathered.isEmpty || dropped > 0 else { return }
    let count = dropped
    var messages = Deque<ReceivedMessage>()
    swap(&messages, &gathered)
    dropped = 0
    // Where many came, many follow.
    if messages.count > 16 { gathered.reserveCapacity(messages.count) }
    queue.offer(&messages, dropped: count, partition: index, epoch: epoch)
  }
}
