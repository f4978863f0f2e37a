import TestSupport
import Testing

@testable import TopicLog

@Suite("What an append costs", .oneCore)
struct AppendCostTests {
  @Test("the log's own work does not grow with the ledger")
  func cost() throws {
    func cost(ofRounds rounds: Int) throws -> Duration {
      try threadCPUTime {
        try inVirtualTime {
          let log = try await TopicLog.fake(FakeLedgers(), MemoryMetadata()) { $0.maxEntriesPerLedger = 1_000_000 }
          for _ in 0..<rounds { _ = try await log.append(all: [String](repeating: "x", count: 2000)) }
          try await log.close()
        }
      } / rounds
    }
    #expect(try cost(ofRounds: 12) < cost(ofRounds: 1) * 4)
  }
}
