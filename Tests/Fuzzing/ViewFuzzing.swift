import Bytes
import PulsarWire
import TopicLog
@testable import Compaction

/// Compacted views, and the entries that compaction rewrites.
enum ViewFuzzing {
  /// The first byte chooses a view's stored state, a block of its ledgers, or an entry.
  static func view(_ bytes: [UInt8]) throws {
    let rest = Array(bytes.dropFirst())
    switch (bytes.first ?? 0) % 3 {
    case 0: try state(rest)
    case 1: try block(ByteBuffer(bytes: rest))
    default: try entry(ByteBuffer(bytes: rest))
    }
  }

  private static func state(_ bytes: [UInt8]) throws {
    var state = try CompactionState(attachment: bytes)
    precondition((try? CompactionState(attachment: state.encoded)) == state, "it is not read back")
    precondition(state.view.entries >= 0 && state.view.size >= 0, "a view has a negative size")
    // The next compaction computes with every stored number.
    let nowMs: Int64 = 1_800_000_000_000
    state.request(through: state.view.horizon.successor, nowMs: nowMs)
    guard let run = state.run else { preconditionFailure("no run has begun") }
    _ = state.tombstones.begin(through: run.target, mayExpire: true, retentionMs: 1000, nowMs: nowMs)
    var view = run.draft?.view ?? run.base
    view.horizon = run.target
    state.advance(to: .init(view: view, rewrittenThrough: run.target), removedMessages: 1 << 32, nowMs: nowMs)
    precondition(state.run == nil && state.view.entries >= 0 && state.view.size >= 0, "the run does not end")
  }

  private static func block(_ bytes: ByteBuffer) throws {
    var entries: LogEntries = []
    try CompactedBlock.decode(bytes, into: &entries)
    let blocks = CompactedBlock.encode(entries)
    var written = ByteBuffer()
    for index in 0..<blocks.count { written.writeImmutableBuffer(blocks.body(at: index)) }
    precondition(written == bytes, "it is not written back")
  }

  /// Entries need no checksum, so the fuzzer reaches their batches.
  private static func entry(_ bytes: ByteBuffer) throws {
    let entry = LogEntry(position: Position(ledgerID: 1, entryID: 0), payload: bytes, cumulativeLength: 0)
    let before = keyedMessages(of: entry)
    guard let updates = TableUpdate.all(in: try EntryHeader.parse(bytes)) else { throw Refusal() }
    precondition(updates.map(\.key) == before.filter(\.isComplete).map(\.key), "verify and compaction see other keys")
    guard case .batch(let batch) = EntryContents(bytes), let removed = before.first?.index else { return }
    _ = CompactedBatch.checkedBits(of: bytes, messages: batch.messages.count)
    guard let rewritten = try entry.removingMessages(.eventTime, where: { $0.index == removed }) else {
      return precondition(before.count == 1, "other messages are lost")
    }
    guard let header = try? EntryHeader.parse(rewritten.payload), (try? header.verifyChecksum()) != nil,
      let kept = TableUpdate.all(in: header)
    else { preconditionFailure("a rewritten batch cannot be read") }
    precondition(kept.elementsEqual(updates.dropFirst()) { $0.key == $1.key && $0.value == $1.value }, "values change")
    precondition(keyedMessages(of: rewritten).map(\.index) == before.dropFirst().map(\.index), "message IDs change")
  }

  private static func keyedMessages(of entry: LogEntry) -> [KeyedMessage] {
    var messages: [KeyedMessage] = []
    EntryContents(entry.payload).forEachKeyedMessage(Precedence(entry, .eventTime)) { messages.append($0) }
    return messages
  }
}
