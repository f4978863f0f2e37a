import PulsarWire
import TopicLog
import Transactions

/// Entries as they are stored, and what had become of their transactions when they were read.
struct JudgedEntries: Sendable {
  let entries: [LogEntry]
  let withdrawn: WithdrawnMessages?
  private var dispositions: [TransactionID: TransactionDisposition] = [:]

  /// On the topic's loop, in the turn in which the read completes.
  init(_ read: LogEntries, in topic: Topic) {
    entries = Array(read)
    withdrawn = topic.log.withdrawn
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

  /// A plain message counts as committed and not atomic.
  func disposition(of broker: BrokerEntryMetadataView?) -> TransactionDisposition {
    guard let broker, let id = broker.transaction else { return .committed(isAtomic: false) }
    return (broker.isVoid ? nil : dispositions[id]) ?? .hidden(isAtomic: broker.isAtomic)
  }
}
