import EventLoops
import Testing
import Transport

/// Runs a test that waits for deadlines in virtual time. Its listeners and connections are joined in memory.
public func inVirtualTime(
  seed: UInt64 = 1, sourceLocation: SourceLocation = #_sourceLocation,
  _ body: @escaping @Sendable () async throws -> Void
) throws {
  let world = World(seed: seed)
  let process = world.makeProcess()
  process.network = Loopback()
  let end: Void? = try world.run(on: process.next(), body)
  #expect(end != nil, "The test waits for something that never comes.", sourceLocation: sourceLocation)
}

/// The loops of the test: virtual ones within ``inVirtualTime(seed:sourceLocation:_:)``.
public var testLoops: any EventLoopGroup { VirtualProcess.current ?? MultiThreadedEventLoopGroup.singleton }

private final class Loopback: VirtualNetwork {
  private var listeners: [Int: (any Wire, any EventLoop) -> Void] = [:]
  private var lastPort = 40_000

  func listen(port: Int, group: any EventLoopGroup, accept: @escaping (any Wire, any EventLoop) -> Void) throws
    -> SocketAddress
  {
    lastPort += 1
    let bound = port == 0 ? lastPort : port
    listeners[bound] = accept
    return try SocketAddress(ipAddress: "127.0.0.1", port: bound)
  }

  func stopListening(port: Int) { listeners[port] = nil }

  func connect(
    host: String, port: Int, on eventLoop: any EventLoop, timeout: TimeAmount,
    completion: @escaping (Result<any Wire, ConnectionError>) -> Void
  ) {
    guard let accept = listeners[port] else { return completion(.failure(.closed)) }
    let (near, far) = MemoryWire.pair(on: eventLoop)
    accept(far, eventLoop)
    completion(.success(near))
  }
}
