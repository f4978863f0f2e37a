import Bytes
import Catalog
import EventLoops
import LogModel
import MeshOperations
import ObjectStore
import PulsarWire
import TestSupport
import Testing
import Verification

@testable import Backup

@Suite(.oneCore, .virtualTime) struct SeriesVerificationTests {
  @Test(arguments: ["B", "Brorr", "frBrfrBo", "BrhrBr", "Brh", "B" + String(repeating: "r", count: 40)])
  func anIntactSeriesIsReadOnce(rounds: String) async throws {
    var series = try WrittenSeries()
    try await series.write(rounds)
    series.objects.takeRequests()
    #expect(try await series.problems() == [])
    #expect(series.objects.takeRequests().count { $0 != .list } <= series.objects.keys.count)
    try await SeriesSample.check(series.store, head: #require(series.manifests.last))
  }

  @Test func aHoleSplitsTheWindow() async throws {
    var series = try WrittenSeries()
    let startMs = WallClock.nowMs()
    try await series.write("BrBrhrBr")
    let coverage = try await SeriesReader(series.store).coverage
    #expect(coverage.windows.map { $0.fromMs - startMs...$0.throughMs - startMs } == [1000...4000, 7000...8000])
    let bases: [Int64?] = (0...9).map { (second: Int64) in coverage.base(for: startMs + second * 1000)?.firstManifest }
    #expect(bases == [nil, 1, 1, 3, 3, nil, nil, 7, 7, nil])
  }

  @Test func aLostEntryIsReportedEvenIfALaterBaseHasIt() async throws {
    var series = try WrittenSeries()
    try await series.write("BrxrBr")
    #expect(
      try await series.problems() == [
        "manifests 1 to 5 lack the entries of persistent://acme/orders/created after 3:1 through 3:2"
      ])
  }

  @Test func everyRemovedOrSwappedObjectIsNamed() async throws {
    var series = try WrittenSeries()
    try await series.write("BrrBr")
    let (keys, intact) = (series.objects.keys, series.objects.state.withLockedValue { $0.objects })
    for (index, key) in keys.enumerated() {
      for replacement in [nil, intact[keys[(index + 1) % keys.count]]] {
        series.objects.state.withLockedValue { ($0.objects, $0.objects[key]) = (intact, replacement) }
        let error = await #expect(throws: BackupError.self) {
          try await SeriesSample.check(series.store, head: series.manifests[4])
        }
        #expect(error?.description.contains(key) == true)
        // Only the region knows that the newest manifest has existed.
        let isUnknown = replacement == nil && key == series.key(ofManifest: 5)
        #expect(try await series.problems().map { $0.contains(key) } == (isUnknown ? [] : [true]))
      }
    }
  }

  @Test func aDeadBranchIsIgnoredAndReplacesNothing() async throws {
    var series = try WrittenSeries()
    try await series.write("Br")
    var deposed = series
    try await deposed.write("xr")
    for rounds in ["rr", "r"] {
      try await series.write(rounds)
      #expect(try await SeriesReader(series.store).headName == series.manifests.last)
      #expect(try await series.problems() == [])
    }
    try await series.objects.delete(series.key(ofManifest: 3))
    #expect(try await series.problems() == ["backup object sim://bucket/\(series.key(ofManifest: 3)) is missing"])
  }

  @Test(arguments: [true, false]) func aFailingStoreIsNoVerdict(listsEndlessly: Bool) async throws {
    var series = try WrittenSeries()
    try await series.write("Br")
    var failing = series.objects.hooked { [size = series.packs[0].size] request, _ in
      if request == .read(0..<size + 1) { throw ObjectStoreError(.unavailable, "down") }
    }
    failing.hasEndlessListings = listsEndlessly
    series.store = BackupBucket(store: failing, prefix: "vault", keys: series.store.bucket.keys).series(series.store.id)
    await #expect(throws: ObjectStoreError.self) { try await series.problems() }
  }

  @Test func aRegionIsComparedAsFarAsItStillHasTheEntries() async throws {
    var series = try WrittenSeries()
    try await series.write("BrBor")
    func compare(_ change: (inout LivingLog) -> Void) async throws -> SeriesVerification.Report {
      var site = LivingLog(log: series.log)
      change(&site)
      let region = VerifiedNamespace(site: site, origin: site.localOrigin, topics: [series.topic.name])
      return try await SeriesVerification.run(SeriesReader(series.store), against: region)
    }
    let moved = try await compare {
      $0.retention.trimmedThrough = $0.log[1].position
      $0.log.append(WrittenSeries.entry(5))
    }
    #expect(moved.problems == [] && moved.comparison == .init(equalEntries: 3, entriesOnlyInBackup: 2))
    #expect(moved.unsavedFromMs != nil)
    #expect(try await compare { _ in }.unsavedFromMs == nil)
    let start =
      "persistent://acme/orders/created differs after -1:-1 through 3:4: the backup has 5 entries, and region us has"
    #expect(try await compare { $0.log.remove(at: 2) }.problems == ["\(start) 4"])
    #expect(try await compare { $0.log[3].payload.writeString("!") }.problems == ["\(start) 5 with other content"])
    let unsaved = try await compare { $0.log.append(WrittenSeries.entry(5, atMs: 1000)) }
    #expect(unsaved.problems.map { $0.hasSuffix("that region us stored from 1970-01-01T00:00:01.000Z on") } == [true])
  }
}

private struct LivingLog: VerifySite, DigestSource {
  let localOrigin = MessageOrigin(region: "us", incarnation: .max)
  var log: [LogEntry]
  var retention = RetentionState()

  func copy(of topic: TopicName) -> TopicCopy {
    var copy = TopicCopy(origin: localOrigin, plan: nil)
    (copy.exists, copy.end, copy.retention) = (true, log.last?.position ?? .earliest, retention)
    return copy
  }

  func digests(of topic: TopicName, _ request: DigestRequest) async throws -> DigestPage {
    try await digestPage(request)
  }
  func entries(after position: Position, maxEntries: Int, maxBytes: Int) -> [LogEntry] {
    Array(log.filter { $0.position > position }.prefix(2))
  }
  func retentionState() -> RetentionState { retention }
  func tableReader() -> TableReader { { _, _ in [] } }
  func tableUpdates(in entry: EntryHeader) -> [(key: ByteBuffer, value: ByteBuffer?)]? { nil }
  func isCompactedBatch(_ entry: ByteBuffer, messages: Int) -> Bool { false }
  func schemaIdentity(of version: [UInt8]) -> [UInt8] { [] }
}
