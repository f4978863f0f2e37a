import Bytes

/// The driver for Azure Blob Storage. An upload is a set of uncommitted blocks of a block blob.
///
/// Azure discards all uncommitted blocks of a blob when the blob is committed, and a week after the last one arrived.
struct AzureStore: ObjectStore {
  /// Only owners that overlap start several uploads of a blob.
  private static let maximumUploadsPerBlob: Int = 16

  let partLimits: PartLimits = PartLimits(minimumSize: 1, maximumSize: PartLimits.largestTransfer, maximumCount: 50_000)
  private let client: SignedClient

  init(client: SignedClient) { self.client = client }

  var name: String { client.name }

  func put(_ key: String, _ bytes: ByteBuffer) async throws {
    let request: StoreRequest = StoreRequest(
      method: "PUT", key: key, headers: ["x-ms-blob-type": "BlockBlob"], body: bytes)
    try await client.send(request, to: "write") { _ in }
  }

  func read(_ key: String, range: Range<Int64>) async throws -> ByteBuffer {
    try await client.read(key, range: range).bytes
  }

  func size(of key: String) async throws -> Int64 {
    try await client.send(StoreRequest(method: "HEAD", key: key), to: "read") {
      guard let size = $0.head.headers["Content-Length"].flatMap({ Int64($0) }) else {
        throw ObjectStoreError.malformed("a Content-Length header")
      }
      return size
    }
  }

  func delete(_ key: String) async throws { try await client.delete(key) }

  func list(prefix: String, page: String?) async throws -> ObjectPage<StoredObject> {
    try await blobs(prefix: prefix, page: page, includesUncommitted: false)
  }

  func beginUpload(_ key: String) async throws -> MultipartUpload {
    try ObjectKey.check(key)
    return MultipartUpload(key: key, id: UploadID().text)
  }

  func uploadPart(_ number: Int, of upload: MultipartUpload, _ bytes: ByteBuffer) async throws -> UploadedPart {
    try partLimits.check(part: number, size: bytes.readableBytes)
    let id: String = AzureBlock.id(part: number, of: upload)
    let request: StoreRequest = StoreRequest(
      method: "PUT", key: upload.key, query: ["comp": "block", "blockid": id], body: bytes)
    try await client.send(request, to: "upload part \(number) of") { _ in }
    return UploadedPart(number: number, size: Int64(bytes.readableBytes), tag: id)
  }

  func listParts(of upload: MultipartUpload) async throws -> [UploadedPart] {
    try await blocks(of: upload.key).filter { $0.upload?.text == upload.id }.map(\.part).sorted {
      $0.number < $1.number
    }
  }

  func complete(_ upload: MultipartUpload, parts: [UploadedPart]) async throws {
    try partLimits.check(parts)
    // "Latest" also matches a committed block, so a retry after a lost response succeeds.
    let list: XMLElement = XMLElement(
      name: "BlockList", children: parts.map { XMLElement(name: "Latest", text: $0.tag) })
    let request: StoreRequest = StoreRequest(
      method: "PUT", key: upload.key, query: ["comp": "blocklist"], headers: ["content-type": "application/xml"],
      body: ByteBuffer(string: #"<?xml version="1.0" encoding="utf-8"?>"# + list.encoded))
    try await client.send(request, to: "complete the upload of") { _ in }
  }

  /// Azure has no request for this. Writing an empty blob discards the blocks, and the blob is then deleted. Both steps
  /// are conditional, so a blob that is committed meanwhile survives. Blocks beside a committed blob or another upload
  /// are left to Azure.
  func abort(_ upload: MultipartUpload) async throws {
    let blocks: [AzureBlock] = try await blocks(of: upload.key)
    guard !blocks.isEmpty, blocks.allSatisfy({ $0.upload?.text == upload.id }) else { return }
    let request: StoreRequest = StoreRequest(
      method: "PUT", key: upload.key, headers: ["x-ms-blob-type": "BlockBlob", "if-none-match": "*"])
    let tag: String? = try await client.send(request, to: "abort the upload of") {
      $0.head.status < 300 ? $0.head.headers["ETag"] : nil
    }
    if let tag { try await client.delete(upload.key, headers: ["if-match": tag]) }
  }

  func listUploads(prefix: String, page: String?) async throws -> ObjectPage<UnfinishedUpload> {
    let listed: ObjectPage<StoredObject> = try await blobs(prefix: prefix, page: page, includesUncommitted: true)
    var uploads: [UnfinishedUpload] = []
    for blob in listed.items where blob.size == 0 && (try? ObjectKey.check(blob.key)) != nil {
      let ids: Set<UploadID> = Set(try await blocks(of: blob.key).compactMap(\.upload))
      for id in ids.sorted(by: { $0.text < $1.text }).suffix(Self.maximumUploadsPerBlob) {
        uploads.append(UnfinishedUpload(upload: MultipartUpload(key: blob.key, id: id.text), startedMs: id.startedMs))
      }
    }
    return ObjectPage(items: uploads, next: listed.next)
  }

  func close() { client.close() }

  private func blobs(prefix: String, page: String?, includesUncommitted: Bool) async throws -> ObjectPage<StoredObject>
  {
    try ObjectKey.check(prefix: prefix)
    var request: StoreRequest = StoreRequest(
      method: "GET", query: ["restype": "container", "comp": "list", "maxresults": "1000"], expected: .listing)
    request.query["prefix"] = prefix.isEmpty ? nil : prefix
    request.query["marker"] = page
    request.query["include"] = includesUncommitted ? "uncommittedblobs" : nil
    return try await client.send(request, to: "list") {
      try AzureListings.blobs($0.body, after: page, includesUncommitted: includesUncommitted)
    }
  }

  private func blocks(of key: String) async throws -> [AzureBlock] {
    let request: StoreRequest = StoreRequest(
      method: "GET", key: key, query: ["comp": "blocklist", "blocklisttype": "uncommitted"], expected: .listing)
    return try await ObjectStoreError.unlessNotFound {
      try await client.send(request, to: "list the parts of") { try AzureListings.uncommittedBlocks($0.body) }
    } ?? []
  }
}
