import Catalog
import EventLoops
import PulsarWire
import Subscriptions
import Topics

/// The part of a session that keeps receipts and messages from leaving without their namespace's lease.
///
/// They wait for a moment, because closing a producer makes its client send everything again. Other namespaces go on.
/// Used on the session's loop.
struct LeaseHold {
  struct State {
    fileprivate var waiting: [NamespaceName: Waiting] = [:]
  }

  fileprivate struct Waiting {
    let lease: NamespaceLease
    let deadline: NIODeadline = .now() + .milliseconds(LeaseStanding.permitWait)
    var replies: [PublishReply] = []
    var acks: [TransactionalAck] = []
    var deliveries: [(batch: Deliveries, epoch: UInt64?, sink: SessionConsumerSink, memory: MemoryBudget.Reservation)] =
      []
  }

  private static let interval: TimeAmount = .milliseconds(20)

  private let session: ClientSession
  private var waiting: [NamespaceName: Waiting] {
    get { session.leaseState.waiting }
    nonmutating _modify { yield &session.leaseState.waiting }
  }

  init(_ session: ClientSession) { self.session = session }

  /// Returns whether the reply must wait. Replicators need no lease.
  func keeps(_ reply: PublishReply) -> Bool {
    guard case .open(reply.life, let topic, let producer, _) = session.producers[reply.producerID],
      !producer.kind.isReplicator
    else { return false }
    switch reply.outcome {
    case .silent, .hold, .release: return false
    case .receipt, .receipts, .ready: guard mustWait(topic) else { return false }
    // The rest confirms nothing, but must not overtake a receipt.
    default: guard waiting[topic.name.namespace] != nil else { return false }
    }
    waiting[topic.name.namespace]?.replies.append(reply)
    return true
  }

  /// Returns whether the messages must wait.
  func keeps(_ batch: Deliveries, epoch: UInt64?, for sink: SessionConsumerSink) -> Bool {
    guard case .open(let topic, _, _, _, _) = session.consumers[sink.consumerID], mustWait(topic) else { return false }
    waiting[topic.name.namespace]?.deliveries.append(
      (batch, epoch, sink, MemoryBudget.Reservation(charging: batch.unsharedBytes, to: sink.memory)))
    return true
  }

  /// Returns whether the confirmation of a stored acknowledgement must wait.
  func keeps(_ ack: TransactionalAck, in topic: LoadedTopic) -> Bool {
    guard !session.isClosed, mustWait(topic) else { return false }
    waiting[topic.name.namespace]?.acks.append(ack)
    return true
  }

  private func mustWait(_ topic: LoadedTopic) -> Bool {
    if !waiting.isEmpty, waiting[topic.name.namespace] != nil { return true }
    guard !topic.lease.isHeld else { return false }
    let new: Waiting = Waiting(lease: topic.lease)
    waiting[topic.name.namespace] = new
    checkSoon(topic.name.namespace, deadline: new.deadline)
    return true
  }

  private func checkSoon(_ namespace: NamespaceName, deadline: NIODeadline) {
    session.eventLoop.scheduleTask(in: Self.interval) { [weak session] in
      session?.leaseHold.check(namespace, deadline: deadline)
    }
  }

  private func check(_ namespace: NamespaceName, deadline: NIODeadline) {
    guard let lease = waiting[namespace]?.lease, waiting[namespace]?.deadline == deadline else { return }
    guard .now() < deadline else { return dismissClients(of: [namespace]) }
    guard lease.isHeld else { return checkSoon(namespace, deadline: deadline) }
    release(namespace)
  }

  /// The session checks everything again, and drops what belongs to a closed producer or consumer.
  private func release(_ namespace: NamespaceName) {
    guard let held = waiting.removeValue(forKey: namespace) else { return }
    session.receive(held.replies)
    for ack in held.acks {
      ack.release(held.lease.isHeld ? nil : BrokerError.notReady("This region has lost the lease of \(namespace)"))
    }
    for (batch, epoch, sink, _) in held.deliveries { session.deliver(batch, epoch: epoch, to: sink) }
  }

  /// Closes the producers and consumers of these namespaces, so that their clients look for the active region.
  func dismissClients(of namespaces: Set<NamespaceName>) {
    for id in session.producers.keys.sorted() {
      guard case .open(_, let topic, let producer, let outbox) = session.producers[id], !producer.kind.isReplicator,
        namespaces.contains(topic.name.namespace)
      else { continue }
      session.producers[id] = nil
      outbox.append(.closeProducer(topic, producer, requestID: nil))
      if !session.closeForFailover(.producer, id, in: topic.name.namespace) { session.send(.closeProducer(id)) }
    }
    session.flushOutboxes()
    for id in session.consumers.keys.sorted() {
      guard case .open(let topic, _, let consumer, let sink, _) = session.consumers[id],
        namespaces.contains(topic.name.namespace)
      else { continue }
      session.consumerClosedByBroker(sink)
      topic.eventLoop.execute { consumer.close() }
    }
    // A client may be waiting for the answer to its own close.
    for namespace in waiting.keys.sorted() where namespaces.contains(namespace) { release(namespace) }
  }
}
