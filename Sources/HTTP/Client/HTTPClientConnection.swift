import Bytes
import EventLoops
import Transport

/// What a server answered.
public struct HTTPAnswer: Sendable {
  /// Status and fields.
  public var head: HTTPResponseHead
  /// The whole body.
  public var body: ByteBuffer
  /// Whether the connection takes another request.
  public var isReusable: Bool
  /// The bytes that arrived outside an ``HTTPBodyWindow``, and are not in `body`.
  package var droppedBytes: Int = 0
  /// Whether the body exceeded the limit of its window, so that its end was not read.
  package var isCut: Bool = false
}

/// One connection to a server: one request at a time. Thread-safe.
public final class HTTPClientConnection: ConnectionOwner, @unchecked Sendable {
  /// The loop that the connection lives on.
  public let eventLoop: any EventLoop
  private let connection: Connection
  private let maximumAnswer: Int

  // Confined to the loop.
  private var parser = HTTPResponseParser()
  private var current: EventLoopPromise<HTTPAnswer>?
  private var head: HTTPResponseHead?
  private var body = ByteBuffer()
  private var chooseWindow: (@Sendable (HTTPResponseHead) -> HTTPBodyWindow)?
  private var window: HTTPBodyWindow?
  private var handshake: EventLoopPromise<Void>?

  private init(_ connection: Connection, maximumAnswer: Int) {
    self.connection = connection
    self.maximumAnswer = maximumAnswer
    eventLoop = connection.eventLoop
  }

  /// Connects; returns when the handshake is done, if there is one.
  /// - Parameter maximumAnswer: bytes of an answer's body; a longer one is an error.
  public static func connect(
    host: String, port: Int, tls: TLSContext? = nil, on eventLoop: any EventLoop, timeout: TimeAmount,
    maximumAnswer: Int
  ) async throws -> HTTPClientConnection {
    let owner = NIOLockedValueBox<HTTPClientConnection?>(nil)
    let opened = try await Connection.connect(host: host, port: port, on: eventLoop, timeout: timeout, tls: tls) {
      let connection = HTTPClientConnection($0, maximumAnswer: maximumAnswer)
      owner.withLockedValue { $0 = connection }
      return connection
    }.get()
    guard let connection = owner.withLockedValue({ $0 }), opened.isActive else { throw ConnectionError.closed }
    return connection
  }

  /// Whether it is open.
  public var isActive: Bool { connection.isActive }

  /// Sends a request and waits for the whole answer; redirects are the caller's business.
  /// - Parameter head: with the fields that frame the body, if there is one.
  /// - Throws: `ConnectionError.closed` if nothing was sent, else `HTTPError` or what the connection failed with.
  public func send(_ head: HTTPRequestHead, body: ByteBuffer? = nil) async throws -> HTTPAnswer {
    let promise = eventLoop.makePromise(of: HTTPAnswer.self)
    eventLoop.execute { self.begin(head, body, promise, nil) }
    return try await promise.futureResult.get()
  }

  /// Sends a request, and keeps only a part of the response's body. The window replaces `maximumAnswer`.
  package func send(
    _ head: HTTPRequestHead, body: ByteBuffer?, window: @escaping @Sendable (HTTPResponseHead) -> HTTPBodyWindow
  ) async throws -> HTTPAnswer {
    let promise: EventLoopPromise<HTTPAnswer> = eventLoop.makePromise(of: HTTPAnswer.self)
    eventLoop.execute { self.begin(head, body, promise, window) }
    return try await promise.futureResult.get()
  }

  /// Starts TLS with the server behind a proxy that has accepted `CONNECT`, and waits for the handshake.
  package func startTLS(_ context: TLSContext, serverHostname: String) async throws {
    let promise: EventLoopPromise<Void> = eventLoop.makePromise(of: Void.self)
    eventLoop.execute {
      guard self.connection.isActive else { return promise.fail(ConnectionError.closed) }
      self.handshake = promise
      self.connection.startTLS(context, serverHostname: serverHostname)
    }
    try await promise.futureResult.get()
  }

  /// Closes the connection; a request under way fails.
  public func close() {
    connection.close()
  }

  /// Resets the connection without sending what is queued; a request in flight fails.
  package func abort() {
    connection.reset()
  }

  private func begin(
    _ head: HTTPRequestHead, _ body: ByteBuffer?, _ promise: EventLoopPromise<HTTPAnswer>,
    _ chooseWindow: (@Sendable (HTTPResponseHead) -> HTTPBodyWindow)?
  ) {
    guard current == nil, connection.isActive else { return promise.fail(ConnectionError.closed) }
    current = promise
    self.head = nil
    self.body = ByteBuffer()
    self.chooseWindow = chooseWindow
    // What follows the head of a response to CONNECT belongs to the tunnel.
    parser.expectAnswer(to: head.method == "CONNECT" ? "HEAD" : head.method)
    var bytes = ByteBuffer()
    HTTPWriter.write(head, into: &bytes)
    connection.write(bytes)
    if let body { connection.write(body) }
    connection.flush()
  }

  private func finish(_ result: Result<HTTPAnswer, any Error>) {
    let promise = current
    current = nil
    promise?.completeWith(result)
  }

  // MARK: From the connection

  /// For the connection.
  public func opened(_ connection: Connection) {}

  /// For the connection.
  public func secured(_ connection: Connection) { handshake.take()?.succeed(()) }

  /// For the connection.
  public func received(_ bytes: ByteBuffer, on connection: Connection) {
    parser.receive(bytes)
    do {
      while let part = try parser.next() { try receive(part) }
      // A server that says something unasked is about to close, or has lost its place.
      if parser.hasUnexpectedBytes { connection.close() }
    } catch {
      finish(.failure(error))
      connection.close()
    }
  }

  private func receive(_ part: HTTPResponseParser.Part) throws {
    switch part {
    case .head(let head):
      self.head = head
      window = chooseWindow?(head)
    case .data(let data):
      try append(window?.select(data) ?? data)
      guard window?.isExceeded == true else { return }
      connection.reset()
      deliver()
    case .end: deliver()
    }
  }

  private func append(_ data: ByteBuffer) throws {
    guard data.readableBytes > 0 else { return }
    let maximum: Int = window?.capacity ?? maximumAnswer
    guard data.readableBytes <= maximum - body.readableBytes else {
      throw HTTPError(502, "the response is larger than \(maximum) bytes")
    }
    let isFirst: Bool = body.readableBytes == 0
    body.append(data)
    // Without this, a large body is copied each time its buffer grows.
    if isFirst, let length = head?.headers["Content-Length"].flatMap({ Int($0) }), length > body.readableBytes {
      body.discardReadBytes()
      body.reserveCapacity(min(length, maximum, 64 << 20))
    }
  }

  private func deliver() {
    guard let head else { return }
    let isReusable: Bool = head.isKeepAlive && connection.isActive && !parser.hasUnexpectedBytes
    var answer: HTTPAnswer = HTTPAnswer(head: head, body: body, isReusable: isReusable)
    if let window { (answer.droppedBytes, answer.isCut) = (window.length - body.readableBytes, window.isExceeded) }
    finish(.success(answer))
    body = ByteBuffer()
  }

  /// For the connection.
  public func closed(_ connection: Connection, reason: (any Error)?) {
    handshake.take()?.fail(reason ?? ConnectionError.closed)
    guard current != nil else { return }
    do {
      if let reason { throw reason }
      try receive(try parser.end())
    } catch {
      finish(.failure(error))
    }
  }
}
