import Access
import Bytes
import Catalog
import EventLoops
import LogModel
import PulsarWire
import TestSupport
import Transactions

@testable import Backup

/// A log whose messages are identified by their producer names.
struct ScriptedLog {
  let id: SavedTopicID
  var createdAtMs: Int64 = 0
  var entries: [LogEntry] = []
  var times: [Int64] = []
  var saved: Int = 0

  init(_ name: String, id: Int64 = 1) throws {
    self.id = SavedTopicID(name: try TopicName("acme/orders/\(name)"), id: id)
  }

  static func position(_ index: Int) -> Position {
    index < 0 ? .earliest : Position(ledgerID: Int64(index / 7), entryID: Int64(index % 7))
  }

  mutating func add(
    _ label: String, at timeMs: Int64, front: BrokerEntryMetadataView = .init(),
    _ edit: (inout MessageMetadata) -> Void = { _ in }
  ) {
    var metadata = MessageMetadata(producerName: label, sequenceID: 0, publishTimeMs: 1)
    edit(&metadata)
    var bytes = ByteBuffer()
    EntryEncoder.encode(metadata, payload: ByteBuffer(string: "value"), into: &bytes)
    bytes.writeString("value")
    add(bytes, at: timeMs, front: front)
  }

  mutating func add(_ body: ByteBuffer, at timeMs: Int64, front: BrokerEntryMetadataView) {
    var (front, bytes) = (front, ByteBuffer())
    front.brokerTimestampMs = timeMs
    front.encode(into: &bytes)
    bytes.writeImmutableBuffer(body)
    entries.append(LogEntry(position: Self.position(entries.count), payload: bytes, cumulativeLength: 0))
    times.append(timeMs)
  }
}

/// A series of region `us` whose first round is its base.
struct ScriptedSeries {
  struct Restored {
    let cut: RestoreCut
    var labels: [String: [String]] = [:]
    var times: [String: [Int64]] = [:]
    var subscriptions: [String: [RestoredSubscription]] = [:]
  }

  let objects = SimulatedObjectStore()
  let store: SeriesStore
  var pack = PackBuilder()
  var deletions: [SavedDeletion] = []
  private var coverage = SeriesCoverage()
  private var last: ManifestName?

  init() throws {
    store = BackupBucket(store: objects, prefix: "", keys: try BackupKeys(text: BackupKeys.newLine())).series("ab")
  }

  /// Saves the state, and the unsaved entries in runs of three.
  mutating func save(
    _ log: inout ScriptedLog, at timeMs: Int64, count: Int? = nil, _ edit: (inout SavedTopicState) -> Void = { _ in }
  ) {
    let count = count ?? log.entries.count
    for first in stride(from: log.saved, to: count, by: 3) {
      let end = min(count, first + 3)
      pack.add(
        LogEntries(log.entries[first..<end]), of: log.id, after: ScriptedLog.position(first - 1),
        through: ScriptedLog.position(end - 1))
    }
    log.saved = count
    var state = SavedTopicState(
      topic: log.id, atMs: timeMs, createdAtMs: log.createdAtMs, trimmedThrough: .earliest,
      savedThrough: ScriptedLog.position(count - 1))
    edit(&state)
    pack.add(state)
  }

  mutating func endRound(at timeMs: Int64, restorableMs: Int64? = nil) async throws {
    if last == nil { coverage.bases = [SavedBase(firstManifest: 1, lastManifest: 1, completedAtMs: timeMs)] }
    (coverage.coveredThroughMs, coverage.restorableThroughMs) = (timeMs, restorableMs ?? timeMs)
    let written = try await store.write(exchange(&pack, with: PackBuilder()), base: last == nil ? 1 : nil)
    last = try await store.write(
      Manifest(
        series: SeriesIdentity(id: "ab", namespace: NamespaceName("acme/orders"), region: "us", incarnation: 1),
        number: (last?.number ?? 0) + 1, previous: last, writtenAtMs: timeMs, keepMs: 1000, coverage: coverage,
        packs: [written], deletions: exchange(&deletions, with: [])))
  }

  func restore(
    at timeMs: Int64, since: Int64? = nil, through: Int64? = nil, in region: String = "us", lateBytes: Int = 1 << 20
  ) async throws
    -> Restored
  {
    let scope = CutScope(
      source: OriginKey(region: "us", incarnation: 1), base: coverage.bases[0], atMs: timeMs, targetRegion: region,
      sinceMs: since, reachMs: 500, lateBytes: lateBytes, deletionEndMs: through)
    let series = try await SeriesReader(store)
    let reader = CutReader(series: series, scope: scope, loop: MultiThreadedEventLoopGroup.singleton.next())
    let cut = try await reader.decide()
    var (restored, logs) = (Restored(cut: cut), cut.logs.mapValues { LogNumbering($0, source: scope.source) })
    try await reader.forEachRun(from: 1, where: cut.needs) { run, entries in
      let kept = logs[run.topic]?.add(try cut.restored(entries, of: run)) ?? []
      restored.times[run.topic.name.localName, default: []] += kept.map(LogCut.storedAtMs)
      restored.labels[run.topic.name.localName, default: []] += try kept.map {
        try MessageMetadataView(EntryHeader.parse($0.payload).metadata).producerName
      }
    }
    for (id, log) in logs { restored.subscriptions[id.name.localName] = log.subscriptions }
    return restored
  }
}
