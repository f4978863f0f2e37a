import EventLoops
import Glibc
import Testing
import Transport

/// Runs tests that wait for deadlines in virtual time. Listeners and connections are joined in memory; files stay real.
///
/// Such a test waits with `pause(for:)`, reads `NIODeadline.now()`, and begins tasks with `Task(on: testLoops.next())`.
public struct VirtualTime: SuiteTrait, TestTrait, TestScoping {
  /// It holds for every test of a suite.
  public var isRecursive: Bool { true }

  /// Each case has a world of its own.
  public func scopeProvider(for test: Test, testCase: Test.Case?) -> Self? { testCase == nil ? nil : self }

  /// Runs the test in its world.
  public func provideScope(for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void)
    async throws
  {
    try withoutActuallyEscaping(function) { function in
      // The world may keep the task's closure for longer than the test is lent.
      let lent = NIOLockedValueBox(Optional(function))
      try inVirtualTime(sourceLocation: test.sourceLocation) { try await lent.withLockedValue { $0.take() }?() }
    }
  }
}

extension Trait where Self == VirtualTime {
  /// No clock of the machine decides anything. It stands behind `.oneCore`.
  public static var virtualTime: Self { Self() }
}

/// What ``VirtualTime`` does, for a part of a test or with a seed.
public func inVirtualTime(
  seed: UInt64 = 1, sourceLocation: SourceLocation = #_sourceLocation,
  _ body: @escaping @Sendable () async throws -> Void
) throws {
  let world = World(seed: seed)
  let process = world.makeProcess()
  process.network = Loopback()
  let end: Void? = try world.run(on: process.next(), limit: .hours(1), body)
  #expect(end != nil, "The test waits for something that never comes.", sourceLocation: sourceLocation)
}

/// The loops of the test: virtual ones in ``VirtualTime``.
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
    guard let accept = listeners[port] else {
      return completion(.failure(.unreachable(host: host, port: port, codes: [ECONNREFUSED])))
    }
    let (near, far) = MemoryWire.pair(on: eventLoop)
    accept(far, eventLoop)
    completion(.success(near))
  }
}
