import Bytes
import EventLoops
import Transport

/// The connection of an ``HTTPRelay``. One task calls it at a time, and its state is confined to the connection's loop.
final class HTTPRelayConnection: ConnectionOwner, @unchecked Sendable {
  private let connection: Connection
  private let timeout: TimeAmount
  private var parser: HTTPResponseParser = HTTPResponseParser()
  /// What `read` returns next. Reading from the socket is paused while it is set.
  private var next: Result<HTTPResponseParser.Part, any Error>?
  /// Set when the connection has closed: in order, or with an error.
  private var closure: Result<Void, any Error>?
  private var reader: EventLoopPromise<HTTPResponseParser.Part>?
  private var writer: EventLoopPromise<Bool>?

  init(_ connection: Connection, timeout: TimeAmount) { (self.connection, self.timeout) = (connection, timeout) }

  /// Writes the head of the request, with the result of `write`.
  func begin(_ head: HTTPRequestHead) async throws -> Bool {
    connection.eventLoop.execute { self.parser.expectAnswer(to: head.method) }
    var bytes: ByteBuffer = ByteBuffer()
    HTTPWriter.write(head, into: &bytes)
    return try await write([bytes])
  }

  /// Waits until the system has taken the bytes. Returns false if `read` has a response or an error instead.
  func write(_ pieces: [ByteBuffer]) async throws -> Bool {
    try await wait { [self] (promise: EventLoopPromise<Bool>) in
      guard next == nil, let last = pieces.last else { return promise.succeed(next == nil) }
      writer = promise
      let written: EventLoopPromise<Void> = connection.eventLoop.makePromise(of: Void.self)
      // A failed write closes the connection, and `closed` resumes the writer.
      written.futureResult.whenSuccess { [self] in writer.take()?.succeed(true) }
      for piece in pieces.dropLast() where piece.readableBytes > 0 { connection.write(piece) }
      connection.writeAndFlush(last, promise: written)
    }
  }

  /// The next part of the response.
  func read() async throws -> HTTPResponseParser.Part {
    try await wait { [self] (promise: EventLoopPromise<HTTPResponseParser.Part>) in
      reader = promise
      advance()
    }
  }

  func abort() { connection.reset() }

  private func wait<Value: Sendable>(
    _ start: @escaping @Sendable (EventLoopPromise<Value>) -> Void
  ) async throws -> Value {
    let loop: any EventLoop = connection.eventLoop
    let promise: EventLoopPromise<Value> = loop.makePromise(of: Value.self)
    let alarm: Scheduled<Void> = loop.scheduleTask(in: timeout) { [self] in
      fail(HTTPError(502, "the server did not respond within \(timeout.nanoseconds / 1_000_000) ms"))
    }
    defer { alarm.cancel() }
    loop.execute { start(promise) }
    return try await withTaskCancellationHandler {
      try await promise.futureResult.get()
    } onCancel: {
      loop.execute { self.fail(CancellationError()) }
    }
  }

  private func fail(_ error: any Error) {
    closure = closure ?? .failure(error)
    connection.reset()
  }

  private func advance() {
    if next == nil {
      do {
        next = try parse().map { .success($0) }
      } catch {
        next = .failure(error)
      }
    }
    guard let part = next else { return connection.resumeReading() }
    connection.pauseReading()
    writer.take()?.succeed(false)
    guard let waiting = reader.take() else { return }
    next = nil
    waiting.completeWith(part)
  }

  private func parse() throws -> HTTPResponseParser.Part? {
    if let part = try parser.next() { return part }
    guard let closure else { return nil }
    try closure.get()
    return try parser.end()
  }

  func opened(_ connection: Connection) {}

  func received(_ bytes: ByteBuffer, on connection: Connection) {
    parser.receive(bytes)
    advance()
  }

  func closed(_ connection: Connection, reason: (any Error)?) {
    closure = closure ?? reason.map { .failure($0) } ?? .success(())
    advance()
  }
}
