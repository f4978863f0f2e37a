import Access
import Bytes
import PulsarWire
import TopicLog

/// Follows a log's intents to find the messages that void transactions have consumed, and no committed one since.
package struct VoidInputs: Sendable {
  private var bySubscription: [Name: MessageSet] = [:]
  private var repeats: [TransactionID: [(subscription: Name, messages: MessageSet)]] = [:]

  package init() {}

  package mutating func add(_ intent: IntentBody, of id: TransactionID, for subscription: Name, isVoid: Bool) {
    guard let messages: MessageSet = intent.progress?.acknowledged else { return }
    if isVoid {
      bySubscription[subscription, default: MessageSet()].formUnion(messages)
    } else {
      repeats[id, default: []].append((subscription, messages))
    }
  }

  package mutating func end(_ id: TransactionID, isCommitted: Bool) {
    for (name, messages) in repeats.removeValue(forKey: id) ?? [] where isCommitted {
      _ = bySubscription[name]?.remove(messages)
    }
  }

  /// Whole entries, of all subscriptions together.
  package var spans: [(origin: OriginKey, after: Position, last: Position)] {
    var all: MessageSet = bySubscription.values.reduce(into: MessageSet()) { $0.formUnion($1) }
    for (origin, batches) in all.batches {
      for (position, remaining) in batches where remaining.contains(where: { $0 != -1 }) {
        all.insert(origin, after: position.preceding, through: position)
      }
    }
    return all.entries.flatMap { origin, set in
      set.spans.prefix(DoubtedInputs.maximumSpans).enumerated().map {
        (origin, $1.after, $0 == DoubtedInputs.maximumSpans - 1 ? set.last ?? $1.last : $1.last)
      }
    }
  }
}
