import Bytes
import Catalog
import PulsarWire
import Statistics
import Transactions

/// The JSON of Pulsar's transaction routes. Whatever answers has been loaded, so each state is `Ready`.
enum PulsarTransactionBodies {
  struct CoordinatorInfo: Encodable, Sendable {
    let id: Int
    let brokerServiceUrl: String
  }

  struct CoordinatorStats: Encodable {
    let state: String = "Ready"
    let leastSigBits: UInt64
    /// All transactions up to this number have ended.
    let lowWaterMark: UInt64
    let ongoingTxnSize: Int

    init(_ view: CoordinatorView) {
      (leastSigBits, ongoingTxnSize) = (view.lastNumber, view.openCount)
      lowWaterMark = view.open.map { max($0.id.number, 1) - 1 }.reduce(view.lastNumber, min)
    }
  }

  struct Log: Encodable {
    let managedLedgerName: String
    let managedLedgerInternalStats: TopicInternalStats
  }

  struct BufferStats: Encodable {
    let state: String = "Ready"
    let snapshotType: String = "Single"
    let maxReadPosition: String?
    let ongoingTxnSize: Int64
    let totalAbortedTransactions: Int
  }

  struct BufferInternalStats: Encodable {
    let snapshotType: String = "Single"
    let singleSnapshotSystemTopicInternalStats: Log
  }

  struct PendingAckStats: Encodable {
    let state: String = "Ready"
    let ongoingTxnSize: Int
  }

  struct InBuffer: Encodable {
    let startPosition: String?
    let aborted: Bool
  }

  struct InPendingAck: Encodable {
    let cumulativeAckPosition: String?
  }

  struct Metadata: Encodable {
    let txnId: String
    let status: String
    let openTimestamp: Int64
    /// As in Pulsar, the timeout in milliseconds, and not a time.
    let timeoutAt: Int64
    let owner: String?
    var producedPartitions: [String: InBuffer] = [:]
    var ackedPartitions: [String: NameMap<InPendingAck>] = [:]

    init(_ open: CoordinatorView.Open, _ topics: [TopicName: TopicTransactionStatus]) {
      txnId = "(\(open.id.coordinator),\(open.id.number))"
      status = open.status == .committing ? "COMMITTING" : open.status == .aborting ? "ABORTING" : "OPEN"
      (openTimestamp, timeoutAt) = (open.terms.openedAtMs, open.terms.deadlineMs &- open.terms.openedAtMs)
      owner = open.terms.role.isEmpty ? nil : open.terms.role
      for topic in open.topics {
        let part: TopicTransactionStatus.Part? = topics[topic]?.parts?[open.id.description]
        for pending in part?.acknowledgements ?? [] {
          ackedPartitions[topic.description, default: [:]][pending.subscription] = InPendingAck(
            cumulativeAckPosition: pending.cumulativePosition)
        }
        guard part?.startPosition != nil || ackedPartitions[topic.description] == nil else { continue }
        producedPartitions[topic.description] = InBuffer(startPosition: part?.startPosition, aborted: false)
      }
    }
  }
}
