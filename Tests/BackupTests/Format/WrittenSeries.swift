import Bytes
import Catalog
import EventLoops
import LogModel
import PulsarWire
import TestSupport

@testable import Backup

/// A series of one topic that a test writes round by round, one per virtual second. A copy of it is a second leader.
struct WrittenSeries {
  let objects = SimulatedObjectStore()
  let keyLine: String = BackupKeys.newLine()
  let topic: SavedTopicID
  var store: SeriesStore
  var coverage = SeriesCoverage()
  var clockOffsetMs: Int64 = 0
  var log: [LogEntry] = []
  var manifests: [ManifestName] = []
  var packs: [PackReference] = []

  init() throws {
    topic = SavedTopicID(name: try TopicName("acme/orders/created"), id: 7)
    store = BackupBucket(store: objects, prefix: "vault", keys: try BackupKeys(text: keyLine)).series("abc123")
  }

  static func entry(_ id: Int, _ payload: some Sequence<UInt8> = "secret".utf8, atMs: Int64 = WallClock.nowMs())
    -> LogEntry
  {
    var bytes = ByteBuffer()
    BrokerEntryMetadataView(brokerTimestampMs: atMs).encode(into: &bytes)
    // A producer's name, a sequence ID and a publish time.
    bytes.writeBytes([0, 0, 0, 7, 0x0a, 1, 0x70, 0x10, 1, 0x18, 1] as [UInt8])
    bytes.writeBytes(payload)
    return LogEntry(position: Position(ledgerID: 3, entryID: Int64(id)), payload: bytes, cumulativeLength: 0)
  }

  /// One new entry and one round for each letter: `B` a base, `f` part of a base that fails, `r` an ordinary round, `o` one that
  /// repeats an entry, `h` a recorded hole, and `x` a round that silently loses its entry.
  mutating func write(_ rounds: String) async throws {
    for kind in rounds {
      try await pause(for: TimeAmount.seconds(1))
      let (number, nowMs) = (Int64(manifests.count + 1), WallClock.nowMs() + clockOffsetMs)
      let known = packs.count
      log.append(Self.entry(log.count))
      if !"hx".contains(kind) { try await save(from: log.count - (kind == "o" ? 2 : 1), base: nil) }
      if "Bf".contains(kind) { try await save(from: 0, base: number) }
      if kind == "B" {
        coverage.bases.append(SavedBase(firstManifest: number, lastManifest: number, completedAtMs: nowMs))
      }
      if kind == "h" { coverage.holes.append(SavedHole(manifest: number, afterMs: nowMs - 1000, reason: "full")) }
      coverage.restorableThroughMs = nowMs
      let manifest = Manifest(
        series: SeriesIdentity(id: store.id, namespace: topic.name.namespace, region: "us", incarnation: .max),
        number: number,
        previous: manifests.last, writtenAtMs: nowMs, keepMs: 3000, coverage: coverage, packs: Array(packs[known...]))
      manifests.append(try await store.write(manifest))
    }
  }

  private mutating func save(from first: Int, base: Int64?) async throws {
    var pack = PackBuilder()
    pack.add(
      LogEntries(log[first...]), of: topic, after: log[..<first].last?.position ?? .earliest,
      through: log[log.count - 1].position)
    packs.append(try await store.write(pack, base: base))
  }

  func key(ofManifest number: Int) -> String { "vault/" + store.path(of: manifests[number - 1]) }
  func key(ofPack index: Int) -> String { "vault/" + store.path(of: packs[index]) }

  func problems() async throws -> [String] {
    var found: [String] = []
    let failures = try await store.bucket.forEachSeries(startingWith: nil) {
      found += try await SeriesVerification.run($0).problems
    }
    return found + failures
  }
}
