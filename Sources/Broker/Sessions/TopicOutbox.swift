import Topics
import Subscriptions
import EventLoops
import PulsarWire
import TopicLog

/// Something that a session asks of a topic's loop, on the path that every message takes.
enum TopicRequest: Sendable {
  case publish(LoadedTopic, TopicProducer, PublishRun)
  case closeProducer(LoadedTopic, TopicProducer, requestID: UInt64?)
  /// The topic has all that the region of this stream has, which closes it now.
  case completeStream(Topic, TopicProducer)
  case flow(SubscriptionConsumer, permits: Int)
  case acknowledge(SubscriptionConsumer, [Acknowledgement], AckReply?)
  case acknowledgeCumulative(LoadedTopic, SubscriptionConsumer, Acknowledgement, AckReply?)
  case acknowledgeInTransaction(TransactionalAck, Topic, subscription: String, SubscriptionConsumer)
  case redeliver(SubscriptionConsumer, [Position])
  /// Starts the epoch, unless it has begun. A `redeliver` of all messages must follow in the same batch.
  case advanceEpoch(SessionConsumerSink, UInt64)
  case sinkBecameWritable(SubscriptionConsumer)

  /// What it costs its topic, in ids.
  var weight: Int {
    switch self {
    case .acknowledge(_, let ids, _): max(1, ids.count)
    case .acknowledgeInTransaction(let ack, _, _, _): ack.weight
    case .redeliver(_, let positions): max(1, positions.count)
    case .publish(_, _, let run): run.count
    default: 1
    }
  }
}

/// Called on the topic's loop with the result of an acknowledgement whose client waits for it.
typealias AckReply = @Sendable (SubscriptionError?) -> Void

/// Collects what one read of a connection asks of the topics on one loop, so that it crosses over once, in order.
///
/// Confined to the session's loop.
final class TopicOutbox: @unchecked Sendable {
  let eventLoop: any EventLoop
  /// The way back.
  let port: SessionPort
  private var requests: [TopicRequest] = []
  private var weight = 0
  private var pace = OutboxPace()

  init(eventLoop: any EventLoop, port: SessionPort) {
    self.eventLoop = eventLoop
    self.port = port
  }

  func append(_ request: TopicRequest) {
    requests.append(request)
    weight += request.weight
  }

  /// Whether the topics' loop is behind with what it was asked.
  var isBehind: Bool { pace.isBehind }

  /// Passes everything on.
  /// - Returns: whether it is time for a mark that says how far the topics have come: for a call of `caughtUp()` behind
  ///   all of this.
  func flush() -> Bool {
    guard !requests.isEmpty else { return false }
    let batch = requests
    requests = []
    if eventLoop.inEventLoop {
      weight = 0
      Self.run(batch)
      return false
    }
    eventLoop.execute { Self.run(batch) }
    defer { weight = 0 }
    return pace.sent(weight)
  }

  /// Everything up to the last mark is done.
  /// - Returns: whether it is time for the next one.
  func caughtUp() -> Bool { pace.reached() }

  private static func run(_ batch: [TopicRequest]) {
    let nowMs = WallClock.nowMs()
    for request in batch {
      switch request {
      case .publish(let topic, let producer, let run): topic.publish(producer, run, nowMs: nowMs)
      case .closeProducer(let topic, let producer, let requestID): topic.close(producer, requestID: requestID)
      case .completeStream(let topic, let producer): topic.inbound.noteComplete(producer)
      case .flow(let consumer, let permits): consumer.flow(permits: permits)
      case .acknowledge(let consumer, let ids, let reply):
        // One that was sent away says it again where it comes back: here it would be lost, and confirmed.
        guard consumer.isAttached else { continue }
        let error = consumer.acknowledge(ids)
        reply?(error)
      case .acknowledgeCumulative(let topic, let consumer, var id, let reply):
        guard consumer.isAttached else { continue }
        // Another region's range can lie between two ledgers of this log.
        if case .persistent(let topic) = topic, IDTranslation(topic).isForeign(id.position) { id.position = .earliest }
        let error = consumer.acknowledgeCumulative(id)
        reply?(error)
      case .acknowledgeInTransaction(let ack, let topic, let subscription, let consumer):
        ack.perform(in: topic, subscription: subscription, by: consumer)
      case .redeliver(let consumer, let positions): consumer.redeliver(positions)
      case .advanceEpoch(let sink, let epoch): sink.epoch = sink.epoch.map { max($0, epoch) }
      case .sinkBecameWritable(let consumer): consumer.sinkBecameWritable()
      }
    }
  }
}
