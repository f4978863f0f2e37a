import TestSupport
import EventLoops
import Glibc
import Testing

@Suite(.oneCore) struct DescriptorTests {
  private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)

  /// Reads what comes, and keeps the events that said so. Confined to its loop.
  private final class Reader: DescriptorHandler, @unchecked Sendable {
    let descriptor: CInt
    let loop: any EventLoop
    var events: [DescriptorEvents] = []
    var text = ""
    let ended: EventLoopPromise<String>

    init(_ descriptor: CInt, _ loop: any EventLoop) {
      self.descriptor = descriptor
      self.loop = loop
      ended = loop.makePromise()
    }

    func descriptorReady(_ events: DescriptorEvents) {
      loop.preconditionInEventLoop()
      self.events.append(events)
      var bytes = [UInt8](repeating: 0, count: 16)
      while true {
        let count = read(descriptor, &bytes, bytes.count)
        guard count > 0 else {
          if count == 0 || events.contains(.loopEnds) { ended.succeed(text) }
          return
        }
        text += String(decoding: bytes.prefix(count), as: UTF8.self)
      }
    }
  }

  private func socketPair() throws -> (CInt, CInt) {
    var pair: [CInt] = [0, 0]
    let type = CInt(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    try #require(socketpair(AF_UNIX, type, 0, &pair) == 0)
    return (pair[0], pair[1])
  }

  @Test func eachChangeIsToldOnce() async throws {
    let loop = group.next()
    let (near, far) = try socketPair()
    let reader = Reader(near, loop)
    try await loop.submit { try loop.register(near, handler: reader) }.get()
    for _ in 0..<3 {
      write(far, "hello ", 6)
      try await pause(for: .milliseconds(2))
    }
    close(far)
    #expect(try await reader.ended.futureResult.get() == "hello hello hello ")
    let events = try await loop.submit {
      loop.deregister(near)
      return reader.events
    }.get()
    close(near)
    #expect(events.first?.contains(.writable) == true)
    #expect(events.last?.isSuperset(of: [.readEnded, .hangUp]) == true)
    #expect(events.count <= 5)
    try await group.shutdownGracefully()
  }

  @Test func aForgottenDescriptorIsSilentAndItsHandlerFree() async throws {
    let loop = group.next()
    let (near, far) = try socketPair()
    weak var held: Reader?
    do {
      let reader = Reader(near, loop)
      held = reader
      try await loop.submit {
        try loop.register(near, handler: reader)
        write(far, "x", 1)
        loop.deregister(near)
        loop.deregister(near)
      }.get()
      let events = try await loop.submit { reader.events }.get()
      #expect(events == [])
      reader.ended.succeed("")
    }
    #expect(held == nil)
    await #expect(throws: SystemError.self) {
      try await loop.submit { try loop.register(-1, handler: Reader(-1, loop)) }.get()
    }
    close(near)
    close(far)
    try await group.shutdownGracefully()
  }

  @Test func theEndOfTheLoopIsTold() async throws {
    let loop = group.next()
    let (near, far) = try socketPair()
    let reader = Reader(near, loop)
    try await loop.submit { try loop.register(near, handler: reader) }.get()
    try await group.shutdownGracefully()
    #expect(try await reader.ended.futureResult.get() == "")
    #expect(reader.events.last == .loopEnds)
    close(near)
    close(far)
  }
}
