import Bytes
import Catalog
import EventLoops
import Ownership
import PulsarWire
import Transport

/// Makes a region's brokers look like one, for a client that cannot tell the proxy which of them it wants. Confined to the
/// client's loop.
///
/// Each broker gets the client's own CONNECT, and decides what the client may do. Frames pass unchanged. The loss of a
/// channel that is in use ends the session, because only the client can repeat what was in flight.
final class RoutedSession: ConnectionOwner, @unchecked Sendable {
  private enum Phase {
    /// The first broker is checking the credentials. Until it has accepted them, the client is not read.
    case greeting
    case routing
    /// The client's frames wait, so that none overtakes the request.
    case findingOwner
    case closed
  }

  private static let linger: TimeAmount = .seconds(5)
  private static let reopeningTime: TimeAmount = .seconds(3)

  private let service: ProxyService
  private let client: Connection
  private var greeting: ProtoCommandConnect
  private var phase: Phase = .greeting
  private var table: RouteTable = .init()
  /// Nil unless the client is Go.
  private var lateSends: LateSends?
  private var channels: [BrokerChannel] = []
  private var lastChannel: RouteTable.Channel = 0
  /// The channels of brokers that have stopped cleanly, and by when the client must have opened its topics elsewhere.
  private var retired: [RouteTable.Channel: NIODeadline] = [:]
  private var decoder: PulsarFrameDecoder = .init()
  /// Whole frames of the client that have not been passed on.
  private var unrouted: ByteBuffer = .init()
  private var timer: Scheduled<Void>?

  /// The owner of both connections must pass their events on.
  init(
    _ service: ProxyService, _ client: Connection, greeting: ProtoCommandConnect, to broker: BrokerEndpoint,
    over connection: Connection
  ) {
    (self.service, self.client, self.greeting) = (service, client, greeting)
    if ClientFamily(version: greeting.clientVersion) == .go { lateSends = LateSends() }
    channels = [BrokerChannel(table.main, to: broker.session)]
    channels[0].greet(with: greeting, over: connection)
    checkBrokers()
  }

  func opened(_ connection: Connection) {}

  func received(_ bytes: ByteBuffer, on connection: Connection) {
    guard phase != .closed else { return }
    if connection === client {
      decoder.feed(bytes)
    } else if let channel = channel(of: connection) {
      channel.feed(bytes)
      do {
        while let frames = try channel.nextFrames() { try pass(frames, from: channel) }
      } catch {
        lose(channel, "\(error)")
      }
    }
    advance()
  }

  func writabilityChanged(_ connection: Connection) { advance() }

  func closed(_ connection: Connection, reason: (any Error)?) {
    if connection === client {
      close()
    } else if let channel = channel(of: connection) {
      lose(channel, "it closed the connection")
      advance()
    }
  }

  private func channel(of connection: Connection) -> BrokerChannel? { channels.first { $0.connection === connection } }

  private var mainChannel: BrokerChannel { channels.first { $0.number == table.main } ?? channels[0] }

  private var readsClient: Bool { phase == .routing && channels.allSatisfy(\.isWritable) }

  /// Routes what the client has sent, and reads each side only while the other takes more.
  private func advance() {
    do {
      while phase == .routing {
        if unrouted.readableBytes == 0 { unrouted = try decoder.nextFrames()?.bytes ?? ByteBuffer() }
        guard unrouted.readableBytes > 0 else { break }
        try routeNext()
      }
    } catch {
      close(because: "\(error)")
    }
    guard phase != .closed else { return }
    for channel in channels { channel.flush() }
    if readsClient { client.resumeReading() } else { client.pauseReading() }
    for channel in channels where channel.isOpen {
      if client.isWritable { channel.connection?.resumeReading() } else { channel.connection?.pauseReading() }
    }
  }

  // MARK: From the client

  private func routeNext() throws(PulsarWireError) {
    let head = try FrameHead(of: unrouted)
    guard let frame = unrouted.readSlice(length: head.size) else { throw .malformedFrame("the frame is incomplete") }
    if lateSends != nil, let handle = head.handle {
      if head.type == .closeProducer { lateSends?.close(handle) }
      if head.type == .send {
        let sequence: (id: UInt64, isChunk: Bool) = try FrameHead.sequence(ofSend: frame)
        guard lateSends?.admits(sequence.id, isChunk: sequence.isChunk, of: handle) == true else {
          return close(because: "a producer has moved, and has not resent its unconfirmed messages")
        }
      }
    }
    switch table.route(fromClient: head) {
    case .channel(let number):
      // Any broker refuses a request of a closed producer or consumer.
      let channel: BrokerChannel = channels.first { $0.number == number } ?? mainChannel
      channel.noteSent(head.type)
      channel.send(frame)
    case .owner: findOwner(for: TopicRequest(try ProtoBaseCommand(frame: frame)), frame)
    case .allChannels:
      if head.type == .authResponse { greeting.refresh(with: try ProtoBaseCommand(frame: frame).authResponse) }
      for channel in channels where channel.isOpen {
        channel.send(frame)
        if head.type == .ping { channel.expectPong() }
      }
    }
  }

  private func findOwner(for request: TopicRequest, _ frame: ByteBuffer) {
    guard let topic = request.topic, service.watch.map.destination(of: topic) == nil else {
      return send(request, frame)
    }
    // The client's lookup may just have assigned the topic, and Go does not repeat its first request.
    phase = .findingOwner
    Task(on: client.eventLoop) { [self] in
      await service.logger.attempt("read the owners of \(topic.namespace)", level: .debug) {
        try await withTimeout(.seconds(1), on: client.eventLoop) { [watch = service.watch] in
          try await watch.readOwners(of: topic.namespace)
        }
      }
      client.eventLoop.execute { [self] in
        guard phase == .findingOwner else { return }
        phase = .routing
        send(request, frame)
        advance()
      }
    }
  }

  private func send(_ request: TopicRequest, _ frame: ByteBuffer) {
    guard !table.isFull else { return close(because: "it has \(RouteTable.capacity) producers and consumers") }
    let owner: BrokerSession? = request.topic.flatMap(service.watch.map.destination(of:))
    // Without an owner, any broker either acquires the topic or says why not.
    let channel: BrokerChannel = owner.flatMap(channel(to:)) ?? mainChannel
    if let handle = request.handle {
      let hasMoved: Bool = table.channel(of: handle) != channel.number
      lateSends?.open(handle, hasMoved: hasMoved)
      table.open(handle, at: channel.number)
    }
    channel.noteSent(nil)
    channel.send(frame, request: request.id)
  }

  private func channel(to owner: BrokerSession) -> BrokerChannel? {
    if let known = channels.first(where: { $0.broker == owner.id }) { return known }
    guard let endpoint = BrokerEndpoint(owner, service.brokerPort) else { return nil }
    lastChannel += 1
    let channel = BrokerChannel(lastChannel, to: owner.id)
    channels.append(channel)
    // In a later step, because a failure can be immediate and must find the request waiting.
    client.eventLoop.execute { [self] in
      service.connect(to: endpoint, on: client.eventLoop, for: self).whenComplete { self.connected(channel, $0) }
    }
    return channel
  }

  private func connected(_ channel: BrokerChannel, _ result: Result<Connection, any Error>) {
    switch result {
    case .failure(let error):
      lose(channel, ErrorText.describe(error))
      advance()
    case .success(let connection):
      guard channels.contains(where: { $0 === channel }) else { return connection.close() }
      channel.greet(with: greeting, over: connection)
    }
  }

  // MARK: From the brokers

  private func pass(_ frames: ByteBuffer, from channel: BrokerChannel) throws(PulsarWireError) {
    var rest: ByteBuffer = frames
    // The frames since the last one that was withheld go out in one write.
    var run: ByteBuffer = frames
    func endRun() {
      let length: Int = run.readableBytes - rest.readableBytes
      if length > 0 { client.writeAndFlush(run.subslice(0..<length)) }
    }
    while rest.readableBytes > 0 {
      let head = try FrameHead(of: rest)
      if !channel.isOpen {
        guard try accept(ProtoBaseCommand(frame: rest), from: channel) else { return }
      }
      if head.type == .ping, !readsClient {
        // Another broker's backpressure delays the client's own answer.
        var pong = ByteBuffer()
        PulsarFrameEncoder.encodePong(into: &pong)
        channel.send(pong)
      }
      let passes: Bool = table.passes(head, from: channel.number)
      channel.noteReceived(head.type)
      if passes, head.type == .closeProducer || head.type == .closeConsumer, let handle = head.handle {
        table.noteClosedByBroker(handle)
      }
      if passes, head.type == .sendReceipt, let handle = head.handle { lateSends?.confirm(handle) }
      if !passes { endRun() }
      rest.moveReaderIndex(forwardBy: head.size)
      if !passes { run = rest }
    }
    endRun()
  }

  /// Takes a broker's answer to CONNECT, and returns whether the channel is open.
  private func accept(_ answer: ProtoBaseCommand, from channel: BrokerChannel) -> Bool {
    guard answer.type == .connected else {
      if phase == .greeting { client.writeAndFlush(answer.frame) }
      lose(channel, answer.error.message)
      return false
    }
    let limit = Int(answer.connected.maxMessageSize)
    decoder.maxMessageSize = phase == .greeting ? limit : max(limit, decoder.maxMessageSize)
    if phase == .greeting { phase = .routing }
    channel.open()
    return true
  }

  // MARK: Failures

  /// A machine that has lost power closes nothing.
  private func checkBrokers() {
    timer = client.eventLoop.scheduleTask(in: .seconds(2)) { [self] in
      for channel in channels {
        if !client.isWritable { channel.excuseSilence() }
        if channel.isSilent || !service.watch.map.has(channel.broker) { lose(channel, "it does not answer") }
      }
      // Rust ignores the close of a producer, and opens it again only on a new connection.
      retired = retired.filter { table.hasRoutes(to: $0.key) }
      if retired.values.contains(where: { $0 < .now() }) { close() }
      advance()
      if phase != .closed { checkBrokers() }
    }
  }

  /// A broker that cannot be reached fails only the requests for its own topics.
  private func lose(_ channel: BrokerChannel, _ reason: String) {
    guard let index = channels.firstIndex(where: { $0 === channel }) else { return }
    if channel.isOpen { return retire(at: index) }
    // Errors would pile up for a client that does not read them.
    guard channel.number != table.main, client.waitingBytes < 16 << 20 else { return close() }
    channels.remove(at: index)
    table.remove(channel.number)
    channel.connection?.close()
    for id in channel.waitingRequests {
      client.writeAndFlush(
        ProtoBaseCommand.error(id, .serviceNotReady, "The proxy cannot reach the broker: \(reason)").frame)
    }
  }

  /// A broker that stops cleanly has closed its producers and consumers, so those at other brokers can continue.
  private func retire(at index: Int) {
    let channel: BrokerChannel = channels[index]
    guard channel.unanswered == 0, !table.isInUse(channel.number),
      let other = channels.first(where: { $0 !== channel && $0.isOpen })
    else { return close() }
    channels.remove(at: index)
    if table.main == channel.number { table.main = other.number }
    retired[channel.number] = .now() + Self.reopeningTime
    channel.connection?.close()
  }

  private func close(because reason: String) {
    service.logger.info(
      "closed client connection", metadata: ["client": greeting.meridianClientAddress, "reason": reason])
    close()
  }

  private func close() {
    guard phase != .closed else { return }
    phase = .closed
    timer.take()?.cancel()
    for channel in channels { channel.flush() }
    for connection in [client] + exchange(&channels, with: []).compactMap(\.connection) where connection.isActive {
      // Last receipts and acknowledgements are still on their way.
      connection.closeOutput()
      connection.resumeReading()
      client.eventLoop.scheduleTask(in: Self.linger) { [weak connection] in connection?.close() }
    }
  }
}
