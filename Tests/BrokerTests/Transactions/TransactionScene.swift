import Bytes
import EventLoops
import PulsarWire
import TestSupport
import TopicLog
import Transactions

@testable import Broker
@testable import Catalog
@testable import Topics

final class PartReports: TransactionReporter {
  let parts = NIOLockedValueBox<[TransactionID: TransactionPart]>([:])

  func report(_ new: [TransactionPart]) { parts.withLockedValue { for part in new { $0[part.id] = part } } }

  subscript(number: UInt64) -> TransactionPart? { parts.withLockedValue { $0[TransactionScene.id(number)] } }
}

/// The test is the coordinator.
struct TransactionScene {
  static let topic = "persistent://public/default/t"
  let region: TestRegion
  let name: TopicName
  let reports = PartReports()

  static func id(_ number: UInt64) -> TransactionID { TransactionID(coordinator: 0, number: number) }

  static func with(links: Bool = false, _ body: (TransactionScene) async throws -> Void) async throws {
    let configure: (inout BrokerConfiguration) -> Void = { $0.transactionCoordinatorEnabled = true }
    try await TestRegion.with(links: links, configure) { region in
      let scene = TransactionScene(region: region, name: try TopicName(topic))
      region.broker.context.loader.transactionReporter = scene.reports
      try await region.policies.updateNamespace(.publicDefault) { $0.deduplicationEnabled = true }
      try await region.broker.creator.createTopic(scene.name)
      try await body(scene)
    }
  }

  func loaded() async throws -> Topic { try await region.broker.topics.existingTopic(name) }

  func perform(_ order: ParticipantOrder) async throws -> ParticipantReply {
    let topic = try await loaded()
    return await withCheckedContinuation { continuation in
      topic.eventLoop.execute { topic.transactions.perform(order) { continuation.resume(returning: $0) } }
    }
  }

  func enrol(_ number: UInt64) async throws -> ParticipantReply {
    try await perform(.enrol(Self.id(number), role: "", openedAtMs: 1, deadlineMs: .max, epoch: 0, isAtomic: false))
  }

  func mark(_ number: UInt64, _ outcome: TransactionOutcome, immediate: Bool = true) async throws -> ParticipantReply {
    try await perform(.mark(Self.id(number), outcome, epoch: 0, isImmediate: immediate, participants: [:]))
  }

  /// As Go's client does it, with the ID only in the SEND.
  func send(_ client: WireClient, _ text: String, _ sequence: UInt64, in number: UInt64 = 0) async throws {
    try await client.send(
      SendCommand(producerID: 1, sequenceID: sequence, txnLeastBits: number),
      try WireClient.entry(text, sequence: sequence))
  }

  /// What a broker would know after a crash before the first snapshot.
  func replayed(mirroring source: String? = nil) async throws -> TopicProgress {
    var (progress, next) = (TopicProgress(maximumProducers: 10), Position.earliest)
    progress.judge.mirror.source = source
    while let entry = try await loaded().read(from: next, maxEntries: 1).first {
      progress.replay(entry, deduplicates: true)
      next = Position(ledgerID: entry.position.ledgerID, entryID: entry.position.entryID + 1)
    }
    return progress
  }
}
