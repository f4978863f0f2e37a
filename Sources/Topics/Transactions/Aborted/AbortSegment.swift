import Checksums
import PulsarWire
import Transactions

/// Consecutive IDs of one coordinator of one region.
struct AbortRange: Hashable, Sendable {
  var first: TransactionID
  var last: UInt64
}

/// An immutable set of aborted transactions, at about 3 bytes for each range of IDs.
struct AbortSegment: Hashable, Sendable {
  /// The ranges of one coordinator of one region.
  struct Lane: Hashable, Sendable {
    let first: TransactionID
    fileprivate(set) var last: TransactionID
    fileprivate var blocks: [Block] = []

    /// - Parameter number: of an ID from ``first`` to ``last``.
    func contains(_ number: UInt64) -> Bool {
      var isFound: Bool = false
      blocks[blocks.firstIndex(sortedWhere: { $0.first > number }) - 1].walk { first, last in
        isFound = first <= number && number <= last
        return last < number
      }
      return isFound
    }
  }

  /// Few enough ranges to be searched one by one.
  fileprivate struct Block: Hashable, Sendable {
    static let capacity: Int = 64

    let first: UInt64
    /// For each range, twice its distance from the one before, plus 1 if a length follows.
    let bytes: [UInt8]

    init(first: UInt64, bytes: [UInt8]) { (self.first, self.bytes) = (first, bytes) }

    init(_ ranges: ArraySlice<AbortRange>) {
      first = ranges[ranges.startIndex].first.number
      var (writer, previous): (VarintWriter, UInt64) = (VarintWriter(), first)
      for range in ranges {
        let length: UInt64 = range.last - range.first.number
        writer.unsigned((range.first.number - previous) << 1 | min(length, 1))
        if length > 0 { writer.unsigned(length) }
        previous = range.last
      }
      // Without the spare capacity.
      bytes = writer.bytes.map { $0 }
    }

    /// Visits the ranges for as long as `visit` returns true.
    func walk(_ visit: (_ first: UInt64, _ last: UInt64) -> Bool) {
      var (index, last): (Int, UInt64) = (0, first)
      func next() -> UInt64 {
        var (number, shift): (UInt64, UInt64) = (0, 0)
        while index < bytes.count {
          number |= UInt64(bytes[index] & 0x7f) << shift
          (index, shift) = (index + 1, shift + 7)
          if bytes[index - 1] < 0x80 { break }
        }
        return number
      }
      while index < bytes.count {
        let head: UInt64 = next()
        let start: UInt64 = last &+ (head >> 1)
        last = head & 1 == 0 ? start : start &+ next()
        guard visit(start, last) else { return }
      }
    }
  }

  /// A segment's number is above those of the segments that it replaces. The token keeps two owners of a topic apart.
  struct Name: Hashable, Sendable {
    var number: UInt64
    var token: UInt64
  }

  /// So many ranges always fit in a record of the metadata store.
  static let maximumRanges: Int = 32_768
  private static let version: Int = 1

  let name: Name
  /// The last ledger with a message of any of them.
  let lastLedger: Int64
  private(set) var lanes: [Lane] = []
  private(set) var rangeCount: Int = 0
  private(set) var count: Int = 0
  /// At least what its ranges take in the store.
  private(set) var bytes: Int = 0

  /// - Parameter ranges: in any order. They may overlap.
  init(_ name: Name, _ ranges: [AbortRange], lastLedger: Int64) {
    (self.name, self.lastLedger) = (name, lastLedger)
    var lane: [AbortRange] = []
    for range in ranges.sorted(by: { $0.first < $1.first }) {
      if let previous: AbortRange = lane.last, previous.first.issuer != range.first.issuer {
        add(exchange(&lane, with: []))
      }
      if let previous: AbortRange = lane.last, range.first.number - min(range.first.number, previous.last) <= 1 {
        lane[lane.count - 1].last = max(previous.last, range.last)
      } else {
        lane.append(range)
      }
    }
    add(lane)
  }

  private mutating func add(_ ranges: [AbortRange]) {
    guard let first: TransactionID = ranges.first?.first, let last: UInt64 = ranges.last?.last else { return }
    let blocks: [Block] = stride(from: 0, to: ranges.count, by: Block.capacity).map {
      Block(ranges[$0..<min(ranges.count, $0 + Block.capacity)])
    }
    lanes.append(Lane(first: first, last: TransactionID(coordinator: first.coordinator, number: last), blocks: blocks))
    rangeCount += ranges.count
    count = ranges.reduce(count) { $0 &+ Int($1.last - $1.first.number) &+ 1 }
    bytes = blocks.reduce(bytes) { $0 + 22 + $1.bytes.count }
  }

  var ranges: [AbortRange] {
    var ranges: [AbortRange] = []
    for lane in lanes { for block in lane.blocks { Self.append(block, of: lane.first.coordinator, to: &ranges) } }
    return ranges
  }

  func removing(_ ids: [TransactionID]) -> AbortSegment {
    var rest: [AbortRange] = ranges
    for id in ids {
      guard
        let index = rest.firstIndex(where: {
          $0.first.coordinator == id.coordinator && $0.first <= id && id.number <= $0.last
        })
      else { continue }
      let range: AbortRange = rest.remove(at: index)
      if range.first < id { rest.append(AbortRange(first: range.first, last: id.number - 1)) }
      if id.number < range.last {
        rest.append(
          AbortRange(first: TransactionID(coordinator: id.coordinator, number: id.number + 1), last: range.last))
      }
    }
    return AbortSegment(name, rest, lastLedger: lastLedger)
  }

  private static func append(_ block: Block, of coordinator: UInt64, to ranges: inout [AbortRange]) {
    block.walk { first, last in
      ranges.append(AbortRange(first: TransactionID(coordinator: coordinator, number: first), last: last))
      return true
    }
  }

  // MARK: Coding

  func encode() -> [UInt8] {
    var writer: VarintWriter = VarintWriter()
    writer.count(Self.version)
    writer.unsigned(name.number)
    writer.unsigned(name.token)
    writer.signed(lastLedger)
    writer.count(lanes.reduce(0) { $0 + $1.blocks.count })
    for lane in lanes {
      for block in lane.blocks {
        writer.id(TransactionID(coordinator: lane.first.coordinator, number: block.first))
        writer.blob(block.bytes)
      }
    }
    return writer.bytes + Self.checksum(of: writer.bytes)
  }

  /// Nil if the bytes are damaged, or of a version that this release does not know.
  init?(decoding bytes: [UInt8]) {
    let body: [UInt8] = Array(bytes.dropLast(4))
    guard bytes.suffix(4).elementsEqual(Self.checksum(of: body)) else { return nil }
    var (reader, ranges): (VarintReader, [AbortRange]) = (VarintReader(body), [])
    do {
      guard try reader.count() == Self.version else { return nil }
      let name: Name = Name(number: UInt64(try reader.count()), token: try reader.unsigned())
      let lastLedger: Int64 = try reader.signed()
      for _ in 0..<(try reader.count()) {
        let first: TransactionID = try reader.id()
        Self.append(Block(first: first.number, bytes: try reader.blob()), of: first.coordinator, to: &ranges)
      }
      try reader.requireEnd()
      try reader.require(ranges.allSatisfy { $0.first.number <= $0.last && $0.last >> 47 == $0.first.issuer.number })
      self.init(name, ranges, lastLedger: lastLedger)
    } catch { return nil }
  }

  private static func checksum(of bytes: [UInt8]) -> [UInt8] {
    withUnsafeBytes(of: CRC32C.checksum(bytes).bigEndian) { Array($0) }
  }
}

extension TransactionID {
  /// The same for all IDs of one coordinator of one region.
  var issuer: TransactionID { TransactionID(coordinator: coordinator, number: number >> 47) }
}
