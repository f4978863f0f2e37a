import Broker
import Catalog
import Failover
import PulsarWire
import Statistics
import TopicLog

/// The message IDs in one response. Where IDs are shared, applications get the same ones as their consumers. Meridian's own
/// tools inspect a region's storage, so they always get stored positions.
struct AdminMessageIDs {
  private let services: AdminServices
  private let request: AdminRequest

  init(for request: AdminRequest, _ services: AdminServices) { (self.request, self.services) = (request, services) }

  private var broker: Broker? { request.isFromOwnTool ? nil : services.sources.member }
  private var shared: SharedIDReports? { broker.map { SharedIDReports($0) } }

  func shown(_ position: Position, in topic: TopicName) async throws -> Position {
    try await shared?.id(of: position, in: topic) ?? position
  }

  func shown(_ message: PeekedMessage, in topic: TopicName) async throws -> PeekedMessage {
    var result: PeekedMessage = message
    result.position = try await shown(message.position, in: topic)
    return result
  }

  func last(of topic: TopicName) async throws -> MessageIDData {
    let client = ConnectedLibrary(
      version: String((request.headers["User-Agent"] ?? "").prefix(100)), role: request.principal.role?.text,
      topic: topic.partitionedTopic.description,
      isProxied: false)
    broker?.sessions.lastIDRequests.note(client, in: topic.namespace)
    if let id = try await shared?.lastID(of: topic) { return id }
    return try await services.broker.messages.lastMessageID(of: topic)
  }

  func internalStats(of topic: TopicName) async throws -> TopicInternalStats {
    if let stats = try await shared?.internalStats(of: topic) { return stats }
    return try await services.broker.statistics.topicInternalStats(topic)
  }
}
