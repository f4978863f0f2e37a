import Bytes
import COpenSSL
import EventLoops
import TestSupport
import Testing

@testable import Transport

@Suite(.oneCore) struct TLSTransferTests {
  @Test(arguments: [TLSVersion.tlsv12, .tlsv13])
  func bulkArrivesWholeInPiecesOfAnySize(_ version: TLSVersion) async throws {
    try await TLSTestBench.with { bench in
      let source = oddBytes()
      let received = Recorder(expecting: source)
      let server = try await bench.server(owner: { received })
      var configuration = bench.clientConfiguration
      configuration.maximumVersion = version
      let client = try await bench.connect(server, configuration)
      let total = 64 << 20
      var sent = 0
      while sent < total {
        let offset = sent % source.readableBytes
        let wish = Int.random(in: 1...(Bool.random() ? 300 : 1 << 20))
        let length = min(wish, total - sent, source.readableBytes - offset)
        guard let piece = source.getSlice(at: offset, length: length) else { break }
        sent += length
        if Bool.random() { client.connection.write(piece) } else { client.connection.writeAndFlush(piece) }
      }
      client.connection.flush()
      await eventually(within: .seconds(60)) { received.count == total }
      #expect(received.notes.isAsExpected)
      try await client.close()
      try await server.close()
    }
  }

  @Test func manySmallWritesShareRecordsAndComplete() async throws {
    try await TLSTestBench.with { bench in
      let server = try await bench.server()
      let client = try await bench.connect(server)
      var futures: [EventLoopFuture<Void>] = []
      for index in 0..<20_000 {
        let promise = client.connection.eventLoop.makePromise(of: Void.self)
        client.connection.write(ByteBuffer(string: "message \(index)\n"), promise: promise)
        futures.append(promise.futureResult)
        if index % 1000 == 999 { client.connection.flush() }
      }
      try await EventLoopFuture.andAllSucceed(futures, on: client.connection.eventLoop).get()
      let expected = (0..<20_000).reduce(0) { $0 + "message \($1)\n".utf8.count }
      await eventually { client.recorder.count == expected }
      try await client.close()
      try await server.close()
    }
  }

  @Test func writesOfNothingComplete() async throws {
    try await TLSTestBench.with { bench in
      let server = try await bench.server()
      let client = try await bench.connect(server)
      try await client.connection.send(ByteBuffer())
      client.connection.write(ByteBuffer())
      try await client.connection.send(ByteBuffer(string: "x"))
      await eventually { client.recorder.count == 1 }
      try await client.close()
      try await server.close()
    }
  }

  @Test func whatIsWrittenBeforeTheHandshakeIsSentAfterIt() async throws {
    try await TLSTestBench.with { bench in
      let received = Recorder()
      let server = try await bench.server(owner: { received })
      let context = try TLSContext(bench.clientConfiguration, role: .client)
      let connection = try await Connection.connect(
        host: "127.0.0.1", port: server.port, on: bench.group.next(), tls: context, serverHostname: "localhost"
      ) { connection in
        connection.writeAndFlush(ByteBuffer(string: "early"))
        connection.writeAndFlush(ByteBuffer(string: " and last"))
        connection.closeOutput()
        return Recorder()
      }.get()
      await eventually { received.isClosed }
      #expect(String(decoding: received.notes.text, as: UTF8.self) == "early and last")
      #expect(received.reason == nil)
      try await connection.closeFuture.get()
      try await server.close()
    }
  }

  @Test func halfClosedConnectionsStillReceive() async throws {
    try await TLSTestBench.with { bench in
      let server = try await bench.server(halfClosure: true)
      let client = try await bench.connect(server, halfClosure: true)
      client.connection.writeAndFlush(ByteBuffer(repeating: 120, count: 1 << 20))
      client.connection.closeOutput()
      await #expect(throws: ConnectionError.outputClosed) {
        try await client.connection.send(ByteBuffer(string: "late"))
      }
      await eventually { client.recorder.isClosed }
      #expect(client.recorder.count == 1 << 20)
      #expect(client.recorder.reason == nil)
      try await server.close()
    }
  }

  @Test func writesOfAClosedConnectionFail() async throws {
    try await TLSTestBench.with { bench in
      let server = try await bench.server()
      let client = try await bench.connect(server)
      let unflushed = client.connection.eventLoop.makePromise(of: Void.self)
      client.connection.write(ByteBuffer(string: "never sent"), promise: unflushed)
      try await client.close()
      await #expect(throws: ConnectionError.closed) { try await unflushed.futureResult.get() }
      await #expect(throws: ConnectionError.closed) { try await client.connection.send(ByteBuffer(string: "late")) }
      try await server.close()
    }
  }

  @Test func ownersMayCloseAndWriteFromEveryCall() async throws {
    try await TLSTestBench.with { bench in
      // The server answers from within the read, and closes while it is written to.
      let server = try await bench.server(owner: {
        Recorder(received: { bytes, connection in
          connection.writeAndFlush(bytes)
          connection.close()
          connection.writeAndFlush(bytes)
        })
      })
      let client = try await bench.connect(server)
      for _ in 0..<5 { client.connection.write(ByteBuffer(string: "m")) }
      client.connection.flush()
      await eventually { client.recorder.isClosed }
      #expect(client.recorder.count == 5)
      #expect(client.recorder.reason == nil)
      // A client that closes as soon as it is open.
      let context = try TLSContext(bench.clientConfiguration, role: .client)
      let recorder = Recorder(opened: { $0.close() })
      await #expect(throws: ConnectionError.closed) {
        _ = try await Connection.connect(
          host: "127.0.0.1", port: server.port, on: bench.group.next(), tls: context, serverHostname: "localhost"
        ) { _ in recorder }.get()
      }
      #expect(recorder.notes.opened == 1 && recorder.notes.ends.count == 1)
      try await server.close()
    }
  }

  /// As BookKeeper's START_TLS: a word in the clear, its answer in the clear, everything after it TLS.
  @Test func aPlainConnectionCanBecomeTLS() async throws {
    try await TLSTestBench.with { bench in
      let serverContext = try TLSContext(bench.serverConfiguration, role: .server)
      let clientContext = try TLSContext(bench.clientConfiguration, role: .client)
      let serverEnd = Recorder(received: { bytes, connection in
        guard connection.peer == nil else { return connection.writeAndFlush(bytes) }
        connection.writeAndFlush(ByteBuffer(string: "yes"))
        connection.startTLS(serverContext)
      })
      let listener = try await Listener.bind(host: "127.0.0.1", port: 0, group: bench.group) { _ in serverEnd }
      let recorder = Recorder(
        opened: { $0.writeAndFlush(ByteBuffer(string: "tls?")) },
        received: { bytes, connection in
          guard connection.peer == nil, String(buffer: bytes) == "yes" else { return }
          connection.startTLS(clientContext, serverHostname: "localhost")
          connection.writeAndFlush(ByteBuffer(string: "secret"))
        })
      let connection = try await Connection.connect(host: "127.0.0.1", port: listener.port, on: bench.group.next()) {
        _ in recorder
      }.get()
      await eventually { recorder.count == "yessecret".utf8.count }
      #expect(recorder.notes.secured == 1 && recorder.notes.opened == 1)
      #expect(serverEnd.notes.secured == 1)
      connection.close()
      await eventually { serverEnd.isClosed }
      try await listener.close().get()
    }
  }
}

/// Two engines without a connection between them.
@Suite(.oneCore) struct TLSEngineTests {
  private func engines(_ bench: TLSTestBench, _ version: TLSVersion) throws -> (client: TLSEngine, server: TLSEngine) {
    var configuration = bench.clientConfiguration
    configuration.maximumVersion = version
    let client = try TLSEngine(
      context: TLSContext(configuration, role: .client).current, serverHostname: "localhost")
    let server = try TLSEngine(
      context: TLSContext(bench.serverConfiguration, role: .server).current, serverHostname: nil)
    _ = client.start()
    while client.isHandshaking || server.isHandshaking {
      try pass(client, server)
      try pass(server, client)
    }
    return (client, server)
  }

  /// Carries what one engine has to say to the other; answers the plain bytes.
  @discardableResult
  private func pass(_ from: TLSEngine, _ to: TLSEngine, _ text: String = "") throws -> String {
    var wire = ByteBuffer()
    from.takeOutput(into: &wire)
    try ByteBuffer(string: text).withUnsafeReadableBytes { bytes throws(TLSError) in
      try from.encrypt(bytes, into: &wire)
    }
    var plain = ByteBuffer()
    if wire.readableBytes > 0, let error = to.receive(wire, into: &plain).error { throw error }
    return String(buffer: plain)
  }

  @Test func keysAreRenewedWithinAConnection() async throws {
    try await TLSTestBench.with { bench in
      let (client, server) = try engines(bench, .tlsv13)
      #expect(try pass(client, server, "before") == "before")
      for round in 0..<3 {
        #expect(SSL_key_update(client.ssl, round == 0 ? SSL_KEY_UPDATE_NOT_REQUESTED : SSL_KEY_UPDATE_REQUESTED) == 1)
        #expect(try pass(client, server, "after \(round)") == "after \(round)")
        #expect(try pass(server, client, "answer \(round)") == "answer \(round)")
      }
    }
  }

  @Test func renegotiationIsRefused() async throws {
    try await TLSTestBench.with { bench in
      let (client, server) = try engines(bench, .tlsv12)
      #expect(try pass(client, server, "before") == "before")
      #expect(SSL_renegotiate(client.ssl) == 0)
      // A client that begins one all the same is told no, and the server's side stays as it was.
      SSL_clear_options(client.ssl, 1 << 30)
      #expect(SSL_renegotiate(client.ssl) == 1)
      SSL_do_handshake(client.ssl)
      #expect(client.hasOutput)
      try pass(client, server)
      #expect(server.hasOutput && !server.isHandshaking)
      #expect(throws: TLSError.self) { try pass(server, client) }
    }
  }
}
