import Protobuf

/// What replication needs to know about a stored entry. Unlike ``EntryHeader``, it holds only numbers.
package struct EntrySummary {
  let layout: EntryLayout
  package private(set) var storedAtMs: Int64 = 0
  package private(set) var localMessages: UInt64 = 0
  package private(set) var localBytes: UInt64 = 0
  package private(set) var localEpoch: UInt32 = 0
  /// Whether the entry is a message or a record of a transaction.
  package private(set) var isTransactional: Bool = false
  package private(set) var isRestored: Bool = false
  fileprivate var fillsHole: Bool = false
  private var stamp: MessageFacts.Place = MessageFacts.Place()

  /// Nil for an entry that is malformed or unusual. ``EntryHeader`` reads those, or says what is wrong.
  package init?(_ entry: UnsafeRawBufferPointer) {
    do {
      layout = try EntryLayout(entry)
      guard layout.producerBytesOffset > 0 else { return nil }
      var reader: ProtobufReader = .init(UnsafeRawBufferPointer(rebasing: entry[6..<layout.producerBytesOffset]))
      while let tag = try reader.tag() {
        switch tag {
        case 8: storedAtMs = try reader.int64()
        case 8000: localMessages = try reader.varint()
        case 8008: localBytes = try reader.varint()
        case 8018:
          guard !hasOrigin else { return nil }
          stamp = MessageFacts.Place(try reader.range())
        case 8032: localEpoch = try reader.uint32()
        case 8056:
          isTransactional = true
          try reader.skip(tag)
        case 8120: fillsHole = try reader.bool()
        case 8128: isRestored = try reader.bool()
        default: try reader.skip(tag)
        }
      }
    } catch { return nil }
  }

  /// Whether the entry came from another region.
  package var hasOrigin: Bool { stamp.end != 0 }

  /// Nil if the entry has no readable stamp.
  package func origin(in entry: UnsafeRawBufferPointer) -> OriginStamp? {
    guard let range = stamp.range else { return nil }
    var reader: ProtobufReader = .init(
      UnsafeRawBufferPointer(rebasing: entry[6 + range.lowerBound..<6 + range.upperBound]))
    return try? OriginStamp.decode(&reader)
  }
}

/// A stored entry that is addressed to every region, and that can be sent without removing any of its metadata.
package struct OrdinaryEntry {
  /// Borrowed from the caller.
  let bytes: UnsafeRawBufferPointer
  let layout: EntryLayout
  /// The offset of its eight-byte schema version in the metadata; 0 if it has none.
  let schemaVersionOffset: Int
  let isReplicated: Bool
  /// Whether the payload is compressed or encrypted.
  package let isOpaque: Bool
  package let messages: Int

  package init?(_ entry: UnsafeRawBufferPointer, _ summary: EntrySummary) {
    var facts: MessageFacts = MessageFacts()
    var reader: ProtobufReader = .init(UnsafeRawBufferPointer(rebasing: entry[summary.layout.metadata]))
    do { try facts.read(&reader) } catch { return nil }
    let version: Range<Int> = facts.schemaVersionPlace.range ?? 0..<0
    guard !summary.isTransactional, !summary.fillsHole, !facts.hasReplicateTo, !facts.hasTransaction,
      facts.markerType == nil,
      facts.isReplicated == summary.hasOrigin, version.isEmpty || version.count == 8
    else { return nil }
    bytes = entry
    layout = summary.layout
    schemaVersionOffset = version.isEmpty ? 0 : version.lowerBound
    isReplicated = facts.isReplicated
    isOpaque = facts.isOpaque
    messages = facts.messageCount(inBytes: entry.count - layout.producerBytesOffset)
  }

  /// The size as its producer sent it.
  package var size: Int { bytes.count - layout.producerBytesOffset }

  var schemaVersion: UInt64? {
    schemaVersionOffset == 0 ? nil : bytes.integer(at: layout.metadata.lowerBound + schemaVersionOffset)
  }
}
