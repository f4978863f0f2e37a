import Bytes
import Catalog
import EventLoops
import FoundationEssentials
import LinkWire
import Telemetry
import Transport

/// Sends this region's policy entries over one connection of a link. ``PolicySyncOutbox`` decides what and when.
/// Thread-safe; at most one message is in flight.
final class PolicySyncSender: Sendable {
  /// How often the clocks are compared while nothing changes.
  private static let clockInterval = TimeAmount.seconds(10)

  private struct State {
    var outbox = PolicySyncOutbox()
    var isSending = false
    var nextClock = NIODeadline.distantPast
    /// Logged once for each namespace, not at each attempt.
    var lastFailures: [NamespaceName: String] = [:]
  }

  let channel: LinkChannel
  private let policies: PolicyStore
  private let store: PolicySyncStore
  private let eventLoop: any EventLoop
  private let logger: Logger
  private let state = NIOLockedValueBox(State())

  init(over channel: LinkChannel, policies: PolicyStore, on eventLoop: any EventLoop, logger: Logger) {
    (self.channel, self.policies, self.eventLoop) = (channel, policies, eventLoop)
    store = PolicySyncStore(policies)
    var logger = logger
    logger[metadataKey: "to"] = "\(channel.remote)"
    self.logger = logger
  }

  /// Starts, continues or ends the sync of a namespace, as its record says.
  func namespaceChanged(_ namespace: NamespaceName) {
    state.withLockedValue { state in
      let epoch = store.peers(of: namespace).contains(channel.remote) ? store.epoch(of: namespace) : nil
      state.outbox.namespaceChanged(namespace, epoch: epoch) { store.topics(in: namespace) }
    }
  }

  func topicChanged(_ topic: TopicName) {
    state.withLockedValue { $0.outbox.changed(topic.namespace, topic: topic) }
  }

  func heard(epoch: Int64, of namespace: NamespaceName) {
    state.withLockedValue { $0.outbox.heard(epoch: epoch, of: namespace) { store.topics(in: namespace) } }
  }

  /// Sends what is due, unless that is being done.
  func flush() {
    guard state.withLockedValue({ !$0.outbox.isEmpty && !exchange(&$0.isSending, with: true) }) else { return }
    Task(on: eventLoop) { [self] in
      while let next = takeNext() { await send(next) }
    }
  }

  /// Nil when there is nothing to send; a nil batch is a message with the clock alone.
  private func takeNext() -> PolicySyncOutbox.Batch?? {
    state.withLockedValue { state in
      let now = NIODeadline.now()
      let batch = state.outbox.next(now: now) { store.entries(of: $0, topic: $1) }
      guard batch != nil || !state.outbox.isEmpty && state.nextClock <= now else {
        state.isSending = false
        return .none
      }
      state.nextClock = now + Self.clockInterval
      return .some(batch)
    }
  }

  private func send(_ batch: PolicySyncOutbox.Batch?) async {
    let reply: LinkPolicySyncReply
    do {
      reply = try await channel.request(message(batch))
    } catch {
      guard let batch else { return }
      state.withLockedValue { $0.outbox.refused(batch, now: .now()) }
      return noteFailure(ErrorText.describe(error), of: batch.namespace)
    }
    if let batch {
      let rejected = Set(reply.rejections.map { [Name($0.topic), Name($0.key)] })
      state.withLockedValue {
        $0.outbox.acknowledged(batch, now: .now()) { rejected.contains([Name($0?.description ?? ""), Name($1)]) }
      }
      noteFailure(reply.rejections.first.map { "\($0.key): \($0.reason)" }, of: batch.namespace)
    }
    await logger.attempt("save the policy sync clock", level: .debug) {
      try await policies.syncClock.observe(reply.clockMs)
    }
  }

  private func message(_ batch: PolicySyncOutbox.Batch?) -> LinkPolicySync {
    var message = LinkPolicySync()
    message.clockMs = policies.syncClock.nowMs
    guard let batch else { return message }
    (message.namespace, message.epoch) = (batch.namespace.description, store.epoch(of: batch.namespace))
    message.subjects = batch.subjects.map { subject in
      var wire = LinkPolicySubject()
      if let topic = subject.topic { wire.topic = topic.description }
      wire.entries = subject.entries.map { entry in
        .with {
          ($0.key, $0.stamp.timeMs, $0.stamp.region) = (entry.key, entry.stamp.timeMs, entry.stamp.region)
          if let value = entry.value { $0.value = Data(value.utf8) }
          $0.removedActions = Self.removedActions(of: entry)
        }
      }
      return wire
    }
    return message
  }

  private static func removedActions(of entry: PolicyEntry) -> [LinkRemovedAction] {
    var all: [LinkRemovedAction] = []
    for (action, timeMs) in entry.removedActions.sorted(by: { $0.key < $1.key }) {
      var wire = LinkRemovedAction()
      (wire.action, wire.timeMs) = (action, timeMs)
      all.append(wire)
    }
    return all
  }

  private func noteFailure(_ reason: String?, of namespace: NamespaceName) {
    let last = state.withLockedValue { exchange(&$0.lastFailures[namespace], with: reason) }
    guard let reason, reason != last else { return }
    logger.warning("failed to sync policies", metadata: ["namespace": "\(namespace)", "reason": "\(reason)"])
  }
}
