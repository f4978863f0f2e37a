import Bytes

/// One entry read from a topic's log.
public struct LogEntry: Sendable {
  /// Where the entry is.
  public var position: Position
  /// The entry as it was appended: header and body in one buffer.
  public var payload: ByteBuffer
  /// Bytes of payload in the entry's ledger up to and including this entry.
  public var cumulativeLength: Int64

  /// Creates an entry.
  @inlinable
  public init(position: Position, payload: ByteBuffer, cumulativeLength: Int64) {
    self.position = position
    self.payload = payload
    self.cumulativeLength = cumulativeLength
  }
}

extension LogEntry: LabelledBuffer {
  /// Everything but the payload.
  public typealias Label = (position: Position, cumulativeLength: Int64)

  /// The entry of these parts.
  @inlinable
  public init(label: Label, buffer: ByteBuffer) {
    self.init(position: label.position, payload: buffer, cumulativeLength: label.cumulativeLength)
  }

  /// Everything but the payload.
  @inlinable public var label: Label { (position, cumulativeLength) }
  /// The payload.
  @inlinable public var buffer: ByteBuffer { payload }
}

/// Entries that were read together.
public typealias LogEntries = BufferList<LogEntry>
