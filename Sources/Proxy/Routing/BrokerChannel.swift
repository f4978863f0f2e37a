import Bytes
import EventLoops
import Ownership
import PulsarWire
import Transport

/// The connection of a ``RoutedSession`` to one broker. Frames wait in it until the broker has accepted the client's credentials.
/// Confined to the client's loop.
final class BrokerChannel: @unchecked Sendable {
  private static let waitingLimit: Int = 256 << 10
  /// A small slice that waits for a stalled broker would keep a whole read buffer of other brokers' frames in memory.
  private static let copyLimit: Int = 16 << 10
  private static let openingTimeout: TimeAmount = .seconds(15)
  /// A broker that has stopped reading still sends a ping in each keep-alive interval, by default every 30 s.
  private static let pingTimeout: TimeAmount = .seconds(60)

  let number: RouteTable.Channel
  let broker: BrokerSession.ID
  private(set) var connection: Connection?
  private(set) var isOpen: Bool = false
  /// The requests that need an error if the channel does not open.
  private(set) var waitingRequests: [UInt64] = []
  /// If a channel ends with unanswered requests, the client would wait for its timeout.
  private(set) var unanswered: Int = 0
  private var waiting: ByteBuffer = .init()
  /// Replicated messages and topic lists can exceed the limit for clients.
  private var decoder: PulsarFrameDecoder = .init(maxMessageSize: Int(Int32.max), maxCommandSize: Int(Int32.max))
  private var answerDeadline: NIODeadline? = .now() + openingTimeout

  init(_ number: RouteTable.Channel, to broker: BrokerSession.ID) { (self.number, self.broker) = (number, broker) }

  var isWritable: Bool { isOpen ? connection?.isWritable == true : waiting.readableBytes < Self.waitingLimit }

  /// The client's own keep-alive cannot notice this, because the other brokers still answer.
  var isSilent: Bool { answerDeadline.map { $0 < .now() } ?? false }

  func greet(with greeting: ProtoCommandConnect, over connection: Connection) {
    self.connection = connection
    connection.writeAndFlush(ProtoBaseCommand(greeting).frame)
  }

  func open() { (isOpen, waitingRequests, answerDeadline) = (true, [], nil) }

  /// The frame goes out with the next ``flush()`` at the latest.
  func send(_ frame: ByteBuffer, request: UInt64? = nil) {
    if !isOpen, let request { waitingRequests.append(request) }
    if isOpen, frame.readableBytes > Self.copyLimit {
      flush()
      connection?.writeAndFlush(frame)
    } else {
      waiting.writeImmutableBuffer(frame)
    }
  }

  func noteSent(_ type: ProtoBaseCommand.TypeEnum?) {
    switch type {
    case .send?, .ack?, .flow?, .redeliverUnacknowledgedMessages?: break
    default: unanswered += 1
    }
  }

  func noteReceived(_ type: ProtoBaseCommand.TypeEnum?) {
    switch type {
    case .sendReceipt?, .sendError?, .message?, .ackResponse?, .ping?, .pong?, .connected?, .authChallenge?,
      .closeProducer?, .closeConsumer?, .activeConsumerChange?, .reachedEndOfTopic?, .topicMigrated?:
      break
    // The updates of a watcher would end silently with the channel, so it counts as unanswered.
    case .watchTopicListSuccess?, .watchTopicUpdate?: break
    default: unanswered = max(0, unanswered - 1)
    }
  }

  func flush() {
    if isOpen, waiting.readableBytes > 0 { connection?.writeAndFlush(exchange(&waiting, with: ByteBuffer())) }
  }

  func expectPong() { answerDeadline = answerDeadline ?? .now() + Self.pingTimeout }

  /// Silence means nothing while the channel is not read.
  func excuseSilence() { if isOpen { answerDeadline = nil } }

  func feed(_ bytes: ByteBuffer) {
    excuseSilence()
    decoder.feed(bytes)
  }

  func nextFrames() throws(PulsarWireError) -> ByteBuffer? { try decoder.nextFrames()?.bytes }
}
