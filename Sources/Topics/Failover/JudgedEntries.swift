import EventLoops
import PulsarWire
import TopicLog
import Transactions

/// Entries as they are stored, and what had become of their transactions when they were read.
struct JudgedEntries: Sendable {
  let entries: [LogEntry]
  let withdrawn: WithdrawnMessages?
  let isSavingWithdrawal: Bool
  private var dispositions: [TransactionID: TransactionDisposition] = [:]

  /// On the topic's loop, in the turn in which the read completes.
  init(_ read: LogEntries, in topic: Topic) {
    entries = Array(read)
    (withdrawn, isSavingWithdrawal) = (topic.log.withdrawn, topic.isSavingWithdrawal)
    guard topic.transactions.isUsed else { return }
    for entry in entries {
      // The caller parses each entry too, and reports a damaged one.
      guard let broker = (try? EntryHeader.parse(entry.payload))?.brokerEntryMetadata, let id = broker.transaction,
        dispositions[id] == nil
      else { continue }
      // The outcome of an entry that was trimmed during the read is forgotten.
      dispositions[id] =
        entry.position <= topic.log.trimmedThrough
        ? .hidden(isAtomic: broker.isAtomic) : topic.transactions.replication(of: id, isAtomic: broker.isAtomic)
    }
  }

  /// Reads some entries at or after `start`; none at the end of the log. On the topic's loop.
  static func read(from start: Position, in topic: Topic) -> EventLoopFuture<JudgedEntries> {
    guard start <= topic.log.lastConfirmed, let first = topic.log.firstPosition(atOrAfter: start) else {
      return topic.eventLoop.makeSucceededFuture(JudgedEntries([], in: topic))
    }
    let promise: EventLoopPromise<JudgedEntries> = topic.eventLoop.makePromise()
    topic.log.read(from: first, maxEntries: 1000, maxBytes: 1 << 20) {
      promise.completeWith($0.map { JudgedEntries($0, in: topic) }.mapError { $0 as any Error })
    }
    return promise.futureResult
  }

  /// A plain message counts as committed and not atomic.
  func disposition(of broker: BrokerEntryMetadataView?) -> TransactionDisposition {
    guard let broker, let id = broker.transaction else { return .committed(isAtomic: false) }
    return (broker.isVoid ? nil : dispositions[id]) ?? .hidden(isAtomic: broker.isAtomic)
  }
}
