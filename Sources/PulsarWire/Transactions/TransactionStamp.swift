import Protobuf

/// What a stored entry says about its transaction. Reading it allocates nothing.
package struct TransactionStamp {
  package private(set) var id: TransactionID = TransactionID(coordinator: 0, number: 0)
  package private(set) var isVoid: Bool = false
  /// Whether it is a begin, an intent or a marker.
  package private(set) var isRecord: Bool = false

  /// Nil for an entry that belongs to no transaction, or that is malformed.
  package init?(_ entry: UnsafeRawBufferPointer) {
    do {
      let layout: EntryLayout = try EntryLayout(entry)
      guard layout.producerBytesOffset > 0 else { return nil }
      var reader: ProtobufReader = .init(UnsafeRawBufferPointer(rebasing: entry[6..<layout.producerBytesOffset]))
      var hasID: Bool = false
      while let tag = try reader.tag() {
        switch tag {
        case 8048: id.coordinator = try reader.varint()
        case 8056: (id.number, hasID) = (try reader.varint(), true)
        case 8064: isVoid = try reader.bool()
        default: try reader.skip(tag)
        }
      }
      guard hasID else { return nil }
      isRecord = try layout.facts(of: entry).markerType != nil
    } catch { return nil }
  }
}
