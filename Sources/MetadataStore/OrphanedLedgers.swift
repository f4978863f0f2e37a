/// Ledgers that bookies hold and that no metadata name, as the bookies tell the cluster: what is left of topics whose records
/// were lost, or what another system stored there.
///
/// `/bookies/orphaned/<bookie>/<part>` has up to a thousand of them, a line for each: the ledger, its last entry, and in
/// hexadecimal digits what the bookie knows its writer by (`-`: nothing).
public enum OrphanedLedgers {
  /// A ledger as one bookie has it.
  public struct Ledger: Hashable, Sendable {
    /// The ledger.
    public var ledgerID: Int64
    /// The highest entry that is stored.
    public var lastEntry: Int64
    /// The key that writers must show; empty: nobody has shown one.
    public var key: [UInt8]

    /// A ledger with entries up to `lastEntry`.
    public init(ledgerID: Int64, lastEntry: Int64, key: [UInt8]) {
      self.ledgerID = ledgerID
      self.lastEntry = lastEntry
      self.key = key
    }
  }

  /// What the keys begin with.
  public static let root = "/bookies/orphaned/"
  private static let count = 1000

  /// Says which ones a bookie has. What was said of it before is forgotten.
  public static func tell(_ ledgers: [Ledger], of bookie: String, to store: any MetadataStore) async throws {
    let prefix = "\(root)\(bookie)/"
    let sorted = ledgers.sorted { $0.ledgerID < $1.ledgerID }
    let earlier: [MetadataRecord] = try await store.list(prefix: prefix)
    let known: Set<Int64> = Set(earlier.flatMap { Self.ledgers(in: $0) }.map(\.ledgerID))
    // New orphans reveal a restore that no command has recorded, such as a copied directory.
    if sorted.contains(where: { !known.contains($0.ledgerID) }) { try await RestoreMark.renew(in: store) }
    var stale = Set(earlier.map(\.key))
    for start in stride(from: 0, to: sorted.count, by: count) {
      let key = "\(prefix)\(start / count)"
      let lines = sorted[start..<min(start + count, sorted.count)].map { line($0) }
      try await store.put(key, Array(lines.joined().utf8))
      stale.remove(key)
    }
    for key in stale { try await store.delete(key) }
  }

  /// What bookies have said, by their ids.
  public static func all(in store: any MetadataStore) async throws -> [String: [Ledger]] {
    var found: [String: [Ledger]] = [:]
    for record in try await store.list(prefix: root) {
      let path = record.key.dropFirst(root.count)
      guard let end = path.lastIndex(of: "/") else { continue }
      found[String(path[..<end]), default: []] += ledgers(in: record)
    }
    return found
  }

  private static func ledgers(in record: MetadataRecord) -> [Ledger] {
    record.value.split(separator: UInt8(ascii: "\n")).compactMap { ledger($0) }
  }

  private static func line(_ ledger: Ledger) -> String {
    let key = ledger.key.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    return "\(ledger.ledgerID) \(ledger.lastEntry) \(key.isEmpty ? "-" : key)\n"
  }

  private static func ledger(_ line: ArraySlice<UInt8>) -> Ledger? {
    let parts = line.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
    guard parts.count == 3, let id = Int64(parts[0]), let last = Int64(parts[1]) else { return nil }
    let digits = parts[2] == "-" ? [] : Array(parts[2].utf8)
    let key = stride(from: 0, to: digits.count - 1, by: 2).compactMap {
      UInt8(String(decoding: digits[$0...$0 + 1], as: UTF8.self), radix: 16)
    }
    return Ledger(ledgerID: id, lastEntry: last, key: key)
  }
}
