import Catalog
import PulsarWire

/// What one topic has of a transaction that is undecided there. Topics report it to the coordinator.
package struct TransactionPart: Codable, Hashable, Sendable {
  /// The marker of the latest epoch that the topic has.
  package struct Marker: Codable, Hashable, Sendable {
    package var outcome: TransactionOutcome
    package var epoch: Int
    package var region: String
    /// How many topics must have it in this region.
    package var participants: Int

    package init(outcome: TransactionOutcome, epoch: Int, region: String, participants: Int) {
      (self.outcome, self.epoch, self.region, self.participants) = (outcome, epoch, region, participants)
    }
  }

  /// Whether the topic has all the entries that precede the marker.
  package enum Contents: String, Codable, Sendable {
    case whole
    /// Entries of another region may still arrive.
    case awaited
    /// A gap has swallowed an entry, or the transaction acknowledges a message of a void one.
    case broken
  }

  package var id: TransactionID
  package var topic: TopicName
  /// The region and the failover epoch of its first entry here.
  package var region: String
  package var epoch: Int
  /// Whether that entry was written to this very log by this region's coordinator or clients.
  package var isLocal: Bool
  /// Nil if the topic has missed it.
  package var begin: TransactionRecord.Begin?
  /// When the topic stored the first entry, by this region's clock. Nil if the part is local.
  package var arrivedAtMs: Int64?
  package var marker: Marker?
  package var messages: Int = 0
  package var hasIntents: Bool = false
  package var contents: Contents = .whole
  /// Whether it acknowledges messages of a transaction that is still undecided here.
  package var awaitsInputs: Bool = false
  /// The latest epoch that the topic has entered. No entry of an earlier epoch can change the part any more, if this
  /// region is the active one.
  package var enteredEpoch: Int = 0
  /// An epoch in which the topic was still empty, as in a rebuilt region. Nil if none is known.
  package var emptyInEpoch: Int?
  /// The other regions that the topic is replicated to.
  package var destinations: [String] = []
  /// True if the topic was loaded after the enrolment, and needs it again to learn the ``TransactionReach``.
  package var lacksReach: Bool?
  /// True if a message waits for ``ParticipantOrder/resume(_:epoch:)``.
  package var awaitsResume: Bool?
  /// True if it is broken because it acknowledges a message of a void transaction.
  package var hasVoidInputs: Bool?

  package init(id: TransactionID, topic: TopicName, region: String, epoch: Int, isLocal: Bool) {
    (self.id, self.topic, self.region, self.epoch, self.isLocal) = (id, topic, region, epoch, isLocal)
  }

  /// The begin's terms on this region's clock. Another region's clock may differ by more than the timeout, so its
  /// transactions count from their arrival, which is never before they were opened.
  func terms(nowMs: Int64) -> TransactionTerms? {
    guard let begin else { return nil }
    var terms: TransactionTerms = TransactionTerms(
      role: begin.role, openedAtMs: begin.openedAtMs, deadlineMs: begin.deadlineMs)
    guard let arrivedAtMs else { return terms }
    // The shift must not overflow.
    terms.deadlineMs = min(max(terms.deadlineMs, 0), 1 << 53)
    return terms.shifted(by: min(arrivedAtMs, nowMs) &- begin.openedAtMs)
  }

  /// A part without a begin has no time left.
  func isExpired(nowMs: Int64) -> Bool { terms(nowMs: nowMs)?.deadlineMs ?? .min <= nowMs }
}
