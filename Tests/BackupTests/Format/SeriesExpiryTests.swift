import Bytes
import EventLoops
import ObjectStore
import TestSupport
import Testing

@testable import Backup

/// The series keep three rounds.
@Suite(.oneCore, .virtualTime) struct SeriesExpiryTests {
  @Test(arguments: [
    ("Brrrrrrr", 1), ("Bfrfrrrr", 1), ("ffrrrr", 1), ("BrBrr", 1), ("BrBrrr", 3), ("BrBrBrrrBr", 5), ("BhBrrr", 3),
  ])
  func itKeepsTheBaseBeforeTheWindow(rounds: String, firstKept: Int64) async throws {
    var series = try WrittenSeries()
    try await series.write(rounds)
    try await pause(for: TimeAmount.seconds(600))
    let (expiry, before) = (SeriesExpiry(try await SeriesReader(series.store)), series.objects.keys)
    let planned = try await expiry.run(isDryRun: true)
    #expect(expiry.firstKept == firstKept && series.objects.keys == before)
    #expect(try await expiry.run() == planned)
    let report = try await SeriesVerification.run(SeriesReader(series.store))
    #expect(report.problems == [] && report.windows == expiry.windows)
    #expect(series.objects.keys.count == report.manifests + report.packs)
    #expect(series.objects.keys.count == before.count - planned.objects)
  }

  @Test(arguments: [true, false]) func oneClockAYearAheadExpiresNothing(ofStore: Bool) async throws {
    var series = try WrittenSeries()
    let yearMs: Int64 = 365 * 86_400_000
    try await series.write("BrB")
    series.clockOffsetMs = ofStore ? 0 : yearMs
    try await series.write("r")
    if ofStore { series.objects.state.withLockedValue { $0.objects[series.key(ofManifest: 4)]?.modifiedMs += yearMs } }
    #expect(try await SeriesExpiry(SeriesReader(series.store)).run().objects == 0)
  }

  @Test func anIncompleteBaseDoesNotReplaceAnOlderOne() async throws {
    var series = try WrittenSeries()
    try await series.write("BrBrrr")
    try await series.objects.delete(series.key(ofPack: 4))
    let before = series.objects.keys
    await #expect(throws: BackupError.self) { try await SeriesExpiry(SeriesReader(series.store)).run() }
    #expect(series.objects.keys == before)
  }

  @Test func expiryDuringAVerificationIsNoDamage() async throws {
    var series = try WrittenSeries()
    try await series.write("BrBrrr")
    let reader = try await SeriesReader(series.store)
    try await SeriesExpiry(reader).run()
    let report = try await SeriesVerification.run(reader)
    #expect(report.problems == [] && report.manifests == 4)
    #expect(try await SeriesSummary(reader).damage == nil)
  }

  @Test func foreignObjectsAndTheRunningRoundStay() async throws {
    var series = try WrittenSeries()
    let notes = "vault/abc123/packs/notes.txt"
    try await series.objects.put(notes, ByteBuffer())
    let orphan = try await series.store.write(PackBuilder())
    try await series.write("BrBrrr")
    let running = try await series.store.write(PackBuilder())
    try await SeriesExpiry(SeriesReader(series.store)).run()
    #expect(
      [notes, orphan.name, running.name].map { name in series.objects.keys.contains { $0.hasSuffix(name) } } == [
        true, false, true,
      ])
  }

  @Test(arguments: 0..<7) func anInterruptedRunLeavesATrueWindowAndIsFinishedLater(deletions: Int) async throws {
    var series = try WrittenSeries()
    try await series.write("BrrBrrr")
    let left = NIOLockedValueBox(0..<deletions)
    let failing = series.objects.hooked { request, isDone in
      if request == .delete, !isDone, left.withLockedValue({ $0.popFirst() }) == nil {
        throw ObjectStoreError(.denied, "no")
      }
    }
    let store = BackupBucket(store: failing, prefix: "vault", keys: series.store.bucket.keys).series(series.store.id)
    await #expect(throws: ObjectStoreError.self) { try await SeriesExpiry(SeriesReader(store)).run() }
    #expect(try await series.problems() == [])
    try await SeriesExpiry(SeriesReader(series.store)).run()
    #expect(series.objects.keys.count == 9)
  }
}
