import Access
import AdminClient
import Bytes
import EventLoops
import HTTP
import Transport

/// A request before routing: from a connection, or from a handler that acts on behalf of its caller.
struct IncomingRequest: Sendable {
  private(set) var head: HTTPRequestHead
  /// Nil for a request from a handler.
  private(set) var stream: HTTPRequestBody?
  let sender: Introduction
  let remoteAddress: SocketAddress?
  let peer: TLSPeer?
  private var bytes: [UInt8] = []

  init(_ request: HTTPRequest) {
    (head, stream, sender) = (request.head, request.body, Introduction(request))
    (remoteAddress, peer) = (request.remoteAddress, request.peer)
  }

  /// Another request from the same sender.
  func followed(by request: AdminTransportRequest) -> IncomingRequest {
    var next: IncomingRequest = self
    next.head = HTTPRequestHead(
      method: request.method, target: request.target, headers: HTTPHeaders([("Content-Type", "application/json")]))
    (next.stream, next.bytes) = (nil, request.body ?? [])
    return next
  }

  func body(upTo limit: Int) async throws -> ByteBuffer {
    if let stream { return try await stream.collect(upTo: limit) }
    guard bytes.count <= limit else { throw HTTPError(413, "The request body is larger than \(limit) bytes") }
    return ByteBuffer(bytes: bytes)
  }
}
