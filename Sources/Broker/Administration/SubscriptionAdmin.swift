import Bytes
import Catalog
import EventLoops
import Statistics
import Subscriptions
import TopicLog
import Topics

/// Admin calls on subscriptions. Thread-safe.
public final class SubscriptionAdmin: Sendable {
  private let resolver: PolicyResolver
  private let peers: PeerClient
  private let catalog: TopicCatalog
  private let topics: TopicProvider
  private let idResolver: MessageIDResolver

  init(
    resolver: PolicyResolver, peers: PeerClient, catalog: TopicCatalog, topics: TopicProvider,
    idResolver: MessageIDResolver
  ) {
    (self.resolver, self.peers) = (resolver, peers)
    (self.catalog, self.topics, self.idResolver) = (catalog, topics, idResolver)
  }

  /// Names of the subscriptions of a topic, or of all partitions of one; readers included.
  public func subscriptions(of name: TopicName) async throws -> [String] {
    try await subscriptions(of: name, onlyDurable: false)
  }

  func subscriptions(of name: TopicName, onlyDurable: Bool) async throws -> [String] {
    if let names: [String] = try await peers.askOwner(of: name, .subscriptions(onlyDurable: onlyDurable)) {
      return names
    }
    if let whole = try await resolver.partitionedMetadata(of: name) {
      var names: Set<Name> = []
      for index in 0..<whole.partitions where try await catalog.exists(name.partition(index)) {
        names.formUnion(
          try await subscriptions(of: name.partition(index), onlyDurable: onlyDurable).lazy.map(Name.init))
      }
      return names.sorted().map(\.text)
    }
    switch try await topics.topic(name, createIfMissing: false) {
    case .persistent(let topic):
      return try await topic.onLoop {
        let names: [String] = $0.subscriptions.values.filter { $0.isDurable || !onlyDurable }.map(\.name)
        return (onlyDurable ? names : names + $0.compactor.subscriptionNames).sorted()
      }
    case .nonPersistent(let topic): return try await topic.subscriptionNames()
    }
  }

  /// The same without readers, which nobody but they themselves moves or makes.
  public func durableSubscriptions(of name: TopicName) async throws -> [String] {
    try await subscriptions(of: name, onlyDurable: true)
  }

  /// The settings of one partition's durable subscriptions.
  func settings(on name: TopicName) async throws -> [SubscriptionSettings] {
    do {
      if let all: [SubscriptionSettings] = try await peers.askOwner(of: name, .subscriptionSettings) { return all }
    } catch let error as BrokerError where error.isUnknownOrder {
      let stats: TopicStats? = try await peers.askOwner(of: name, .stats(options: StatsOptions()))
      return try await durableSubscriptions(of: name).map {
        let own: SubscriptionStats? = stats?.subscriptions[$0]
        return SubscriptionSettings(
          name: $0, isReplicated: own?.isReplicated == true ? true : nil, properties: own?.subscriptionProperties ?? [:]
        )
      }
    }
    return try await topics.existingTopic(name).onLoop { $0.subscriptions.durable.map { SubscriptionSettings($0) } }
  }

  /// Gives a partition the subscriptions that the other partitions have.
  func inherit(_ all: [SubscriptionSettings], on name: TopicName, isNew: Bool) async throws {
    do {
      if try await peers.passOn(.inherit(subscriptions: all, isNew: isNew), for: name) { return }
    } catch let error as BrokerError where error.isUnknownOrder {
      let present: Set<Name> = Set(try await subscriptions(of: name).map(Name.init))
      for one in all where !present.contains(Name(one.name)) {
        try await createSubscription(one.name, on: name, at: .earliest, properties: one.properties)
        if let isOn = one.isReplicated { try await setReplicated(isOn, subscription: one.name, on: name) }
      }
      return
    }
    for settings in all { try await settings.apply(to: topics.existingTopic(name), completes: isNew) }
  }

  /// Makes a durable subscription. Throws `conflict` if every partition has it.
  public func createSubscription(
    _ subscription: String, on name: TopicName, at initial: InitialPosition = .latest, isReplicated: Bool = false,
    properties: NameMap<String> = [:]
  ) async throws {
    if try await peers.passOn(
      .subscribe(name: subscription, at: initial, isReplicated: isReplicated, properties: properties), for: name)
    {
      return
    }
    try TextLimits.check(subscription, "subscription name")
    try TextLimits.check(properties, "subscription properties")
    if let whole = try await resolver.partitionedMetadata(of: name) {
      // An earlier call may have timed out on a later partition.
      var conflicts: [BrokerError] = []
      for index in 0..<whole.partitions {
        do {
          try await createSubscription(
            subscription, on: name.partition(index), at: initial, isReplicated: isReplicated, properties: properties)
        } catch let error as BrokerError where error.kind == .conflict {
          conflicts.append(error)
        }
      }
      if conflicts.count == whole.partitions, let first: BrokerError = conflicts.first { throw first }
      return
    }
    switch try await topics.topic(name, createIfMissing: true) {
    case .nonPersistent(let topic): try await topic.createSubscription(subscription, properties: properties)
    case .persistent(let topic):
      if let existing: Subscription = try await topic.onLoop({ $0.subscriptions[subscription] }) {
        // Callers take the conflict for a confirmation.
        try await topic.subscriptions.confirm(existing, failingAs: .notReady)
        throw BrokerError.subscriptionExists(subscription, name)
      }
      var initial = initial
      if case .at(let id) = initial { initial = .at(try await idResolver.requireResolved(id, in: topic).position) }
      let created: Subscription = try await topic.subscriptions.open(
        subscription, initial: initial, properties: properties, isReplicated: isReplicated, needsQuorum: true)
      try await topic.subscriptions.confirm(created, failingAs: .notReady)
    }
  }

  /// Deletes a subscription. Connected consumers are a reason to refuse unless `force` is set.
  public func deleteSubscription(_ subscription: String, on name: TopicName, force: Bool) async throws {
    if try await peers.passOn(.unsubscribe(name: subscription, force: force), for: name) { return }
    try await onEachPartition(name) { topic in
      switch topic {
      case .persistent(let topic): try await topic.subscriptions.delete(subscription, force: force)
      case .nonPersistent(let topic): try await topic.deleteSubscription(subscription, force: force)
      }
    }
  }

  /// Turns the replication of one subscription on or off in this region, whatever the namespace policy says.
  public func setReplicated(_ isOn: Bool, subscription: String, on name: TopicName) async throws {
    guard name.isPersistent else {
      guard isOn else { return }
      throw BrokerError(.notAllowed, "Subscriptions of non-persistent topics cannot be replicated")
    }
    if try await peers.passOn(.setReplicated(name: subscription, isOn: isOn), for: name) { return }
    let topic: Topic = try await topics.existingTopic(name)
    guard !isOn || topic.configuration.enableReplicatedSubscriptions else {
      throw BrokerError(
        .preconditionFailed,
        "Cannot replicate subscription \(subscription): this broker runs with enableReplicatedSubscriptions=false")
    }
    try await topic.subscriptionSync.setReplicated(isOn, subscription: subscription)
  }

  /// Makes the first message stored at or after a time the next one for the subscription.
  public func resetCursor(_ subscription: String, on name: TopicName, toTimestampMs ms: Int64) async throws {
    if try await peers.passOn(.resetToTime(name: subscription, ms: ms), for: name) { return }
    try await onSubscription(subscription, name) { try await $0.seek(toTimeMs: ms) }
  }

  /// Makes `position` the next one for the subscription; with `isExcluded`, the one behind it.
  public func resetCursor(
    _ subscription: String, on name: TopicName, to position: Position, isExcluded: Bool = false
  ) async throws {
    if try await peers.passOn(.reset(name: subscription, to: position, isExcluded: isExcluded), for: name) { return }
    try await onSubscription(subscription, name) { subscription in
      let found = try await self.idResolver.requireResolved(position, in: self.topics.existingTopic(subscription.topic))
      let target =
        isExcluded && found.isExact
        ? try await subscription.eventLoop.submit { subscription.log.position(after: found.position) }.get()
        : found.position
      try await subscription.seek(to: target)
    }
  }

  /// Resets a subscription to the batch at `position`, without its first `skipped` messages. This broker must own the topic.
  package func resetCursor(_ subscription: String, on name: TopicName, to position: Position, skipping skipped: Int)
    async throws
  {
    guard !Topic.isReplicatorCursor(subscription) else { throw BrokerError.replicatorCursor(subscription) }
    let topic: Topic = try await topics.existingTopic(name)
    let found: MessageIDResolver.ResolvedID = try await idResolver.requireResolved(position, in: topic)
    guard found.isExact, let entry = try await topic.read(from: found.position, maxEntries: 1).first,
      entry.position == found.position
    else { return try await resetCursor(subscription, on: name, to: position) }
    let count: Int = EntryFacts(entry.payload, needsKey: false).messages
    guard (0..<count).contains(skipped) else {
      return try await resetCursor(subscription, on: name, to: position, isExcluded: skipped > 0)
    }
    var remaining: [Int64] = Array(repeating: 0, count: (count + 63) / 64)
    for index in skipped..<count { remaining[index / 64] |= 1 << Int64(index % 64) }
    try await withSubscription(subscription, topic) { try await $0.seek(to: found.position, ackSet: remaining) }
  }

  /// Acknowledges the first `count` entries of the subscription's backlog. What a replicator skips is put on record.
  public func skip(_ count: Int, of subscription: String, on name: TopicName) async throws {
    if let cluster = Topic.cluster(ofCursor: subscription) {
      return try await topics.existingTopic(name).skipReplication(count, to: cluster)
    }
    try await onSubscription(subscription, name) { try await $0.skip(count) }
  }

  /// Acknowledges the whole backlog of the subscription.
  public func skipAll(of subscription: String, on name: TopicName) async throws {
    if try await peers.passOn(.skipAll(name: subscription), for: name) { return }
    if let cluster = Topic.cluster(ofCursor: subscription) {
      return try await topics.existingTopic(name).skipReplication(before: nil, to: cluster)
    }
    try await onSubscription(subscription, name) { try await $0.skipAll() }
  }

  /// Acknowledges what is older than `seconds`, of one subscription or, if it is nil, of all.
  public func expireMessages(
    olderThanSeconds seconds: Int, of subscription: String?, on name: TopicName
  ) async throws {
    if try await peers.passOn(.expireByAge(name: subscription, seconds: seconds), for: name) { return }
    let cutoff = WallClock.nowMs() - Int64(Int32(clamping: seconds)) * 1000
    if let subscription {
      if let cluster = Topic.cluster(ofCursor: subscription) {
        let topic = try await topics.existingTopic(name)
        return try await topic.skipReplication(before: topic.position(storedSinceMs: cutoff), to: cluster)
      }
      try await onSubscription(subscription, name) { try await $0.expireMessages(storedBeforeMs: cutoff) }
      return
    }
    try await onEachPartition(name) { topic in
      guard case .persistent(let topic) = topic else { return }
      for subscription in try await topic.onLoop({ $0.subscriptions.durable }) {
        try await subscription.expireMessages(storedBeforeMs: cutoff)
      }
    }
  }

  /// Acknowledges everything up to a position, with `isExcluded` what is before it.
  public func expireMessages(
    through position: Position, isExcluded: Bool, of subscription: String, on name: TopicName
  ) async throws {
    if try await peers.passOn(.expire(name: subscription, through: position, isExcluded: isExcluded), for: name) {
      return
    }
    if let cluster = Topic.cluster(ofCursor: subscription) {
      let topic = try await topics.existingTopic(name)
      let position = try await idResolver.requireLocal(position, in: topic)
      let end = try await topic.onLoop {
        isExcluded || position > $0.log.lastConfirmed ? position : $0.log.position(after: position)
      }
      return try await topic.skipReplication(before: end, to: cluster)
    }
    try await onSubscription(subscription, name) {
      try await $0.expireMessages(
        through: self.idResolver.requireLocal(position, in: self.topics.existingTopic($0.topic)), isExcluded: isExcluded
      )
    }
  }

  /// Replaces all properties of a subscription.
  package func setProperties(_ properties: NameMap<String>, of subscription: String, on name: TopicName) async throws {
    try TextLimits.check(properties, "subscription properties")
    if try await peers.passOn(.setProperties(name: subscription, properties: properties), for: name) { return }
    switch try await topics.topic(name, createIfMissing: false) {
    case .nonPersistent(let topic): try await topic.setProperties(properties, of: subscription)
    case .persistent(let topic):
      try await withSubscription(subscription, topic) { try await $0.setProperties(properties) }
    }
  }

  /// Counts the messages of a backlog, from `start` on. This broker must own the topic.
  package func analyzeBacklog(of subscription: String, on name: TopicName, from start: Position) async throws
    -> BacklogAnalysis
  {
    let topic: Topic = try await topics.existingTopic(name)
    let start: Position = try await idResolver.requireResolved(start, in: topic).position
    return try await withSubscription(subscription, topic) { try await BacklogAnalysis(of: $0, from: start) }
  }

  private func withSubscription<Value>(_ name: String, _ topic: Topic, _ body: (Subscription) async throws -> Value)
    async throws -> Value
  {
    do {
      return try await body(topic.subscriptions.existing(name))
    } catch let error as SubscriptionError {
      throw BrokerError(error)
    }
  }

  private func onSubscription<T>(
    _ subscription: String, _ name: TopicName, _ body: @escaping (Subscription) async throws -> T
  ) async throws {
    guard !Topic.isReplicatorCursor(subscription) else { throw BrokerError.replicatorCursor(subscription) }
    try await onEachPartition(name) { topic in
      guard case .persistent(let topic) = topic else {
        throw BrokerError(.notAllowed, "\(topic.name) is not persistent: it has no backlog")
      }
      do {
        _ = try await body(topic.subscriptions.existing(subscription))
      } catch let error as SubscriptionError {
        throw BrokerError(error)
      }
    }
  }

  private func onEachPartition(_ name: TopicName, _ body: (LoadedTopic) async throws -> Void) async throws {
    guard let whole = try await resolver.partitionedMetadata(of: name) else {
      return try await body(try await topics.topic(name, createIfMissing: false))
    }
    for index in 0..<whole.partitions {
      try await body(try await topics.topic(name.partition(index), createIfMissing: true, isReplicator: true))
    }
  }
}

extension BrokerError {
  static func replicatorCursor(_ name: String) -> BrokerError {
    BrokerError(
      .notAllowed,
      "Cannot reset replication cursor \(name): the destination decides where replication resumes. To drop messages that cannot be "
        + "sent, use `meridian topics skip --count N`")
  }
}
