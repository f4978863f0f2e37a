import Bytes
import HTTP
import TestSupport
import Testing

@testable import ObjectStore

@Suite(.oneCore) struct AzureStoreTests {
  let upload: MultipartUpload = MultipartUpload(key: "k", id: UploadID().text)

  func blocks(_ uploads: MultipartUpload...) -> HTTPResponse {
    let list: [String] = uploads.map { "<Block><Name>\(AzureBlock.id(part: 1, of: $0))</Name><Size>4</Size></Block>" }
    return reply(200, "\u{FEFF}<BlockList><UncommittedBlocks>\(list.joined())</UncommittedBlocks></BlockList>")
  }

  /// The expected signature is computed with Python's `hmac`.
  @Test func signsWithTheAccountKey() throws {
    var request: StoreRequest = StoreRequest(
      method: "GET", key: "a b", query: ["comp": "blocklist", "blocklisttype": "uncommitted"])
    try SharedKeySignature().sign(
      &request, for: Endpoint("https://store/c"), with: #require(AccessKey(id: "account", secret: "c2VjcmV0")),
      nowMs: 1_369_353_600_000)
    #expect(request.headers["authorization"] == "SharedKey account:SW2CGAbr4l11j7kz8RNBv4uD7XVAXGkPrnWoJ0N28dU=")
  }

  @Test func resumesAnUpload() async throws {
    let blob: String = "<Blob><Name>k</Name><Properties><Content-Length>0</Content-Length></Properties></Blob>"
    let listing: HTTPResponse = reply(
      200, "<EnumerationResults><Blobs>\(blob)</Blobs><NextMarker/></EnumerationResults>")
    try await MockService.with([
      failure(503, "ServerBusy"), reply(201), listing, blocks(upload), blocks(upload), reply(201), reply(200, "data"),
      reply(404, "", ("x-ms-error-code", "BlobNotFound")), reply(404, "", ("x-ms-error-code", "ContainerNotFound")),
    ]) { mock in
      let store: any ObjectStore = try mock.azure()
      let part: UploadedPart = try await store.uploadPart(1, of: upload, ByteBuffer(string: "data"))
      #expect(mock.requests[1].head.headers["Content-MD5"] == "jXd/OF09/siBXSD3SWAm3A==")
      #expect(try await store.listUploads(prefix: "k", page: nil).items.map(\.upload) == [upload])
      #expect(try await store.listParts(of: upload) == [part])
      try await store.complete(upload, parts: [part])
      #expect(mock.requests[5].line == "PUT /account/c/k?comp=blocklist")
      #expect(mock.requests[5].body.hasSuffix("<BlockList><Latest>\(part.tag)</Latest></BlockList>"))
      #expect(try await store.size(of: "k") == 4)
      #expect(await storeError { try await store.size(of: "k") }?.kind == .notFound)
      #expect(await storeError { try await store.size(of: "k") }?.kind == .invalid)
    }
  }

  @Test func abortSparesOtherUploadsAndCommittedBlobs() async throws {
    try await MockService.with([
      blocks(upload, MultipartUpload(key: "k", id: UploadID().text)),
      blocks(upload), failure(409, "BlobAlreadyExists"),
      blocks(upload), reply(201, "", ("ETag", "empty")), reply(202),
    ]) { mock in
      for _ in 1...3 { try await mock.azure().abort(upload) }
      #expect(mock.requests.map(\.head.method) == ["GET", "GET", "PUT", "GET", "PUT", "DELETE"])
      #expect(mock.requests[2].head.headers["If-None-Match"] == "*")
      #expect(mock.requests.last?.head.headers["If-Match"] == "empty")
    }
  }
}
