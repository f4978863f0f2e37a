import Bytes
import Checksums

/// The full names of topics, and the changes to them that have not been reported.
struct TopicList: Sendable {
  /// A topic that was deleted and created again is in both lists. Clients apply deletions first.
  struct Change: Sendable, Equatable {
    var deleted: [String]
    var added: [String]
  }

  /// The most bytes that Protobuf adds to one name: its tag and its length.
  static let nameOverhead: Int = 3

  /// In the order of Java's strings, on which the hash depends.
  private(set) var names: [String]
  private var added: Set<Name> = []
  private var deleted: Set<Name> = []

  init(_ names: [String]) { self.names = names.sorted(by: Self.precedes) }

  var encodedSize: Int { names.reduce(0) { $0 + $1.utf8.count + Self.nameOverhead } }

  /// Pulsar's `topics_hash`, which clients also compute: the CRC32C of the comma-separated names, in little-endian hex.
  var hash: String {
    var joined: String = names.joined(separator: ",")
    let checksum: UInt32 = joined.withUTF8 { CRC32C.checksum(UnsafeRawBufferPointer($0)) }
    let digits: String = String(checksum.byteSwapped, radix: 16)
    return String(repeating: "0", count: 8 - digits.count) + digits
  }

  var hasChange: Bool { !added.isEmpty || !deleted.isEmpty }

  mutating func set(_ name: String, exists: Bool) {
    var (low, high): (Int, Int) = (0, names.count)
    while low < high {
      let middle: Int = (low + high) / 2
      if Self.precedes(names[middle], name) { low = middle + 1 } else { high = middle }
    }
    guard exists != (low < names.count && Name(names[low]) == Name(name)) else { return }
    if exists { names.insert(name, at: low) } else { names.remove(at: low) }
    record(Name(name), exists: exists)
  }

  mutating func replace(with list: TopicList) {
    let (old, new): (Set<Name>, Set<Name>) = (Set(names.map(Name.init)), Set(list.names.map(Name.init)))
    for name in old.symmetricDifference(new) { record(name, exists: new.contains(name)) }
    names = list.names
  }

  mutating func takeChange() -> Change? {
    guard hasChange else { return nil }
    defer { (added, deleted) = ([], []) }
    return Change(deleted: deleted.sorted().map(\.text), added: added.sorted().map(\.text))
  }

  private mutating func record(_ name: Name, exists: Bool) {
    if exists {
      added.insert(name)
    } else if added.remove(name) == nil {
      deleted.insert(name)
    }
  }

  /// UTF-16 puts U+E000 to U+FFFF, whose first bytes are 0xEE and 0xEF, after all other characters.
  private static func precedes(_ a: String, _ b: String) -> Bool {
    func rank(_ byte: UInt8) -> UInt8 { byte & 0xfe == 0xee ? byte + 0x10 : byte }
    return a.utf8.lexicographicallyPrecedes(b.utf8) { rank($0) < rank($1) }
  }
}
