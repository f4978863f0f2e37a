import Catalog
import Election

/// Matches commands with the decisions that answer them, among those that the elector makes by itself. A value without I/O.
struct PendingCommands<Waiter> {
  private var waiting: [NamespaceName: [(command: ElectionCommand<NamespaceHome>, waiter: Waiter)]] = [:]

  mutating func add(_ command: ElectionCommand<NamespaceHome>, in namespace: NamespaceName, _ waiter: Waiter) {
    waiting[namespace, default: []].append((command, waiter))
  }

  /// The waiter that a decision answers. The elector answers the commands of a namespace in order.
  mutating func take(answeredBy decision: ElectionDecision, in namespace: NamespaceName) -> Waiter? {
    guard let queue = waiting[namespace], let first = queue.first, Self.isAnswer(decision, to: first.command) else {
      return nil
    }
    waiting[namespace] = queue.count == 1 ? nil : Array(queue.dropFirst())
    return first.waiter
  }

  mutating func takeAll() -> [Waiter] {
    exchange(&waiting, with: [:]).sorted { $0.key < $1.key }.flatMap { $0.value.map(\.waiter) }
  }

  private static func isAnswer(_ decision: ElectionDecision, to command: ElectionCommand<NamespaceHome>) -> Bool {
    switch (decision, command) {
    // That refusal ends an earlier order, which has had its answer.
    case (.refused(let refusal), _): refusal != .noMajority
    case (.handingOver(_, let cause), .handOver): cause != .sickness && cause != .reelection
    case (.enabled, .enable), (.configured, .configure), (.ordered, .takeOver), (.overruled, .overrule): true
    case (.forgotten, .forget): true
    default: false
    }
  }
}
