import Bytes
import PulsarWire

/// From entries to messages.
extension PartitionConsumer {
  func received(message: MessageCommand, entry: ByteBuffer) {
    guard case .open = state else { return }
    if isSeeking {
      heldWhileSeeking.append((message, entry))
      return
    }
    do {
      try take(message, EntryDecoder(entry))
    } catch {
      corruptEntries += 1
      dropped += error.permits
      logger.warning(
        "an entry of \(topic) at \(message.messageID.ledgerID):\(message.messageID.entryID) is of no use: \(error.description)"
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
  private func take(_ command: MessageCommand, _ decoder: EntryDecoder) throws(EntryDecoder.Corrupt) {
    let entry = AckTracker.Entry(ledgerID: command.messageID.ledgerID, entryID: command.messageID.entryID)

    if decoder.metadata.markerType != nil {
      dropped += 1
      acknowledgeNow(entry)
      return
    }
    if sender?.metadata.hasSender(of: decoder.metadata) != true { sender = .init(topic: topic, decoder.metadata) }
    var payload = decoder.payload
    if decoder.metadata.isEncrypted {
      // Only the application has the keys: it gets the bytes as they are.
      offer(decoder, decoder.whole(payload), entry, 0, command)
      dropped += decoder.messageCount - 1
      return
    }
    if decoder.metadata.isChunk, let uuid = decoder.metadata.uuid {
      resumeAt = nil  // from here on the assembler knows
      let outcome = chunks.add(
        uuid: uuid, chunk: Int(decoder.metadata.chunkID ?? -1), of: Int(decoder.metadata.numChunksFromMessage ?? 0),
        total: Int(decoder.metadata.totalChunkMessageSize ?? 0), payload: payload, entry: entry)
      guard case .complete(let whole) = outcome else {
        dropped += 1
        return
      }
      do {
        payload = try decoder.decompress(whole.payload, limit: configuration.maxMessageBytes)
      } catch {
        // The last chunk is acknowledged with the reason; the others go with it.
        for chunk in whole.entries.dropLast() { acknowledgeNow(chunk) }
        throw error
      }
      acks.delivered(chunks: whole.entries)
      let begin = whole.entries.first.map { MessageID.Chunk(ledgerID: $0.ledgerID, entryID: $0.entryID) }
      offer(decoder, decoder.whole(payload), entry, 0, command, firstChunk: begin)
      return
    }
    payload = try decoder.decompress(payload, limit: configuration.maxMessageBytes)
    guard decoder.isBatch else {
      offer(decoder, decoder.whole(payload), entry, 0, command)
      return
    }
    let parts = try decoder.parts(of: payload)
    let count = decoder.messageCount
    let wanted = acks.delivered(batch: entry, count: count, ackSet: command.ackSet)
    dropped += count - parts.count
    for part in parts {
      if wanted.contains(Int(part.index)) {
        offer(decoder, part, entry, Int32(clamping: count), command)
      } else {
        dropped += 1
      }
    }
  }

  private func acknowledgeNow(_ entry: AckTracker.Entry) {
    if acks.acknowledge(MessageID(ledgerID: entry.ledgerID, entryID: entry.entryID)) { sendAcknowledgements() }
  }

  private func offer(
    _ decoder: EntryDecoder, _ part: EntryDecoder.Part, _ entry: AckTracker.Entry, _ batchSize: Int32,
    _ command: MessageCommand, firstChunk: MessageID.Chunk? = nil
  ) {
    let id = MessageID(
      ledgerID: entry.ledgerID, entryID: entry.entryID, partition: partition, batchIndex: part.index,
      batchSize: batchSize, firstChunk: firstChunk)
    guard let sender, start?.drops(id) != true else {
      dropped += 1
      return
    }
    gathered.append(
      ReceivedMessage(
        id: id, payload: part.payload, key: part.key, sequenceID: part.sequenceID,
        publishTimeMs: decoder.metadata.publishTimeMs, eventTimeMs: part.eventTimeMs,
        redeliveryCount: Int(command.redeliveryCount), someProperties: part.properties, sender: sender))
  }

  func receivedAll() {
    guard !gathered.isEmpty || dropped > 0 else { return }
    let messages = gathered
    let count = dropped
    gathered = []

    dropped = 0
    queue.offer(messages, dropped: count, partition: index, epoch: epoch)
  }

}
