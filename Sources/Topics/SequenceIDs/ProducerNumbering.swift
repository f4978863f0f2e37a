import Catalog
import EventLoops
import PulsarWire
import TopicLog

/// Decides, before a client's producer is answered, which last sequence ID it is judged by and which one it is told.
struct ProducerNumbering: Sendable {
  private static let pollInterval: Duration = .milliseconds(5)

  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  var region: RegionTag { RegionTag(region: topic.localCluster, incarnation: topic.incarnation) }

  /// Sets the producer's ``TopicProducer/reportedSequenceID``. Returns the ticket of a shared producer.
  @discardableResult
  func settle(_ producer: TopicProducer) async throws -> ProducerTicket? {
    guard producer.kind == .client, producer.spec.isDeduplicated else { return nil }
    return try await Task(on: topic.eventLoop) { try await settleOnLoop(producer) }.value
  }

  private func settleOnLoop(_ producer: TopicProducer) async throws -> ProducerTicket? {
    let spec: ProducerSpec = producer.spec
    // A producer that was told less than its predecessor is about to store would use those IDs again.
    while !producer.isClosed, topic.writer.isStoring(of: spec.name) { try await pause(for: Self.pollInterval) }
    guard !producer.isClosed else {
      throw BrokerError.notReady("The producer was closed while it was being created: look up the topic again")
    }
    let nowMs: Int64 = WallClock.nowMs()
    let ticketMs: Int64 = ProducerTicket.timeMs(nowMs: nowMs, afterMs: topic.writer.latestDeduplicatedMs)
    let known: [Int64] = topic.writer.knownSequenceIDs(of: spec.name)
    topic.writer.chooseSequenceID(of: spec.name, producer.arrival, nowMs: nowMs)
    // Again, because more of its messages may now be stored and waiting for the quorum.
    try topic.quorum?.admit(spec.name, to: topic)
    let stored: Int64 = topic.writer.lastSequenceID(of: spec.name)
    if topic.policies.isDeduplicationEnabled {
      producer.reportedSequenceID = spec.reportedSequenceID(stored: stored)
    }
    try await saveLoweredIDs()
    guard spec.accessMode == .shared else { return nil }
    return spec.ticket?.region == region
      ? spec.ticket : ProducerTicket(region: region, lastSequenceID: stored, others: known, nowMs: ticketMs)
  }

  /// After a crash the producer counts as one that has stayed, so the stale ID must not return.
  private func saveLoweredIDs() async throws {
    let needed: UInt32 = topic.writer.lowerings.made
    while topic.writer.lowerings.saved < needed {
      try topic.requireOpen()
      if topic.snapshots.isSaving {
        try await pause(for: Self.pollInterval)
        continue
      }
      let (made, snapshot): (UInt32, [UInt8]) = (topic.writer.lowerings.made, topic.snapshots.begin())
      defer { topic.snapshots.end() }
      do { try await topic.progressCursor.setMarkDelete(topic.writer.position, attachment: snapshot) } catch {
        throw BrokerError.notReady("Topic \(topic.name) failed to save its sequence IDs: \(error)")
      }
      topic.writer.markLoweringsSaved(through: made)
    }
  }
}
