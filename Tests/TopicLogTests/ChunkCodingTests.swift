import TestSupport
import Testing

@testable import TopicLog

@Suite("Acknowledged entries as bitmaps", .oneCore)
struct ChunkCodingTests {
  private func restored(
    _ entries: AcknowledgedEntries, maxRanges: Int = .max, maxBytes: Int = .max, length: Int64 = 1 << 40
  ) -> AcknowledgedEntries {
    var restored = AcknowledgedEntries()
    for bitmap in entries.bitmaps(maxRanges: maxRanges, maxBytes: maxBytes).bitmaps {
      restored.insert(bitmap, entries: length)
    }
    return restored
  }

  @Test("are the same when they are read", arguments: UInt64(0)..<8)
  func roundTrip(seed: UInt64) {
    var generator = SeededGenerator(seed: seed + 1)
    var entries = AcknowledgedEntries()
    for ledger in Int64(3)..<6 {
      var next = Int64.random(in: 0..<20_000, using: &generator)
      for _ in 0..<300 {
        let longest: Int64 = [1, 3, 100, 10_000].randomElement(using: &generator) ?? 1
        let last = next + Int64.random(in: 0..<longest, using: &generator)
        entries.insert(.init(ledgerID: ledger, first: next, last: last))
        next = last + 1 + Int64.random(in: 1...longest, using: &generator)
      }
    }
    let all = restored(entries)
    #expect(all.ranges(limit: .max) == entries.ranges(limit: .max))
    #expect(all.count == entries.count && all.rangeCount == entries.rangeCount)
  }

  @Test("take a bit for each entry at most, and next to nothing where many are alike")
  func size() {
    var holes = AcknowledgedEntries()
    for entry in stride(from: Int64(1), to: 200_000, by: 2) { _ = holes.insert(Position(ledgerID: 1, entryID: entry)) }
    let size = holes.bitmaps(maxRanges: .max, maxBytes: .max).bitmaps[0].chunks.count
    #expect(size < 200_000 / 8 + 1000)
    #expect(restored(holes).rangeCount == 100_000)
    var few = AcknowledgedEntries()
    few.insert(.init(ledgerID: 1, first: 7, last: 50_000_000))
    _ = few.insert(Position(ledgerID: 1, entryID: 90_000_000))
    #expect(few.bitmaps(maxRanges: .max, maxBytes: .max).bitmaps[0].chunks.count < 40)
    #expect(restored(few).ranges(limit: .max) == few.ranges(limit: .max))
  }

  @Test("are cut where limits say so, and where their ledger ends")
  func limits() {
    var entries = AcknowledgedEntries()
    for entry in stride(from: Int64(1), to: 100_000, by: 2) {
      _ = entries.insert(Position(ledgerID: 1, entryID: entry))
    }
    #expect(restored(entries, maxRanges: 10_000).rangeCount <= 10_000)
    #expect(restored(entries, maxRanges: 10_000).rangeCount > 7_000)
    #expect((1..<20_000).contains(restored(entries, maxBytes: 2000).rangeCount))
    let short = restored(entries, length: 5000)
    #expect(short.count == 2500 && short.rangeCount == 2500)
    #expect(short.ranges(limit: .max).last?.last == 4999)
    var damaged = CursorSnapshot.Bitmap()
    let bytes: [UInt8] = [1, 0xff, 0xff, 0xff, 0xff, 0xff, 2]
    damaged.chunks = .init(bytes)
    var none = AcknowledgedEntries()
    none.insert(damaged, entries: 10_000)
    (damaged.firstChunk, damaged.chunks) = (.max, .init([1, 1] as [UInt8]))
    none.insert(damaged, entries: 10_000)
    #expect(none.isEmpty)
  }
}
