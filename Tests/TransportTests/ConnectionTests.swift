import Bytes
import EventLoops
import Glibc
import TestSupport
import Testing

@testable import Transport

private let group = MultiThreadedEventLoopGroup.singleton

/// A server and one connection to it, whose ends are recorded.
private struct Line {
  let listener: Listener
  let client: Connection
  let server: Connection
  let clientEnd: Recorder
  let serverEnd: Recorder

  static func open(
    _ options: Connection.Options = .init(), client: Recorder = Recorder(), server: Recorder = Recorder()
  ) async throws -> Line {
    let accepted = group.next().makePromise(of: Connection.self)
    let listener = try await Listener.bind(host: "127.0.0.1", port: 0, group: group, options: options) { connection in
      accepted.succeed(connection)
      return server
    }
    let connection = try await Connection.connect(
      host: "127.0.0.1", port: listener.port, on: group.next(), options: options
    ) { _ in client }.get()
    return Line(
      listener: listener, client: connection, server: try await accepted.futureResult.get(), clientEnd: client,
      serverEnd: server)
  }

  /// Closes what is open; each end must have been told exactly once.
  func close() async throws {
    client.close()
    server.close()
    try await client.closeFuture.get()
    try await server.closeFuture.get()
    try await listener.close().get()
    #expect(clientEnd.notes.ends.count == 1 && serverEnd.notes.ends.count == 1)
  }
}

@Suite(.oneCore) struct ConnectionTests {
  @Test(arguments: [true, false]) func competitionEndsATurnAfterTwoReads(competes: Bool) {
    var options = Connection.Options()
    options.hasCompetition = { competes }
    let reads: Int? = (0...20).first { !options.allowsRead(after: $0) }
    #expect(reads == (competes ? 2 : 16))
  }

  @Test func bytesArriveWholeAndInOrder() async throws {
    let source = oddBytes()
    let line = try await Line.open(server: Recorder(expecting: source))
    #expect(line.client.remoteAddress == line.listener.localAddress)
    #expect(line.client.localAddress == line.server.remoteAddress)
    var sent = 0
    while sent < 50 << 20 {
      let offset = sent % source.readableBytes
      let length = min(Int.random(in: 0...(Bool.random() ? 100 : 500_000)), source.readableBytes - offset)
      let piece = try #require(source.getSlice(at: offset, length: length))
      sent += length
      if Bool.random() { line.client.write(piece) } else { line.client.writeAndFlush(piece) }
    }
    try await line.client.send(ByteBuffer())
    let total = sent
    await eventually { line.serverEnd.count == total }
    #expect(line.serverEnd.notes.isAsExpected)
    try await line.close()
  }

  @Test func whatIsNotFlushedStays() async throws {
    let line = try await Line.open()
    line.client.write(ByteBuffer(string: "a"))
    try await line.client.eventLoop.submit {}.get()
    try await line.server.eventLoop.submit {}.get()
    #expect(line.serverEnd.count == 0)
    try await line.client.send(ByteBuffer(string: "b"))
    await eventually { line.serverEnd.count == 2 }
    try await line.close()
  }

  @Test func aPausedConnectionIsNotReadUntilItResumes() async throws {
    let line = try await Line.open(server: Recorder(received: { _, connection in connection.pauseReading() }))
    try await line.client.send(ByteBuffer(string: "1"))
    await eventually { line.serverEnd.count == 1 }
    try await line.client.send(ByteBuffer(string: "2"))
    for _ in 0..<20 { try await line.server.eventLoop.submit {}.get() }
    #expect(line.serverEnd.count == 1)
    line.server.resumeReading()
    await eventually { line.serverEnd.count == 2 }
    await eventually { line.serverEnd.notes.completedReads == 2 }
    // What was sent before the end is handed over although reading is paused, and so is the end.
    try await line.client.send(ByteBuffer(string: "345"))
    line.client.close()
    await eventually { line.serverEnd.isClosed }
    #expect(line.serverEnd.count == 5 && line.serverEnd.reason == nil)
    try await line.close()
  }

  @Test func aSlowReaderIsSeenByTheMarks() async throws {
    let server = Recorder(expecting: oddBytes())
    var options = Connection.Options()
    options.highWriteMark = 100_000
    options.lowWriteMark = 50_000
    let line = try await Line.open(options, server: server)
    line.server.pauseReading()
    #expect(line.client.isWritable)
    let source = oddBytes()
    // More than the system's buffers hold.
    for _ in 0..<40 { line.client.writeAndFlush(source) }
    try await line.client.eventLoop.submit {}.get()
    #expect(!line.client.isWritable)
    await eventually { line.clientEnd.notes.writability.last == false }
    line.server.resumeReading()
    await eventually { line.clientEnd.notes.writability.last == true }
    await eventually { server.count == 40 * source.readableBytes }
    #expect(server.notes.isAsExpected && line.client.isWritable)
    try await line.close()
  }

  @Test func theLastWordsOfOneWhoClosesArrive() async throws {
    let line = try await Line.open(
      server: Recorder(received: { _, connection in
        connection.writeAndFlush(ByteBuffer(string: "no, because"))
        connection.close()
      }))
    try await line.client.send(ByteBuffer(string: "may I?"))
    await eventually { line.clientEnd.isClosed }
    #expect(String(decoding: line.clientEnd.notes.text, as: UTF8.self) == "no, because")
    #expect(line.clientEnd.reason == nil)
    try await line.close()
  }

  @Test func eachSideEndsForItself() async throws {
    var options = Connection.Options()
    options.allowsHalfClosure = true
    let line = try await Line.open(options)
    line.client.write(ByteBuffer(string: "question"))
    line.client.closeOutput()
    await eventually { line.serverEnd.notes.endedInputs == 1 }
    #expect(line.serverEnd.count == 8 && line.server.isActive && line.client.isActive)
    try await line.server.send(ByteBuffer(string: "answer"))
    await eventually { line.clientEnd.count == 6 }
    line.server.closeOutput()
    await eventually { line.clientEnd.isClosed && line.serverEnd.isClosed }
    #expect(line.clientEnd.reason == nil && line.serverEnd.reason == nil)
    try await line.close()
  }

  @Test func aResetIsSeenAsOne() async throws {
    for isHalfClosed in [false, true] {
      var options = Connection.Options()
      options.allowsHalfClosure = true
      let line = try await Line.open(options)
      if isHalfClosed {
        line.client.closeOutput()
        await eventually { line.serverEnd.notes.endedInputs == 1 }
      }
      line.client.reset()
      await eventually { line.serverEnd.isClosed }
      let reason = try #require(line.serverEnd.reason)
      #expect(ErrorText.describe(reason) == "the connection was reset by the peer")
      try await line.close()
    }
  }

  @Test func aPeerThatVanishesWhileItIsWrittenToEndsTheConnection() async throws {
    let line = try await Line.open()
    line.server.pauseReading()
    let last = line.client.eventLoop.makePromise(of: Void.self)
    for _ in 0..<40 { line.client.writeAndFlush(oddBytes()) }
    line.client.writeAndFlush(oddBytes(), promise: last)
    try await line.client.eventLoop.submit {}.get()
    line.server.reset()
    await #expect(throws: ConnectionError.closed) { try await last.futureResult.get() }
    // The owner hears of it just behind the promise.
    await eventually { line.clientEnd.isClosed }
    #expect(line.clientEnd.reason != nil)
    try await line.close()
  }

  @Test func aPeerThatVanishesWhileThisSideClosesEndsTheConnection() async throws {
    let line = try await Line.open()
    line.server.pauseReading()
    for _ in 0..<40 { line.client.writeAndFlush(oddBytes()) }
    line.client.closeOutput()
    try await line.client.eventLoop.submit {}.get()
    #expect(line.client.isActive)
    line.server.reset()
    await eventually { line.clientEnd.isClosed }
    #expect(line.clientEnd.reason != nil)
    try await line.close()
  }

  @Test func aUnixSocketCarriesTheSame() async throws {
    try await TemporaryDirectory.with { directory in
      let address = try SocketAddress(unixDomainSocketPath: directory.file("socket"))
      for _ in 0..<2 {
        // The file of the first round is replaced.
        let listener = try await Listener.bind(to: address, group: group) { _ in Recorder.echo() }
        let recorder = Recorder()
        let connection = try await Connection.connect(to: address, on: group.next()) { _ in recorder }.get()
        #expect(connection.remoteAddress == address)
        connection.writeAndFlush(oddBytes())
        await eventually { recorder.count == oddBytes().readableBytes }
        connection.close()
        try await connection.closeFuture.get()
        try await listener.close().get()
      }
    }
  }

  @Test func streamsAreReadAsFastAsTheyAreAskedFor() async throws {
    let listener = try await Listener.bind(host: "127.0.0.1", port: 0, group: group) { _ in
      Recorder(opened: {
        for _ in 0..<20 { $0.writeAndFlush(oddBytes()) }
        $0.closeOutput()
      })
    }
    let promise = group.next().makePromise(of: ConnectionStream.self)
    let connection = try await Connection.connect(host: "127.0.0.1", port: listener.port, on: group.next()) {
      let stream = ConnectionStream($0)
      promise.succeed(stream)
      return stream
    }.get()
    var count = 0
    for try await bytes in try await promise.futureResult.get() { count += bytes.readableBytes }
    #expect(count == 20 * oddBytes().readableBytes)
    try await connection.closeFuture.get()
    try await listener.close().get()
  }

  @Test func connectionsAreSpreadWhoeverElseAsksForLoops() async throws {
    let own = MultiThreadedEventLoopGroup(numberOfThreads: 2)
    let loops = NIOLockedValueBox<[Int]>([])
    let listener = try await Listener.bind(host: "127.0.0.1", port: 0, group: own) { connection in
      loops.withLockedValue { $0.append(connection.eventLoop.id) }
      return Recorder()
    }
    for count in 1...4 {
      _ = try await Connection.connect(host: "127.0.0.1", port: listener.port, on: own.next()) { _ in Recorder() }.get()
      await eventually { loops.withLockedValue { $0.count } == count }
    }
    try await own.shutdownGracefully()
    let ids = loops.withLockedValue { $0 }
    #expect(zip(ids, ids.dropFirst()).map { $0 != $1 } == [true, true, true])
  }

  /// Every end of a loop closes what lives on it, and tells.
  @Test func theEndOfALoopClosesItsConnections() async throws {
    let own = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let ends = [Recorder(), Recorder()]
    let listener = try await Listener.bind(host: "127.0.0.1", port: 0, group: own) { _ in ends[0] }
    _ = try await Connection.connect(host: "127.0.0.1", port: listener.port, on: own.next()) { _ in ends[1] }.get()
    await eventually { ends[0].notes.opened == 1 }
    try await own.shutdownGracefully()
    #expect(ends.allSatisfy { $0.notes.ends.count == 1 })
    try await listener.closeFuture.get()
  }
}

/// In processes of their own: descriptors and memory are counted.
@Suite(.oneCore, .serialized) struct ManyConnectionsTests {
  @Test func twentyThousandConnectionsLeaveNothingBehind() async {
    await #expect(processExitsWith: .success) {
      let own = MultiThreadedEventLoopGroup(numberOfThreads: 2)
      let ends = NIOLockedValueBox(0)
      let listener = try await Listener.bind(host: "127.0.0.1", port: 0, group: own) { _ in
        LastWord { ends.withLockedValue { $0 += 1 } }
      }
      func round(_ count: Int) async throws {
        try await withThrowingTaskGroup(of: Void.self) { tasks in
          for _ in 0..<20 {
            tasks.addTask {
              for _ in 0..<count / 20 {
                let connection = try await Connection.connect(
                  host: "127.0.0.1", port: listener.port, on: own.next()
                ) { _ in LastWord {} }.get()
                connection.writeAndFlush(ByteBuffer(string: "hello"))
                // Resets leave no ports behind that must wait.
                if Bool.random() { connection.reset() } else { connection.close() }
                try await connection.closeFuture.get()
              }
            }
          }
          try await tasks.waitForAll()
        }
      }
      try await round(2_000)
      let before = residentBytes()
      try await round(20_000)
      await eventually { ends.withLockedValue { $0 } == 22_000 }
      await eventually { LastWord.living.load(ordering: .relaxed) == 0 }
      #expect(residentBytes() - before < 8 << 20)
      // The system gives out the lowest number that is free.
      let next = try Socket(for: SocketAddress(ipAddress: "127.0.0.1", port: 0))
      #expect(next.descriptor < 2_000)
      try await listener.close().get()
      try await own.shutdownGracefully()
    }
  }

  /// The descriptors are few, and all taken for a while.
  @Test func aListenerGoesOnWhenThereAreDescriptorsAgain() async {
    await #expect(processExitsWith: .success) {
      let own = MultiThreadedEventLoopGroup(numberOfThreads: 1)
      let accepted = ManagedAtomic(0)
      let listener = try await Listener.bind(host: "127.0.0.1", port: 0, group: own) { _ in
        accepted.wrappingIncrement(ordering: .relaxed)
        return LastWord {}
      }
      let address = try #require(listener.localAddress)
      let clients = try (0..<3).map { _ in try Socket(for: address) }
      // The first pause begins the shared loops, which need descriptors.
      try await pause(for: .milliseconds(1))
      var limit = rlimit(rlim_cur: 100, rlim_max: 100)
      setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
      var taken: [CInt] = []
      while true {
        let copy = dup(0)
        guard copy >= 0 else { break }
        taken.append(copy)
      }
      for client in clients { _ = address.withSystemAddress { connect(client.descriptor, $0, $1) } }
      try await pause(for: .milliseconds(200))
      let before = accepted.load(ordering: .relaxed)
      for copy in taken { close(copy) }
      await eventually { accepted.load(ordering: .relaxed) == clients.count }
      exit(before == 0 && accepted.load(ordering: .relaxed) == clients.count ? 0 : 1)
    }
  }
}

@Suite(.oneCore) struct UninvitedConnectionsTests {
  @Test func whoeverSaysNothingIsClosedAndOthersStay() throws {
    try inVirtualTime {
      let group = testLoops
      var options = Connection.Options()
      options.silenceTimeout = .seconds(1)
      let listener = try await Listener.bind(host: "127.0.0.1", port: 0, group: group, options: options) { _ in
        LastWord {}
      }
      func connect() async throws -> Connection {
        try await Connection.connect(host: "127.0.0.1", port: listener.port, on: group.next()) { _ in LastWord {} }
          .get()
      }
      let speaker = try await connect()
      try await speaker.send(ByteBuffer(string: "hello"))
      let silent = try await connect()
      try await silent.closeFuture.get()
      #expect(speaker.isActive)
      speaker.close()
      try await listener.close().get()
    }
  }

  @Test func connectionsLeaveDescriptorsToStorage() async {
    #expect(DescriptorLimit.connections(of: 1024) == 768)
    #expect(DescriptorLimit.connections(of: 1 << 20) == 1 << 20 - 4096)
    await #expect(processExitsWith: .success) {
      let own = MultiThreadedEventLoopGroup(numberOfThreads: 1)
      let accepted = ManagedAtomic(0)
      let listener = try await Listener.bind(host: "127.0.0.1", port: 0, group: own) { _ in
        accepted.wrappingIncrement(ordering: .relaxed)
        return LastWord {}
      }
      var limit = rlimit(rlim_cur: 100, rlim_max: 200)
      setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
      var taken: [CInt] = []
      repeat { taken.append(dup(0)) } while taken.last.map { (0..<80).contains($0) } == true
      let refused = try await Connection.connect(host: "127.0.0.1", port: listener.port, on: own.next()) { _ in
        LastWord {}
      }.get()
      try await refused.closeFuture.get()
      let before = accepted.load(ordering: .relaxed)
      DescriptorLimit.raise()
      _ = try await Connection.connect(host: "127.0.0.1", port: listener.port, on: own.next()) { _ in LastWord {} }
        .get()
      await eventually { accepted.load(ordering: .relaxed) == 1 }
      exit(before == 0 && accepted.load(ordering: .relaxed) == 1 ? 0 : 1)
    }
  }
}

private func residentBytes() -> Int {
  guard let file = fopen("/proc/self/statm", "r") else { return 0 }
  defer { fclose(file) }
  var line = [CChar](repeating: 0, count: 128)
  guard fgets(&line, 128, file) != nil else { return 0 }
  let fields = String(decoding: line.map { UInt8(bitPattern: $0) }, as: UTF8.self).split(separator: " ")
  return (Int(fields[1]) ?? 0) * Int(getpagesize())
}

/// An owner that is counted while it lives.
private final class LastWord: ConnectionOwner, Sendable {
  static let living = ManagedAtomic(0)
  private let onClosed: @Sendable () -> Void

  init(_ onClosed: @escaping @Sendable () -> Void) {
    self.onClosed = onClosed
    Self.living.wrappingIncrement(ordering: .relaxed)
  }

  deinit { Self.living.wrappingDecrement(ordering: .relaxed) }

  func opened(_ connection: Connection) {}
  func received(_ bytes: ByteBuffer, on connection: Connection) {}
  func closed(_ connection: Connection, reason: (any Error)?) { onClosed() }
}
