import Bytes
import HTTP
import TestSupport
import Testing

@testable import ObjectStore

/// A tenant can choose the store, so nothing that it sends may decide how much a broker keeps or how long it waits.
@Suite(.oneCore) struct ResponseLimitTests {
  let upload = MultipartUpload(key: "k", id: "u")

  func endless(_ status: Int, length: Int? = nil, _ headers: (String, String)...) -> HTTPResponse {
    HTTPResponse(
      status: status, headers: HTTPHeaders(headers),
      body: .stream(length: length) { writer in
        let piece = ByteBuffer(string: String(repeating: "0123456789", count: 10_000))
        while true { try await writer.write(piece) }
      })
  }

  @Test func anEndlessResponseIsCut() async throws {
    try await MockService.with([endless(403), endless(200), endless(200)]) { mock in
      let store = try mock.s3 { $0.attempts = 1 }
      #expect(await storeError { try await store.size(of: "k") }?.kind == .denied)
      #expect(await storeError { try await store.delete("k") }?.message.hasSuffix("at most 65536 bytes") == true)
      let listing = await storeError { try await store.list(prefix: "", page: nil) }
      #expect(listing?.message.hasSuffix("at most 16777216 bytes") == true)
    }
  }

  @Test func aReadKeepsOnlyItsRange() async throws {
    let size = 1 << 40
    let unmeasured = HTTPResponse(
      status: 200,
      body: .stream(length: nil) { try await $0.write(ByteBuffer(string: String(repeating: "x", count: 200_000))) })
    try await MockService.with([
      endless(200, length: size), endless(200, length: size), unmeasured,
      endless(206, ("Content-Range", "bytes 0-\(size - 1)/\(size)")), endless(206, ("Content-Range", "bytes 0-1/2")),
    ]) { mock in
      let store = try mock.s3 { $0.attempts = 1 }
      #expect(try await String(buffer: store.read("k", range: 299_998..<300_002)) == "8901")
      #expect(try await store.size(of: "k") == Int64(size))
      #expect(try await store.size(of: "k") == 200_000)
      #expect(try await String(buffer: store.read("k", range: 0..<3)) == "012")
      #expect(await storeError { try await store.read("k", range: 0..<2) }?.kind == .unavailable)
    }
  }

  @Test func partsAndTheirPagesAreLimited() async throws {
    func page(_ number: Int, tag: String = "t") -> HTTPResponse {
      let part = "<Part><PartNumber>\(number)</PartNumber><Size>\(Int64.max)</Size><ETag>\(tag)</ETag></Part>"
      let more = "<IsTruncated>true</IsTruncated><NextPartNumberMarker>\(number)</NextPartNumberMarker>"
      return reply(200, "<ListPartsResult>\(part)\(more)</ListPartsResult>")
    }
    let long = String(repeating: "t", count: 257)
    let responses = (1...100).map { page($0) } + [page(.max), page(1, tag: long), reply(200, "", ("ETag", long))]
    try await MockService.with(responses) { mock in
      let store = try mock.s3 { $0.attempts = 1 }
      let parts = try await store.listParts(of: upload)
      #expect(parts.count == 100)
      #expect(await storeError { try await store.complete(upload, parts: parts) }?.kind == .invalid)
      #expect(try await store.listParts(of: upload) == [])
      #expect(await storeError { try await store.listParts(of: upload) }?.kind == .unavailable)
      #expect(await storeError { try await store.uploadPart(1, of: upload, ByteBuffer()) }?.kind == .unavailable)
    }
  }

  @Test func aRetryHintCannotHoldARequest() async throws {
    let hints = ["86400", "\(Int64.max)", "Fri, 31 Dec 9999 23:59:59 GMT"]
    try await MockService.with(hints.map { reply(503, "", ("Retry-After", $0)) } + [reply(204)]) { mock in
      try await mock.s3().delete("k")
    }
  }

  @Test(arguments: [
    ("0001-01-01T00:00:00Z", true), ("9999-12-31T23:59:59-18:00", true), ("99999999999999-01-01T00:00:00Z", false),
    ("9223372036854775807", false),
  ])
  func anExtremeExpiryIsUsedOrRejected(time: String, isValid: Bool) async throws {
    let issued = reply(200, #"{"AccessKeyId":"I","SecretAccessKey":"s","Token":"t","Expiration":"\#(time)"}"#)
    try await MockService.with(isValid ? [issued, reply(204)] : [issued]) { mock in
      let store = try mock.s3(environment: ["AWS_CONTAINER_CREDENTIALS_FULL_URI": mock.url]) {
        $0.credentials = .environment
      }
      let error = await storeError { try await store.delete("k") }
      #expect((error == nil) == isValid)
    }
  }
}
