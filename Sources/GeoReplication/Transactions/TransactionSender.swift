import EventLoops
import PulsarWire
import TopicLog
import Topics
import Transactions

/// A replicator's side of transactions: applies the ``TransactionRule``, and remembers the entry at which it waits, so
/// that the entry is not read again. Confined to the topic's loop.
final class TransactionSender {
  private struct Hold {
    let entry: TransactionRule.Entry
    /// The last entry that the replicator has passed.
    let after: Position
    let isForPeer: Bool
    let since: NIODeadline
  }

  /// A shorter wait is the normal course of a transaction, and is not reported.
  private static let reportDelay: TimeAmount = .seconds(1)

  var sent: SentTransactions
  private var hold: Hold?
  private var lastRule: TransactionRule?

  init(_ sent: SentTransactions) { self.sent = sent }

  var isHolding: Bool { hold != nil }

  /// Whether the rule differs from that of the last call.
  func isNewRule(_ rule: TransactionRule) -> Bool { exchange(&lastRule, with: rule) != rule }

  /// - Parameter after: the entry before it that the replicator has passed.
  func treat(
    _ entry: TransactionRule.Entry, _ facts: ReplicatorState.EntryFacts, after: Position, by rule: TransactionRule,
    in topic: Topic
  ) -> TransactionRule.Treatment {
    let treatment: TransactionRule.Treatment = rule.treatment(of: entry, in: topic)
    sent.note(treatment, of: entry, facts, isCapable: rule.peer == .capable)
    if treatment.waits {
      let since: NIODeadline = hold.flatMap { $0.entry == entry ? $0.since : nil } ?? .now()
      hold = Hold(entry: entry, after: after, isForPeer: treatment == .waitForPeer, since: since)
    }
    return treatment
  }

  /// Ends the wait if its cause is gone, or the replicator has moved. Returns whether it did.
  func release(lastRead: Position, by rule: TransactionRule, in topic: Topic) -> Bool {
    guard let hold else { return false }
    guard hold.after != lastRead || rule.treatment(of: hold.entry, in: topic) != (hold.isForPeer ? .waitForPeer : .wait)
    else { return false }
    self.hold = nil
    return true
  }

  /// Why the replicator has waited for a while. Only an operator can end a wait that is a fault.
  func obstacle(in region: String, now: NIODeadline) -> (reason: String, isFault: Bool)? {
    guard let hold, now - hold.since >= Self.reportDelay else { return nil }
    guard hold.isForPeer else { return (hold.entry.id.holdReason, false) }
    return (hold.entry.id.lapseReason(in: region), true)
  }
}

extension TransactionRule {
  func treatment(of entry: Entry, in topic: Topic) -> Treatment {
    treatment(of: entry, topic.transactions.replication(of: entry.id, isAtomic: entry.isAtomic))
  }
}
