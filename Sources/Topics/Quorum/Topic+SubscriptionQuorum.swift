import Catalog
import EventLoops
import Statistics
import Subscriptions
import TopicLog

extension SubscriptionQuorum {
  /// Nil unless the region is active under a synchronous quorum. On the topic's loop.
  init?(of topic: Topic) {
    // A change of the lease does not reach a topic that is still being loaded.
    topic.quorum?.leaseChanged()
    guard let regions: Int = topic.quorum?.synchronousRegions, topic.fence?.home.isActive(topic.localCluster) != false
    else { return nil }
    self.init(regions: regions, fence: QuorumFence(topic.lease.terms))
  }
}

/// After a failover, a consumer would create a missing subscription again at the end of the topic, and skip messages that
/// have receipts. A new subscription therefore waits for the same regions as a receipt.
extension Topic {
  private static let subscriptionTimeout: TimeAmount = .seconds(5)
  /// A region also refuses reports for a moment while its topic moves to another broker.
  private static let refusalTimeout: TimeAmount = .seconds(2)

  /// Returns whether the subscription was unconfirmed. In a task on the loop.
  func awaitQuorum(for subscription: Subscription, failingAs kind: BrokerError.Kind) async throws -> Bool {
    guard let epoch: Int64 = subscription.cursor.properties[.unconfirmedEpoch] else { return false }
    // After a failover, another region may have confirmed it.
    if epoch == Int64(subscriptionSync.failoverEpoch) { try await awaitCopies(of: subscription, failingAs: kind) }
    subscription.cursor.properties[.unconfirmedEpoch] = nil
    do {
      try await subscription.cursor.flush()
    } catch {
      throw BrokerError(.persistence, "Failed to save subscription \(subscription.name): \(error)")
    }
    return true
  }

  private func awaitCopies(of subscription: Subscription, failingAs kind: BrokerError.Kind) async throws {
    let (begun, epoch): (NIODeadline, Int) = (.now(), subscriptionSync.failoverEpoch)
    while true {
      try requireOpen()
      guard !subscription.isClosed, subscriptionSync.failoverEpoch == epoch else {
        throw BrokerError.notReady("Subscription \(subscription.name) was closed or moved while it was being created")
      }
      guard subscription.isReplicated, let rule = SubscriptionQuorum(of: self) else { return }
      let acceptsRefusal: Bool = NIODeadline.now() >= begun + Self.refusalTimeout
      var copies: [String: SubscriptionQuorum.Copy] = [:]
      for region in policies.plan.remoteClusters {
        copies[region] = quorumCopy(of: subscription, in: region, acceptsRefusal: acceptsRefusal)
      }
      let awaited: [String] = rule.awaited(among: copies)
      guard !awaited.isEmpty else { return }
      guard NIODeadline.now() < begun + Self.subscriptionTimeout else {
        throw BrokerError(
          kind,
          "Subscription \(subscription.name) of \(name) has not reached the replication quorum (waiting for "
            + "\(awaited.joined(separator: ", "))): try again")
      }
      try await pause(for: .milliseconds(10))
    }
  }

  private func quorumCopy(of subscription: Subscription, in region: String, acceptsRefusal: Bool)
    -> SubscriptionQuorum.Copy
  {
    // A copy has a staleness once it has applied a whole report, and it is saved before it answers.
    if subscription.replica?.reporter.stats(of: subscription, in: region)?.staleSeconds != nil { return .saved }
    let route: ReportRoute? = subscriptionSync.reportRoute(to: region)
    if route == .pulsar || route == .unsupported { return .impossible }
    return acceptsRefusal && subscription.replica?.refusingRegions.contains(region) == true ? .impossible : .missing
  }
}
