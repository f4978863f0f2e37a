import Catalog
import EventLoops
import Ownership
import Topics
import Transactions

/// An order with the topic that it is for.
package struct AddressedOrder: Codable, Hashable, Sendable {
  var topic: TopicName
  var order: ParticipantOrder
}

/// Takes the orders of coordinators to topics, on this broker or another. Thread-safe.
final class TopicParticipants: Sendable {
  /// Called once for each order, on any thread.
  typealias Completion = @Sendable (AddressedOrder, ParticipantReply) -> Void

  private typealias Batch = (topic: TopicName, orders: [ParticipantOrder])

  /// How long the first reply to another broker waits for the others of its request.
  private static let linger: TimeAmount = .milliseconds(5)
  /// Well within the timeout of that request.
  private static let longestWait: TimeAmount = .seconds(10)

  private let context: BrokerContext
  private let resolver: PolicyResolver
  private let peers: PeerClient
  private let topics: TopicProvider

  init(context: BrokerContext, resolver: PolicyResolver, peers: PeerClient, topics: TopicProvider) {
    (self.context, self.resolver, self.peers, self.topics) = (context, resolver, peers, topics)
  }

  /// Makes one hop for each loaded topic, and one request for each other broker.
  func send(_ orders: [AddressedOrder], on loop: any EventLoop, completion: @escaping Completion) {
    var remote: [(broker: BrokerSession, orders: [AddressedOrder])] = []
    for batch in Self.byTopic(orders) {
      if context.owns(batch.topic) {
        deliver(batch, on: loop, completion)
      } else if let owner = context.ownership?.successor(of: batch.topic) {
        let addressed: [AddressedOrder] = batch.orders.map { AddressedOrder(topic: batch.topic, order: $0) }
        if let index = remote.lastIndex(where: { $0.broker.id == owner.id }),
          remote[index].orders.count < TransactionLimits.batch
        {
          remote[index].orders += addressed
        } else {
          remote.append((owner, addressed))
        }
      } else {
        Task(on: loop) { await self.place(batch, on: loop, completion) }
      }
    }
    for (broker, orders) in remote { Task(on: loop) { await self.send(orders, to: broker, completion) } }
  }

  /// Carries out the orders of another broker. Nil stands for a reply that the others did not wait for.
  func answer(_ orders: [AddressedOrder]) async -> [ParticipantReply?] {
    let loop: any EventLoop = context.group.any()
    let expected: Int = Set(orders).count
    let replies: NIOLockedValueBox<[AddressedOrder: ParticipantReply]> = NIOLockedValueBox([:])
    let (ended, end) = AsyncStream.makeStream(of: Void.self)
    let completion: Completion = { order, reply in
      let count: Int = replies.withLockedValue {
        $0[order] = reply
        return $0.count
      }
      if count == expected { end.finish() } else if count == 1 { loop.scheduleTask(in: Self.linger) { end.finish() } }
    }
    let limit: Scheduled<Void> = loop.scheduleTask(in: Self.longestWait) { end.finish() }
    for batch in Self.byTopic(orders) { deliver(batch, on: loop, completion) }
    for await _ in ended {}
    limit.cancel()
    return replies.withLockedValue { replies in orders.map { replies[$0] } }
  }

  private static func byTopic(_ orders: [AddressedOrder]) -> [Batch] {
    var (batches, places): ([Batch], [TopicName: Int]) = ([], [:])
    for order in orders {
      if let place = places[order.topic] {
        batches[place].orders.append(order.order)
      } else {
        places[order.topic] = batches.count
        batches.append((order.topic, [order.order]))
      }
    }
    return batches
  }

  // MARK: Other brokers

  /// Finds an owner for a topic that has none.
  private func place(_ batch: Batch, on loop: any EventLoop, _ completion: @escaping Completion) async {
    do {
      _ = try await resolver.namespacePolicies(batch.topic.namespace)
      guard let owner = try await context.ownership?.remoteOwner(of: batch.topic) else {
        return deliver(batch, on: loop, completion)
      }
      await send(batch.orders.map { AddressedOrder(topic: batch.topic, order: $0) }, to: owner, completion)
    } catch {
      Self.fail(batch, with: error, completion)
    }
  }

  /// Asks again for the replies that were late, which is safe because every order may be repeated.
  private func send(_ orders: [AddressedOrder], to broker: BrokerSession, _ completion: Completion) async {
    var open: [AddressedOrder] = orders
    do {
      try broker.requireTransactions()
      while !open.isEmpty {
        let replies: [ParticipantReply?] = try await peers.ask(broker, .transactions(call: .orders(orders: open)))
        guard replies.count == open.count, replies.contains(where: { $0 != nil }) else {
          throw BrokerError.notReady("The topic on broker \(broker.broker) has not answered yet")
        }
        open = zip(open, replies).compactMap { order, reply in
          guard let reply else { return order }
          completion(order, reply)
          return nil
        }
      }
    } catch {
      for order in open { completion(order, .retry(reason: BrokerError.wrap(error).message)) }
    }
  }

  // MARK: This broker

  private func deliver(_ batch: Batch, on loop: any EventLoop, _ completion: @escaping Completion) {
    if context.owns(batch.topic), let topic = topics.loadedTopic(batch.topic) {
      return Self.perform(batch.orders, on: topic, completion)
    }
    Task(on: loop) {
      do {
        Self.perform(batch.orders, on: try await self.load(batch), completion)
      } catch {
        Self.fail(batch, with: error, completion)
      }
    }
  }

  private static func perform(_ orders: [ParticipantOrder], on topic: Topic, _ completion: @escaping Completion) {
    topic.eventLoop.execute {
      for order in orders {
        topic.transactions.perform(order) { completion(AddressedOrder(topic: topic.name, order: order), $0) }
      }
    }
  }

  /// Only an enrolment creates the topic, and only if a producer could.
  private func load(_ batch: Batch) async throws -> Topic {
    let name: TopicName = batch.topic
    guard name.isPersistent else {
      throw TransactionError(.notAllowed, "Topic \(name) is not persistent, so it cannot take part in a transaction")
    }
    _ = try await resolver.namespacePolicies(name.namespace)
    try await context.ownership?.acquire(name)
    let creates: Bool = batch.orders.contains(where: \.isEnrolment)
    if !creates, try await !topics.loadIfExists(name) { throw BrokerError.topicNotFound(name) }
    guard case .persistent(let topic) = try await topics.sessionTopic(name, createIfMissing: creates) else {
      throw BrokerError.topicNotFound(name)
    }
    return topic
  }

  private static func fail(_ batch: Batch, with error: any Error, _ completion: Completion) {
    let failure: BrokerError = BrokerError.wrap(error)
    let isAbsent: Bool = error is TransactionError || [.topicNotFound, .namespaceNotFound].contains(failure.kind)
    // A partitioned name, or a namespace without room. The other orders learn at their next attempt whether it exists.
    let isRefused: Bool = isAbsent || [.notAllowed, .preconditionFailed, .invalidTopicName].contains(failure.kind)
    for order in batch.orders {
      var reply: ParticipantReply = .retry(reason: failure.message)
      if order.isEnrolment, isRefused {
        reply = .refused(TransactionError(.notAllowed, failure.message))
      } else if isAbsent {
        reply = .applied
      }
      completion(AddressedOrder(topic: batch.topic, order: order), reply)
    }
  }
}

extension ParticipantOrder {
  fileprivate var isEnrolment: Bool { if case .enrol = self { true } else { false } }
}

extension BrokerSession {
  func requireTransactions() throws(BrokerError) {
    guard hasTransactions != true else { return }
    throw .notReady("Broker \(broker) runs a release without transactions: finish the upgrade, and try again")
  }
}
