import PulsarWire

/// A set of transactions that needs few bits for each, because a coordinator numbers them consecutively.
struct TransactionSet: Sendable {
  private var words: [TransactionID: UInt64] = [:]

  mutating func insert(_ id: TransactionID) { words[Self.key(id), default: 0] |= 1 << (id.number % 64) }

  func contains(_ id: TransactionID) -> Bool { words[Self.key(id), default: 0] >> (id.number % 64) & 1 == 1 }

  private static func key(_ id: TransactionID) -> TransactionID {
    TransactionID(coordinator: id.coordinator, number: id.number / 64)
  }
}
