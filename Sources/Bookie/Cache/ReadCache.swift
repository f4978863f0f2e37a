import Bytes
import EventLoops
import Queues

/// Entries that were read from entry logs, with those behind them. Bounded in bytes; the oldest block goes first. Any thread.
final class ReadCache: Sendable {
  /// Consecutive records of one ledger.
  private struct Block {
    /// The first and the last of `entryIDs`: a search touches nothing else.
    var first: Int64
    var last: Int64
    var entryIDs: [Int64]
    var entries: BufferList<ByteBuffer>
    var byteCount: Int
  }

  private struct State {
    var blocks: [Int64: Deque<Block>] = [:]
    /// The ledger of each block, oldest first.
    var order: Deque<Int64> = []
    var byteCount = 0
  }

  private let capacity: Int
  private let state = NIOLockedValueBox(State())

  init(capacity: Int) {
    self.capacity = capacity
  }

  var byteCount: Int { state.withLockedValue { $0.byteCount } }

  func entry(ledgerID: Int64, entryID: Int64) -> ByteBuffer? {
    find(ledgerID, entryID).map { $0.block.entries[$0.index] }
  }

  /// Takes the entries that a batch read wants next, as far as they were read together.
  func fill(_ batch: inout BatchFilling, before end: Int64) {
    guard let (block, start) = find(batch.ledgerID, batch.next) else { return }
    let (ids, entries) = (block.entryIDs, block.entries)
    batch.expect(entries.count - start)
    for index in start..<entries.count {
      guard ids[index] < end, batch.take(ids[index], at: index, of: entries) else { return }
    }
  }

  private func find(_ ledgerID: Int64, _ entryID: Int64) -> (block: Block, index: Int)? {
    state.withLockedValue { state in
      guard let blocks = state.blocks[ledgerID] else { return nil }
      for place in blocks.indices.reversed() where entryID <= blocks[place].last && blocks[place].first <= entryID {
        if let index = Self.index(of: entryID, in: blocks[place].entryIDs) { return (blocks[place], index) }
      }
      return nil
    }
  }

  /// Keeps entries, which are in order.
  func insert(ledgerID: Int64, entryIDs: [Int64], entries: BufferList<ByteBuffer>) {
    let byteCount = 64 + entries.byteCount + 32 * entries.count
    guard byteCount <= capacity, let first = entryIDs.first, let last = entryIDs.last else { return }
    state.withLockedValue { state in
      state.blocks[ledgerID, default: []].append(
        Block(first: first, last: last, entryIDs: entryIDs, entries: entries, byteCount: byteCount))
      state.order.append(ledgerID)
      state.byteCount += byteCount
      while state.byteCount > capacity, let oldest = state.order.popFirst() {
        state.byteCount -= state.blocks[oldest]?.popFirst()?.byteCount ?? 0
        if state.blocks[oldest]?.isEmpty == true { state.blocks[oldest] = nil }
      }
    }
  }

  /// Forgets the blocks that end among entries that a reader has got. It does not come back to them, and their memory serves
  /// the next block while the processor still has it at hand.
  func passed(_ entryIDs: Range<Int64>, of ledgerID: Int64) {
    state.withLockedValue { state in
      while let place = state.blocks[ledgerID]?.lastIndex(where: { entryIDs.contains($0.last) }) {
        state.byteCount -= state.blocks[ledgerID]?.remove(at: place).byteCount ?? 0
        if state.blocks[ledgerID]?.isEmpty == true { state.blocks[ledgerID] = nil }
        if let turn = state.order.lastIndex(of: ledgerID) { state.order.remove(at: turn) }
      }
    }
  }

  /// Forgets a ledger: it was deleted, or entries of it were replaced.
  func remove(ledgerID: Int64) {
    state.withLockedValue { state in
      guard let blocks = state.blocks.removeValue(forKey: ledgerID) else { return }
      for block in blocks { state.byteCount -= block.byteCount }
      state.order = state.order.filter { $0 != ledgerID }
    }
  }

  private static func index(of entryID: Int64, in ids: [Int64]) -> Int? {
    var low = 0
    var high = ids.count
    while low < high {
      let middle = (low + high) / 2
      if ids[middle] < entryID { low = middle + 1 } else { high = middle }
    }
    return low < ids.count && ids[low] == entryID ? low : nil
  }
}
