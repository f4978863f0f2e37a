import Bytes

/// Cuts a connection's bytes into frames: `feed` it what was read, then ask for `nextFrames` until there are none.
///
/// A frame is `[totalSize][commandSize][command][rest]`; both sizes are four bytes, big-endian. Sizes are checked as soon
/// as they are there, before anything waits for, or makes room for, the bytes they announce. After an error the stream
/// is out of step: close the connection.
public struct PulsarFrameDecoder: Sendable {
  /// Largest message (metadata and payload) in bytes; a frame may be `PulsarProtocol.frameOverhead` larger.
  public var maxMessageSize: Int
  /// Largest command in bytes, to bound what decoding one can allocate.
  public var maxCommandSize: Int
  /// What was fed last and is still to be read.
  private var unread = ByteBuffer()
  /// The front of a frame that began in an earlier buffer. Only such a frame is copied.
  private var partial = ByteBuffer()

  /// Creates a decoder with the limits given, in bytes.
  public init(
    maxMessageSize: Int = PulsarProtocol.defaultMaxMessageSize,
    maxCommandSize: Int = PulsarProtocol.defaultMaxMessageSize
  ) {
    self.maxMessageSize = maxMessageSize
    self.maxCommandSize = maxCommandSize
  }

  /// A larger frame gets its memory only with its second buffer, so that the caller can stop reading before.
  private static let largestEagerFrame: Int = 32 << 10

  var hasPartialFrame: Bool { partial.readableBytes > 0 }
  /// The size of the frame whose front has arrived, if that is known.
  package var partialFrameSize: Int? { try? frameSize(partial) }
  /// The producer of that frame, if it is a SEND whose command has arrived.
  package var partialFrameProducer: UInt64? {
    guard let size: UInt32 = partial.getInteger(at: partial.readerIndex + 4), size <= 256,
      8 + Int(size) <= partial.readableBytes,
      case .send(let send)? = try? PulsarCommand.decodeCold(partial.subslice(8..<8 + Int(size)))
    else { return nil }
    return send.producerID
  }

  /// Gives back the bytes after the frames that were returned last, to be fed again later.
  package mutating func takeUnread() -> ByteBuffer { exchange(&unread, with: ByteBuffer()) }

  /// Takes what was read.
  public mutating func feed(_ bytes: ByteBuffer) {
    if unread.readableBytes == 0 { unread = bytes } else { unread.writeImmutableBuffer(bytes) }
  }

  /// The next frame as a value, or nil when more has to be read.
  public mutating func next() throws(PulsarWireError) -> PulsarFrame? { try nextFrames(atMost: 1)?.last() }

  /// The next frames, or nil when more has to be read. At the end of a stream an incomplete frame is dropped: its sender
  /// could not have expected an answer.
  public mutating func nextFrames(atMost count: Int = .max) throws(PulsarWireError) -> PulsarFrames? {
    while partial.readableBytes > 0 {
      let missing = (try frameSize(partial) ?? 8) - partial.readableBytes
      if missing <= 0 {
        defer { partial = ByteBuffer() }
        return PulsarFrames(bytes: partial)
      }
      guard let more = unread.readSlice(length: min(missing, unread.readableBytes)), more.readableBytes > 0 else {
        unread = ByteBuffer()
        return nil
      }
      if let size = try frameSize(partial) { partial.reserveCapacity(size) }
      partial.writeImmutableBuffer(more)
    }
    guard unread.readableBytes > 0 else {
      // An idle connection keeps no memory, and its next read may use the same.
      unread = ByteBuffer()
      return nil
    }
    if let frames = try whole(of: &unread, atMost: count) { return frames }
    let size: Int = try frameSize(unread) ?? 8
    if size > Self.largestEagerFrame {
      partial = unread.slice()
    } else {
      partial = ByteBuffer(capacity: size)
      partial.writeImmutableBuffer(unread)
    }
    unread = ByteBuffer()
    return nil
  }

  /// The frame at the front of a buffer, or nil when it is not complete.
  public func decode(buffer: inout ByteBuffer) throws(PulsarWireError) -> PulsarFrame? {
    try whole(of: &buffer, atMost: 1)?.last()
  }

  private func whole(of buffer: inout ByteBuffer, atMost count: Int) throws(PulsarWireError) -> PulsarFrames? {
    var (length, frames) = (0, 0)
    var next = try frameSize(buffer)
    while let size = next, length + size <= buffer.readableBytes, frames < count {
      // A compressed frame is returned alone, so that the caller decides when to expand it.
      let isCompressed: Bool = buffer.getInteger(at: buffer.readerIndex + length + 4, as: UInt32.self) == 0
      if isCompressed, frames > 0 { break }
      length += size
      frames += 1
      if isCompressed { break }
      // A wrong size is reported by the next call, after the frames before it.
      next = try? frameSize(buffer, at: length)
    }
    return frames == 0 ? nil : buffer.readSlice(length: length).map(PulsarFrames.init)
  }

  /// How long a frame is, with its sizes; nil if they are not all there.
  private func frameSize(_ buffer: ByteBuffer, at offset: Int = 0) throws(PulsarWireError) -> Int? {
    let start = buffer.readerIndex + offset
    guard let announced: UInt32 = buffer.getInteger(at: start) else { return nil }
    let total = Int(announced)
    let limit = maxMessageSize + PulsarProtocol.frameOverhead
    guard total <= limit else { throw .frameTooLarge(size: total, limit: limit) }
    guard total >= 4 else { throw .malformedFrame("the frame size of \(total) bytes is too small for a command") }
    guard let commandSize = buffer.getInteger(at: start + 4, as: UInt32.self).map({ Int($0) }) else { return nil }
    guard commandSize <= total - 4 else {
      throw .malformedFrame("the command size of \(commandSize) bytes exceeds the frame size of \(total) bytes")
    }
    guard commandSize <= maxCommandSize else { throw .frameTooLarge(size: commandSize, limit: maxCommandSize) }
    return 4 + total
  }
}
