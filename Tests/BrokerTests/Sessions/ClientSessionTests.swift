import TestSupport
@testable import Topics
import Bytes
import EventLoops
import PulsarWire
import Telemetry
import Testing
import Transport

@testable import Broker

/// Counts the frames that a client reads.
private final class FrameCounter: ConnectionOwner {
  var count = 0
  private var decoder = PulsarFrameDecoder()

  func opened(_ connection: Connection) {}

  func received(_ bytes: ByteBuffer, on connection: Connection) {
    decoder.feed(bytes)
    while (try? decoder.next()) != nil { count += 1 }
  }

  func closed(_ connection: Connection, reason: (any Error)?) {}
}

/// A session and its client, joined by a wire in memory, in virtual time.
private struct SessionFixture {
  let world = World()
  let client: Connection
  let session: ClientSession
  private let frames = FrameCounter()

  /// `capacity` bytes may be under way in each direction before an end waits for the other.
  init(_ broker: Broker, capacity: Int = 256 << 10) throws {
    let loops = [world.makeLoop(), world.makeLoop()]
    let wires = MemoryWire.pair(on: loops[0], and: loops[1], capacity: capacity)
    var options = Connection.Options()
    options.highWriteMark = 4 * capacity
    options.lowWriteMark = capacity
    client = Connection.open(over: wires.0, on: loops[0], options: options) { [frames] _ in frames }
    var session: ClientSession?
    Connection.open(over: wires.1, on: loops[1], options: options) { connection in
      session = ClientSession(
        broker: broker, connection: connection, isTLS: false,
        logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
      return session
    }
    self.session = try #require(session)
    var connect = ProtoCommandConnect()
    connect.clientVersion = "test"
    connect.protocolVersion = 20
    try send(ProtoBaseCommand(connect))
    #expect(answers() == 1)
  }

  func send(_ command: ProtoBaseCommand) throws {
    var buffer = ByteBuffer()
    try PulsarFrameEncoder.encode(command, into: &buffer)
    client.writeAndFlush(buffer)
    world.run()
  }

  func ping(_ count: Int = 1) {
    var buffer = ByteBuffer()
    for _ in 0..<count { PulsarFrameEncoder.encodePing(into: &buffer) }
    client.writeAndFlush(buffer)
    world.run()
  }

  /// The frames that the client has read since the last call.
  func answers() -> Int {
    world.run()
    defer { frames.count = 0 }
    return frames.count
  }

  /// Whether the session reads now: it answers a ping. One that it does not read waits.
  func reads() -> Bool {
    ping()
    return answers() > 0
  }

  func end() {
    client.close()
    world.run()
  }
}

@Suite(.oneCore, .serialized) struct ClientSessionTests {
  @Test func aClientThatDoesNotReadIsNotRead() async throws {
    try await TestRegion.with { region in
      let client = try SessionFixture(region.broker, capacity: 1000)
      defer { client.end() }
      #expect(client.reads())
      client.client.pauseReading()
      client.ping(2000)
      #expect(!client.session.isWritable && !client.client.isWritable, "what the client sends piles up at its own end")
      #expect(client.answers() == 0)
      client.client.resumeReading()
      #expect(client.answers() == 2000)
      #expect(client.session.isWritable && client.client.isWritable && client.reads())
    }
  }

  @Test func nothingIsDoneBehindACommandThatEndsTheConnection() async throws {
    try await TestRegion.with { region in
      let client = try SessionFixture(region.broker)
      defer { client.end() }
      var buffer = ByteBuffer()
      var twice = ProtoCommandConnect()
      twice.clientVersion = "another"
      try PulsarFrameEncoder.encode(ProtoBaseCommand(twice), into: &buffer)
      var producer = ProtoCommandProducer()
      producer.topic = "persistent://public/default/behind"
      producer.producerID = 1
      producer.requestID = 1
      try PulsarFrameEncoder.encode(ProtoBaseCommand(producer), into: &buffer)
      client.client.writeAndFlush(buffer)
      #expect(client.answers() == 0)
      #expect(!client.client.isActive && client.session.isClosed)
      #expect(client.session.lastProducerLife == 0, "the producer is not looked at")
    }
  }

  @Test func requestsUnderWayAreBounded() async throws {
    try await TestRegion.with {
      $0.maxPendingRequestsPerConnection = 4
    } _: { region in
      let client = try SessionFixture(region.broker)
      defer { client.end() }
      for _ in 0..<3 { client.session.requestBegan() }
      #expect(client.reads())
      client.session.requestBegan()
      #expect(!client.reads())
      client.session.requestEnded()
      #expect(!client.reads())
      client.session.requestEnded()
      #expect(client.answers() == 2, "what waited is read")
      #expect(client.reads())
    }
  }

  @Test func oneConnectionWaitsForTheBuffersOfAllOthers() async throws {
    try await TestRegion.with {
      $0.maxMessagePublishBufferSize = 1000
    } _: { region in
      let client = try SessionFixture(region.broker)
      defer { client.end() }
      region.broker.limits.publishBuffer.change(by: 1000)
      client.ping()
      #expect(client.reads(), "it has published nothing itself")
      client.session.pending.add(bytes: 10)
      client.ping()
      #expect(client.answers() == 1)
      #expect(!client.reads())
      #expect(region.broker.limits.publishBuffer.bytes == 1010)
      region.broker.limits.publishBuffer.change(by: -600)
      client.session.receive([])
      #expect(client.reads())
      // What is settled after the connection has ended counts no less.
      let pending = client.session.pending
      client.end()
      pending.settle([
        PublishReply(producerID: 1, life: 1, outcome: .silent, settled: 1, settledBytes: 10)
      ])
      #expect(region.broker.limits.publishBuffer.bytes == 400)
    }
  }

  @Test func connectionsShareWhatMayBeUnderWay() {
    let buffer = PublishBuffer(limit: 800)
    let clients = (0..<4).map { _ in PendingPublishes(buffer: buffer) }
    let isShut = { (client: PendingPublishes) in client.isTooMuch(count: 1_000, bytes: 300) }
    let settle = { (client: PendingPublishes, bytes: Int) in
      client.settle([PublishReply(producerID: 1, life: 1, outcome: .silent, settled: 1, settledBytes: bytes)])
    }
    clients[0].add(bytes: 249)
    clients[0].report()
    #expect(!isShut(clients[0]), "alone it has its own limit")
    for client in clients[1...] {
      client.add(bytes: 99)
      client.report()
      #expect(!isShut(client), "who comes later finds room")
    }
    #expect(isShut(clients[0]) && !buffer.isFull)
    settle(clients[0], 100)
    #expect(!isShut(clients[0]) && !clients[0].isHalfFree(count: 1_000, bytes: 300))
    settle(clients[0], 50)
    #expect(clients[0].isHalfFree(count: 1_000, bytes: 300))
    for client in clients[1...] { settle(client, 99) }
    #expect(buffer.allowance == 350)
  }

  @Test func whatIsSaidOfAnEarlierProducerDoesNotConcernALaterOneOfItsID() async throws {
    try await TestRegion.with { region in
      let client = try SessionFixture(region.broker)
      defer { client.end() }
      let session = client.session
      session.producers[1] = .opening(life: 2, requestID: 9, isCancelled: false)
      session.receive([
        PublishReply(producerID: 1, life: 1, outcome: .closedByBroker),
        PublishReply(producerID: 1, life: 1, outcome: .failed(sequenceID: 1, .persistenceError, "no")),
      ])
      #expect(client.answers() == 0)
      #expect(session.producers[1]?.life == 2)
      session.receive([PublishReply(producerID: 1, life: 1, outcome: .closedByClient(requestID: 7))])
      #expect(client.answers() == 1, "its client waits for this one")
      #expect(session.producers[1]?.life == 2)
      session.receive([PublishReply(producerID: 1, life: 2, outcome: .ready(requestID: 9, topicEpoch: 4))])
      #expect(session.earlyReady == [2: 4], "it is told with the answer to its request")
      session.receive([PublishReply(producerID: 1, life: 2, outcome: .closedByBroker)])
      #expect(client.answers() == 1, "the request for the new producer fails")
      #expect(session.producers[1] == nil)
    }
  }

  @Test func whoIsTooFarAheadOfTopicsWaits() {
    var pace = OutboxPace()
    var marks = [pace.sent(10), pace.sent(OutboxPace.limit)]
    #expect(marks == [false, true] && !pace.isBehind)
    marks = [pace.sent(OutboxPace.limit)]
    #expect(marks == [false] && !pace.isBehind)
    marks = [pace.sent(1)]
    #expect(marks == [false] && pace.isBehind)
    marks = [pace.reached()]
    #expect(marks == [true] && !pace.isBehind, "what was sent since gets a mark at once")
    marks = [pace.reached()]
    #expect(marks == [false])
  }

  @Test func lookupsBeyondTheLimitAreRefused() {
    let limit = RequestLimit(2)
    #expect(limit.begin() && limit.begin() && !limit.begin())
    limit.end()
    #expect(limit.begin() && !limit.begin())
    let shared = RequestLimit(100)
    #expect(["greedy", "other"].map { role in (0..<100).count { _ in shared.begin(for: Name(role)) } } == [75, 5])
    let none = RequestLimit(0)
    #expect((0..<100).allSatisfy { _ in none.begin() })
  }
}
