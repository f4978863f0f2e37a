import AdminClient
import Commands
import EventLoops
import JSONCoding

/// Decommissions several bookies with nobody watching: it checks first, outlasts broker restarts, and gives up when stuck.
struct BookieRetirement {
  let session: AdminSession
  /// How long nothing may improve.
  let patience: Duration

  /// Throws unless the staying bookies can take all ledgers. Returns the bookies that are not being decommissioned yet.
  func check(leaving: [String], staying: [String]) async throws -> Set<String> {
    let known: [JSONValue] = try await bookies()
    let writable: Int = known.count { staying.contains($0["bookieId"].text) && $0["state"] == .string("writable") }
    let needed: Int = try await largestEnsemble(on: Set(leaving))
    guard writable >= needed else {
      throw CommandFailure(
        "cannot remove \(leaving.joined(separator: ", ")): ledgers need \(needed) writable bookies, and \(writable) would "
          + "remain; keep more bookies, or repair those that are down or read-only")
    }
    guard try await session.send(.get(LedgersCommand.path("autorecovery/status")))["enabled"].isTrue else {
      throw CommandFailure("cannot remove bookies while auto-recovery is disabled; run `meridian autorecovery enable`")
    }
    return Set(known.filter { $0["state"] != .string("draining") }.map { $0["bookieId"].text })
  }

  /// Returns when no ledger needs any of them.
  func drain(_ leaving: [String]) async throws {
    var (fewest, wasEmpty): (Int64, Bool) = (.max, false)
    var deadline: NIODeadline = .now() + TimeAmount(patience)
    while true {
      let left: Int64 = try await persisting { try await decommission(leaving) }
      // Twice, because a broker may have chosen the bookie for a new ledger just before it heard of this.
      if left == 0, wasEmpty { return }
      wasEmpty = left == 0
      if left < fewest {
        (fewest, deadline) = (left, .now() + TimeAmount(patience))
        Output.note("\(left) ledgers left on \(leaving.joined(separator: ", "))\n")
      }
      guard left == 0 || NIODeadline.now() < deadline else {
        throw CommandFailure(
          "\(left) ledgers still need \(leaving.joined(separator: ", ")), and copying makes no progress; check the free "
            + "space and the racks of the other bookies")
      }
      try await pause(for: .seconds(left == 0 ? 2 : 1))
    }
  }

  func recommission(_ returning: [String]) async throws {
    try await persisting {
      for bookie in try await bookies().map({ $0["bookieId"].text }) where returning.contains(bookie) {
        try await session.send(.put(LedgersCommand.path("autorecovery/recommission"), Self.body(bookie)))
        print("\(bookie) is back in service")
      }
    }
  }

  /// The number of ledgers that are left. A bookie that the region does not know has never started, and has none.
  private func decommission(_ leaving: [String]) async throws -> Int64 {
    var left: Int64 = 0
    for bookie in try await bookies().map({ $0["bookieId"].text }) where leaving.contains(bookie) {
      let status: JSONValue = try await session.send(
        .put(LedgersCommand.path("autorecovery/decommission"), Self.body(bookie)))
      guard let count = status["remainingLedgers"].integerValue else {
        throw CommandFailure("\(session.address) did not say how many ledgers need \(bookie)")
      }
      left += count
      if status["isDone"].isTrue {
        print("\(bookie) was down, so the region has forgotten it; delete its volumes before you add it again")
      }
    }
    return left
  }

  private func bookies() async throws -> [JSONValue] {
    let known: [JSONValue] = try await session.send(.get(LedgersCommand.path("bookie/list_all"))).array
    guard !known.isEmpty else { throw CommandFailure("\(session.address) lists no bookies") }
    return known
  }

  /// Of new ledgers, and of those that have to move.
  private func largestEnsemble(on leaving: Set<String>) async throws -> Int {
    let settings: JSONValue = try await session.send(.get("brokers/configuration/runtime"))
    var largest: Int = max(1, Int(settings["managedLedgerDefaultEnsembleSize"].text) ?? 1)
    var after: [(String, String)] = []
    while true {
      let page: JSONValue = try await session.send(.get(LedgersCommand.path("ledger/page"), query: after))
      for ledger in page["ledgers"].array {
        for segment in ledger["segments"].array {
          let ensemble: [String] = segment["ensemble"].array.map(\.text)
          if !leaving.isDisjoint(with: ensemble) { largest = max(largest, ensemble.count) }
        }
      }
      guard let next = page["next"].integerValue else { return largest }
      after = [("after", "\(next)")]
    }
  }

  /// Repeats `work` while the region is away, as it is for moments during an upgrade.
  private func persisting<Value>(_ work: () async throws -> Value) async throws -> Value {
    let deadline: NIODeadline = .now() + TimeAmount(patience)
    while true {
      do { return try await work() } catch let error as AdminClientError {
        guard !(400..<500).contains(error.status ?? 0), NIODeadline.now() < deadline else { throw error }
        Output.note("trying again: \(error)\n")
        try await pause(for: .seconds(2))
      }
    }
  }

  private static func body(_ bookie: String) -> JSONValue { .object(["bookie_src": .string(bookie)]) }
}
