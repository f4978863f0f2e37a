import TestSupport
import Testing

@testable import TopicLog

@Suite(.oneCore) struct TrimDelayTests {
  @Test(arguments: 0..<20)
  func agreesWithATimeForEachLedger(seed: Int) throws {
    var random = SeededGenerator(seed: UInt64(seed))
    var (delay, first) = (TrimDelay(), Int64(0))
    var sinceMs: [Int64: Int64] = [:]
    for nowMs: Int64 in 0..<300 {
      let released = Array(first..<first + Int64.random(in: 0...8, using: &random))
      _ = delay.observe(released: released, nowMs: nowMs)
      let changesAgain = delay.observe(released: released, nowMs: nowMs + 1)
      #expect(!changesAgain)
      sinceMs = Dictionary(uniqueKeysWithValues: released.map { ($0, sinceMs[$0] ?? nowMs) })
      var record = TopicRecord()
      delay.write(to: &record)
      delay = TrimDelay(try TopicRecord(serializedBytes: record.encoded()))
      let last = sinceMs.filter { nowMs - $0.value >= 4 }.keys.max() ?? -1
      #expect(delay.lastExpired(keepMs: 4, nowMs: nowMs) == last)
      first = max(first, last + 1)
    }
    #expect(first > 0)
  }

  @Test(arguments: ["s", TopicLog.backupCursorName])
  func aNewCursorRestartsTheDelayUnlessItIsTheBackups(name: String) async throws {
    let (ledgers, metadata) = (FakeLedgers(), MemoryMetadata())
    let former = try await TopicLog.fake(ledgers, metadata)
    _ = try await former.append("a")
    try await former.close()
    let log = try await TopicLog.fake(ledgers, metadata) { ($0.retentionSize, $0.protectionMs) = (0, 3_600_000) }
    try await log.trim()
    _ = try await log.openCursor(name, initial: .earliest)
    #expect(try await log.on { log.record.trimDelay.hasMarks } == (name != "s"))
    #expect(try await log.readAll() == ["a"])
    try await log.close()
  }

  @Test func needingOneLedgerCancelsTheWholeTruncation() {
    var delay = TrimDelay()
    delay.truncate(through: 3)
    _ = delay.observe(released: [1, 2, 3], nowMs: 0)
    #expect(delay.truncatedLedger == 3)
    _ = delay.observe(released: [1, 2], nowMs: 1)
    #expect(delay.truncatedLedger == -1)
  }

  @Test func storesNothingWithoutProtection() throws {
    var (delay, record) = (TrimDelay(), TopicRecord())
    delay.truncate(through: 7)
    delay.write(to: &record)
    #expect(try record.encoded().isEmpty)
  }
}
