import Bookie
import Ledgers

/// Whether messages can be stored: which bookies take no entries, why, and what to do about it.
struct StorageHealth: Equatable {
  /// Bookies that take entries.
  var writable: Int
  /// Bookies that each entry needs.
  var needed: Int
  /// A sentence for each bookie that takes none.
  var problems: [String]

  /// - Parameter away: bookies that belong to the region and are not registered.
  init(_ bookies: [BookieInfo], away: [String], needed: Int) {
    self.needed = needed
    writable = bookies.count { !$0.isReadOnly && !$0.isDraining }
    problems = bookies.filter { $0.isReadOnly && !$0.isDraining }.map {
      "\($0.id) is not accepting writes: \($0.problem ?? "it is read-only; see `meridian bookie state`")."
    }
    problems += away.map { "\($0) is down: start it." }
  }

  /// As the bookies say it now. Those of this process are asked themselves: on a full disk they may not be able to tell others.
  init(_ storage: BookieAdminSources, _ ledgers: LedgerClient, needed: Int) async throws {
    var bookies = ledgers.registeredBookies
    if bookies.isEmpty { bookies = try await ledgers.availableBookies() }
    for bookie in storage.bookies where bookie.isRunning {
      guard let index = bookies.firstIndex(where: { $0.id == bookie.bookieID }) else { continue }
      bookies[index].problem = bookie.refusal
      bookies[index].isReadOnly = bookie.refusal != nil
    }
    self.init(bookies, away: try await Self.missedBookies(ledgers), needed: needed)
  }

  /// Those that are down, except decommissioned ones that no ledger needs: they are meant to stop.
  private static func missedBookies(_ ledgers: LedgerClient) async throws -> [String] {
    let operations: LedgerOperator = LedgerOperator(client: ledgers)
    let away: [String] = try await operations.unavailableBookies()
    guard !away.isEmpty else { return [] }
    let expected: Set<String> = try await ledgers.knownBookies()
    guard !expected.isSuperset(of: away) else { return away }
    // Probes ask often, so one page is read. If there are more, any bookie may be needed.
    let limit: Int = 1_000
    let waiting: [UnderReplicatedLedger] = try await operations.underReplicated(limit: limit)
    guard waiting.count < limit else { return away }
    return away.filter(expected.union(waiting.flatMap(\.lostBookies)).contains)
  }

  var isWritable: Bool { writable >= needed }

  /// `ok`, with what is wrong behind it if something is; or why nothing can be stored.
  var text: String {
    let details = problems.joined(separator: " ")
    guard isWritable else {
      let need = needed == 1 ? "1 writable bookie is needed" : "\(needed) writable bookies are needed"
      return "Messages cannot be stored: \(need), and there " + (writable == 1 ? "is 1" : "are \(writable)")
        + ". " + (details.isEmpty ? "Start more bookies." : details)
    }
    return details.isEmpty ? "ok" : "ok, but \(details)"
  }
}
