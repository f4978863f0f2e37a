import Access
import PulsarWire
import Queues

/// Keeps a standby's producer sequence IDs equal to those of the active region, so that a message which its producer sends
/// again after a failover is stored once.
///
/// Only a standby mirrors, and only the active region. Otherwise a producer with the same name in another region, or its
/// late messages, would make new messages look like duplicates.
struct DeduplicationMirror: Sendable {
  private struct Unstored: Sendable {
    let position: OriginPosition
    let producer: String
    let sequence: ProducerDeduplication.Sequence
  }

  /// The region whose entries are mirrored.
  var source: String?
  private var unstored: [OriginKey: Deque<Unstored>] = [:]

  /// An entry of the source was handed to the log.
  mutating func push(_ position: OriginPosition, of key: OriginKey, _ metadata: MessageMetadataView) {
    // After a failed write the stream sends the same entries again, and they are queued already.
    let last = unstored[key]?.last
    if let last, last.position >= position { return }
    let name = last.flatMap { metadata.isOfProducer($0.producer) ? $0.producer : nil } ?? metadata.producerName
    unstored[key, default: []].append(
      Unstored(position: position, producer: name, sequence: .init(metadata.facts, highest: nil)))
  }

  /// The entries of an origin are stored up to this one.
  mutating func persist(through origin: OriginStamp, into deduplication: inout ProducerDeduplication) {
    guard !unstored.isEmpty else { return }
    let key = OriginKey(region: origin.region, incarnation: origin.incarnation)
    guard var queue = unstored.removeValue(forKey: key) else { return }
    let position = OriginPosition(ledgerID: origin.ledgerID, entryID: origin.entryID)
    while let first = queue.first, first.position <= position {
      queue.removeFirst()
      deduplication.follow(first.producer, first.sequence)
    }
    if !queue.isEmpty { unstored[key] = queue }
  }

  /// Forgets the entries of an earlier source whose write failed: they may arrive much later.
  mutating func forgetEarlierSources() { unstored = unstored.filter { $0.key.region == source } }
}
