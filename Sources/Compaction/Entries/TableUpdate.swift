import Bytes
import PulsarWire

/// What one message does to a table.
package struct TableUpdate {
  package let key: ByteBuffer
  /// The stored bytes of the message, or of its last chunk; nil for a deletion.
  package let value: ByteBuffer?

  /// The updates of a stored entry in order; nil if its keys cannot be read.
  package static func all(in header: EntryHeader) -> [TableUpdate]? {
    switch EntryContents(header.entry) {
    case .opaque: return nil
    case .single(let key?, let isTombstone, _):
      return [TableUpdate(key: key, value: isTombstone ? nil : header.payload)]
    case .chunk(let key?, _, isLast: true): return [TableUpdate(key: key, value: header.payload)]
    case .marker, .single, .chunk: return []
    case .batch(let batch):
      return batch.messages.compactMap { message in
        guard let key: Range<Int> = message.key, !message.isCompactedOut else { return nil }
        return TableUpdate(
          key: batch.payload.subslice(key), value: message.isTombstone ? nil : batch.payload.subslice(message.bytes))
      }
    }
  }
}
