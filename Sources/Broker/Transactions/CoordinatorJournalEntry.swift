import Bytes
import Catalog

/// One entry of a coordinator's log: a version, a kind, and items that each have a length. The ledger adds the checksum.
struct CoordinatorJournalEntry: Equatable, Sendable {
  enum Kind: UInt8, CaseIterable, Sendable {
    /// Without items, it only proves that the writer still has the log.
    case records
    /// A checkpoint is the items of consecutive entries, and counts only if its end was stored.
    case checkpointStart, checkpointPart, checkpointEnd
  }

  private static let version: UInt8 = 1

  var kind: Kind
  var items: [[UInt8]]

  var encoded: ByteBuffer {
    var buffer: ByteBuffer = ByteBuffer(capacity: items.reduce(6) { $0 + 4 + $1.count })
    buffer.writeMultipleIntegers(Self.version, kind.rawValue, UInt32(items.count))
    for item in items {
      buffer.writeInteger(UInt32(item.count))
      buffer.writeBytes(item)
    }
    return buffer
  }
}

extension CoordinatorJournalEntry {
  init(decoding bytes: ByteBuffer) throws(BrokerError) {
    var rest: ByteBuffer = bytes
    let damaged: BrokerError = BrokerError(.persistence, "an entry is damaged, or was written by a later release")
    guard rest.readInteger(as: UInt8.self) == Self.version,
      let kind = rest.readInteger(as: UInt8.self).flatMap(Kind.init), let count = rest.readInteger(as: UInt32.self)
    else { throw damaged }
    self.init(kind: kind, items: [])
    for _ in 0..<count {
      guard let length = rest.readInteger(as: UInt32.self), let item = rest.readBytes(length: Int(length)) else {
        throw damaged
      }
      items.append(item)
    }
    guard rest.readableBytes == 0 else { throw damaged }
  }
}

/// What a coordinator's log holds: the last complete checkpoint, and the records after it.
struct CoordinatorHistory: Equatable, Sendable {
  private(set) var checkpoint: [[UInt8]]?
  private(set) var records: [[UInt8]] = []
  private var unfinished: [[UInt8]]?

  /// Returns whether the entry completes a checkpoint.
  @discardableResult
  mutating func add(_ entry: CoordinatorJournalEntry) -> Bool {
    switch entry.kind {
    case .records:
      unfinished = nil
      records += entry.items
    case .checkpointStart: unfinished = []
    case .checkpointPart: unfinished?.append(contentsOf: entry.items)
    case .checkpointEnd:
      // Trimming can leave the end of an earlier checkpoint without its start.
      guard let whole = unfinished.take() else { return false }
      (checkpoint, records) = (whole, [])
      return true
    }
    return false
  }
}
