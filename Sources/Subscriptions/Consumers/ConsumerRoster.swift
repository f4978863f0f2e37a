import EventLoops

/// The consumers of one subscription, and who may join them.
struct ConsumerRoster {
  /// In the order in which they came.
  private(set) var all: [SubscriptionConsumer] = []
  private var byKey: [ConsumerKey: SubscriptionConsumer] = [:]
  private var nextKey: ConsumerKey = 0

  subscript(key: ConsumerKey) -> SubscriptionConsumer? { byKey[key] }

  /// The key for one more consumer; throws if the subscription has consumers of another type, or its `limit` (0: none).
  func admit(_ requested: SubscriptionType, to name: String, of current: SubscriptionType?, limit: Int)
    throws(SubscriptionError) -> ConsumerKey
  {
    if let current, current != requested, !all.isEmpty {
      throw .typeMismatch(subscription: name, current: current, requested: requested)
    }
    if limit > 0, all.count >= limit {
      throw .consumerBusy("Subscription \(name) already has its maximum of \(limit) consumers.")
    }
    return nextKey
  }

  mutating func add(_ consumer: SubscriptionConsumer) {
    nextKey = consumer.key + 1
    all.append(consumer)
    byKey[consumer.key] = consumer
  }

  /// Returns whether the consumer was there.
  mutating func remove(_ consumer: SubscriptionConsumer) -> Bool {
    guard byKey.removeValue(forKey: consumer.key) != nil else { return false }
    all.removeAll { $0 === consumer }
    return true
  }
}
