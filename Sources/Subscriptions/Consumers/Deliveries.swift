import Bytes
import TopicLog

/// What one round of dispatch has for one consumer.
package struct Deliveries: Sendable {
  package var entries = BufferList<Delivery>()
  /// Of batches that are partly acknowledged: the bits of the messages that remain, as in `MESSAGE.ack_set`.
  package var ackSets: [Position: [Int64]] = [:]
  /// The large ones among `entries`, in the same order. They count against the memory for reads by themselves.
  package var shared: [SharedEntry] = []
  /// Messages in all entries.
  private(set) var messages = 0
  /// The producers' bytes in all entries.
  package private(set) var bytes = 0
  /// How many entries are chunks of larger messages.
  private(set) var chunks = 0

  var isEmpty: Bool { entries.isEmpty }

  /// The bytes that the holder of the batch must count against the budget.
  package var unsharedBytes: Int { max(0, shared.reduce(bytes) { $0 - $1.entry.payload.readableBytes }) }

  mutating func append(_ large: SharedEntry, _ facts: EntryFacts, messages: Int, redeliveryCount: UInt32 = 0) {
    shared.append(large)
    append(0, of: [large.entry], facts, messages: messages, redeliveryCount: redeliveryCount)
  }

  /// Adds an entry that was read.
  @inline(__always)
  mutating func append(
    _ index: Int, of read: LogEntries, _ facts: EntryFacts, messages: Int, redeliveryCount: UInt32 = 0
  ) {
    let position = read.label(at: index).position
    entries.append((position, facts.brokerMetadataLength, messages, redeliveryCount), bytesAt: index, of: read)
    self.messages += messages
    bytes += read.size(at: index) - facts.brokerMetadataLength
    if facts.isChunk { chunks += 1 }
  }
}

/// One entry on its way to one consumer.
package struct Delivery: LabelledBuffer {
  /// - `brokerMetadataLength`: the bytes at the front that are the broker's. A session skips them for clients that did not
  ///   ask for them.
  /// - `messages`: what it costs in permits.
  /// - `redeliveryCount`: how many times it was handed out before because a consumer asked for it again.
  package typealias Label = (position: Position, brokerMetadataLength: Int, messages: Int, redeliveryCount: UInt32)

  package let label: Label
  /// The entry as stored: broker entry metadata (if the entry has it), checksum, metadata, payload. Not copied.
  package let buffer: ByteBuffer

  package init(label: Label, buffer: ByteBuffer) { (self.label, self.buffer) = (label, buffer) }
}
