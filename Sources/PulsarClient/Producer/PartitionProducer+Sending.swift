import Bytes
import Compression
import EventLoops
import PulsarWire

extension PartitionProducer {
  /// Payloads up to this size are copied behind their frames: cheaper than a buffer of their own.
  private static let copyLimit = 4096
  private static let framesLimit = 60 * 1024

  /// Takes a message for which room was reserved.
  func enqueue(_ message: Message, _ completion: @escaping Completion) {
    eventLoop.assertInEventLoop()
    switch state {
    case .failed(let error):
      release(messages: 1, bytes: message.payload.readableBytes)
      completion(.failure(error))
      return
    case .closed:
      release(messages: 1, bytes: message.payload.readableBytes)
      completion(.failure(.closed))
      return
    case .connecting, .open: break
    }
    let sequence = message.sequenceID ?? UInt64(lastSequencePushed + 1)
    lastSequencePushed = max(lastSequencePushed, Int64(sequence))
    let batches =
      configuration.batchingEnabled && message.replicateTo == nil && message.deliverAtTimeMs == nil
      && !(configuration.chunkingEnabled && message.payload.readableBytes > entryLimit)
    guard batches else {
      if batch.count > 0 { sendBatch() }
      sendSingle(message, sequence, completion)
      return
    }
    var single = SingleMessageMetadata(
      properties: message.properties, payloadSize: Int32(message.payload.readableBytes),
      eventTimeMs: message.eventTimeMs, orderingKey: message.orderingKey, sequenceID: sequence)
    single.key = message.rawKey
    let size = BatchBuilder.encodedSize(metadata: single, payload: message.payload)
    // Receipts name one number of a batch: its numbers must ascend.
    if batch.count > 0,
      batch.readableBytes + size > configuration.batchingMaxBytes || sequence <= batchLastSequence
    {
      sendBatch()
    }
    if batch.count == 0 {
      batch = BatchBuilder(capacity: min(configuration.batchingMaxBytes, max(4096, size, lastBatchBytes)))
      batchFirst = (sequence, message)
      if configuration.batchingMaxPublishDelay > .zero {
        batchTimer = eventLoop.scheduleTask(in: configuration.batchingMaxPublishDelay) {
          self.batchTimer = nil
          self.sendBatch()
        }
      }
    }
    batch.append(metadata: single, payload: message.payload)
    batchLastSequence = sequence
    batchReserved += message.payload.readableBytes
    batchCompletions.append(completion)
    if batch.count >= configuration.batchingMaxMessages || batch.readableBytes >= configuration.batchingMaxBytes
      || configuration.batchingMaxPublishDelay <= .zero
    {
      sendBatch()
    }
  }

  /// Sends the batch that is being gathered.
  func sendBatch() {
    guard batch.count > 0, let first = batchFirst else { return }
    batchTimer?.cancel()
    batchTimer = nil
    let count = batch.count
    let completions = SentEntry.Completions(batch: batchCompletions)
    let payload = batch.finish()
    lastBatchBytes = payload.readableBytes
    let reserved = batchReserved
    batchCompletions = []
    batchFirst = nil
    batchReserved = 0
    var metadata = MessageMetadata(producerName: name, sequenceID: first.sequence, publishTimeMs: WallClock.nowMs())
    metadata.numMessagesInBatch = Int32(count)
    metadata.highestSequenceID = batchLastSequence
    if let transaction { (metadata.txnMostBits, metadata.txnLeastBits) = (transaction.coordinator, transaction.number) }
    metadata.key = first.message.rawKey
    metadata.orderingKey = first.message.orderingKey
    send(
      &metadata, payload, reserved: reserved, sequence: first.sequence, last: batchLastSequence, count: count,
      completions)
  }

  private func sendSingle(_ message: Message, _ sequence: UInt64, _ completion: @escaping Completion) {
    // One value serves all messages: making it anew costs more than encoding it.
    single.sequenceID = sequence
    single.publishTimeMs = time.wallMs
    single.key = message.rawKey
    single.orderingKey = message.orderingKey
    single.eventTimeMs = message.eventTimeMs
    single.deliverAtTimeMs = message.deliverAtTimeMs
    if let properties = message.someProperties { single.properties = properties }
    if let replicateTo = message.replicateTo { single.replicateTo = replicateTo.isEmpty ? ["__local__"] : replicateTo }
    send(
      &single, message.payload, reserved: message.payload.readableBytes, sequence: sequence, last: sequence, count: 1,
      .init(only: completion))
    if !single.properties.isEmpty { single.properties = [] }
    if !single.replicateTo.isEmpty { single.replicateTo = [] }
  }

  private func send(
    _ metadata: inout MessageMetadata, _ payload: ByteBuffer, reserved: Int, sequence: UInt64, last: UInt64, count: Int,
    _ completions: SentEntry.Completions
  ) {
    var payload = payload
    metadata.schemaVersion = schemaVersion
    if configuration.compression != .none {
      metadata.uncompressedSize = UInt32(payload.readableBytes)
      do {
        payload = try configuration.compression.compress(payload, level: configuration.compressionLevel)
        metadata.compression = CompressionType(configuration.compression)
      } catch {
        fail(completions, reserved, count, .invalidConfiguration("failed to compress the message: \(error)"))
        return
      }
    }
    let front = EntryEncoder.frontSize(metadata)
    if configuration.chunkingEnabled, metadata.numMessagesInBatch == nil, front + payload.readableBytes > entryLimit {
      sendChunks(metadata, payload, reserved: reserved, sequence: sequence, completions)
      return
    }
    if case .open = state, front + payload.readableBytes > maxMessageSize {
      fail(
        completions, reserved, count,
        .messageTooLarge(size: front + payload.readableBytes, limit: maxMessageSize))
      return
    }
    sendEntry(
      &metadata, size: front, payload, reserved: reserved, sequence: sequence, last: last, count: count, chunk: nil,
      completions)
  }

  /// Bytes of an entry, beyond which a message is cut into chunks.
  private var entryLimit: Int { min(maxMessageSize, max(1, configuration.chunkMaxMessageSize ?? .max)) }

  /// Cuts a message that is too large for one entry. Its chunks share its sequence id, and follow one another.
  @inline(never)
  private func sendChunks(
    _ metadata: MessageMetadata, _ payload: ByteBuffer, reserved: Int, sequence: UInt64,
    _ completions: SentEntry.Completions
  ) {
    guard
      let plan = ChunkPlan(
        bytes: payload.readableBytes, limit: entryLimit,
        front: { count in
          var front = metadata
          front.markChunk(count - 1, of: count, bytes: payload.readableBytes, uuid: "\(self.name)-\(sequence)")
          return EntryEncoder.frontSize(front)
        })
    else {
      fail(completions, reserved, 1, .messageTooLarge(size: payload.readableBytes, limit: entryLimit))
      return
    }
    var rest = payload
    for index in 0..<plan.count {
      guard let piece = rest.readSlice(length: min(plan.bytesPerChunk, rest.readableBytes)) else { break }
      var front = metadata
      front.markChunk(index, of: plan.count, bytes: payload.readableBytes, uuid: "\(name)-\(sequence)")
      let isLast = index == plan.count - 1
      // The message is one: what was reserved, and who waits, belong to its last chunk.
      sendEntry(
        &front, size: EntryEncoder.frontSize(front), piece, reserved: isLast ? reserved : 0, sequence: sequence,
        last: sequence, count: isLast ? 1 : 0,
        chunk: index, isLast ? completions : .init())
    }
  }

  private func sendEntry(
    _ metadata: inout MessageMetadata, size front: Int, _ payload: ByteBuffer, reserved: Int, sequence: UInt64,
    last: UInt64,
    count: Int,
    chunk: Int?, _ completions: SentEntry.Completions
  ) {
    let frames = unsent ?? beginFrames()
    let (start, size, isLarge) = (
      frames.bytes.writerIndex, front + payload.readableBytes, payload.readableBytes > Self.copyLimit
    )
    PulsarFrameEncoder.encode(
      SendCommand(
        producerID: id, sequenceID: sequence, numMessages: chunk == nil ? Int32(count) : 1,
        highestSequenceID: last == sequence ? nil : last, isChunk: chunk != nil,
        txnLeastBits: metadata.txnLeastBits ?? 0, txnMostBits: metadata.txnMostBits ?? 0), payloadLength: size,
      into: &frames.bytes)
    EntryEncoder.encode(metadata, payload: payload, frontSize: front, into: &frames.bytes)
    if !isLarge { frames.bytes.writeImmutableBuffer(payload) }
    let isBatch = metadata.numMessagesInBatch != nil
    pending.append(
      .init(
        firstSequence: sequence, lastSequence: last, messages: count, bytes: reserved,
        enqueuedAt: isBatch ? .now() : time.now,
        payload: SentEntry(
          frames: frames, frame: start..<frames.bytes.writerIndex, payload: isLarge ? payload : ByteBuffer(),
          size: size, isBatch: isBatch, chunk: chunk, completions: completions)))
    entriesSent += 1
    if isLarge {
      writeFrames()?.write(payload)
    } else if frames.bytes.readableBytes >= Self.framesLimit {
      _ = writeFrames()
    }
  }

  /// One flush for all that is sent in one turn of the loop.
  private func beginFrames() -> SentEntry.Frames {
    if !needsFlush {
      needsFlush = true
      eventLoop.execute {
        self.needsFlush = false
        self.writeFrames()?.flush()
      }
    }
    let frames = SentEntry.Frames()
    unsent = frames
    return frames
  }

  /// Hands the frames to the connection and returns it. Without one, they go out when there is one again.
  private func writeFrames() -> PulsarConnection? {
    let frames = unsent.take()
    guard case .open(let connection) = state else { return nil }
    if let frames { connection.write(frames.bytes) }
    return connection
  }
}
