import Bytes
import Catalog
import EventLoops
import LinkWire
import PulsarClient
import PulsarWire
import Statistics

/// Writes all frames of one stream after its PRODUCER command: entries, and the command that closes it.
///
/// Small entries are collected in one buffer until the next flush. Confined to the connection's loop.
final class LinkStreamWriter: @unchecked Sendable {
  /// The largest size of a SEND frame without its entry.
  private static let frameOverhead: Int = 256

  let connection: PulsarConnection
  let producerID: UInt64
  /// Called when the stream may continue after ``hasRoom()`` or ``allowance(backlog:)`` made it wait.
  var onRoom: (() -> Void)?
  /// Nil unless a bandwidth limit applies.
  private(set) var pacer: StreamPacer?
  private(set) var isClosed: Bool = false
  private let link: Link
  private let namespace: NamespaceName
  private let region: String
  private let traffic: TrafficMeter.Counter
  private var frames: RunFrameBuilder
  /// Nil if the remote broker does not accept compressed frames.
  private(set) var compression: StreamCompression?
  /// Holds the rewritten metadata of one entry at a time, so that a batch allocates it once.
  private var metadata: ByteBuffer = ByteBuffer()
  private var waitsForRoom: Bool = false
  private var isFlushScheduled: Bool = false

  /// - Parameter region: the local region, which entries name as their source.
  init(on connection: PulsarConnection, of link: Link, in namespace: NamespaceName, from region: String) {
    self.link = link
    self.namespace = namespace
    self.connection = connection
    self.producerID = connection.makeID()
    self.region = region
    compression = link.compressors.compressor(of: connection).map(StreamCompression.init)
    traffic = link.traffic.counter(for: namespace) { link.policies.cachedPolicies(for: $0) != nil }
    frames = RunFrameBuilder(
      producerID: producerID, region: region,
      runLimit: connection.linkCapabilities.contains(.runs) ? connection.maxMessageSize : 0)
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

  /// The bytes that the bandwidth limits let the stream read and send until its next flush. If nil, ``onRoom`` is called later.
  ///
  /// - Parameter backlog: the bytes that the stream has to send.
  func allowance(backlog: @autoclosure () -> Int) -> Int? {
    guard link.pacer.limits(namespace), !isClosed else {
      pacer.take()?.withdraw()
      return .max
    }
    if pacer == nil {
      pacer = StreamPacer(of: link.pacer, in: namespace, on: connection.eventLoop) { [weak self] in self?.onRoom?() }
    }
    let unsent: Int = backlog()
    // If the turn covers the backlog, the rest of the read consists of entries that are skipped.
    return pacer?.turn(backlog: unsent).map { $0 >= unsent ? .max : $0 }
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

  /// Adds an entry. It is sent by the next flush.
  func write(
    _ parts: MetadataRewriter.Parts, sequenceID: UInt64, messages: Int, isChunk: Bool, isOpaque: Bool,
    origin: OriginStamp?, transaction: TransactionID? = nil
  ) {
    guard !isClosed else { return }
    // A large entry is compressed or passed through regardless of its neighbors.
    if parts.payload.readableBytes > RunFrameBuilder.copyLimit { writeFrames() }
    compression?.add(bytes: parts.readableBytes, isOpaque: isOpaque)
    guard
      !frames.append(
        parts, sequenceID: sequenceID, messages: messages, isChunk: isChunk, origin: origin, transaction: transaction)
    else {
      return
    }
    writeFrames(followedBy: parts.payload)
  }

  /// Records what the remote region calls a schema version, for ``canExtendRun(with:stamped:)``.
  func map(schemaVersion local: ByteBuffer, to remote: ByteBuffer) { frames.map(schemaVersion: local, to: remote) }

  /// Whether the entry can join the last frame without being prepared.
  func canExtendRun(with entry: OrdinaryEntry, stamped origin: OriginStamp) -> Bool {
    // Without `inout`, each call would retain the builder's buffers.
    @inline(never) func accepts(_ frames: inout RunFrameBuilder) -> Bool {
      frames.continuesRun(origin) && frames.accepts(entry)
    }
    return !isClosed && accepts(&frames)
  }

  func extendRun(with entry: OrdinaryEntry, stamped origin: OriginStamp) {
    compression?.add(bytes: entry.size, isOpaque: entry.isOpaque)
    frames.append(entry, entryID: origin.entryID, storedAtMs: origin.storedAtMs)
  }

  /// Sends a marker of Apache Pulsar's replicated subscriptions.
  func write(marker entry: ByteBuffer) {
    guard !isClosed else { return }
    frames.append(SendCommand(producerID: producerID, sequenceID: 0, marker: true), entry: entry)
    flushSoon()
  }

  /// Sends everything that was written, and releases the buffers: most streams are idle most of the time.
  func flush() {
    guard !isClosed else { return }
    writeFrames()
    metadata = ByteBuffer()
    pacer?.endTurn()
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
    pacer?.withdraw()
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
  private func writeFrames(followedBy payload: ByteBuffer = ByteBuffer()) {
    let batch: ByteBuffer = frames.take()
    let size: Int = batch.readableBytes + payload.readableBytes
    guard size > 0 else { return }
    let compressed: ByteBuffer? = compression?.compress(batch, payload, in: namespace, under: link.policies)
    connection.write(compressed ?? batch)
    if compressed == nil, payload.readableBytes > 0 { connection.write(payload) }
    noteWritten(bytes: size, wireBytes: compressed?.readableBytes ?? size)
  }

  /// Accounts for frames by their size before and after compression.
  private func noteWritten(bytes: Int, wireBytes: Int) {
    pacer?.wrote(wireBytes: wireBytes)
    traffic.withLockedValue { $0 = $0 + LinkTraffic.Count(bytes: UInt64(bytes), wireBytes: UInt64(wireBytes)) }
  }
}
