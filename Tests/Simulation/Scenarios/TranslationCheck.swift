import Access
import Broker
import EventLoops
import PulsarWire
import TopicLog
import Topics

/// Translates the message IDs of one region in another, as if the first were down (R14). No message may be skipped, and
/// none that precedes the ID's epoch in both regions may be repeated.
struct TranslationCheck: @unchecked Sendable {
  private struct Entry: Sendable {
    let position: Position
    /// The same in every region.
    let name: ReadPosition.Mark
    /// Nil for a replicated entry.
    let ownEpoch: UInt32?
  }

  let mesh: TopicSimulation
  let issuer: RegionLife
  let survivor: RegionLife

  func run() throws {
    let issued: NIOLockedValueBox<[Entry]> = NIOLockedValueBox([])
    try issuer.operateAndWait("list the message IDs", on: .moving) { broker in
      let entries: [Entry] = try await Self.entries(of: Self.topic(in: broker))
      issued.withLockedValue { $0 = entries }
    }
    try survivor.operateAndWait("translate the message IDs", on: .moving) { broker in
      try await translate(issued.withLockedValue { $0 }, in: Self.topic(in: broker))
    }
  }

  private func translate(_ issued: [Entry], in topic: Topic) async throws {
    let here: [Entry] = try await Self.entries(of: topic)
    let origin: OriginKey = OriginKey(region: issuer.name, incarnation: issuer.incarnation)
    for index in mesh.stage.dice.pick(12, of: Array(issued.indices)) {
      let place: ReadPosition = try await IDTranslation(topic).knownReadPosition(at: issued[index].position, of: origin)
      let found: Position = try await IDTranslation(topic).position(of: place, hasPulsarPeer: false).position
      judge(found, for: index, of: issued, here)
    }
  }

  private func judge(_ found: Position, for index: Int, of issued: [Entry], _ here: [Entry]) {
    let what: String = "R14: \(survivor.name) translates \(issued[index].position) of \(issuer.name) to \(found)"
    let unread: Set<ReadPosition.Mark> = Set(issued[index...].map(\.name))
    if let skipped = here.first(where: { $0.position < found && unread.contains($0.name) }) {
      mesh.stage.fail("\(what), and skips \(skipped.position)")
    }
    guard let epoch = issued[index].ownEpoch, epoch > 0, here.contains(where: { $0.name == issued[index].name }) else {
      return
    }
    let before: [Entry] = issued.prefix { $0.ownEpoch != epoch } + issued[..<index].filter { $0.ownEpoch != nil }
    let read: Set<ReadPosition.Mark> = Set(before.map(\.name))
    if let expected = here.first(where: { !read.contains($0.name) }), found < expected.position {
      mesh.stage.fail("\(what), and repeats the messages before \(expected.position)")
    }
    if before.contains(where: { $0.ownEpoch == nil }) { mesh.stage.tally.note(.epochStart) }
  }

  private static func topic(in broker: Broker) async throws -> Topic {
    guard try await broker.topics.loadIfExists(MeshShape.Kind.moving.name),
      let topic = broker.topics.loadedTopic(MeshShape.Kind.moving.name)
    else { throw Violation("the topic is not loaded") }
    return topic
  }

  private static func entries(of topic: Topic) async throws -> [Entry] {
    let local: OriginKey = OriginKey(region: topic.localCluster, incarnation: topic.incarnation)
    var (all, next): ([Entry], Position) = ([], .earliest)
    while case let batch = try await topic.read(from: next, maxEntries: 1000), let last = batch.last {
      all += try batch.map { try entry($0, local: local) }
      next = Position(ledgerID: last.position.ledgerID, entryID: last.position.entryID + 1)
    }
    return all
  }

  private static func entry(_ stored: LogEntry, local: OriginKey) throws -> Entry {
    let header: BrokerEntryMetadataView? = try EntryHeader.parse(stored.payload).brokerEntryMetadata
    guard let stamp = header?.origin else {
      return Entry(position: stored.position, name: .init(local, stored.position), ownEpoch: header?.localEpoch)
    }
    let origin: OriginKey = OriginKey(region: stamp.region, incarnation: stamp.incarnation)
    let position: Position = Position(ledgerID: stamp.ledgerID, entryID: stamp.entryID)
    return Entry(position: stored.position, name: .init(origin, position), ownEpoch: nil)
  }
}
