import Bytes
import Catalog
import PulsarWire

/// Refuses the rest of a chunked message whose beginning was left in another region.
///
/// Clients resend only the chunks that have no receipt, and report the result of the last one. Consumers need all chunks in
/// order, so the earlier ones are of no use if they arrive late.
///
/// Only a producer that may have come from another region is judged, until one of its chunks is accepted.
struct ChunkContinuity: Sendable {
  typealias Sequence = ProducerDeduplication.Sequence

  private static let maximumProducers: Int = 10_000

  /// When each such producer attached to the region that it has left. A reconnect does not end the doubt.
  private var newcomers: NameMap<Int64> = [:]

  /// A client's producer attaches to `region`.
  /// - Parameter doubtsAll: whether to judge every producer that reconnects. Its request does not show a move if it is
  ///   exclusive, or if it has attached here once since.
  mutating func attach(
    _ name: String, _ arrival: ProducerArrival, to region: RegionTag, after move: LastMove, doubtsAll: Bool = false,
    nowMs: Int64
  ) {
    let sinceMs: Int64
    switch arrival {
    case .returning(let ticket) where ticket.region != region: sinceMs = ticket.attachedAtMs(nowMs: nowMs)
    case .moved(let origin) where origin != nil && origin != region: sinceMs = .min
    case .new: return forget(name)
    case .returning, .moved, .unknown:
      guard doubtsAll, newcomers[name] == nil else { return }
      if case .returning(let ticket) = arrival { sinceMs = ticket.attachedAtMs(nowMs: nowMs) } else { sinceMs = .min }
    }
    guard move == .unknown else { return forget(name) }
    if newcomers.count >= Self.maximumProducers { newcomers = [:] }
    newcomers[name] = sinceMs
  }

  /// Judges a client's chunk.
  /// - Parameter mark: what deduplication knows of the producer.
  mutating func refusal(
    of sequence: Sequence, from name: String, mark: ProducerDeduplication.Mark?, _ replicated: ReplicatedSequences
  ) -> BrokerError? {
    guard let sinceMs = newcomers[name], let chunk = sequence.chunk else { return nil }
    if chunk.index > 0 {
      let previous: Sequence = Sequence(sequence.first, chunk: (chunk.index - 1, chunk.count))
      guard mark?.covers(previous) == true || replicated.has(previous, of: Self.key(name), sinceMs: sinceMs) else {
        return BrokerError(
          .notAllowed,
          "The earlier chunks of message \(sequence.first) are unknown here, and may have been sent to another region: send "
            + "the whole message again")
      }
    }
    forget(name)
    return nil
  }

  /// Records another region's chunk, with or without deduplication.
  static func record(
    _ metadata: MessageMetadataView, region: String, incarnation: UInt64, storedAtMs: Int64,
    in replicated: inout ReplicatedSequences
  ) {
    replicated.record(
      key(metadata.producerName), .after(Sequence(metadata.facts, highest: nil)), region: region,
      incarnation: incarnation, storedAtMs: storedAtMs)
  }

  /// Records a client's chunk. It need not be stored yet, because a client leaves out only the chunks that have a receipt.
  static func record(
    local chunk: Sequence, of name: String, storedAtMs: Int64, in replicated: inout ReplicatedSequences
  ) {
    replicated.record(key(name), .after(chunk), region: "\0", incarnation: 0, storedAtMs: storedAtMs)
  }

  /// Not the producer's own name, because deduplication must not use IDs that were stored while it was off.
  private static func key(_ name: String) -> String { "\0chunks " + name }

  private mutating func forget(_ name: String) {
    if !newcomers.isEmpty { newcomers[name] = nil }
  }
}
