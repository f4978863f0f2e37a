import Bytes
import EventLoops
import Glibc

/// Bytes that wait for the wire, in order, and the promises of those who wrote them.
///
/// Completing a promise may lead back to the owner of the queue, so that never happens in here.
struct WriteQueue {
  private struct Entry {
    var bytes: ByteBuffer
    var promise: EventLoopPromise<Void>?
    /// Counts the bytes against a budget, for as long as it lives.
    var owner: AnyObject?
  }

  /// As many pieces as the system takes in one call.
  private static let mostPieces = 1024

  private var entries: ContiguousArray<Entry> = []
  /// The first entry that is not sent.
  private var head = 0
  /// Behind the last entry that may be sent.
  private var mark = 0
  /// All bytes that wait.
  private(set) var byteCount = 0
  /// Those of them that have an owner.
  private(set) var ownedBytes: Int = 0

  /// Whether something may be sent.
  var hasFlushed: Bool { head < mark }

  mutating func append(_ bytes: ByteBuffer, _ promise: EventLoopPromise<Void>?, owner: AnyObject? = nil) {
    byteCount += bytes.readableBytes
    if owner != nil { ownedBytes += bytes.readableBytes }
    entries.append(Entry(bytes: bytes, promise: promise, owner: owner))
  }

  /// Lets everything go that waits.
  mutating func markFlush() { mark = entries.count }

  /// Calls `body` with what may be sent now. There are no pieces if only writes of 0 bytes wait.
  func withPieces(_ body: (UnsafeBufferPointer<iovec>) -> WireResult) -> WireResult {
    let count = min(mark - head, Self.mostPieces)
    return withUnsafeTemporaryAllocation(of: iovec.self, capacity: count) { pieces in
      var filled = 0
      for index in head..<head + count {
        entries[index].bytes.withUnsafeReadableBytes { bytes in
          guard bytes.count > 0 else { return }
          // The queue holds the buffer, whose memory does not move.
          pieces.initializeElement(
            at: filled, to: iovec(iov_base: UnsafeMutableRawPointer(mutating: bytes.baseAddress), iov_len: bytes.count))
          filled += 1
        }
      }
      return filled == 0 ? .bytes(0) : body(UnsafeBufferPointer(rebasing: pieces[..<filled]))
    }
  }

  /// Takes off the next write that may be sent, or its beginning if it is longer than `limit`; the promise goes with the end.
  mutating func take(upTo limit: Int) -> (bytes: ByteBuffer, promise: EventLoopPromise<Void>?)? {
    guard hasFlushed else { return nil }
    if let part = entries[head].bytes.readableBytes > limit ? entries[head].bytes.readSlice(length: limit) : nil {
      countOff(limit)
      return (part, nil)
    }
    let entry = entries[head]
    countOff(entry.bytes.readableBytes)
    removeFirst()
    return (entry.bytes, entry.promise)
  }

  /// Takes off what was sent, up to the next write that has a promise; call it until it answers nil.
  mutating func takeSent(_ count: inout Int) -> EventLoopPromise<Void>? {
    while head < mark {
      let length = entries[head].bytes.readableBytes
      guard length <= count else {
        entries[head].bytes.moveReaderIndex(forwardBy: count)
        countOff(count)
        count = 0
        return nil
      }
      count -= length
      countOff(length)
      let promise = entries[head].promise
      removeFirst()
      if let promise { return promise }
    }
    return nil
  }

  /// So many bytes of the first entry have left.
  private mutating func countOff(_ bytes: Int) {
    byteCount -= bytes
    if entries[head].owner != nil { ownedBytes -= bytes }
  }

  private mutating func removeFirst() {
    entries[head] = Entry(bytes: ByteBuffer(), promise: nil)
    head += 1
    guard head == entries.count || (head >= 1024 && 2 * head >= entries.count) else { return }
    if head < entries.count {
      entries.removeFirst(head)
    } else if entries.capacity > 64 {
      entries = []
    } else {
      entries.removeAll(keepingCapacity: true)
    }
    mark -= head
    head = 0
  }

  /// Empties the queue and answers the promises, in order.
  mutating func removeAll() -> [EventLoopPromise<Void>] {
    let promises = entries[head...].compactMap(\.promise)
    self = WriteQueue()
    return promises
  }
}
