import Bytes
import EventLoops
import LogModel
import ObjectStore
import TestSupport
import Testing

@testable import Backup

@Suite(.oneCore, .virtualTime) struct BackupObjectTests {
  @Test func randomRunsAreReadBackWholeOrInPart() async throws {
    let series = try WrittenSeries()
    for _ in 0..<30 {
      let runs: [[LogEntry]] = (0..<Chance.number(in: 1...6)).map { _ in
        (0..<Chance.number(in: 0...9)).map {
          WrittenSeries.entry($0 * 2, ObjectNames.randomBytes(Chance.number(in: 0...200)), atMs: 100 - Int64($0))
        }
      }
      var builder = PackBuilder()
      for run in runs { builder.add(LogEntries(run), of: series.topic, after: .earliest, through: .latest) }
      let pack = try await series.store.write(builder)
      let (whole, index) = try await (series.store.contents(of: pack), series.store.index(of: pack))
      #expect(whole.index == index)
      #expect(whole.entries.map { $0.map(\.payload) } == runs.map { $0.map(\.payload) })
      #expect(index.runs.map(\.earliestMs) == runs.map { $0.isEmpty ? nil : 101 - Int64($0.count) })
      let chosen = Chance.shuffled(Array(runs.indices)).prefix(3)
      series.objects.takeRequests()
      let part = try await series.store.entries(of: chosen.map { index.runs[$0] }, in: pack)
      #expect(part.map { $0.map(\.position) } == chosen.map { runs[$0].map(\.position) })
      #expect(series.objects.takeRequests().count == 1)
    }
  }

  @Test func objectsAreCompressedAndShowNoContent() async throws {
    var series = try WrittenSeries()
    series.log = [WrittenSeries.entry(0, [UInt8](repeating: 7, count: 100_000))]
    try await series.write("B")
    for key in series.objects.keys {
      let bytes = try await series.objects.read(key, range: 0..<1 << 20)
      #expect(bytes.readableBytes < 1000)
      #expect(!["secret", "orders"].contains { (key + String(buffer: bytes)).contains($0) })
    }
  }

  @Test func aRunOutOfOrderIsNotWritten() async throws {
    let series = try WrittenSeries()
    var builder = PackBuilder()
    builder.add([WrittenSeries.entry(1), WrittenSeries.entry(1)], of: series.topic, after: .earliest, through: .latest)
    await #expect(throws: FormatViolation.self) { try await series.store.write(builder) }
    #expect(series.objects.keys.isEmpty)
  }

  @Test(arguments: [true, false]) func everyChangedByteAndLengthIsReportedWithTheName(inPack: Bool) async throws {
    var series = try WrittenSeries()
    try await series.write("B")
    let key = inPack ? series.key(ofPack: 0) : series.key(ofManifest: 1)
    let intact = Array(buffer: try await series.objects.read(key, range: 0..<1 << 20))
    var variants: [[UInt8]] = [intact + [0]]
    for index in intact.indices {
      var changed = intact
      changed[index] ^= 1 << (index % 8)
      variants += [changed, Array(intact[..<index])]
    }
    for variant in variants {
      series.objects.edit(key) { $0 = variant }
      let error = await #expect(throws: BackupError.self) {
        if inPack {
          _ = try await series.store.contents(of: series.packs[0])
        } else {
          _ = try await SeriesReader(series.store)
        }
      }
      #expect(error?.description.contains("sim://bucket/\(key)") == true)
    }
  }

  @Test func aLaterVersionIsNotCalledDamaged() async throws {
    var series = try WrittenSeries()
    try await series.write("B")
    series.objects.edit(series.key(ofManifest: 1)) { $0[7] = 2 }
    let error = await #expect(throws: BackupError.self) { try await SeriesReader(series.store) }
    #expect(error?.kind == .unsupported)
  }

  @Test func aRotatedKeyFileNeedsBothKeys() async throws {
    var series = try WrittenSeries()
    let (old, new) = (series.keyLine, BackupKeys.newLine())
    func use(_ text: String) throws {
      series.store = BackupBucket(store: series.objects, prefix: "vault/", keys: try BackupKeys(text: text)).series(
        series.store.id)
    }
    try await series.write("B")
    try use("# 2026\r\n \(old)\r\n\(new)")
    try await series.write("r")
    #expect(try await series.problems() == [])
    for (given, needed, number) in [(old, new, 2), (new, old, 1)] {
      try use(given)
      let expected =
        try "backup object sim://bucket/\(series.key(ofManifest: number)) cannot be read: wrong key: "
        + "it needs key \(BackupKeys(text: needed).currentID), but the key file has \(BackupKeys(text: given).currentID)"
      #expect(try await series.problems() == [expected])
    }
  }

  @Test(arguments: ["", "# c2VjcmV0\n", "c2VjcmV0", "meridian-backup-key:c2VjcmV0"])
  func anInvalidKeyFileIsRefusedWithoutQuotingIt(text: String) throws {
    let error = try #require(throws: BackupError.self) { try BackupKeys(text: text, file: "my.key") }
    #expect(error.description.contains("my.key") && !error.description.contains("c2VjcmV0"))
  }
}
