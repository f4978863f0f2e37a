import Catalog
import EventLoops
import Failover
import FoundationEssentials
import MetadataStore
import Telemetry

/// Stores this region's ``Lineage`` and the marks of the others, and finds out whether it has gone back in time. Thread-safe.
package final class RegionLineage: Sendable {
  private struct State {
    var own: Lineage.Mark?
    var seen: [String: Data] = [:]
    /// The store's count of restorations when each voter's mark was checked.
    var checked: [String: Int] = [:]
  }

  /// A metadata dump leaves it out, so that every restore is noticed.
  package static let key: String = "/region/lineage"
  private static let marks: String = "/region/seen-lineages/"

  private let policies: PolicyStore
  private let votes: StoredVotes
  private let incarnation: UInt64
  private let logger: Logger
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(policies: PolicyStore, votes: StoredVotes, incarnation: UInt64, logger: Logger) {
    (self.policies, self.votes, self.incarnation, self.logger) = (policies, votes, incarnation, logger)
  }

  private var metadata: any MetadataStore { policies.metadata }

  // MARK: This region

  func advance() async throws -> Lineage.Mark {
    while true {
      let previous: Lineage.Mark? = state.withLockedValue { $0.own }
      let record: MetadataRecord? = try await metadata.get(Self.key)
      var lineage: Lineage = Self.decode(record?.value) ?? Lineage()
      let mark: Lineage.Mark = lineage.advance(
        after: previous, incarnation: incarnation, newRun: Chance.number(in: 1...Int64(1) << 52))
      do {
        try await metadata.put(
          Self.key, PolicyJSON.encode(lineage), expected: record.map { .exactly($0.version) } ?? .absent)
        state.withLockedValue { $0.own = mark }
        return mark
      } catch MetadataError.versionMismatch { try Task.checkCancellation() }
    }
  }

  /// If this region has lost the time of the mark, the namespaces that it shares with `peer` are in doubt on return.
  func check(_ mark: Lineage.Mark?, seenBy peer: String) async throws {
    guard let mark, mark.incarnation == incarnation else { return }
    let lineage: Lineage = Self.decode(try await metadata.get(Self.key)?.value) ?? Lineage()
    guard lineage.hasLost(mark) else { return }
    for namespace in policies.namespaces() {
      guard let stored = policies.cachedPolicies(for: namespace), stored.isBeingDeleted != true else { continue }
      let others: Set<String> = Set(stored.replicationClusters).subtracting([policies.localCluster])
      guard others.contains(peer) || votes.vote(of: namespace)?.mandate.policy.witness == peer else { continue }
      let record: CopyRecord = try await policies.updateCopy(of: namespace) {
        let before: CopyRecord = $0
        $0.noteRestore(losing: mark.run, in: stored.home?.epoch ?? 0, peers: others)
        if $0 != before { $0.restoredAtMs = WallClock.nowMs() }
      }
      guard record.isRestored, stored.copyRecord?.isRestored != true else { continue }
      try await RestoreMark.renew(in: metadata)
      logger.warning(
        "this region was restored from an older copy; comparing its messages with the other regions",
        metadata: ["namespace": "\(namespace)", "noticedBy": peer])
    }
  }

  /// Call it before the elector gets a voter's message. Only the first one waits for the store.
  func check(_ seen: Data, ofVoter voter: String) async throws {
    let restorations: Int = metadata.restorations
    guard !seen.isEmpty, state.withLockedValue({ $0.checked[voter] }) != restorations else { return }
    try await check(Self.decode(Array(seen.prefix(1024))), seenBy: voter)
    state.withLockedValue { $0.checked[voter] = restorations }
  }

  // MARK: Other regions

  /// Encoded for an election message.
  func cachedMark(of peer: String) -> Data? { state.withLockedValue { $0.seen[peer] } }

  func loadMarks() async throws {
    let records: [MetadataRecord] = try await metadata.list(prefix: Self.marks)
    state.withLockedValue {
      for record in records { $0.seen[String(record.key.dropFirst(Self.marks.count))] = Data(record.value) }
    }
  }

  func mark(of peer: String) async throws -> Lineage.Mark? {
    Self.decode(try await metadata.get(Self.marks + peer)?.value)
  }

  /// The stored mark is the only evidence of a restore, so `ask` must have the peer check it.
  func renewMark(of peer: String, _ ask: (Lineage.Mark?) async throws -> Lineage.Mark) async throws {
    let record: MetadataRecord? = try await metadata.get(Self.marks + peer)
    let next: [UInt8] = try PolicyJSON.encode(await ask(Self.decode(record?.value)))
    try await metadata.put(Self.marks + peer, next, expected: record.map { .exactly($0.version) } ?? .absent)
    state.withLockedValue { $0.seen[peer] = Data(next) }
  }

  /// What is unreadable counts as absent, and is replaced.
  private static func decode<Value: Decodable>(_ bytes: [UInt8]?) -> Value? {
    bytes.flatMap { try? PolicyJSON.decode(Value.self, from: $0, what: "lineage") }
  }
}
