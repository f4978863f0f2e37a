import Access
import Catalog
import Failover
import PulsarWire
import Statistics
import Subscriptions
import TopicLog
import Transactions

/// Answers a refill's question about transactions from one page of a topic's history. A value without I/O.
struct EvidenceScan: Sendable {
  /// What the active region has not confirmed of this region's entries.
  struct Backlog: Sendable {
    let after: Position
    let gaps: ReplicationGaps
  }

  private let question: TransactionEvidence.Question
  private let local: OriginKey
  private let lastUndrainedEpoch: Int
  /// Nil unless the topic is replicated to another region that is active.
  private let backlog: Backlog?
  /// With three regions, a failover can collect the last records of a commit whose messages its target got as history. The
  /// target then calls it void and still shows it, so only messages prove a verdict.
  private let trustsRecords: Bool
  private var evidence: TransactionEvidence = TransactionEvidence()
  private var inputs: VoidInputs = VoidInputs()
  private var firstEpochs: [TransactionID: Int] = [:]

  init(
    _ question: TransactionEvidence.Question, local: OriginKey, lastUndrainedEpoch: Int, backlog: Backlog?, peers: Int
  ) {
    trustsRecords = peers <= 1
    (self.question, self.local, self.lastUndrainedEpoch, self.backlog) = (question, local, lastUndrainedEpoch, backlog)
    if case .outcomes = question { (evidence.adoptedBy, evidence.origin) = ([:], Self.key(of: local)) }
  }

  /// Keeps an answer small.
  var isFull: Bool {
    [evidence.shown, evidence.hidden, evidence.aborted, evidence.voided, evidence.acknowledging].contains {
      $0.count >= 500
    } || evidence.adoptedBy?.values.contains { $0.count >= 500 } == true
  }

  var result: TransactionEvidence {
    var result: TransactionEvidence = evidence
    result.unconfirmed = result.unconfirmed.suffix(TransactionEvidence.maximumUnconfirmed)
    result.inputs = inputs.spans.map {
      .init(
        after: $0.after, last: .init(region: $0.origin.region, incarnation: $0.origin.incarnation, position: $0.last))
    }
    return result
  }

  /// Takes the entries of atomic transactions in order.
  mutating func add(_ entry: TransactionEntry, at position: Position, _ disposition: TransactionDisposition) throws {
    let id: TransactionID = entry.id
    if case .outcomes(let ids) = question, ids.contains(id), firstEpochs[id] == nil { firstEpochs[id] = entry.epoch }
    switch (question, entry.content, disposition) {
    case (.suspects, .messages, .hidden): evidence.hidden.insert(id)
    case (.suspects, .record(.intent), .hidden) where trustsRecords: evidence.hidden.insert(id)
    case (.suspects(let active), .messages, .committed): noteArrival(of: entry, at: position, in: active)
    case (.suspects, .record(.marker(let marker)), _):
      if marker.outcome == .void, trustsRecords { evidence.voided.insert(id) }
      if marker.outcome == .aborted, evidence.hidden.remove(id) == nil { evidence.aborted.insert(id) }
    case (.outcomes(let ids), .messages, .committed) where ids.contains(id):
      evidence.shown.insert(id)
      if entry.epoch < lastUndrainedEpoch { evidence.exposed.insert(id) }
    case (.outcomes, .record(.marker(let marker)), _) where entry.epoch > firstEpochs[id] ?? .max:
      if marker.outcome == .committed {
        evidence.adoptedBy?[Self.key(of: entry.origin ?? local), default: []].insert(id)
      }
    case (.outcomes(let ids), .record(.intent), _) where ids.contains(id):
      evidence.acknowledging.insert(id)
      evidence.intentsAfter =
        evidence.intentsAfter ?? Position(ledgerID: position.ledgerID, entryID: position.entryID - 1)
    case (.inputs(let ids), .record(.intent(let intent)), .committed):
      inputs.add(try IntentBody(decoding: intent.body), of: id, for: intent.subscription, isVoid: ids.contains(id))
    case (.inputs, .record(.marker(let marker)), _): inputs.end(id, isCommitted: marker.outcome == .committed)
    default: break
    }
  }

  private static func key(of origin: OriginKey) -> String { "\(origin.region)/\(origin.incarnation)" }

  /// The active region has no trace of a transaction whose entries are held, were discarded, or have been trimmed there.
  private mutating func noteArrival(
    of entry: TransactionEntry, at position: Position, in active: TransactionEvidence.Standing?
  ) {
    guard entry.epoch < lastUndrainedEpoch, let backlog else { return }
    let origin: OriginKey = entry.origin ?? local
    func end(in list: [RefillTopic.Origin]?) -> Position? {
      list?.first { $0.region == origin.region && UInt64($0.incarnation) == origin.incarnation }?.position
    }
    if let cut: Position = end(in: active?.cuts), entry.originPosition ?? position > cut {
      evidence.voided.insert(entry.id)
    }
    guard entry.origin == nil else { return }
    let watermark: Position? = end(in: active?.watermarks)
    // A cut says nothing about the failovers before its own.
    let hasCut: Bool = end(in: active?.cuts) != nil && entry.epoch + 1 == lastUndrainedEpoch
    let mayLackTrace: Bool =
      active == nil || watermark == nil && position > backlog.after || active?.isTrimmed == true && !hasCut
    if backlog.gaps.isSkipped(position) || position > max(backlog.after, watermark ?? .latest) {
      evidence.voided.insert(entry.id)
    } else if mayLackTrace, evidence.unconfirmed.last != entry.id {
      evidence.unconfirmed.append(entry.id)
    }
  }
}
