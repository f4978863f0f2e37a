import CZlib

/// Decides which brokers run the transaction coordinators. Brokers that see the same sessions agree without a record.
package enum CoordinatorPlacement {
  /// The broker of each coordinator; empty if there is none that can run them.
  ///
  /// Each coordinator prefers the brokers in an order of its own, so few move when one comes or goes. No broker gets more
  /// than its share.
  package static func owners(of count: Int, among brokers: [BrokerSession], draining: [String]) -> [BrokerSession] {
    let able: [BrokerSession] = brokers.filter { $0.hasTransactions == true }
    let staying: [BrokerSession] = able.filter { !$0.isLeaving }
    let willing: [BrokerSession] = staying.filter { !draining.contains($0.broker) }
    guard let candidates = [willing, staying, able].first(where: { !$0.isEmpty }) else { return [] }
    var free: [BrokerSession] = []
    return (0..<count).map { number in
      if free.isEmpty { free = candidates }
      free.sort { (score($0, number), $0.broker) < (score($1, number), $1.broker) }
      return free.removeLast()
    }
  }

  private static func score(_ broker: BrokerSession, _ number: Int) -> UInt64 {
    var name: String = broker.broker
    let hash: UInt64 = name.withUTF8 { UInt64(crc32(0, $0.baseAddress, uInt($0.count))) }
    return ((hash ^ UInt64(number)) &* 0x9e37_79b9_7f4a_7c15) >> 16
  }
}
