import BookieWire
import Bytes

/// The answer to a batch read while it is put together: the entries asked for, in order, as far as the limits allow.
struct BatchFilling {
  let ledgerID: Int64
  /// The entry that is wanted next.
  private(set) var next: Int64
  private(set) var entries = BufferList<ByteBuffer>()
  private(set) var bytes: Int64 = 0
  private(set) var isFull = false
  private let maxSize: Int64
  private let maxCount: Int
  private let stride: Int64

  init(_ read: BatchReadRequest, limit: Int) {
    ledgerID = read.ledgerID
    next = read.startEntryID
    stride = Int64(read.flags.stride)
    maxSize = read.maxSize <= 0 ? Int64(limit) : min(read.maxSize, Int64(limit))
    maxCount = read.maxCount <= 0 ? .max : Int(read.maxCount)
  }

  /// Makes room for the first entries, of which so many are at hand.
  mutating func expect(_ count: Int) { if entries.isEmpty { entries.reserveCapacity(min(count, maxCount)) } }

  /// Takes the entry if it is the next one and fits; the first one always fits. Returns whether more is wanted from there.
  @discardableResult @inline(__always)
  mutating func take(_ entryID: Int64, _ entry: @autoclosure () -> ByteBuffer) -> Bool {
    guard entryID == next, !isFull else { return entryID < next && !isFull }
    let entry = entry()
    return take(size: entry.readableBytes) { $0.append(entry) }
  }

  /// The same for an entry of a list.
  @inline(__always)
  mutating func take(_ entryID: Int64, at index: Int, of list: BufferList<ByteBuffer>) -> Bool {
    guard entryID == next, !isFull else { return entryID < next && !isFull }
    return take(size: list.size(at: index)) { $0.append((), bytesAt: index, of: list) }
  }

  @inline(__always)
  private mutating func take(size: Int, _ append: (inout BufferList<ByteBuffer>) -> Void) -> Bool {
    let total = bytes + Int64(size)
    // As BookKeeper counts: 36 bytes for the answer, and 4 for each entry.
    isFull = !entries.isEmpty && 36 + 4 * Int64(entries.count + 1) + total > maxSize
    guard !isFull else { return false }
    bytes = total
    append(&entries)
    isFull = entries.count == maxCount || next > .max - stride
    next &+= stride
    return !isFull
  }
}
