import Bytes
import Checksums
import Protobuf

/// Builds the SEND frames of a replication stream. Entries that directly follow each other in one ledger of their origin
/// share a frame, and all but the first have a record of a few bytes in place of a command. See ``RunReader``.
package struct RunFrameBuilder {
  private struct Run {
    /// Where the frame begins in the buffer.
    let start: Int
    let ledgerID: Int64
    let grantEpoch: Int64
    let publishEpoch: UInt32
    let isRestored: Bool
    var entryID: Int64
    var storedAtMs: Int64
  }

  /// Larger payloads are not copied, and have a frame of their own.
  package static let copyLimit: Int = 8 * 1024
  static let maximumRunBytes: Int = 256 << 10
  /// Room for the usual command of a frame.
  private static let commandBytes: Int = 256

  private let producerID: UInt64
  private let runLimit: Int
  private let region: String
  private let regionFieldSize: Int
  private var frames: ByteBuffer = ByteBuffer()
  private var run: Run?
  private var schemaVersions: (local: UInt64, remote: UInt64)?

  /// - Parameters:
  ///   - region: the origin of the entries.
  ///   - runLimit: the receiver's `maxMessageSize`; 0 if it does not support runs.
  package init(producerID: UInt64, region: String, runLimit: Int) {
    self.producerID = producerID
    self.runLimit = min(runLimit, Self.maximumRunBytes)
    self.region = region
    regionFieldSize = ProtobufSize.field(42, region)
  }

  /// The frames so far. The last one takes no more entries.
  package mutating func take() -> ByteBuffer {
    endRun()
    return exchange(&frames, with: ByteBuffer())
  }

  /// Adds a frame that is not part of a run.
  package mutating func append(_ command: SendCommand, entry: ByteBuffer) {
    endRun()
    PulsarFrameEncoder.encode(command, payloadLength: entry.readableBytes, into: &frames)
    frames.writeImmutableBuffer(entry)
  }

  /// Adds a rewritten entry. One that is sent with its transaction has a frame of its own.
  /// - Returns: false if its payload was left out. The caller then writes it directly after ``take()``.
  package mutating func append(
    _ parts: MetadataRewriter.Parts, sequenceID: UInt64, messages: Int, isChunk: Bool, origin: OriginStamp?,
    transaction: TransactionID? = nil
  ) -> Bool {
    let isSmall: Bool = parts.payload.readableBytes <= Self.copyLimit
    if frames.capacity == 0 {
      frames = ByteBuffer(capacity: Self.commandBytes + (isSmall ? parts.readableBytes : parts.header.readableBytes))
    }
    if isSmall, transaction == nil, let origin, continuesRun(origin), fits(parts.readableBytes) {
      writeRecord(size: parts.readableBytes, entryID: origin.entryID, storedAtMs: origin.storedAtMs)
    } else {
      endRun()
      var command: SendCommand = SendCommand(
        producerID: producerID, sequenceID: sequenceID, numMessages: Int32(clamping: messages), isChunk: isChunk,
        origin: origin, txnLeastBits: transaction?.number ?? 0, txnMostBits: transaction?.coordinator ?? 0)
      if isSmall, transaction == nil, runLimit > 0, let origin, origin.hasChain, !origin.fillsHole {
        command.firstEntrySize = UInt32(parts.readableBytes)
        run = Run(
          start: frames.writerIndex, ledgerID: origin.ledgerID, grantEpoch: origin.grantEpoch,
          publishEpoch: origin.publishEpoch, isRestored: origin.isRestored, entryID: origin.entryID,
          storedAtMs: origin.storedAtMs)
      }
      PulsarFrameEncoder.encode(command, payloadLength: parts.readableBytes, into: &frames)
    }
    frames.writeImmutableBuffer(parts.header)
    if isSmall { frames.writeImmutableBuffer(parts.payload) }
    return isSmall
  }

  /// Lets entries of this schema version be added without a rewrite.
  package mutating func map(schemaVersion local: ByteBuffer, to remote: ByteBuffer) {
    guard local.readableBytes == 8, remote.readableBytes == 8,
      let from: UInt64 = local.getInteger(at: local.readerIndex),
      let to: UInt64 = remote.getInteger(at: remote.readerIndex)
    else { return }
    schemaVersions = (from, to)
  }

  /// Whether a record can express this stamp.
  package func continuesRun(_ origin: OriginStamp) -> Bool {
    guard let run else { return false }
    return origin.hasChain && !origin.fillsHole && origin.missing == nil && origin.grantEpoch == run.grantEpoch
      && origin.ledgerID == run.ledgerID && origin.entryID > run.entryID && origin.previousLedgerID == run.ledgerID
      && origin.previousEntryID == run.entryID && origin.publishEpoch == run.publishEpoch
      && origin.isRestored == run.isRestored
  }

  /// Whether the open run has room for the entry, and the receiver's number for its schema version is known.
  package func accepts(_ entry: OrdinaryEntry) -> Bool {
    entry.size <= Self.copyLimit && fits(entry.size + regionFieldSize)
      && (entry.schemaVersionOffset == 0 || entry.schemaVersion == schemaVersions?.local)
  }

  /// Adds an entry for which ``accepts(_:)`` and ``continuesRun(_:)`` are true. It is rewritten as it is copied.
  package mutating func append(_ entry: OrdinaryEntry, entryID: Int64, storedAtMs: Int64) {
    let added: Int = entry.isReplicated ? 0 : regionFieldSize
    let (source, metadata, size) = (entry.bytes, entry.layout.metadata, entry.size + added)
    writeRecord(size: size, entryID: entryID, storedAtMs: storedAtMs)
    let (region, version): (String, UInt64) = (region, schemaVersions?.remote ?? 0)
    frames.writeWithUnsafeMutableBytes(minimumWritableBytes: size) { room in
      var writer: ProtobufWriter = ProtobufWriter(room)
      writer.copy(UnsafeRawBufferPointer(rebasing: source[entry.layout.producerBytesOffset..<metadata.upperBound]))
      if added > 0 { writer.field(42, region) }
      let (start, end): (Int, Int) = (metadata.lowerBound - entry.layout.producerBytesOffset, writer.count)
      writer.copy(UnsafeRawBufferPointer(rebasing: source[metadata.upperBound...]))
      room.storeBytes(of: UInt32(end - start).bigEndian, toByteOffset: start - 4, as: UInt32.self)
      if entry.schemaVersionOffset > 0 {
        room.storeBytes(of: version.bigEndian, toByteOffset: start + entry.schemaVersionOffset, as: UInt64.self)
      }
      if let checksum = entry.layout.checksum {
        // Derived from the old checksum, so that the receiver still detects damage to the stored entry.
        let change: UInt32 =
          CRC32C.checksum(UnsafeRawBufferPointer(rebasing: source[metadata.lowerBound - 4..<metadata.upperBound]))
          ^ CRC32C.checksum(UnsafeRawBufferPointer(rebasing: room[start - 4..<end]))
        let updated: UInt32 = CRC32C.combine(change, checksum, lengthOfB: size - end)
        room.storeBytes(of: updated.bigEndian, toByteOffset: 2, as: UInt32.self)
      }
      return size
    }
  }

  private func fits(_ size: Int) -> Bool {
    run.map { frames.writerIndex - $0.start + RunReader.maximumRecordBytes + size <= runLimit } ?? false
  }

  private mutating func writeRecord(size: Int, entryID: Int64, storedAtMs: Int64) {
    guard let last = run, entryID > last.entryID else { preconditionFailure("the entry does not continue a run") }
    let elapsed: Int64 = storedAtMs &- last.storedAtMs
    frames.writeWithUnsafeMutableBytes(minimumWritableBytes: RunReader.maximumRecordBytes) { room in
      var writer: ProtobufWriter = ProtobufWriter(room)
      writer.varint(UInt64(size))
      writer.varint(UInt64(bitPattern: entryID &- last.entryID))
      writer.varint(UInt64(bitPattern: (elapsed &<< 1) ^ (elapsed >> 63)))
      return writer.count
    }
    run?.entryID = entryID
    run?.storedAtMs = storedAtMs
  }

  private mutating func endRun() {
    guard let start = run.take()?.start else { return }
    frames.setInteger(UInt32(frames.writerIndex - start - 4), at: start)
  }
}
