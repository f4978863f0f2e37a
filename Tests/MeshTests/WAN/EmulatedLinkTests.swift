import Bytes
import EventLoops
import Telemetry
import TestSupport
import Testing
import Transport

@testable import Mesh

@Suite(.oneCore, .virtualTime) struct EmulatedLinkTests {
  /// Sends everything back, and its end too.
  private final class Echo: ConnectionOwner {
    func opened(_ connection: Connection) {}
    func received(_ bytes: ByteBuffer, on connection: Connection) { connection.writeAndFlush(bytes) }
    func inputEnded(_ connection: Connection) { connection.closeOutput() }
    func closed(_ connection: Connection, reason: (any Error)?) {}
  }

  private static func withPath(
    _ shape: WANShape, _ body: (_ forward: WANPath, _ proxy: WANProxy, _ client: ConnectionStream) async throws -> Void
  ) async throws {
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    var options = Connection.Options()
    options.allowsHalfClosure = true
    let echo = try await Listener.bind(host: "127.0.0.1", port: 0, group: loop, options: options) { _ in Echo() }
    let forward = WANPath(from: "us", to: "eu", shape: shape, eventLoop: loop)
    let proxy = WANProxy(
      forward: forward, backward: WANPath(from: "eu", to: "us", shape: shape, eventLoop: loop),
      target: try SocketAddress(ipAddress: "127.0.0.1", port: echo.port), logger: Logger(label: "test"))
    let port = try await proxy.start(host: "127.0.0.1", port: 0)
    let client = NIOLockedValueBox<ConnectionStream?>(nil)
    let connection = try await Connection.connect(host: "127.0.0.1", port: port, on: loop, options: options) {
      let stream = ConnectionStream($0)
      client.withLockedValue { $0 = stream }
      return stream
    }.get()
    try await body(forward, proxy, try #require(client.withLockedValue { $0 }))
    connection.close()
    try await proxy.stop()
    try await echo.close().get()
  }

  @Test func bytesAndTheirEndCrossItAndTakeTheirTime() async throws {
    try await Self.withPath(WANShape(delay: .milliseconds(20))) { _, _, client in
      let start = NIODeadline.now()
      let sent = ByteBuffer(bytes: (0..<3_000_000).map { UInt8(truncatingIfNeeded: $0) })
      client.connection.writeAndFlush(sent)
      client.connection.closeOutput()
      var received = ByteBuffer()
      for try await bytes in client { received.writeImmutableBuffer(bytes) }
      #expect(received == sent)
      // A handshake and a way there and back.
      #expect(NIODeadline.now() - start >= .milliseconds(80))
    }
  }

  @Test func aCutPathIsSilentUntilItHeals() async throws {
    try await Self.withPath(WANShape()) { path, proxy, client in
      try await client.connection.send(ByteBuffer(string: "before"))
      #expect(try await client.read() == ByteBuffer(string: "before"))
      try await path.eventLoop.submit { path.update { $0.isCut = true } }.get()
      try await client.connection.send(ByteBuffer(string: "after"))
      let answer = Task(on: testLoops.next()) { (try await client.read(), NIODeadline.now()) }
      // Long enough for bytes that nothing holds back.
      try await pause(for: .milliseconds(30))
      let healedAt = NIODeadline.now()
      try await path.eventLoop.submit {
        path.update { $0.isCut = false }
        proxy.pathHealed()
      }.get()
      let (bytes, arrivedAt) = try await answer.value
      #expect(bytes == ByteBuffer(string: "after"))
      #expect(arrivedAt >= healedAt)
      try await path.eventLoop.submit { proxy.resetConnections() }.get()
      await #expect(throws: (any Error).self) { while try await client.read() != nil {} }
    }
  }
}
