import PulsarWire

/// What a request to open a producer shows about that producer's past.
enum ProducerArrival: Hashable, Sendable {
  case new
  case returning(ProducerTicket)
  /// An exclusive producer with the topic epoch of another region.
  case moved(createdIn: RegionTag?)
  /// It may have been attached before, in any region.
  case unknown

  /// - Parameter topicEpoch: the topic's, before the producer is admitted.
  init(_ spec: ProducerSpec, topicEpoch: Int64?) {
    if let ticket = spec.ticket {
      self = .returning(ticket)
    } else if let held = spec.topicEpoch, held != topicEpoch {
      self = .moved(createdIn: TopicEpoch.region(of: held))
    } else {
      self = spec.epoch == 0 && spec.topicEpoch == nil ? .new : .unknown
    }
  }
}

extension ProducerSpec {
  /// The last sequence ID to report to this producer. Its messages are still judged by `stored`.
  ///
  /// A C++ producer that was told -1 restarts its numbering from every later answer until it has a receipt, although its
  /// pending messages keep their numbers. A new producer with a name always gets the true value, because
  /// applications resume from it.
  func reportedSequenceID(stored: Int64) -> Int64 {
    let mayHaveNumbered: Bool = ticket != nil || topicEpoch != nil || !isNameChosen && epoch > 0
    guard mayHaveNumbered, ClientFamily(version: clientVersion) == .cPlusPlus else { return stored }
    return max(stored, ProducerDeduplication.renumberedIDs.lowerBound - 1)
  }
}
