import Admin
import Broker
import Catalog
import Checksums
import FoundationEssentials
import Members
import MeshHealth
import MetadataStore
import Ownership

/// All that lasts of a region's metadata, as of one moment.
///
/// As a file it is JSON lines: a head with the format, the counters and a CRC32C of the rest, then one line for each record.
package struct MetadataDump: Sendable {
  private struct Head: Codable {
    var meridianMetadata = 1
    var sequences: [String: Int64]
    var crc32c: UInt32
  }

  private struct Record: Codable, Equatable {
    var key: String
    /// Base64.
    var value: String
  }

  /// Keys that tell of a running process.
  private static let presences = [RegionKeys.sessions, "/bookies/available/"]
  /// They and these end with a process, or are made anew.
  private static let transient =
    presences + [
      RosterStore.root, RegionKeys.owners, RegionKeys.loads, RegionKeys.settings, "/region/health",
      "/ledgers/underreplicated/locks/",
      "/ledgers/underreplicated/auditor", ReportStore.peers, ActionRuns.keys, RegionKeys.authorities,
      DecisionJournal.prefix, VerifierReport.prefix, ElectorSeat.key, IdlePageRange.root, RegionLineage.key,
    ]
  /// How far a restored counter jumps: the region has gone on counting since the dump.
  private static let leap: Int64 = 1 << 20

  private var records: [Record] = []
  private var sequences: [String: Int64] = [:]

  package var count: Int { records.count }

  /// Reads until two passes agree in every version: the pages of one pass are not of one moment.
  package init(of store: any MetadataStore) async throws {
    var last = try await Self.lasting(in: store)
    var passes: Int = 0
    while case let next = try await Self.lasting(in: store), next != last {
      (last, passes) = (next, passes + 1)
      guard passes < 10 else {
        throw RegionError(
          "the metadata keeps changing; retry when the region is less busy, or use `etcdctl snapshot save`")
      }
    }
    guard !last.isEmpty else { throw RegionError("the store is empty; check its address and root path") }
    records = last.map(Self.record)
    for name in ["ledger-id", "producer-names"] { sequences[name] = try await store.nextSequence(name) }
  }

  package init(file bytes: [UInt8]) throws {
    guard let end = bytes.firstIndex(of: 0x0a),
      let head = try? PolicyJSON.decode(Head.self, from: Array(bytes[..<end]), what: "dump")
    else {
      throw RegionError("the file was not written by `meridian metadata dump`")
    }
    guard head.meridianMetadata == 1 else {
      throw RegionError(
        "the dump has format version \(head.meridianMetadata); restore it with the version that wrote it")
    }
    let body = bytes[(end + 1)...]
    guard body.withUnsafeBytes({ CRC32C.checksum($0) }) == head.crc32c,
      head.sequences.values.allSatisfy({ $0 >= 0 && $0 < LedgerNumbers.end })
    else {
      throw RegionError("the dump is truncated or was modified; use another copy")
    }
    sequences = head.sequences
    records = try body.split(separator: 0x0a).map { try PolicyJSON.decode(Record.self, from: Array($0), what: "dump") }
  }

  package func file() throws -> [UInt8] {
    let body: [UInt8] = try records.flatMap { try PolicyJSON.encode($0) + [0x0a] }
    return try PolicyJSON.encode(Head(sequences: sequences, crc32c: body.withUnsafeBytes { CRC32C.checksum($0) })) + [
      0x0a
    ] + body
  }

  /// Writes into a store that is empty, or in which this was broken off, and reads everything back.
  /// - Parameter isCurrent: whether the region has not run since the dump.
  package func restore(into store: any MetadataStore, isCurrent: Bool = false) async throws {
    try await Self.requireStopped(store)
    let isCopied: (String) -> Bool = { isCurrent || $0 != RestoreMark.key }
    let records: [Record] = self.records.filter { isCopied($0.key) }
    let own = Dictionary(records.map { ($0.key, $0.value) }) { $1 }
    if let other = try await Self.lasting(in: store).first(where: {
      isCopied($0.key) && own[$0.key] != Self.record($0).value
    }) {
      throw RegionError(
        "the store already contains other metadata (\(other.key)); restore into an empty store or under a different "
          + "root path")
    }
    if !isCurrent { try await RestoreMark.renew(in: store) }
    for (name, number) in sequences {
      try await store.raiseSequence(name, to: min(number, .max - Self.leap) + Self.leap)
    }
    try await withThrowingTaskGroup(of: Void.self) { group in
      for (index, record) in records.enumerated() {
        if index >= 64 { try await group.next() }
        group.addTask { try await store.put(record.key, Array(Data(base64Encoded: record.value) ?? Data())) }
      }
      try await group.waitForAll()
    }
    guard try await Self.lasting(in: store).filter({ isCopied($0.key) }).map(Self.record) == records else {
      throw RegionError("verification failed: the restored metadata differs from the dump; do not use this store")
    }
  }

  /// Adds only the token revocations to a store. An empty one still starts as a new region. Returns their number.
  package func restoreRevocations(into store: any MetadataStore) async throws -> Int {
    try await Self.requireStopped(store)
    guard let record = records.first(where: { $0.key == RevocationStore.key }) else { return 0 }
    let saved: RevocationList = try PolicyJSON.decode(
      RevocationList.self, from: Array(Data(base64Encoded: record.value) ?? Data()), what: "dump")
    try await RevocationStore.restore(saved, into: store)
    return saved.entries.count
  }

  package static func requireStopped(_ store: any MetadataStore) async throws {
    for prefix in presences {
      guard let key = try await store.keys(prefix: prefix, after: nil, limit: 1).first else { continue }
      throw RegionError(
        "\(key.dropFirst(prefix.count)) is using the store; stop the region's brokers and bookies first")
    }
  }

  private static func lasting(in store: any MetadataStore) async throws -> [MetadataRecord] {
    try await store.list(prefix: "/").compactMap { record in
      guard record.key != RegionKeys.leader, !transient.contains(where: record.key.hasPrefix) else { return nil }
      if let value = try SeriesEnrolment.removed(from: record.value, at: record.key) {
        return MetadataRecord(key: record.key, value: value, version: record.version)
      }
      guard record.key.hasPrefix(VoteKeys.prefix) else { return record }
      return try VoteCoding.forBackup(record.value).map {
        MetadataRecord(key: record.key, value: $0, version: record.version)
      }
    }
  }

  private static func record(_ stored: MetadataRecord) -> Record {
    Record(key: stored.key, value: Data(stored.value).base64EncodedString())
  }
}
