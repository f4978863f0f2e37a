import Bytes
import FoundationEssentials
import LogModel

/// The keys whose digests start with `index`, taken as `bits` bits.
struct TableShard: Codable, Sendable {
  static let maximumBits: Int = 16

  var bits: Int = 0
  var index: UInt64 = 0

  var quarters: [TableShard] { (0..<4).map { TableShard(bits: bits + 2, index: index << 2 | $0) } }

  func contains(_ key: UInt64) -> Bool { key >> (64 - bits) == index }
}

/// The digests of one message that a `readCompacted` consumer receives.
struct TableRow: Equatable, Sendable {
  static let encodedSize: Int = 58

  var key: UInt64
  /// 0 for a deletion.
  var value: UInt64
  /// The origin's window in the request. -1 if not every region need have the message, which excludes its key.
  var window: Int16
  var place: EntryPlace

  /// In Base64: the fields of each row as big-endian numbers.
  static func encode(_ rows: [TableRow]) -> String {
    var bytes: ByteBuffer = ByteBuffer(capacity: rows.count * encodedSize)
    for row in rows {
      bytes.writeInteger(row.key)
      bytes.writeInteger(row.value)
      bytes.writeInteger(row.window)
      for position in [row.place.position, row.place.local] {
        bytes.writeInteger(position.ledgerID)
        bytes.writeInteger(position.entryID)
      }
      bytes.writeInteger(row.place.storedAtMs)
    }
    return Data(bytes.readableBytesView).base64EncodedString()
  }

  /// Nil if the text is malformed, or refers to a window that does not exist.
  static func decode(_ text: String, windows: Int) -> [TableRow]? {
    guard let data = Data(base64Encoded: text) else { return nil }
    var (bytes, rows): (ByteBuffer, [TableRow]) = (ByteBuffer(bytes: Array(data)), [])
    func position() -> Position? {
      guard let ledger: Int64 = bytes.readInteger(), let entry: Int64 = bytes.readInteger() else { return nil }
      return Position(ledgerID: ledger, entryID: entry)
    }
    while bytes.readableBytes > 0 {
      guard let key: UInt64 = bytes.readInteger(), let value: UInt64 = bytes.readInteger(),
        let window: Int16 = bytes.readInteger(), (-1..<windows).contains(Int(window)), let origin = position(),
        let local = position(), let storedAtMs: Int64 = bytes.readInteger()
      else { return nil }
      let place: EntryPlace = EntryPlace(position: origin, local: local, storedAtMs: storedAtMs)
      rows.append(TableRow(key: key, value: value, window: window, place: place))
    }
    return rows
  }
}
