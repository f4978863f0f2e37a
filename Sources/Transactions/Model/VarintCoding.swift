import LogModel
import PulsarWire

/// Writes the fields of a transaction's records, and of a topic's snapshot of them, one after the other.
package struct VarintWriter {
  package private(set) var bytes: [UInt8] = []

  package init() {}

  package mutating func unsigned(_ number: UInt64) {
    var rest: UInt64 = number
    while rest >= 0x80 {
      bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    bytes.append(UInt8(rest))
  }

  package mutating func signed(_ number: Int64) { unsigned(UInt64(bitPattern: number << 1 ^ number >> 63)) }
  package mutating func count(_ number: Int) { unsigned(UInt64(number)) }
  package mutating func flag(_ isSet: Bool) { bytes.append(isSet ? 1 : 0) }

  package mutating func blob(_ blob: some Collection<UInt8>) {
    count(blob.count)
    bytes.append(contentsOf: blob)
  }

  package mutating func text(_ text: String) { blob(text.utf8) }

  package mutating func position(_ position: Position) {
    signed(position.ledgerID)
    signed(position.entryID)
  }

  package mutating func id(_ id: TransactionID) {
    unsigned(id.coordinator)
    unsigned(id.number)
  }

  package mutating func outcome(_ outcome: TransactionOutcome) {
    switch outcome {
    case .committed: count(0)
    case .aborted: count(1)
    case .void: count(2)
    }
  }
}

/// Reads what a ``VarintWriter`` wrote.
package struct VarintReader {
  /// The bytes are truncated, or a value is out of range.
  package struct Damaged: Error {
    package init() {}
  }

  private var rest: ArraySlice<UInt8>

  package init(_ bytes: [UInt8]) { rest = bytes[...] }

  package func requireEnd() throws(Damaged) { try require(rest.isEmpty) }

  package func require(_ condition: Bool) throws(Damaged) { if !condition { throw Damaged() } }

  package mutating func unsigned() throws(Damaged) -> UInt64 {
    var (number, shift): (UInt64, UInt64) = (0, 0)
    while let byte: UInt8 = rest.popFirst(), shift < 63 || byte <= 1 {
      number |= UInt64(byte & 0x7f) << shift
      if byte < 0x80 { return number }
      shift += 7
    }
    throw Damaged()
  }

  package mutating func signed() throws(Damaged) -> Int64 {
    let number: UInt64 = try unsigned()
    return Int64(number >> 1) ^ -Int64(number & 1)
  }

  /// Small enough that sums of counts cannot overflow.
  package mutating func count() throws(Damaged) -> Int {
    let number: UInt64 = try unsigned()
    try require(number < 1 << 48)
    return Int(number)
  }

  /// Milliseconds since 1970, small enough for sums and differences.
  package mutating func time() throws(Damaged) -> Int64 {
    let number: Int64 = try signed()
    try require(number.magnitude < 1 << 61)
    return number
  }

  package mutating func flag() throws(Damaged) -> Bool {
    guard let byte: UInt8 = rest.popFirst(), byte <= 1 else { throw Damaged() }
    return byte == 1
  }

  package mutating func blob() throws(Damaged) -> [UInt8] {
    let length: Int = try count()
    try require(length <= rest.count)
    defer { rest = rest.dropFirst(length) }
    return Array(rest.prefix(length))
  }

  package mutating func text() throws(Damaged) -> String { String(decoding: try blob(), as: UTF8.self) }

  package mutating func position() throws(Damaged) -> Position {
    Position(ledgerID: try signed(), entryID: try signed())
  }

  package mutating func id() throws(Damaged) -> TransactionID {
    TransactionID(coordinator: try unsigned(), number: try unsigned())
  }

  package mutating func outcome() throws(Damaged) -> TransactionOutcome {
    switch try count() {
    case 0: return .committed
    case 1: return .aborted
    case 2: return .void
    default: throw Damaged()
    }
  }
}
