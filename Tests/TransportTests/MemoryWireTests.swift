import TestSupport
import Bytes
import EventLoops
import Testing

@testable import Transport

/// Connections without sockets, in virtual time.
@Suite(.oneCore) struct MemoryWireTests {
  private func pair(
    _ world: World, _ options: Connection.Options = .init(), capacity: Int = 256 << 10, _ left: Recorder,
    _ right: Recorder
  ) -> (Connection, Connection) {
    let loops = [world.makeLoop(), world.makeLoop()]
    let wires = MemoryWire.pair(on: loops[0], and: loops[1], capacity: capacity)
    return (
      Connection.open(over: wires.0, on: loops[0], options: options) { _ in left },
      Connection.open(over: wires.1, on: loops[1], options: options) { _ in right }
    )
  }

  @Test func bytesAndEndsArriveAsOverASocket() throws {
    let world = World(seed: 7)
    let (left, right) = (Recorder(expecting: oddBytes()), Recorder.echo())
    let (client, _) = pair(world, capacity: 10_000, left, right)
    for _ in 0..<3 { client.writeAndFlush(oddBytes()) }
    world.run()
    #expect(left.count == 3 * oddBytes().readableBytes && left.notes.isAsExpected)
    client.close()
    world.run()
    #expect(left.notes.ends.count == 1 && right.notes.ends.count == 1)
    #expect(left.reason == nil && right.reason == nil)
  }

  @Test func aReaderThatPausesFillsTheWire() throws {
    let world = World(seed: 8)
    let (left, right) = (Recorder(), Recorder())
    let (client, server) = pair(world, capacity: 1_000, left, right)
    world.run()
    server.pauseReading()
    client.writeAndFlush(ByteBuffer(repeating: 1, count: 3 << 20))
    world.run()
    #expect(!client.isWritable && left.notes.writability == [false] && right.count == 0)
    server.resumeReading()
    world.run()
    #expect(client.isWritable && left.notes.writability == [false, true] && right.count == 3 << 20)
    server.reset()
    world.run()
    #expect(left.reason != nil && left.notes.ends.count == 1 && right.notes.ends.count == 1)
  }
}
