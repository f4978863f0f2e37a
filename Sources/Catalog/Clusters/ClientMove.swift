/// A number of producers and consumers. A client counts once for each partition, and a reader is a consumer.
package struct ClientCount: Codable, Hashable, Sendable, CustomStringConvertible {
  package static let zero: ClientCount = ClientCount(producers: 0, consumers: 0)

  package let producers: UInt32
  package let consumers: UInt32

  package init(producers: Int, consumers: Int) {
    (self.producers, self.consumers) = (UInt32(clamping: producers), UInt32(clamping: consumers))
  }

  package var description: String {
    "\(producers) producer\(producers == 1 ? "" : "s") and \(consumers) consumer\(consumers == 1 ? "" : "s")"
  }

  package static func + (a: ClientCount, b: ClientCount) -> ClientCount { a.combined(with: b, +) }
  /// Stops at zero.
  package static func - (a: ClientCount, b: ClientCount) -> ClientCount { a.combined(with: b, -) }

  fileprivate func combined(with other: ClientCount, _ combine: (Int, Int) -> Int) -> ClientCount {
    ClientCount(
      producers: combine(Int(producers), Int(other.producers)), consumers: combine(Int(consumers), Int(other.consumers))
    )
  }
}

/// The clients that the target of a failover expects. A value without I/O.
///
/// The target subtracts the clients that it had before, and a repeated command keeps the higher count. Once all
/// producers or all consumers are connected, that is recorded, so they may disconnect again.
package struct ClientMove: Codable, Hashable, Sendable {
  /// The epoch that the failover ends.
  package let epoch: Int
  /// Those that were connected to the other regions.
  package private(set) var left: ClientCount
  /// Those that were connected to the target already.
  private let present: ClientCount
  /// The kinds of client that have all arrived. They may disconnect again.
  private var confirmed: ClientCount = .zero

  package init(epoch: Int, left: ClientCount, present: ClientCount) {
    (self.epoch, self.left, self.present) = (epoch, left, present)
  }

  package var isComplete: Bool { left - confirmed == .zero }

  /// Whether the failover has activated `local`. The move is removed when that region stops being the active one.
  package func led(to home: NamespaceHome, in local: String) -> Bool {
    home.region == local && home.epoch > epoch
  }

  /// A repeated command no longer finds the clients that the interrupted one has closed.
  package func resuming(_ earlier: ClientMove?, in home: NamespaceHome) -> ClientMove {
    guard var move = earlier, move.epoch == epoch, home.transition != nil else { return self }
    move.left = left.combined(with: move.left, max)
    return move
  }

  package func arrived(connected: ClientCount) -> ClientCount {
    (connected - present).combined(with: confirmed, max).combined(with: left, min)
  }

  /// It changes at most twice, because each change is stored.
  package func observing(connected: ClientCount) -> ClientMove {
    var move: ClientMove = self
    move.confirmed = arrived(connected: connected).combined(with: left) { $0 == $1 ? $0 : 0 }
    return move
  }
}

/// How many of the clients that left other regions in a failover have connected to its target.
package struct ClientArrival: Codable, Hashable, Sendable {
  package let namespace: NamespaceName
  package let region: String
  package let left: ClientCount
  package let arrived: ClientCount

  package init(namespace: NamespaceName, region: String, left: ClientCount, arrived: ClientCount) {
    (self.namespace, self.region, self.left, self.arrived) = (namespace, region, left, arrived)
  }

  package var missing: ClientCount { left - arrived }
}

/// The answer to `GET …/failover/clients`.
package struct NamespaceClients: Codable, Sendable {
  package let connected: ClientCount
  /// Nil unless the last failover moved clients to this region.
  package let arrival: ClientArrival?

  package init(connected: ClientCount, arrival: ClientArrival?) {
    (self.connected, self.arrival) = (connected, arrival)
  }
}
