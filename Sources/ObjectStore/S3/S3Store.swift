import Bytes

/// The driver for Amazon S3, Google Cloud Storage and compatible stores.
///
/// S3 can send status 200 and then an error, so an upload is complete only when the whole result document has arrived.
struct S3Store: ObjectStore {
  /// Amazon lists 1,000 parts per page.
  private static let maximumPartPages: Int = 100

  let partLimits: PartLimits = PartLimits(
    minimumSize: 5 << 20, maximumSize: PartLimits.largestTransfer, maximumCount: 10_000)
  private let client: SignedClient

  init(client: SignedClient) { self.client = client }

  var name: String { client.name }

  func put(_ key: String, _ bytes: ByteBuffer) async throws {
    try await client.send(StoreRequest(method: "PUT", key: key, body: bytes), to: "write") { _ in }
  }

  func read(_ key: String, range: Range<Int64>) async throws -> ByteBuffer {
    try await client.read(key, range: range).bytes
  }

  /// Reads a byte, because the response to HEAD does not distinguish a missing object from a missing bucket.
  func size(of key: String) async throws -> Int64 { try await client.read(key, range: 0..<1).total ?? 0 }

  func delete(_ key: String) async throws { try await client.delete(key) }

  func list(prefix: String, page: String?) async throws -> ObjectPage<StoredObject> {
    try ObjectKey.check(prefix: prefix)
    var request: StoreRequest = StoreRequest(
      method: "GET", query: ["list-type": "2", "prefix": prefix], expected: .listing)
    request.query["continuation-token"] = page
    return try await client.send(request, to: "list") { try S3Listings.objects($0.body, after: page) }
  }

  func beginUpload(_ key: String) async throws -> MultipartUpload {
    try await client.send(StoreRequest(method: "POST", key: key, query: ["uploads": ""]), to: "start the upload of") {
      let root: XMLElement = try .document("InitiateMultipartUploadResult", in: $0.body)
      return MultipartUpload(key: key, id: try root.require("UploadId"))
    }
  }

  func uploadPart(_ number: Int, of upload: MultipartUpload, _ bytes: ByteBuffer) async throws -> UploadedPart {
    try partLimits.check(part: number, size: bytes.readableBytes)
    let request: StoreRequest = StoreRequest(
      method: "PUT", key: upload.key, query: ["partNumber": "\(number)", "uploadId": upload.id], body: bytes)
    return try await client.send(request, to: "upload part \(number) of") {
      guard let tag = $0.head.headers["ETag"], tag.utf8.count <= UploadedPart.longestTag else {
        throw ObjectStoreError.malformed("an ETag header of at most \(UploadedPart.longestTag) bytes")
      }
      return UploadedPart(number: number, size: Int64(bytes.readableBytes), tag: tag)
    }
  }

  func listParts(of upload: MultipartUpload) async throws -> [UploadedPart] {
    var request: StoreRequest = StoreRequest(
      method: "GET", key: upload.key, query: ["uploadId": upload.id], expected: .listing)
    var parts: [Int: UploadedPart] = [:]
    for _ in 0..<Self.maximumPartPages {
      let page: ObjectPage<UploadedPart> = try await client.send(request, to: "list the parts of") {
        try S3Listings.parts($0.body, after: request.query["part-number-marker"])
      }
      let known: Int = parts.count
      for part in page.items where (1...partLimits.maximumCount).contains(part.number) { parts[part.number] = part }
      // A part that is not listed is uploaded again, so it is safe to stop at a page that adds nothing.
      guard let next = page.next, parts.count > known, parts.count < partLimits.maximumCount else { break }
      request.query["part-number-marker"] = next
    }
    return parts.values.sorted { $0.number < $1.number }
  }

  func complete(_ upload: MultipartUpload, parts: [UploadedPart]) async throws {
    try partLimits.check(parts)
    let list: [XMLElement] = parts.map {
      XMLElement(
        name: "Part",
        children: [XMLElement(name: "PartNumber", text: "\($0.number)"), XMLElement(name: "ETag", text: $0.tag)])
    }
    // Joining a large object can take minutes. The timeout grows by a second for each 16 MiB.
    let request: StoreRequest = StoreRequest(
      method: "POST", key: upload.key, query: ["uploadId": upload.id], headers: ["content-type": "application/xml"],
      body: ByteBuffer(string: XMLElement(name: "CompleteMultipartUpload", children: list).encoded),
      workSize: parts.reduce(0) { $0 + Int($1.size) } / 64)
    try await client.send(request, to: "complete the upload of") {
      // Status 200 arrives before the outcome. Only a complete document, whose root varies between stores, confirms it.
      guard XMLReader.read($0.body)?.name.hasPrefix("CompleteMultipartUpload") == true else {
        throw ObjectStoreError.malformed("a complete CompleteMultipartUploadResult document")
      }
    }
  }

  func abort(_ upload: MultipartUpload) async throws {
    // Without an ID, some stores would delete the object.
    guard !upload.id.isEmpty else { return }
    try await client.delete(upload.key, query: ["uploadId": upload.id])
  }

  func listUploads(prefix: String, page: String?) async throws -> ObjectPage<UnfinishedUpload> {
    try ObjectKey.check(prefix: prefix)
    var request: StoreRequest = StoreRequest(
      method: "GET", query: page.map(S3Listings.uploadMarkers) ?? [:], expected: .listing)
    (request.query["uploads"], request.query["prefix"]) = ("", prefix)
    return try await client.send(request, to: "list the uploads in") { try S3Listings.uploads($0.body, after: page) }
  }

  func close() { client.close() }
}
