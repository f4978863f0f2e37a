import Bytes
import TestSupport
import Testing

@testable import Bookie

@Suite(.oneCore) struct EntryLogAppenderTests {
  /// The length of the list of ledgers that each flush would write to the index, and the number of logs.
  private func flush(_ rounds: [Range<Int64>]) throws -> (lists: [Int], logs: Int) {
    let rig = try StorageRig()
    let appender = EntryLogAppender(logs: try #require(rig.storage).logs, sizeLimit: 1 << 30, newLedgerLimit: 50)
    var (lists, logs) = ([Int](), Set<UInt32>())
    for ledgers in rounds {
      var length = 0
      for ledger in ledgers {
        let writer = try appender.writer()
        try writer.append(ByteBuffer(repeating: 1, count: 100), ledgerID: ledger)
        logs.insert(writer.logID)
        length = writer.usage.count
      }
      try appender.sync()
      appender.commit()
      lists.append(length)
    }
    return (lists, logs.count)
  }

  @Test func theWorkOfAFlushDoesNotGrowWithTheLedgersBeforeIt() throws {
    let (lists, logs) = try flush((Int64(0)..<50).map { $0 * 10..<$0 * 10 + 10 })
    #expect(lists.max() == 50 && logs == 10)
  }

  @Test func ledgersThatAreWrittenAgainBeginNoLog() throws {
    #expect(try flush(Array(repeating: 0..<120, count: 10)).logs == 3)
  }
}
