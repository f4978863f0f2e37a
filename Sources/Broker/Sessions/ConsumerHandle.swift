import Catalog
import EventLoops
import PulsarWire
import Subscriptions
import TopicLog
import Topics

/// What a seek or a request for the last ID needs of a consumer. It outlives one that a planned failover has closed, because
/// its client learns of that only when the failover is decided.
struct ConsumerHandle: Sendable {
  /// Longer than a client waits to be told.
  static let lifetime: TimeAmount = .seconds(30)

  let topic: LoadedTopic
  let subscription: String
  let consumer: SubscriptionConsumer
  let sink: SessionConsumerSink
  /// The next active region, and the last entry that the consumer's IDs cover. Nil while it is open.
  var departure: (to: String, end: EventLoopFuture<Position>)?

  func lastID(in topic: Topic, isShared: Bool) async throws -> (last: MessageIDData, markDelete: Position?) {
    let limits: [Position?] = try await [isShared ? topic.quorumEnd() : nil, departure?.end.get()]
    let (end, isCompacted): (Position?, Bool) = (limits.compactMap { $0 }.min(), consumer.options.wantsCompacted)
    let last = try await isCompacted ? topic.compactor.lastMessageID(through: end) : topic.lastMessageID(through: end)
    let markDelete: Position? = try await topic.onLoop { topic in
      topic.subscriptions[subscription].map { isCompacted ? $0.compactedMarkDelete : $0.markDelete }
    }
    // Clients that start at "latest, inclusive" read the last message only if the mark-delete position is not after it.
    // Compaction may have removed the entries in between.
    return (last, last.entryID >= 0 ? markDelete.map { min($0, last.position) } : markDelete)
  }

  func seek(
    _ command: ProtoCommandSeek, in topic: Topic, _ numbering: MessageNumbering, of library: ClientLibrary,
    by broker: Broker
  )
    async throws
  {
    guard let target = departure?.to else { return try await move(command, in: topic, numbering, library, broker) }
    let kind: (isDurable: Bool, isReplicated: Bool)? = await topic.perform {
      $0.subscriptions[subscription].map { ($0.isDurable, $0.isReplicated) }
    }
    if kind?.isReplicated == true {
      try await move(command, in: topic, numbering, library, broker)
      try await topic.subscriptionSync.flush(to: target)
    } else if kind?.isDurable == true || !command.hasMessageID {
      // Only a reader's ID would reach the next region, because its client brings it.
      throw BrokerError.notReady("Namespace \(topic.name.namespace) is failing over to \(target): seek again")
    }
    // Clients expect the close first.
    _ = await broker.router.awaitClientAccess(to: topic.name.namespace, for: .consumer)
  }

  private func move(
    _ command: ProtoCommandSeek, in topic: Topic, _ numbering: MessageNumbering, _ library: ClientLibrary,
    _ broker: Broker
  )
    async throws
  {
    let moved: Subscription = try await topic.subscriptions.existing(subscription)
    guard command.hasMessageID else {
      return try await moved.seek(toTimeMs: Int64(clamping: command.messagePublishTime))
    }
    let id = MessageIDData(command.messageID)
    let target = try await broker.idResolver.requireResolved(id.position, in: topic, ids: numbering.local)
    // A reader brings the ID when it reconnects, and gets higher ones then.
    if moved.isDurable, library.dropsMessagesBelowSeek, numbering.isShared,
      await IDTranslation(topic).idsFall(
        below: id.position, from: target.position, in: numbering, for: consumer.options)
    {
      throw BrokerError(
        .notAllowed,
        "Cannot seek to \(id.position): later messages have lower IDs, and this client would drop them. "
          + "Seek to a time, or use a reader.")
    }
    try await moved.seek(to: target.position, ackSet: target.isExact ? id.bits : nil)
  }
}
