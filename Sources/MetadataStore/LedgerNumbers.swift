/// Which numbers the ledgers of a region get: each region has 2³³ of its own, so that a bookie that was moved to another
/// metadata store does not answer with ledgers of the region that it was in. All are below 2⁵³, which every reader of JSON takes
/// as they are. Ledgers from before regions had their own have lower ones.
public enum LedgerNumbers {
  /// Where a region's metadata say which life of which region it is.
  public static let incarnation = "/region/incarnation"
  /// Up to where the numbers go of a region that follows ledgers of an earlier life.
  private static let followed = "/region/ledger-numbers"
  /// When numbers were last skipped, in milliseconds since 1970.
  private static let clock: String = "/region/ledger-clock"
  /// Time then uses half of a region's numbers in 17 years, and no more after that.
  private static let msPerNumber: Int64 = 125
  private static let sequence = "ledger-id"
  private static let bits: Int64 = 33
  /// Numbers are below.
  public static let end: Int64 = 1 << 53

  /// The numbers of the region with this incarnation.
  public static func range(incarnation: UInt64) -> ClosedRange<Int64> {
    let first = (1 + Int64(incarnation % ((1 << 20) - 1))) << bits
    return first...first + (1 << bits) - 1
  }

  /// An incarnation for a new region, close to `drawn`, whose ledger IDs have bit 35 clear. Pulsar's function runtime shifts a
  /// ledger ID left by 28 bits to make a sequence ID, and fails if the result is negative.
  package static func usableIncarnation(from drawn: UInt64) -> UInt64 {
    var candidate: UInt64 = drawn
    while range(incarnation: candidate).lowerBound << 28 < 0 { candidate = (candidate + 3) % UInt64(end - 1) + 1 }
    return candidate
  }

  /// Has all later ledgers of the region get its own numbers.
  public static func begin(incarnation: UInt64, in store: any MetadataStore) async throws {
    try await store.raiseSequence(sequence, to: range(incarnation: incarnation).lowerBound)
  }

  /// Skips numbers in proportion to the time since the last call. A region that starts from a copy of its disks does not
  /// know that, and would otherwise give new messages the positions of lost ones, which other regions still have.
  package static func skipAhead(nowMs: Int64, in store: any MetadataStore) async throws {
    if let lastMs = try await number(clock, in: store).map({ Int64(clamping: $0) }), nowMs > lastMs {
      let next: Int64 = try await store.nextSequence(sequence)
      let middle: Int64 = ((next >> bits) << bits) + (1 << (bits - 1))
      try await store.raiseSequence(sequence, to: min(next + (nowMs - lastMs) / msPerNumber, middle))
    }
    try await store.put(clock, Array("\(max(nowMs, 0))".utf8))
  }

  /// A number above those of all existing ledgers, and below those of all later ones.
  package static func boundary(in store: any MetadataStore) async throws -> Int64 {
    try await store.nextSequence(sequence)
  }

  /// Has all later ledgers of the region get higher numbers than this one, which belongs to one of its topics.
  public static func follow(_ ledger: Int64, in store: any MetadataStore) async throws {
    guard ledger < end else { throw MetadataError.storage("invalid ledger ID \(ledger): expected less than 2^53.") }
    if try await ledger > highest(in: store) {
      try await store.put(followed, Array("\(ledger | ((1 << bits) - 1))".utf8))
    }
    try await store.raiseSequence(sequence, to: ledger)
  }

  /// The highest number that a ledger of this region can have: a higher one is of another region.
  public static func highest(in store: any MetadataStore) async throws -> Int64 {
    let own = try await number(incarnation, in: store).map { range(incarnation: $0).upperBound } ?? (1 << bits) - 1
    let others = try await number(followed, in: store).map { Int64(clamping: $0) } ?? own
    return max(own, others)
  }

  private static func number(_ key: String, in store: any MetadataStore) async throws -> UInt64? {
    try await store.get(key).flatMap { UInt64(String(decoding: $0.value, as: UTF8.self)) }
  }
}
