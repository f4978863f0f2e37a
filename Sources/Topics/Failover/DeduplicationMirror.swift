import Access
import PulsarWire
import Queues

/// Keeps a standby's producer sequence IDs equal to those of the active region, so that a message which its producer sends
/// again after a failover is stored once.
///
/// Only a standby mirrors, and only the active region. Otherwise a producer with the same name in another region, or its
/// late messages, would make new messages look like duplicates. The entries of all regions go into ``replicated``.
struct DeduplicationMirror: Sendable {
  private struct Unstored: Sendable {
    let position: OriginPosition
    let producer: String
    let sequence: ProducerDeduplication.Sequence
    let storedAtMs: Int64
    let isMirrored: Bool
  }

  /// The region whose entries are mirrored.
  var source: String?
  var replicated: ReplicatedSequences = ReplicatedSequences()
  private var unstored: [OriginKey: Deque<Unstored>] = [:]
  private var holeFills: Set<OriginPosition> = []

  /// A replicated entry was handed to the log.
  mutating func push(_ position: OriginPosition, of key: OriginKey, _ metadata: MessageMetadataView, storedAtMs: Int64)
  {
    // After a failed write the stream sends the same entries again, and they are queued already.
    let last = unstored[key]?.last
    if let last, last.position >= position { return }
    let name = last.flatMap { metadata.isOfProducer($0.producer) ? $0.producer : nil } ?? metadata.producerName
    unstored[key, default: []].append(
      Unstored(
        position: position, producer: name, sequence: .init(metadata.facts, highest: nil), storedAtMs: storedAtMs,
        isMirrored: key.region == source))
  }

  /// The entries of a frame that follow the one that was pushed last.
  mutating func push(followers: Range<Int>, of run: PublishRun, from key: OriginKey) {
    let isMirrored: Bool = key.region == source
    var current: MessageMetadataView = run.metadata(of: run.sends[followers.lowerBound])
    for index in followers {
      let next: MessageMetadataView? = index + 1 < followers.upperBound ? run.metadata(of: run.sends[index + 1]) : nil
      // Only a mirror must be exact when part of a frame is stored.
      if isMirrored || next?.hasProducer(of: current) != true {
        let step: OriginStep = run.step(at: index)
        push(step.position, of: key, current, storedAtMs: step.storedAtMs)
      }
      if let next { current = next }
    }
  }

  /// An entry of the source has filled a hole both there and here, so it does not lower its producer's mark. A hole here is
  /// not enough: the source may have forgotten the producer, whose next messages are then new. Call it before `persist`.
  mutating func noteHoleFilled(at position: OriginPosition) { holeFills.insert(position) }

  /// The entries of an origin are stored up to this one.
  mutating func persist(through origin: OriginStamp, into deduplication: inout ProducerDeduplication) {
    guard !unstored.isEmpty else { return }
    let key = OriginKey(region: origin.region, incarnation: origin.incarnation)
    guard var queue = unstored.removeValue(forKey: key) else { return }
    let position = OriginPosition(ledgerID: origin.ledgerID, entryID: origin.entryID)
    while let first = queue.first, first.position <= position {
      queue.removeFirst()
      let fillsHole: Bool = !holeFills.isEmpty && holeFills.remove(first.position) != nil
      let mark: ProducerDeduplication.Mark =
        fillsHole && first.isMirrored
        ? deduplication.mark(of: first.producer, filling: first.sequence) : .after(first.sequence)
      if first.isMirrored {
        deduplication.replaceMark(of: first.producer, with: mark)
      }
      replicated.record(
        first.producer, mark, region: key.region, incarnation: key.incarnation,
        storedAtMs: first.storedAtMs)
    }
    if !queue.isEmpty { unstored[key] = queue }
  }

  /// Forgets the entries of an earlier source whose write failed: they may arrive much later.
  mutating func forgetEarlierSources() { unstored = unstored.filter { $0.key.region == source } }
}
