import Statistics
import Bytes
import EventLoops
import TopicLog

/// What a consumer declares when it subscribes.
package struct ConsumerOptions: Sendable {
  /// The id that the client gave it, unique within its connection.
  package var consumerID: UInt64
  package var name: String
  /// Lower numbers come first.
  package var priorityLevel: Int
  package var keyShared: KeySharedPolicy
  /// The client's key-value pairs, shown in the statistics.
  package var metadata: NameMap<String>
  /// For the statistics.
  package var address: String
  package var clientVersion: String
  /// The role the connection authenticated as; nil without authentication.
  var role: String?
  /// Whether it declared AUTO_CONSUME.
  package var acceptsAnySchema: Bool = false
  /// Whether it asked for the last message of each key only.
  package var wantsCompacted = false
  /// Whether it is a reader that starts at a message ID.
  package var resumes: Bool = false
  /// Set if an exclusive consumer wants only some keys. Other entries are skipped without being acknowledged.
  package var keyFilter: KeyHashFilter?
  /// The epoch of its message IDs, if it is durable and can acknowledge cumulatively. See ``MessageIDLevel``.
  package var idEpoch: Int?
  /// Whether its namespace was in a series of shared message IDs when it subscribed.
  package var isInSeries: Bool = false

  package init(
    consumerID: UInt64, name: String, priorityLevel: Int = 0, keyShared: KeySharedPolicy = KeySharedPolicy(),
    metadata: NameMap<String> = [:], address: String = "", clientVersion: String = "", role: String? = nil
  ) {
    self.consumerID = consumerID
    self.name = name
    self.priorityLevel = priorityLevel
    self.keyShared = keyShared
    self.metadata = metadata
    self.address = address
    self.clientVersion = clientVersion
    self.role = role
  }
}

/// One message id that a client acknowledges. Ids come from outside: any value is possible and must be harmless.
package struct Acknowledgement: Sendable, Hashable {
  package var position: Position
  /// For one or some messages of a batch: a set bit is a message that is *not yet* acknowledged. nil: the whole entry.
  package var ackSet: [Int64]?
  /// The size of the batch as the client knows it.
  package var batchSize: Int?

  package init(_ position: Position, ackSet: [Int64]? = nil, batchSize: Int? = nil) {
    self.position = position
    self.ackSet = ackSet
    self.batchSize = batchSize
  }
}

/// A consumer attached to a subscription: the handle through which a session speaks to it. Confined to the topic's
/// event loop.
package final class SubscriptionConsumer: @unchecked Sendable {
  package let options: ConsumerOptions
  package let sink: any ConsumerSink
  package let connectedSinceMs: Int64
  /// Identifies the consumer within its subscription's dispatcher.
  package let key: ConsumerKey
  /// nil after the consumer left.
  package private(set) weak var host: (any SubscriptionHost)?
  package let eventLoop: any EventLoop

  /// What the current dispatch round has for this consumer.
  var outgoing = Deliveries()
  var knowsEndOfTopic = false
  var hasAcknowledgedCumulatively: Bool = false
  package var counters = ConsumerCounters()

  init(
    options: ConsumerOptions, sink: any ConsumerSink, key: ConsumerKey, host: any SubscriptionHost,
    eventLoop: any EventLoop, nowMs: Int64
  ) {
    self.options = options
    self.sink = sink
    self.key = key
    self.host = host
    self.eventLoop = eventLoop
    self.connectedSinceMs = nowMs
  }

  package var name: String { options.name }
  package var hasAcknowledged: Bool { hasAcknowledgedCumulatively || counters.lastAckedMs != 0 }
  package var firstSentMs: Int64? { counters.firstSentMs == 0 ? nil : counters.firstSentMs }

  /// False after `close()`, a seek, or the end of the subscription.
  package var isAttached: Bool { host != nil }

  package func detach() { host = nil }

  /// The client takes `permits` more messages. Ignored when not positive or after the consumer left.
  package func flow(permits: Int) {
    eventLoop.assertInEventLoop()
    guard permits > 0 else { return }
    host?.flow(self, permits: permits)
  }

  /// Acknowledges single messages. Unknown, repeated or impossible ids do nothing.
  /// - Returns: nil, or why the request is refused.
  package func acknowledge(_ ids: [Acknowledgement]) -> SubscriptionError? {
    eventLoop.assertInEventLoop()
    return host?.acknowledge(self, ids)
  }

  /// Acknowledges everything up to and including a message.
  /// - Returns: nil, or why the request is refused: shared kinds know no order.
  package func acknowledgeCumulative(_ id: Acknowledgement) -> SubscriptionError? {
    eventLoop.assertInEventLoop()
    return host?.acknowledgeCumulative(self, id)
  }

  /// Hands out unacknowledged messages again: those named (shared kinds), or all that this consumer holds when empty.
  package func redeliver(_ positions: [Position]) {
    eventLoop.assertInEventLoop()
    host?.redeliver(self, positions)
  }

  /// The connection takes bytes again.
  package func sinkBecameWritable() {
    eventLoop.assertInEventLoop()
    host?.sinkBecameWritable(self)
  }

  /// The client closed the consumer, or its connection ended: what it holds goes to others. May be called twice.
  package func close() {
    eventLoop.assertInEventLoop()
    host?.remove(self)
  }
}

/// What a subscription offers to its consumers. On the topic's event loop only.
package protocol SubscriptionHost: AnyObject {
  var name: String { get }
  func flow(_ consumer: SubscriptionConsumer, permits: Int)
  func acknowledge(_ consumer: SubscriptionConsumer, _ ids: [Acknowledgement]) -> SubscriptionError?
  func acknowledgeCumulative(_ consumer: SubscriptionConsumer, _ id: Acknowledgement) -> SubscriptionError?
  func redeliver(_ consumer: SubscriptionConsumer, _ positions: [Position])
  func sinkBecameWritable(_ consumer: SubscriptionConsumer)
  func remove(_ consumer: SubscriptionConsumer)
}

/// What is counted for one consumer.
package struct ConsumerCounters: Sendable {
  var out = RateMeter()
  var redelivered = RateMeter()
  var acknowledged = RateMeter()
  var entriesOut: Int64 = 0
  package var chunks = RateMeter()
  var lastAckedMs: Int64 = 0
  var lastConsumedMs: Int64 = 0
  var firstSentMs: Int64 = 0
  var lastFlowMs: Int64 = 0
  var firstFlowMs: Int64 = 0
  var joinedAt: Position?

  package mutating func sent(messages: Int, bytes: Int, entries: Int, now: NIODeadline, nowMs: Int64) {
    out.record(messages: messages, bytes: bytes, now: now)
    entriesOut += Int64(entries)
    lastConsumedMs = nowMs
    if firstSentMs == 0 { firstSentMs = nowMs }
  }
}
