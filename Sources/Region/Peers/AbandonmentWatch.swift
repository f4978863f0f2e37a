import EventLoops
import Statistics

/// Finds the transactions from before a failover that get no more messages. A value without I/O.
struct AbandonmentWatch: Sendable {
  /// Clients have reconnected by then, and the report still appears within a minute.
  private static let idleTime: TimeAmount = .seconds(40)

  /// A new message makes a new key.
  private var unchangedSince: [AbandonedTransaction: NIODeadline] = [:]

  /// - Parameter open: one for each topic of each such transaction.
  mutating func abandoned(among open: [AbandonedTransaction], now: NIODeadline) -> [AbandonedTransaction]? {
    unchangedSince = Dictionary(open.map { ($0, unchangedSince[$0] ?? now) }, uniquingKeysWith: min)
    let used: Set<String> = Set(unchangedSince.filter { now - $0.value < Self.idleTime }.map(\.key.id))
    return AbandonedTransaction.listed(open.filter { !used.contains($0.id) })
  }
}
