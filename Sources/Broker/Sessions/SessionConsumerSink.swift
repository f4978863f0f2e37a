import Subscriptions
import Catalog
import EventLoops
import PulsarWire
import Schemas

/// The connection's side of one consumer. Its methods are called on the topic's loop and cross over to the session's.
final class SessionConsumerSink: ConsumerSink, @unchecked Sendable {
  /// Clients register a consumer some time after SUCCESS, and drop notices that arrive before that.
  private enum Registration { case opening, confirmed, complete }

  /// How long notices wait for a consumer that sends no permits.
  private static let registrationTime: TimeAmount = .milliseconds(500)

  let consumerID: UInt64
  /// -1 for a topic that is no partition.
  let partition: Int32
  let memory: MemoryBudget.Share
  private let session: ClientSession
  private let topic: TopicName
  private let schemas: SchemaRegistry
  /// On the session's loop: false when the client or the broker closed the consumer.
  private(set) var isAttached = true
  /// On the session's loop.
  var ids: ConsumerIDs = ConsumerIDs()
  /// On the topic's loop, once the consumer is attached. It changes in the same step as the subscription rewinds, so the first
  /// message of an epoch is the first unacknowledged one. Nil if messages carry no epoch.
  var epoch: UInt64?
  // On the session's loop.
  private var registration: Registration = .opening
  private var notices: (isActive: Bool?, isAtEnd: Bool) = (nil, false)

  init(consumerID: UInt64, topic: TopicName, session: ClientSession) {
    self.consumerID = consumerID
    (self.topic, partition) = (topic, Int32(topic.partition ?? -1))
    schemas = session.broker.context.schemas
    self.session = session
    memory = session.broker.limits.readMemory.share(of: topic.namespace.description)
    session.connection.chargeOutput(to: memory)
  }

  var isWritable: Bool { session.isWritable }

  var probe: @Sendable () async -> Bool {
    { [session] in await session.isAlive() }
  }

  func sharesConnection(with other: any ConsumerSink) -> Bool { (other as? SessionConsumerSink)?.session === session }

  /// From now on nothing is sent to the consumer. On the session's loop.
  func detach() { isAttached = false }

  func deliver(_ batch: Deliveries) {
    let shown: Deliveries =
      schemas.index.hasAliases ? batch.translated(by: schemas.index.aliases(in: schemas.prefix(topic))) : batch
    if session.eventLoop.inEventLoop { return session.deliver(shown, epoch: epoch, to: self) }
    let bytes: Int = shown.unsharedBytes
    memory.charge(bytes)
    session.eventLoop.execute { [self, epoch] in
      session.deliver(shown, epoch: epoch, to: self)
      memory.charge(-bytes)
    }
  }

  func activeConsumerChanged(isActive: Bool) {
    onSession { _, sink in
      sink.notices.isActive = isActive
      sink.sendNotices()
    }
  }

  func reachedEndOfTopic() {
    onSession { _, sink in
      sink.notices.isAtEnd = true
      sink.sendNotices()
    }
  }

  /// SUCCESS was sent. On the session's loop.
  func confirm() {
    if registration == .opening { registration = .confirmed }
    sendNotices()
  }

  /// The client has registered the consumer. On the session's loop.
  func releaseNotices() {
    guard registration != .complete else { return }
    registration = .complete
    sendNotices()
  }

  private func sendNotices() {
    guard isAttached, registration != .opening, notices != (nil, false), let client = session.client else { return }
    guard registration == .complete else {
      session.eventLoop.scheduleTask(in: Self.registrationTime) { [weak self] in self?.releaseNotices() }
      return
    }
    let (isActive, isAtEnd): (Bool?, Bool) = exchange(&notices, with: (nil, false))
    if let isActive, client.protocolVersion >= 12 {
      var change = ProtoCommandActiveConsumerChange()
      change.consumerID = consumerID
      change.isActive = isActive
      session.send(ProtoBaseCommand(change))
    }
    // Clients built on the C++ one do not know the command and would reconnect for ever.
    if isAtEnd, client.protocolVersion >= 9, !client.isCPlusPlus {
      var end = ProtoCommandReachedEndOfTopic()
      end.consumerID = consumerID
      session.send(ProtoBaseCommand(end))
    }
  }

  func close(_ reason: ConsumerCloseReason) {
    onSession { session, sink in session.consumerClosedByBroker(sink) }
  }

  private func onSession(_ body: @escaping @Sendable (ClientSession, SessionConsumerSink) -> Void) {
    let session = session
    if session.eventLoop.inEventLoop {
      body(session, self)
    } else {
      session.eventLoop.execute { body(session, self) }
    }
  }
}
