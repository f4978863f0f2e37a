import Protobuf

/// Reads the entries that follow the first one in a SEND between Meridian regions.
///
/// Three varints precede each: its size, the increase of the entry ID, and the change of the storage time in zigzag form.
package struct RunReader {
  static let maximumRecordBytes: Int = 30

  /// Where the current entry is in the buffer.
  package private(set) var entry: Range<Int>
  package private(set) var entryID: Int64
  package private(set) var storedAtMs: Int64
  private let end: Int

  /// Starts at the first entry. Nil if the command does not describe a run within `payload`.
  package init?(_ command: SendCommand, payload: Range<Int>) {
    guard let origin = command.origin, origin.hasChain, command.firstEntrySize > 0,
      command.firstEntrySize <= payload.count,
      command.firstEntrySize == payload.count || payload.count <= RunFrameBuilder.maximumRunBytes
    else { return nil }
    entry = payload.prefix(Int(command.firstEntrySize))
    entryID = origin.entryID
    storedAtMs = origin.storedAtMs
    end = payload.upperBound
  }

  /// Moves to the next entry; false after the last one.
  package mutating func advance(in bytes: UnsafeRawBufferPointer) throws(PulsarWireError) -> Bool {
    guard entry.upperBound < end else { return false }
    var reader: ProtobufReader = ProtobufReader(UnsafeRawBufferPointer(rebasing: bytes[entry.upperBound..<end]))
    let (size, step, elapsed): (UInt64, Int64, UInt64)
    do { (size, step, elapsed) = try (reader.varint(), reader.int64(), reader.varint()) } catch {
      throw PulsarWireError(error)
    }
    let start: Int = entry.upperBound + reader.position
    guard size <= end - start else { throw .malformedFrame("an entry of \(size) bytes exceeds its run") }
    guard step > 0, entryID <= .max - step else { throw .malformedFrame("the entry IDs of a run do not increase") }
    entry = start..<start + Int(size)
    entryID += step
    storedAtMs &+= Int64(elapsed >> 1) ^ -Int64(elapsed & 1)
    return true
  }
}
