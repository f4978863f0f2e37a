import Catalog
import Failover
import PulsarWire
import TopicLog
import Transactions

/// Decides what a stream does with an entry of a transaction. Replicators and relay lanes share it.
struct TransactionRule: Sendable, Equatable {
  struct Entry: Sendable, Equatable {
    var id: TransactionID
    /// In the log of its origin.
    var position: Position
    var isAtomic: Bool
    /// A begin, a resume record, an intent or a marker.
    var isRecord: Bool
    var isVoid: Bool = false
    /// Whether it was read from the compacted view.
    var isInView: Bool = false
    /// Whether this region wrote it more than ``TransactionRule/oldAfterMs`` ago.
    var isOld: Bool = false
    var isResume: Bool = false
  }

  enum Peer: Sendable {
    case capable, incapable
    /// Incapable, but it may hold the first part of a transaction. It would show the rest even if that part became void.
    case lapsed
  }

  enum Treatment: Sendable {
    case sendWithID, sendPlain, skip
    /// Until the transaction is decided.
    case wait
    /// Until the peer supports transactions again.
    case waitForPeer

    var waits: Bool { self == .wait || self == .waitForPeer }
  }

  /// Well before coordinators forget an outcome. A receiver would then follow a commit marker that a failover has voided.
  static let oldAfterMs: Int64 = 3_600_000

  var peer: Peer
  /// The entries up to here are history. The other parts of their transactions may have been trimmed long ago.
  var historyThrough: Position = .earliest
  /// False for an earlier release, which a region can return to after a resume record was written.
  var peerResumes: Bool = true
  /// A refill's verdicts, which take precedence over the sender's outcomes.
  private(set) var void: TransactionRanges?
  private(set) var committed: TransactionRanges?

  func following(_ order: RefillOrder?, to region: String) -> TransactionRule {
    guard let order, order.region == region else { return self }
    var rule: TransactionRule = self
    (rule.void, rule.committed) = (order.voidTransactions, order.committedTransactions)
    return rule
  }

  /// - Parameter disposition: in the sender's region.
  func treatment(of entry: Entry, _ disposition: @autoclosure () -> TransactionDisposition) -> Treatment {
    if entry.isAtomic, !entry.isInView, entry.position > historyThrough {
      if peer == .capable, entry.isOld, !entry.isRecord, case .hidden = disposition() { return .skip }
      if peer == .capable { return entry.isResume && !peerResumes ? .skip : .sendWithID }
      if peer == .lapsed { return .waitForPeer }
    }
    guard !entry.isRecord else { return .skip }
    // The receiver stores it as void, which `verify` and later refills can see.
    if void?.contains(entry.id) == true { return peer == .capable && !entry.isInView ? .sendWithID : .skip }
    if committed?.contains(entry.id) == true { return .sendPlain }
    guard !entry.isVoid else { return .skip }
    switch disposition() {
    case .undecided: return .wait
    case .committed: return .sendPlain
    case .hidden: return .skip
    }
  }
}

extension TransactionRule.Entry {
  /// Nil if the entry belongs to no transaction.
  init?(_ header: EntryHeader, _ metadata: MessageMetadataView, at position: Position, isInView: Bool) {
    guard let broker = header.brokerEntryMetadata, let id = broker.transaction else { return nil }
    // Only the entries of atomic transactions keep their ID on a stream.
    self.init(
      id: id, position: position, isAtomic: broker.isAtomic || broker.origin != nil,
      isRecord: metadata.markerType != nil, isVoid: broker.isVoid, isInView: isInView)
    isResume = isRecord && TransactionRecord.isResume(metadata)
  }
}

extension TransactionPart {
  /// What this region has decided, although that awaits its quorum. The target of a refill confirms the marker only after
  /// the history, so the history cannot wait for that. Nil if a third region could take over and decide differently.
  func disposition(inRefillOf target: String, by local: String) -> TransactionDisposition? {
    guard destinations == [target], let marker, marker.region == local, marker.epoch == enteredEpoch else { return nil }
    guard marker.outcome == .committed else { return .hidden(isAtomic: true) }
    return contents == .whole ? .committed(isAtomic: true) : nil
  }
}

extension TransactionID {
  /// Why a stream waits at one of the transaction's messages.
  var holdReason: String { "held back by open transaction \(self)" }

  /// Why it waits for a region that has lapsed.
  func lapseReason(in region: String) -> String {
    "\(region) may have a part of transaction \(self), but no longer accepts transactions: set "
      + "transactionCoordinatorEnabled=true there"
  }
}
