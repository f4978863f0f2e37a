import Catalog
import EventLoops
import PulsarClient
import PulsarWire
import TopicLog

/// A `readCompacted` consumer that acknowledges entries at random. When it returns, it must get exactly the others again.
final class SelectiveConsumer: @unchecked Sendable {
  private let topic: TopicName
  private let client: LibraryClient
  private var acknowledged: Set<Position> = []
  private var kept: Set<Position> = []
  private var visits: Int = 0

  init(of topic: TopicName, _ client: LibraryClient) { (self.topic, self.client) = (topic, client) }

  /// Reads to the last message, and closes. It advances the time.
  func visit() throws {
    let before: Int = visits
    client.persist { try await self.consume() }
    try client.stage.run(atMost: .seconds(30)) {
      visits > before ? nil : "the selective consumer does not reach the last message"
    }
  }

  private func consume() async throws {
    let link: Attachment = try await Attachment(to: topic, of: client, after: nil)
    var request: ProtoCommandSubscribe = ProtoCommandSubscribe()
    (request.topic, request.subscription, request.subType) = ("\(topic)", "selective", .exclusive)
    (request.consumerID, request.requestID) = (link.id, link.id)
    (request.initialPosition, request.readCompacted) = (.earliest, true)
    _ = try await link.connection.ask(.init(request), link.id)
    defer { link.closeConsumer() }
    let ids: [MessageIDData] = try await receiveAll(link)
    let received: Set<Position> = Set(ids.map(\.stored))
    if let repeated: Position = received.intersection(acknowledged).min() {
      client.witness.report("R14, view", "\(link.region.name) delivers the acknowledged \(repeated) again")
    }
    if let lost: Position = kept.subtracting(received).min() {
      client.witness.report("R14, view", "\(link.region.name) skips the unacknowledged \(lost)")
    }
    kept = received
    // The last one marks the end of the next visit.
    for id in ids.dropLast() where client.stage.workload.percent(60) {
      kept.remove(id.stored)
      let command: AckCommand = AckCommand(consumerID: link.id, type: .individual, messageIDs: [id])
      _ = try await link.connection.request(command, timeout: .seconds(4)).get()
      acknowledged.insert(id.stored)
    }
    client.stage.note("the selective consumer keeps \(kept.count) of \(ids.count) entries")
    visits += 1
  }

  private func receiveAll(_ link: Attachment) async throws -> [MessageIDData] {
    let question: ProtoCommandGetLastMessageId = .with { ($0.consumerID, $0.requestID) = (link.id, link.id) }
    let end: MessageIDData = MessageIDData(
      try await link.connection.ask(.init(question), link.id).getLastMessageIDResponse.lastMessageID)
    guard end.entryID >= 0 else { return [] }
    link.connection.send(FlowCommand(consumerID: link.id, messagePermits: 10_000))
    var ids: [MessageIDData] = []
    for await case .entry(let command, _) in link.inputs {
      ids.append(command.messageID)
      if command.messageID.stored >= end.stored { return ids }
    }
    throw Violation("\(link.region.name) has closed the selective consumer")
  }
}
