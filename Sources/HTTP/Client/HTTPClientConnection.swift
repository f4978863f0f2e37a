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
    eventLoop.execute { self.begin(head, body, promise) }
    return try await promise.futureResult.get()
  }

  /// Closes the connection; a request under way fails.
  public func close() {
    connection.close()
  }

  /// Resets the connection without sending what is queued; a request in flight fails.
  package func abort() {
    connection.reset()
  }

  private func begin(_ head: HTTPRequestHead, _ body: ByteBuffer?, _ promise: EventLoopPromise<HTTPAnswer>) {
    guard current == nil, connection.isActive else { return promise.fail(ConnectionError.closed) }
    current = promise
    self.head = nil
    self.body = ByteBuffer()
    parser.expectAnswer(to: head.method)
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
    case .head(let head): self.head = head
    case .data(let data):
      guard data.readableBytes <= maximumAnswer - body.readableBytes else {
        throw HTTPError(502, "the response is larger than \(maximumAnswer) bytes")
      }
      let isFirst: Bool = body.readableBytes == 0
      body.append(data)
      // Without this, a large body is copied each time its buffer grows.
      if isFirst, let length = head?.headers["Content-Length"].flatMap({ Int($0) }), length > body.readableBytes {
        body.discardReadBytes()
        body.reserveCapacity(min(length, maximumAnswer, 64 << 20))
      }
    case .end:
      guard let head else { return }
      let isReusable = head.isKeepAlive && connection.isActive && !parser.hasUnexpectedBytes
      finish(.success(HTTPAnswer(head: head, body: body, isReusable: isReusable)))
      body = ByteBuffer()
    }
  }

  /// For the connection.
  public func closed(_ connection: Connection, reason: (any Error)?) {
    guard current != nil else { return }
    do {
      if let reason { throw reason }
      try receive(try parser.end())
    } catch {
      finish(.failure(error))
    }
  }
}
