import Catalog
import EventLoops
import LinkWire
import Telemetry

/// Keeps the policies and grants of synced namespaces equal to those of the other regions. Thread-safe.
///
/// Every broker sends over its own links and any broker receives, so no leader is needed: merging twice does no harm.
package final class PolicySync: Sendable {
  /// A change from another region that was applied here.
  package struct Change: Sendable {
    /// The namespace or the topic.
    package let subject: String
    package let entry: PolicyEntry
  }

  /// An entry from another region that was not applied here.
  package struct Refusal: Sendable {
    /// The namespace or the topic.
    package let subject: String
    package let key: String
    package let reason: String
  }

  /// How soon a new connection, or a retry that is due, is noticed.
  private static let interval = Duration.milliseconds(250)

  private let policies: PolicyStore
  private let store: PolicySyncStore
  private let group: any EventLoopGroup
  private let logger: Logger
  private let channels: @Sendable () -> [LinkChannel]
  private let senders = NIOLockedValueBox<[PolicySyncSender]>([])
  private let tasks = NIOLockedValueBox<(follower: Task<Void, Never>?, ticker: Task<Void, Never>?, isStopped: Bool)>(
    (nil, nil, false))

  /// It sends over the links of `replication`, after ``start()``.
  package init(over replication: ReplicationService) {
    (policies, group, logger) = (replication.policies, replication.group, replication.logger)
    store = PolicySyncStore(policies)
    channels = { replication.channels.filter { $0.capabilities.supports(.policySync) } }
  }

  package func start() {
    let changes = policies.changes()
    let follower = Task(on: group.next()) { [self] in
      for await change in changes { follow(change) }
    }
    tasks.withLockedValue { $0.follower = follower }
    if policies.namespaces().contains(where: { !store.peers(of: $0).isEmpty }) { startTicking() }
  }

  package func stop() {
    tasks.withLockedValue { tasks in
      tasks.follower?.cancel()
      tasks.ticker?.cancel()
      tasks = (nil, nil, true)
    }
    senders.withLockedValue { $0 = [] }
  }

  /// Merges the entries of a region whose identity was verified.
  ///
  /// - Parameter applied: is told of each change, even if a later one throws.
  package func receive(
    _ message: LinkPolicySync, from region: String, applied: (Change) -> Void, refused: (Refusal) -> Void = { _ in }
  ) async throws -> LinkPolicySyncReply {
    let namespace = try message.hasNamespace ? NamespaceName(message.namespace) : nil
    if let namespace {
      try store.requireEnabled(namespace, with: region)
    } else if !policies.namespaces().contains(where: { store.peers(of: $0).contains(region) }) {
      throw PolicyError(.forbidden, "Region \(policies.localCluster) does not sync any namespace with \(region)")
    }
    try await policies.syncClock.observe(message.clockMs)
    var reply = LinkPolicySyncReply()
    if let namespace {
      for sender in currentSenders() where sender.channel.remote == region {
        sender.heard(epoch: message.epoch, of: namespace)
        sender.flush()
      }
      for subject in message.subjects {
        reply.rejections += try await merge(subject, of: namespace, from: region, applied, refused)
      }
    }
    reply.clockMs = policies.syncClock.nowMs
    return reply
  }

  private func merge(
    _ subject: LinkPolicySubject, of namespace: NamespaceName, from region: String, _ applied: (Change) -> Void,
    _ refused: (Refusal) -> Void
  ) async throws -> [LinkPolicyRejection] {
    let topic = try subject.hasTopic ? TopicName(subject.topic) : nil
    if let topic, topic.namespace != namespace || topic.partition != nil {
      throw PolicyError(
        .badRequest, "Cannot sync policies of \(topic): expected a topic (not a partition) in namespace \(namespace)")
    }
    let entries = subject.entries.map {
      PolicyEntry(
        key: $0.key, value: $0.hasValue ? String(decoding: $0.value, as: UTF8.self) : nil,
        stamp: PolicyStamp(timeMs: $0.stamp.timeMs, region: $0.stamp.region),
        removedActions: Self.removedActions(of: $0))
    }
    let outcome = try await store.merge(entries, of: namespace, topic: topic, from: region)
    let name: String = topic?.description ?? namespace.description
    for entry in outcome.applied { applied(Change(subject: name, entry: entry)) }
    for (key, reason) in outcome.rejected { refused(Refusal(subject: name, key: key, reason: reason)) }
    for key in outcome.skipped { refused(Refusal(subject: name, key: key, reason: "this key is not synced")) }
    return outcome.rejected.map { key, reason in
      .with {
        ($0.key, $0.reason) = (key, reason)
        if subject.hasTopic { $0.topic = subject.topic }
      }
    }
  }

  private static func removedActions(of entry: LinkPolicyEntry) -> [String: Int64] {
    var times: [String: Int64] = [:]
    for removed in entry.removedActions { times[removed.action] = removed.timeMs }
    return times
  }

  private func follow(_ change: PolicyChange) {
    let namespaces: [NamespaceName]
    switch change {
    case .namespace(let name): namespaces = [name]
    case .tenant(let name): namespaces = policies.namespaces(of: name)
    case .topicPolicies(let topic):
      for sender in senders.withLockedValue({ $0 }) {
        sender.topicChanged(topic)
        sender.flush()
      }
      return
    case .cluster, .partitionedTopic: return
    }
    if namespaces.contains(where: { !store.peers(of: $0).isEmpty }) { startTicking() }
    for sender in senders.withLockedValue({ $0 }) {
      for name in namespaces { sender.namespaceChanged(name) }
      sender.flush()
    }
  }

  /// A region that has never synced a namespace has no timer.
  private func startTicking() {
    tasks.withLockedValue { tasks in
      guard tasks.ticker == nil, !tasks.isStopped else { return }
      tasks.ticker = Task(on: group.next()) { [self] in
        while !Task.isCancelled {
          for sender in currentSenders() { sender.flush() }
          await pauseUnlessCancelled(for: Self.interval)
        }
      }
    }
  }

  /// One sender for each link that is up. A new connection gets a new sender, which starts with everything.
  private func currentSenders() -> [PolicySyncSender] {
    let channels = channels()
    return senders.withLockedValue { senders in
      senders = channels.map { channel in
        if let sender = senders.first(where: { $0.channel === channel }) { return sender }
        let sender = PolicySyncSender(over: channel, policies: policies, on: group.next(), logger: logger)
        for namespace in policies.namespaces() { sender.namespaceChanged(namespace) }
        return sender
      }
      return senders
    }
  }
}
