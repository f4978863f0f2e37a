import Subscriptions
import Catalog
import EventLoops
import Telemetry
import TopicLog

/// Subscriptions that nobody uses: they are deleted after a time, or go with their topic, where policies say so.
extension Topic {
  static let idlenessCheckMs: Int64 = 30_000

  /// Deletes subscriptions that have had no consumer for as long as the policy allows. It is written down since when, so
  /// that a restart does not begin anew.
  func checkIdleSubscriptions(nowMs: Int64) {
    guard policies.subscriptionExpirationMinutes > 0,
      maintenance.takeTurn(.idleSubscriptions, everyMs: Self.idlenessCheckMs, nowMs: nowMs)
    else { return }
    for subscription in expiredSubscriptions(nowMs: nowMs) { expire(subscription) }
  }

  /// Takes note of which subscriptions have no consumer; returns those that have had none for too long.
  func expiredSubscriptions(nowMs: Int64) -> [Subscription] {
    let limitMs = Int64(policies.subscriptionExpirationMinutes) * 60_000
    guard limitMs > 0 else { return [] }
    var expired: [Subscription] = []
    for subscription in durableSubscriptions where !subscription.isReplicated && !subscription.isClosed {
      let since = subscription.cursor.properties[.idleSinceMs]
      if !subscription.consumers.isEmpty {
        subscription.noteUse()
      } else if let since, since <= nowMs {
        if nowMs - since >= limitMs { expired.append(subscription) }
      } else {
        subscription.cursor.properties[.idleSinceMs] = nowMs
      }
    }
    return expired
  }

  private func expire(_ subscription: Subscription) {
    Task(on: eventLoop) { [self] in
      do {
        try await deleteSubscription(subscription.name, force: false)
        logger.info(
          "deleted an expired subscription", metadata: ["subscription": "\(subscription.name)"])
      } catch {
        logger.debug(
          "skipped deletion of an expired subscription",
          metadata: ["subscription": "\(subscription.name)", "reason": "\(error)"])
      }
    }
  }

  /// Whether no subscription keeps the topic from being deleted for want of use.
  func isLeftBySubscriptions(nowMs: Int64) -> Bool {
    guard policies.deletesCaughtUp else { return subscriptions.isEmpty && openingSubscriptions.isEmpty }
    guard openingSubscriptions.isEmpty, subscriptions.values.allSatisfy(\.consumers.isEmpty) else {
      lastUseMs = nowMs
      return false
    }
    return durableSubscriptions.allSatisfy { $0.backlogEntries == 0 }
  }

  /// Throws if somebody has come back to a topic that is to be deleted for want of use, or another region needs it.
  package func requireForsaken() throws(BrokerError) {
    if keepsCompactedMessages { throw BrokerError(.preconditionFailed, "Topic \(name) has compacted messages") }
    guard policies.deletesCaughtUp, !subscriptions.isEmpty else { return try requireUnused() }
    guard !hasProducers, isLeftBySubscriptions(nowMs: WallClock.nowMs()), useElsewhere == nil, !mayMissMessages else {
      throw BrokerError(.preconditionFailed, "Topic \(name) is in use again")
    }
  }
}

extension Subscription {
  /// There is a consumer: however short it stays, the time without one begins anew.
  func noteUse() {
    guard cursor.properties[.idleSinceMs] != nil else { return }
    cursor.properties[.idleSinceMs] = nil
  }
}
