import EventLoops
import Ownership

/// Whether one broker still serves clients from outside its region.
package struct BrokerPresence: Codable, Sendable {
  package let isStopping: Bool
  /// Without a proxy, nothing shows which address a client has used, so every client counts.
  package let hasPublicClients: Bool

  init(of broker: Broker) async {
    let hasProxy: Bool = broker.sessions.hasSeenProxy.load(ordering: .relaxed)
    isStopping = broker.elector.notes.isStopping
    hasPublicClients = await broker.sessions.collect {
      [hasProxy ? $0.client?.isProxied == true : !$0.topicUses.isEmpty]
    }.contains(true)
  }

  /// Of this broker, and of the others that have not begun to leave. Throws if one does not answer.
  package static func all(around broker: Broker) async throws -> [BrokerPresence] {
    let others: [BrokerPresence] = try await (broker.ownership?.others ?? []).filter { !$0.isLeaving }.concurrentMap {
      other in
      try await withTimeout(.seconds(2), on: broker.context.group.any()) {
        try await broker.peers.ask(other, .presence)
      }
    }
    return await others + [BrokerPresence(of: broker)]
  }
}
