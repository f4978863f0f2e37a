/// Why the broker closes a consumer.
package enum ConsumerCloseReason: String, Sendable {
  case seek
  case subscriptionDeleted
  case topicClosed
  case backlogEvicted
}

/// The session's side of one consumer. Every method is called on the topic's event loop; a sink whose connection lives
/// on another loop crosses over once per call.
package protocol ConsumerSink: AnyObject {
  /// Whether the connection takes more bytes. While false, nothing is delivered; the session calls
  /// ``SubscriptionConsumer/sinkBecameWritable()`` when it turns true.
  var isWritable: Bool { get }

  /// Asks the consumer's connection whether it is alive: false only if it does not answer, and it is closed then.
  var probe: @Sendable () async -> Bool { get }

  /// Whether both belong to one client, which then knows of both.
  func sharesConnection(with other: any ConsumerSink) -> Bool

  /// Sends the entries, in order. Called once per consumer and dispatch round.
  func deliver(_ batch: Deliveries)

  /// Tells a Failover consumer whether it is the active one.
  func activeConsumerChanged(isActive: Bool)

  /// Every message of a terminated topic was delivered and acknowledged.
  func reachedEndOfTopic()

  /// The consumer was removed by the broker: the session sends CLOSE_CONSUMER and forgets it. The consumer is no longer
  /// part of the subscription when this is called.
  func close(_ reason: ConsumerCloseReason)
}
