import Bytes
import EventLoops
import Transport

/// Forwards one request to another server. Both bodies are streamed with backpressure, so their size does not affect memory.
///
/// The connection closes when the relay and its response have been released.
package final class HTTPRelay: Sendable {
  /// Fields that describe one connection and not the message.
  private static let hopFields: [String] = ["connection", "keep-alive", "transfer-encoding", "upgrade", "trailer"]

  private let connection: HTTPRelayConnection

  /// Connects; returns when the TLS handshake is done, if there is one.
  /// - Parameter idleTimeout: how long the server may take to accept or send the next piece.
  package init(
    host: String, port: Int, tls: TLSContext?, on loop: any EventLoop, connectTimeout: TimeAmount,
    idleTimeout: TimeAmount
  ) async throws {
    let owner: NIOLockedValueBox<HTTPRelayConnection?> = NIOLockedValueBox(nil)
    _ = try await Connection.connect(host: host, port: port, on: loop, timeout: connectTimeout, tls: tls) {
      let connection: HTTPRelayConnection = HTTPRelayConnection($0, timeout: idleTimeout)
      owner.withLockedValue { $0 = connection }
      return connection
    }.get()
    guard let opened = owner.withLockedValue({ $0 }) else { throw ConnectionError.closed }
    connection = opened
  }

  deinit { connection.abort() }

  /// Sends the request, and returns when the head of the response has arrived. Call it once.
  /// - Parameter head: without the fields that frame the body.
  package func forward(_ head: HTTPRequestHead, body: HTTPRequestBody?) async throws -> HTTPResponse {
    try await send(head, body)
    guard case .head(let answer) = try await connection.read() else { throw ConnectionError.closed }
    var headers: HTTPHeaders = answer.headers
    let length: Int? = headers["Content-Length"].flatMap { Int($0) }
    for name in Self.hopFields + ["content-length"] + answer.headers.tokens("Connection") { headers[name] = nil }
    return HTTPResponse(
      status: answer.status, headers: headers,
      body: .stream(length: length) { [self] writer in
        while case .data(let piece) = try await connection.read() { try await writer.write(piece) }
        withExtendedLifetime(self) {}
      })
  }

  /// Stops early if the server responds first, as it does when it refuses an upload.
  private func send(_ head: HTTPRequestHead, _ body: HTTPRequestBody?) async throws {
    let isChunked: Bool = body != nil && body?.declaredLength == nil
    var head: HTTPRequestHead = head
    head.headers["Transfer-Encoding"] = isChunked ? "chunked" : nil
    head.headers["Content-Length"] = isChunked ? nil : String(body?.declaredLength ?? 0)
    guard try await connection.begin(head) else { return }
    while let piece = try await body?.next() {
      // An empty chunk would end the body.
      guard piece.readableBytes > 0 else { continue }
      guard try await connection.write(isChunked ? Self.chunk(piece) : [piece]) else { return }
    }
    if isChunked { _ = try await connection.write(Self.chunk(ByteBuffer())) }
  }

  private static func chunk(_ piece: ByteBuffer) -> [ByteBuffer] {
    var size: ByteBuffer = ByteBuffer()
    HTTPWriter.writeChunkSize(piece.readableBytes, into: &size)
    return [size, piece, ByteBuffer(string: "\r\n")]
  }
}
