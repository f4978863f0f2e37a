import Bytes
import PulsarWire
import TestSupport
import Testing

@testable import Proxy

@Suite(.oneCore) struct RouteTableTests {
  private var table = RouteTable()

  init() {
    table.open(.producer(7), at: 1)
    table.open(.consumer(7), at: 2)
  }

  /// The type comes after the body, which protobuf allows.
  private func head(_ type: ProtoBaseCommand.TypeEnum, body: [UInt8] = [8, 7]) throws -> FrameHead {
    let tag = type.rawValue << 3 | 2
    let command: [UInt8] =
      [UInt8(tag & 127 | 128), UInt8(tag >> 7), UInt8(body.count)] + body + [8, UInt8(type.rawValue)]
    return try FrameHead(
      of: ByteBuffer(bytes: [0, 0, 0, UInt8(command.count + 4), 0, 0, 0, UInt8(command.count)] + command))
  }

  private mutating func route(_ type: ProtoBaseCommand.TypeEnum, body: [UInt8] = [8, 7]) throws
    -> RouteTable.Destination
  {
    table.route(fromClient: try head(type, body: body))
  }

  @Test mutating func commandsFollowTheirProducerOrConsumer() throws {
    let expected: [(RouteTable.Destination, [ProtoBaseCommand.TypeEnum])] = [
      (.channel(0), [.lookup, .getSchema, .newTxn, .endTxn]), (.channel(1), [.send]),
      (.channel(2), [.ack, .flow, .seek, .unsubscribe, .getLastMessageID, .redeliverUnacknowledgedMessages]),
      (.owner, [.producer, .subscribe, .getOrCreateSchema]), (.allChannels, [.ping, .pong, .authResponse]),
    ]
    for (destination, types) in expected {
      for type in types {
        let found = try route(type)
        #expect(found == destination, "\(type)")
      }
    }
    let ofStats = try route(.consumerStats, body: [8, 1, 32, 7])
    #expect(ofStats == .channel(2))
  }

  @Test mutating func aCloseOrAFailedChannelEndsARoute() throws {
    var found = try [route(.closeProducer), route(.send), route(.ack)]
    table.remove(2)
    found.append(try route(.ack))
    #expect(found == [.channel(1), .channel(0), .channel(2), .channel(0)])
  }

  @Test mutating func aChannelIsUnusedOnceItsBrokerHasClosedEverything() throws {
    var states = [[table.isInUse(1), table.hasRoutes(to: 1)]]
    table.noteClosedByBroker(.producer(7))
    states.append([table.isInUse(1), table.hasRoutes(to: 1)])
    table.open(.producer(7), at: 3)
    states.append([table.isInUse(1), table.hasRoutes(to: 1)])
    states.append([table.isInUse(3), table.isInUse(2)])
    #expect(states == [[true, true], [false, true], [false, false], [true, true]])
    table.main = 2
    let found = try route(.lookup)
    #expect(found == .channel(2))
  }

  @Test mutating func aFormerOwnerOnlyAnswersRequests() throws {
    table.open(.consumer(7), at: 3)
    let types: [ProtoBaseCommand.TypeEnum] = [.message, .closeConsumer, .ackResponse, .pong]
    let heads = try types.map { try head($0) }
    let passed = [0, 2, 3].map { channel in heads.map { table.passes($0, from: channel) } }
    #expect(passed == [[false, false, true, true], [false, false, true, false], [true, true, true, false]])
  }

  @Test func headsAgreeWithTheEncoderAndSurviveDamage() throws {
    var state: UInt64 = 1
    func random() -> UInt64 {
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      return state >> (state >> 58)
    }
    for _ in 0..<500 {
      let (id, request) = (random(), random())
      let samples: [(ProtoBaseCommand, FrameHead.Handle?)] = [
        (.init(ProtoCommandCloseProducer.with { ($0.producerID, $0.requestID) = (id, request) }), .producer(id)),
        (.init(ProtoCommandSeek.with { ($0.consumerID, $0.requestID) = (id, request) }), .consumer(id)),
        (.error(request, .serviceNotReady, String(repeating: "x", count: Int(id % 300))), nil),
      ]
      for (command, handle) in samples {
        var bytes = command.frame.withUnsafeReadableBytes { Array($0) }
        let head = try FrameHead(of: ByteBuffer(bytes: bytes + bytes))
        #expect(head.size == bytes.count && head.type == command.type && head.handle == handle)
        let index = 4 + Int(random() % UInt64(bytes.count - 4))
        #expect(throws: PulsarWireError.self) { try FrameHead(of: ByteBuffer(bytes: Array(bytes[..<index]))) }
        bytes[index] = UInt8(truncatingIfNeeded: random())
        if let damaged = try? FrameHead(of: ByteBuffer(bytes: bytes)) { #expect(damaged.size == bytes.count) }
      }
    }
  }

  @Test func aTruncatedCommandIsAnError() {
    #expect(throws: PulsarWireError.self) { try head(.send, body: [8]) }
  }
}
