import EventLoops
import TestSupport
import Testing

@testable import TopicLog

@Suite("What is stored of a log", .oneCore)
struct StoredLogTests {
  let ledgers = FakeLedgers()
  let metadata = MemoryMetadata()
  let name = "public/default/persistent/t"

  @Test("says the same without opening the log as the log itself before")
  func closed() async throws {
    #expect(try await StoredLog.read(name: name, metadata: metadata) == nil)
    let log = try await TopicLog.fake(ledgers, metadata, name: name) { $0.maxEntriesPerLedger = 10 }
    var positions = [try await log.append("m0")]
    while positions.last?.ledgerID == positions[0].ledgerID { positions.append(try await log.append("m")) }
    let second = positions.count - 1
    for _ in 0..<3 { positions.append(try await log.append("m")) }
    let (last, one) = (positions[second - 1], positions[second + 1])
    let cursor = try await log.openCursor("s", initial: .earliest)
    try await log.on {
      cursor.acknowledgeCumulative(last)
      _ = cursor.acknowledge(one)
    }
    #expect(try await StoredLog.read(name: name, metadata: metadata)?.needsOpening == true)
    let (before, size) = try await log.on { (log.stored, log.totalSize) }
    try await log.close()
    let after = try await StoredLog.read(name: name, metadata: metadata)
    for stored in [try #require(before), try #require(after)] {
      let cursor = try #require(stored.cursors["s"])
      #expect(cursor.backlogEntries == 3 && cursor.acknowledgedRanges == 1 && cursor.next == positions[second])
      #expect(cursor.backlogSize > 0 && cursor.backlogSize < size)
      #expect(!stored.needsOpening && stored.totalSize == size)
      #expect(stored.storedAfterMs(positions[0]) != nil && stored.storedAfterMs(.latest) == nil)
      var configuration = TopicLogConfiguration()
      #expect(stored.isTrimmable(configuration, ignoring: "", nowMs: .max / 2))
      configuration.retentionTime = nil
      configuration.retentionSize = nil
      #expect(!stored.isTrimmable(configuration, ignoring: "", nowMs: .max / 2))
    }
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let entry = try await TopicLog.readStored(positions[0], provider: ledgers, on: loop)
    #expect(entry.map { String(buffer: $0.payload) } == "h:m0")
    #expect(try await TopicLog.readStored(.latest, provider: ledgers, on: loop) == nil)
  }
}
