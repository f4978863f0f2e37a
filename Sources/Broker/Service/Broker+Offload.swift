import Catalog
import TopicLog
import Topics

/// Offloading on request. Call these members on the topic's owner.
extension Broker {
  /// Starts to offload the closed ledgers that end before `position`.
  package func startOffload(of name: TopicName, before position: Position) async throws {
    try await existingTopic(name).onLoop { topic in
      guard topic.log.offloadStatus != .running else {
        throw BrokerError(.conflict, "Offload of \(name) is already in progress")
      }
      _ = try topic.log.startOffload(before: position)
    }
  }

  /// The state of the latest offload, and the first position that has no copy in tiered storage.
  package func offloadProgress(of name: TopicName) async throws -> (status: OffloadStatus, firstUnoffloaded: Position) {
    try await existingTopic(name).onLoop { topic in
      let kept: TopicLogStats.Ledger? = topic.log.internalStats.ledgers.first { !$0.isOffloaded }
      let first: Position? = kept.map { Position(ledgerID: $0.ledgerID, entryID: 0) }
      return (topic.log.offloadStatus, first ?? topic.log.position(after: topic.log.lastConfirmed))
    }
  }
}
