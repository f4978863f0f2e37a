import Ledgers
import TestSupport
import Testing

@testable import Admin

@Suite("Whether messages can be stored", .oneCore)
struct StorageHealthTests {
  private func bookie(_ id: String, _ problem: String? = nil, isDraining: Bool = false) -> BookieInfo {
    BookieInfo(id: id, host: "h", port: 1, isReadOnly: problem != nil, problem: problem, isDraining: isDraining)
  }

  @Test("is told with each bookie that is not accepting writes, and what to do about it")
  func sentences() {
    let full = "the disk of /data is full; delete topics or add disk space"
    let whole = StorageHealth([bookie("b1"), bookie("b2")], away: [], needed: 2)
    #expect(whole.isWritable && whole.text == "ok")
    let one = StorageHealth([bookie("b1"), bookie("b2"), bookie("b3", full)], away: [], needed: 2)
    #expect(one.isWritable && one.text == "ok, but b3 is not accepting writes: \(full).")
    let few = StorageHealth(
      [bookie("b1"), bookie("b2", full), bookie("b4", isDraining: true)], away: ["b3"], needed: 2)
    #expect(!few.isWritable)
    #expect(
      few.text == "Messages cannot be stored: 2 writable bookies are needed, and there is 1. "
        + "b2 is not accepting writes: \(full). b3 is down: start it.")
  }

  @Test("names a decommissioned bookie that is down, as long as a ledger needs it", arguments: [false, true])
  func decommissioned(isNeeded: Bool) async throws {
    try await BookieAdminFixture.run(bookies: 2) { api in
      if isNeeded { _ = try await api.ledger(["x"], copies: 2) }
      let operations = LedgerOperator(client: api.ledgers)
      #expect(try await operations.decommission("bookie-2").remainingLedgers == (isNeeded ? 1 : 0))
      try await api.bookies[1].shutdown()
      await eventually { try await operations.unavailableBookies() == ["bookie-2"] }
      let health = try await StorageHealth(
        BookieAdminSources(bookies: [], ledgers: api.ledgers), api.ledgers, needed: 1)
      #expect(health.text == (isNeeded ? "ok, but bookie-2 is down: start it." : "ok"))
    }
  }

  @Test("is asked of the bookies themselves, and told to others by them")
  func bookies() async throws {
    try await BookieAdminFixture.run(bookies: 2) { api in
      let storage = BookieAdminSources(bookies: api.bookies, ledgers: api.ledgers)
      let healthy = try await StorageHealth(storage, api.ledgers, needed: 2)
      #expect(healthy.text == "ok")
      await api.bookies[1].setReadOnly(true)
      let lessRoom = try await StorageHealth(storage, api.ledgers, needed: 1)
      #expect(lessRoom.text.contains("bookie readonly off"))
      let others = BookieAdminSources(bookies: [], ledgers: api.ledgers)
      await eventually {
        let health = try await StorageHealth(others, api.ledgers, needed: 2)
        return !health.isWritable
          && health.text.contains("bookie-2 is not accepting writes: an operator made the bookie read-only")
      }
    }
  }
}
