import Catalog
import LinkWire
import PulsarWire
import Statistics
import TopicLog
import Topics

/// Answers admin calls with the IDs that consumers see. Each answer is nil unless the topic shows shared IDs.
/// Thread-safe.
package struct SharedIDReports: Sendable {
  /// The names are on the wire.
  struct LastID: Codable, Sendable {
    let id: Position
    let batchSize: Int32?
  }

  private let broker: Broker

  package init(_ broker: Broker) { self.broker = broker }

  package func id(of position: Position, in name: TopicName) async throws -> Position? {
    try await numbered(name)?.numbering.shown(position)
  }

  /// The first position at or after an ID. Also nil for an ID without an epoch, which is a stored position already.
  package func position(of id: Position, in name: TopicName) async throws -> Position? {
    guard ClientMessageIDs.stored(id) != id, let topic: Topic = try await numbered(name)?.topic else { return nil }
    return try await broker.idResolver.requireResolved(id, in: topic).position
  }

  /// A standby asks the active region.
  package func lastID(of name: TopicName) async throws -> MessageIDData? {
    var last: LastID? = try await broker.queries.report(of: name, \.wantsLastID)
    if last == nil { last = try await ownLastID(of: name) }
    guard let last else { return nil }
    var id = MessageIDData(ledgerID: last.id.ledgerID, entryID: last.id.entryID, partition: Int32(name.partition ?? -1))
    if let size = last.batchSize { (id.batchIndex, id.batchSize) = (size &- 1, size) }
    return id
  }

  /// A standby asks the active region.
  package func internalStats(of name: TopicName) async throws -> TopicInternalStats? {
    if let stats: TopicInternalStats = try await broker.queries.report(of: name, \.wantsInternalStats) { return stats }
    return try await ownInternalStats(of: name)
  }

  func ownLastID(of name: TopicName) async throws -> LastID? {
    guard home(sharing: name) != nil else { return nil }
    if let last: LastID = try await broker.peers.askOwner(of: name, .sharedLastID) { return last }
    guard let (topic, numbering) = try await numbered(name) else { return nil }
    let last: MessageIDData = try await topic.lastMessageID(through: topic.quorumEnd())
    return LastID(id: numbering.shown(last.position), batchSize: last.batchSize)
  }

  func ownInternalStats(of name: TopicName) async throws -> TopicInternalStats? {
    guard home(sharing: name) != nil else { return nil }
    if let stats: TopicInternalStats = try await broker.peers.askOwner(of: name, .sharedInternalStats) { return stats }
    guard let (topic, numbering) = try await numbered(name) else { return nil }
    return try await topic.internalStats(shownBy: numbering)
  }

  private func home(sharing name: TopicName) -> NamespaceHome? {
    let home: NamespaceHome = broker.resolver.home(of: name.namespace)
    let isActive: Bool = home.region == broker.context.configuration.clusterName
    return home.series != nil && isActive && name.domain == .persistent ? home : nil
  }

  private func numbered(_ name: TopicName) async throws -> (topic: Topic, numbering: MessageNumbering)? {
    guard let home: NamespaceHome = home(sharing: name) else { return nil }
    let topic: Topic = try await broker.topics.existingTopic(name)
    let numbering: MessageNumbering = try await topic.messageNumbering(under: home)
    return numbering.isShared ? (topic, numbering) : nil
  }
}
