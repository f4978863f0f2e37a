import Bytes
import EventLoops
import PulsarClient
import PulsarWire

/// Writes all frames of one stream after its PRODUCER command: entries, and the command that closes it.
///
/// Small entries are collected in one buffer until the next flush. Confined to the connection's loop.
final class LinkStreamWriter: @unchecked Sendable {
  /// Payloads up to this size are copied into the frame buffer, which is cheaper than writing them separately.
  private static let copyLimit: Int = 8 * 1024
  /// The largest size of a SEND frame without its entry.
  private static let frameOverhead: Int = 256

  let connection: PulsarConnection
  let producerID: UInt64
  /// Called when the connection accepts more bytes after ``hasRoom()`` returned false.
  var onRoom: (() -> Void)?
  private(set) var isClosed: Bool = false
  private let region: String
  private var frames: ByteBuffer = ByteBuffer()
  /// Holds the rewritten metadata of one entry at a time, so that a batch allocates it once.
  private var metadata: ByteBuffer = ByteBuffer()
  private var waitsForRoom: Bool = false
  private var isFlushScheduled: Bool = false

  /// - Parameter region: the local region, which entries name as their source.
  init(on connection: PulsarConnection, from region: String) {
    self.connection = connection
    self.producerID = connection.makeID()
    self.region = region
  }

  /// Whether more can be written. If not, ``onRoom`` is called when that changes.
  func hasRoom() -> Bool {
    if connection.isWritable { return true }
    guard !waitsForRoom else { return false }
    waitsForRoom = true
    connection.onWritable.append { [weak self] in
      guard let self else { return }
      waitsForRoom = false
      if !isClosed { onRoom?() }
    }
    return false
  }

  /// Rewrites an entry's metadata for the remote region. Throws if the entry is malformed or too large for that region.
  func prepare(
    _ entry: EntryHeader, schemaVersion: ByteBuffer?, property: (String, String)? = nil
  ) throws -> MetadataRewriter.Parts {
    let parts = try MetadataRewriter.rewrite(
      entry, replicatedFrom: region, schemaVersion: schemaVersion, appendingProperty: property, reusing: &metadata)
    let limit = connection.maxMessageSize
    guard parts.readableBytes <= limit + PulsarProtocol.frameOverhead - Self.frameOverhead else {
      throw LinkError("the entry is \(parts.readableBytes) bytes, but the remote region's maxMessageSize is \(limit)")
    }
    return parts
  }

  /// Adds a SEND frame. It is sent by the next flush.
  func write(_ parts: MetadataRewriter.Parts, sequenceID: UInt64, messages: Int, isChunk: Bool, origin: OriginStamp?) {
    guard !isClosed else { return }
    var command = SendCommand(
      producerID: producerID, sequenceID: sequenceID, numMessages: Int32(clamping: messages), isChunk: isChunk)
    command.origin = origin
    PulsarFrameEncoder.encode(command, payloadLength: parts.readableBytes, into: &frames)
    frames.writeImmutableBuffer(parts.header)
    if parts.payload.readableBytes <= Self.copyLimit {
      frames.writeImmutableBuffer(parts.payload)
    } else {
      writeFrames()
      connection.write(parts.payload)
    }
  }

  /// Sends a marker of Apache Pulsar's replicated subscriptions.
  func write(marker entry: ByteBuffer) {
    guard !isClosed else { return }
    let command = SendCommand(producerID: producerID, sequenceID: 0, marker: true)
    PulsarFrameEncoder.encode(command, payloadLength: entry.readableBytes, into: &frames)
    frames.writeImmutableBuffer(entry)
    flushSoon()
  }

  /// Sends everything that was written, and releases the buffers: most streams are idle most of the time.
  func flush() {
    guard !isClosed else { return }
    writeFrames()
    metadata = ByteBuffer()
    connection.flush()
  }

  /// Flushes once for everything that is written in this turn of the loop.
  func flushSoon() {
    guard !isFlushScheduled else { return }
    isFlushScheduled = true
    connection.eventLoop.execute { [self] in
      isFlushScheduled = false
      flush()
    }
  }

  /// Ends the stream after the frames written so far.
  ///
  /// - Parameter isComplete: tells a Meridian region that it has every entry of this region.
  func close(isComplete: Bool = false) {
    guard !isClosed else { return }
    isClosed = true
    connection.unregister(producer: producerID)
    guard connection.isActive else { return }
    writeFrames()
    var close = ProtoCommandCloseProducer()
    close.producerID = producerID
    close.requestID = connection.makeID()
    if isComplete, connection.peer != nil { close.meridianIsComplete = true }
    connection.send(ProtoBaseCommand(close))
  }

  /// Every batch of frames reaches the connection here.
  private func writeFrames() {
    guard frames.readableBytes > 0 else { return }
    connection.write(frames)
    frames = ByteBuffer()
  }
}
