import PulsarWire
import Queues
import TopicLog
import Transactions

/// Checks R18 for the entries that go to consumers, independently of the filter that their reads have passed.
///
/// It judges by position as well as by ID. A peer can use the ID of a forgotten transaction again, and the outcome of that second
/// use says nothing about messages that a subscription has already read.
struct DeliveryAudit: Sendable {
  private struct Extent: Sendable {
    let first: Position
    let lastLedger: Int64
  }

  /// How many aborted transactions are remembered.
  static let capacity: Int = 1024

  /// The end of the log when the topic was loaded. Up to there, the compacted view can have the messages of a committed
  /// transaction whose outcome the topic has to learn again.
  var loadedThrough: Position = .earliest
  private var aborted: [TransactionID: Extent] = [:]
  private var order: Deque<TransactionID> = []

  mutating func note(_ effects: ArraySlice<TransactionBuffer.Effect>) {
    for case .ended(let id, let outcome, let part) in effects where outcome != .committed {
      guard let first: Position = part.firstMessage?.position else { continue }
      if aborted.updateValue(Extent(first: first, lastLedger: part.lastLedger), forKey: id) == nil { order.append(id) }
      if order.count > Self.capacity { aborted[order.removeFirst()] = nil }
    }
  }

  /// The entry at `position` is about to be sent to a consumer. Returns the violation, or nil.
  /// - Parameter open: the undecided transactions.
  func delivering(
    _ stamp: TransactionStamp, at position: Position, readsCompacted: Bool, open: [TransactionID: OpenPart]
  ) -> String? {
    let state: String
    if stamp.isRecord || stamp.isVoid {
      state = stamp.isRecord ? "a record" : "void"
    } else if readsCompacted, position <= loadedThrough {
      return nil
    } else if let first: Position = open[stamp.id]?.firstMessage?.position, first <= position {
      state = "undecided"
    } else if let extent: Extent = aborted[stamp.id], extent.first <= position, position.ledgerID <= extent.lastLedger {
      state = "aborted"
    } else {
      return nil
    }
    return "entry \(position) of transaction \(stamp.id) was about to be delivered, but it is \(state)"
  }
}
