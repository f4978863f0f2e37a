import Bytes
import EventLoops
import HTTP
import TestSupport
import Testing

@Suite(.oneCore) struct HTTPRelayTests {
  private let loops = MultiThreadedEventLoopGroup.singleton

  /// Sends one request through a relay to `handler`.
  private func relayed(
    _ body: String, isChunked: Bool = false, timeout: TimeAmount = .seconds(60),
    to handler: @escaping HTTPServer.Handler
  ) async throws -> HTTPAnswer {
    let origin = try await HTTPServer.start(host: "127.0.0.1", port: 0, group: loops, handler: handler)
    let front = try await HTTPServer.start(host: "127.0.0.1", port: 0, group: loops) { request in
      do {
        return try await HTTPRelay(
          host: "127.0.0.1", port: origin.port, tls: nil, on: loops.next(), connectTimeout: .seconds(30),
          idleTimeout: timeout
        ).forward(request.head, body: request.body)
      } catch {
        return HTTPResponse(status: 502, body: .bytes(ByteBuffer(string: "\(error)")))
      }
    }
    let client = try await HTTPClientConnection.connect(
      host: "127.0.0.1", port: front.port, on: loops.next(), timeout: .seconds(30), maximumAnswer: .max)
    let framing = isChunked ? ("Transfer-Encoding", "chunked") : ("Content-Length", "\(body.utf8.count)")
    let framed = isChunked ? "\(String(body.utf8.count, radix: 16))\r\n\(body)\r\n0\r\n\r\n" : body
    let head = HTTPRequestHead(method: "POST", target: "/", headers: HTTPHeaders([framing]))
    let result: Result<HTTPAnswer, any Error>
    do { result = .success(try await client.send(head, body: ByteBuffer(string: framed))) } catch {
      result = .failure(error)
    }
    client.abort()
    await front.stop()
    await origin.stop()
    return try result.get()
  }

  @Test(arguments: [false, true]) func largeBodiesArriveIntactInBothDirections(isChunked: Bool) async throws {
    let text = String(repeating: "0123456789a", count: 1 << 19)
    let answer = try await relayed(text, isChunked: isChunked) { request in
      let body = (try? await request.body.collect(upTo: .max)) ?? ByteBuffer()
      return HTTPResponse(status: 201, body: .stream(length: request.body.declaredLength) { try await $0.write(body) })
    }
    let isIntact = answer.body == ByteBuffer(string: text)
    #expect(answer.head.status == 201 && isIntact)
  }

  @Test func anEarlyRefusalEndsTheUpload() async throws {
    let answer = try await relayed(String(repeating: "x", count: 32 << 20)) { _ in
      HTTPResponse(status: 403, body: .bytes(ByteBuffer(string: "no")))
    }
    #expect(answer.head.status == 403 && answer.body == ByteBuffer(string: "no"))
  }

  @Test func aTruncatedResponseIsNeverTakenForAWholeOne() async {
    let answer = try? await relayed("") { _ in
      HTTPResponse(
        status: 200,
        body: .stream(length: nil) {
          try await $0.write(ByteBuffer(string: String(repeating: "x", count: 8 << 20)))
          throw CancellationError()
        })
    }
    #expect(answer?.head.status != 200)
  }

  @Test func aSilentServerTimesOut() async throws {
    let answer = try await relayed("", timeout: .milliseconds(20)) { _ in
      try? await pause(for: .seconds(1))
      return HTTPResponse(status: 200)
    }
    #expect(String(decoding: answer.body.readableBytesView, as: UTF8.self).contains("did not respond within 20 ms"))
  }
}
