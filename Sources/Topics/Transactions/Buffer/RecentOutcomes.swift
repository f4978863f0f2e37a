import PulsarWire
import Queues
import Transactions

/// The transactions that ended last in a topic. A delayed order or entry of one of them must not open it again.
///
/// An older one that is opened again only costs a report: its coordinator has the outcome.
struct RecentOutcomes: Equatable, Sendable {
  static let capacity: Int = 1024

  private var outcomes: [TransactionID: TransactionOutcome] = [:]
  private var order: Deque<TransactionID> = []

  init() {}

  subscript(id: TransactionID) -> TransactionOutcome? { outcomes[id] }

  /// The first outcome of a transaction stands.
  mutating func note(_ id: TransactionID, _ outcome: TransactionOutcome) {
    guard outcomes[id] == nil else { return }
    if order.count == Self.capacity { outcomes[order.removeFirst()] = nil }
    outcomes[id] = outcome
    order.append(id)
  }

  func write(to writer: inout VarintWriter) {
    writer.count(order.count)
    var previous: UInt64 = 0
    for id in order {
      writer.unsigned(id.coordinator)
      writer.signed(Int64(bitPattern: id.number &- previous))
      writer.outcome(outcomes[id] ?? .void)
      previous = id.number
    }
  }

  init(from reader: inout VarintReader) throws(VarintReader.Damaged) {
    var number: UInt64 = 0
    for _ in 0..<(try reader.count()) {
      let coordinator: UInt64 = try reader.unsigned()
      number &+= UInt64(bitPattern: try reader.signed())
      note(TransactionID(coordinator: coordinator, number: number), try reader.outcome())
    }
  }
}
