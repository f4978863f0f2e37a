import Catalog
import EventLoops
import Schemas

/// Makes a schema version wait for the same regions as a receipt. After a failover, a region that lacks the version would
/// reject every message that a producer resends with its number.
package struct SchemaQuorum: Sendable {
  private static let timeout: TimeAmount = .seconds(3)
  private static let answerTimeout: TimeAmount = .seconds(2)
  /// A region also refuses for a moment while it deletes the topic, or fails to read its policies.
  private static let refusalTimeout: TimeAmount = .seconds(2)

  private let regions: Int
  private let lease: NamespaceLease
  private let loop: any EventLoop

  /// Nil unless the region is active under a synchronous quorum. On the topic's loop.
  init?(of topic: Topic) {
    guard let rule = SubscriptionQuorum(of: topic) else { return nil }
    (regions, lease, loop) = (rule.regions, topic.lease, topic.eventLoop)
  }

  /// For a request that loads no topic.
  package init?(_ policies: EffectivePolicies, in region: String, lease: NamespaceLease, on loop: any EventLoop) {
    guard let quorum = policies.replicationQuorum, quorum.maxLagMs == 0,
      policies.common.home?.isActive(region) != false
    else { return nil }
    (self.regions, self.lease, self.loop) = (quorum.regions, lease, loop)
  }

  func confirm(
    _ record: SchemaRecord, of topic: TopicName, in schemas: SchemaRegistry, failingAs kind: BrokerError.Kind
  )
    async throws
  {
    guard topic.isPersistent, !topic.isSystemTopic, let peers = schemas.peers,
      try await !schemas.isConfirmed(record, of: topic)
    else {
      return
    }
    var copies: [String: SubscriptionQuorum.Copy] = [:]
    for region in peers.destinations(of: topic) { copies[region] = region == record.author?.region ? .saved : .missing }
    let begun: NIODeadline = .now()
    var (isDelivered, isRefused): (Bool, Bool) = (false, false)
    while true {
      let rule: SubscriptionQuorum = SubscriptionQuorum(regions: regions, fence: QuorumFence(lease.terms))
      let awaited: [String] = rule.awaited(among: copies)
      if awaited.isEmpty { break }
      guard NIODeadline.now() < begun + Self.timeout else {
        throw BrokerError(
          kind,
          "Schema version \(record.version) of \(topic) has not reached the replication quorum (waiting for "
            + "\(awaited.joined(separator: ", "))): try again")
      }
      let answers: [SchemaDelivery?] = await awaited.concurrentMap { [loop] region -> SchemaDelivery? in
        // A region that does not answer stays awaited, and the timeout names it.
        try? await withTimeout(Self.answerTimeout, on: loop) { try await peers.deliver(topic, to: region) }
      }
      let acceptsRefusal: Bool = NIODeadline.now() >= begun + Self.refusalTimeout
      for (region, answer) in zip(awaited, answers) {
        switch answer {
        case .saved?:
          copies[region] = .saved
          isDelivered = true
        case .unsupported?: copies[region] = .impossible
        case .refused? where acceptsRefusal:
          // Its messages block the link, and get no receipts.
          copies[region] = .impossible
          isRefused = true
        default: break
        }
      }
      if !rule.awaited(among: copies).isEmpty { try await pause(for: .milliseconds(100)) }
    }
    if isDelivered, !isRefused { try await schemas.noteConfirmed(record, of: topic) }
  }
}
