import Bytes
import PulsarWire

/// A batch from which compaction removed messages.
package enum CompactedBatch {
  /// The remaining messages as set bits, in the form of an `ack_set`; nil if the entry does not list them.
  package static func remainingBits(of entry: ByteBuffer, messages: Int) -> [Int64]? {
    // A producer can send the list too, and the bits take memory in proportion to the highest index.
    guard messages > 1, messages <= Batch.maxMessages, let header: EntryHeader = try? EntryHeader.parse(entry) else {
      return nil
    }
    let indexes: [UInt64] = MetadataField.compactedBatchIndexes.values(in: header.metadata)
    guard let last: UInt64 = indexes.max(), last < messages else { return nil }
    var bits: [Int64] = Array(repeating: 0, count: Int(last) / 64 + 1)
    for index in indexes { bits[Int(index) / 64] |= 1 << Int64(index % 64) }
    return bits
  }

  /// The same for an entry of the log, where a refill stores such batches. A producer's own list is ignored.
  package static func checkedBits(of entry: ByteBuffer, messages: Int) -> [Int64]? {
    guard let bits: [Int64] = remainingBits(of: entry, messages: messages),
      case .batch(let batch) = EntryContents(entry)
    else { return nil }
    let isTrue: Bool = batch.messages.enumerated().allSatisfy { index, message in
      message.isCompactedOut != (index / 64 < bits.count && bits[index / 64] & (1 << Int64(index % 64)) != 0)
    }
    return isTrue ? bits : nil
  }
}
