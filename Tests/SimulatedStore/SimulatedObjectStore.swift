import Bytes
import EventLoops
import ObjectStore

/// An object store in memory with S3's rules for parts, short pages, and a hook for faults.
package struct SimulatedObjectStore: ObjectStore {
  package enum Request: Hashable, Sendable {
    case put, size, delete, list, begin, listParts, complete, abort, listUploads
    case read(Range<Int64>)
    case part(Int)
  }

  package struct State: Sendable {
    package var objects: [String: (bytes: ByteBuffer, modifiedMs: Int64)] = [:]
    package var uploads: [MultipartUpload: (parts: [Int: ByteBuffer], startedMs: Int64)] = [:]
    package var requests: [Request] = []
    fileprivate var lastUpload: Int = 0
  }

  package let name: String
  package var partLimits: PartLimits = PartLimits(minimumSize: 100, maximumSize: 1000, maximumCount: 10_000)
  /// Runs before and after each request takes effect. It can wait or throw. Copies of the store share their contents.
  package var hook: @Sendable (Request, _ isDone: Bool) async throws -> Void = { _, _ in }
  /// Every page of a listing announces another one.
  package var hasEndlessListings: Bool = false
  /// The same for single pages. It runs under the store's lock.
  package var isPageEndless: @Sendable () -> Bool = { false }
  /// As in MinIO, unfinished uploads are listed only for an exact key.
  package var listsUploadsOfExactKey: Bool = false
  package var pageSize: Int = 2
  /// The clock that dates objects.
  package var nowMs: @Sendable () -> Int64 = { WallClock.nowMs() }
  package let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  package init(name: String = "sim://bucket") { self.name = name }

  package var keys: [String] { state.withLockedValue { $0.objects.keys.sorted() } }
  package var unfinished: Int { state.withLockedValue { $0.uploads.count } }

  /// Returns the requests since the last call.
  @discardableResult
  package func takeRequests() -> [Request] {
    state.withLockedValue { state in
      defer { state.requests = [] }
      return state.requests
    }
  }

  package func hooked(_ hook: @escaping @Sendable (Request, _ isDone: Bool) async throws -> Void) -> Self {
    var copy: Self = self
    copy.hook = hook
    return copy
  }

  package func edit(_ key: String, _ change: (inout [UInt8]) -> Void) {
    state.withLockedValue { state in
      var bytes: [UInt8] = Array(buffer: state.objects[key]?.bytes ?? ByteBuffer())
      change(&bytes)
      state.objects[key]?.bytes = ByteBuffer(bytes: bytes)
    }
  }

  private func serve<Value>(_ request: Request, _ body: (inout State) throws -> Value) async throws -> Value {
    try Task.checkCancellation()
    try await hook(request, false)
    let value: Value = try state.withLockedValue { state in
      state.requests.append(request)
      return try body(&state)
    }
    try await hook(request, true)
    return value
  }

  private func found<Value>(_ value: Value?) throws -> Value {
    guard let value else { throw ObjectStoreError(.notFound, "no such key or upload") }
    return value
  }

  private func part(_ number: Int, _ bytes: ByteBuffer) -> UploadedPart {
    UploadedPart(number: number, size: Int64(bytes.readableBytes), tag: "\(bytes.hashValue)")
  }

  private func page<Item>(_ items: [Item], after token: String?, by key: (Item) -> String) -> ObjectPage<Item> {
    if hasEndlessListings || isPageEndless() { return ObjectPage(items: [], next: "more") }
    let rest: [Item] = items.filter { key($0) > token ?? "" }.sorted { key($0) < key($1) }
    return ObjectPage(items: Array(rest.prefix(pageSize)), next: rest.count > pageSize ? key(rest[pageSize - 1]) : nil)
  }

  package func put(_ key: String, _ bytes: ByteBuffer) async throws {
    try await serve(.put) { $0.objects[key] = (bytes, nowMs()) }
  }

  package func read(_ key: String, range: Range<Int64>) async throws -> ByteBuffer {
    try await serve(.read(range)) { state in
      let bytes: ByteBuffer = try found(state.objects[key]).bytes
      return bytes.subslice((Int(range.lowerBound)..<Int(range.upperBound)).clamped(to: 0..<bytes.readableBytes))
    }
  }

  package func size(of key: String) async throws -> Int64 {
    try await serve(.size) { Int64(try found($0.objects[key]).bytes.readableBytes) }
  }

  package func delete(_ key: String) async throws { try await serve(.delete) { $0.objects[key] = nil } }

  package func list(prefix: String, page token: String?) async throws -> ObjectPage<StoredObject> {
    try await serve(.list) { state in
      let items: [StoredObject] = state.objects.filter { $0.key.hasPrefix(prefix) }.map {
        StoredObject(key: $0.key, size: Int64($0.value.bytes.readableBytes), modifiedMs: $0.value.modifiedMs)
      }
      return page(items, after: token) { $0.key }
    }
  }

  package func beginUpload(_ key: String) async throws -> MultipartUpload {
    try await serve(.begin) { state in
      state.lastUpload += 1
      let upload: MultipartUpload = MultipartUpload(key: key, id: "\(state.lastUpload)")
      state.uploads[upload] = ([:], WallClock.nowMs())
      return upload
    }
  }

  package func uploadPart(_ number: Int, of upload: MultipartUpload, _ bytes: ByteBuffer) async throws -> UploadedPart {
    try await serve(.part(number)) { state in
      _ = try found(state.uploads[upload])
      guard (1...partLimits.maximumCount).contains(number), bytes.readableBytes <= partLimits.maximumSize else {
        throw ObjectStoreError(.invalid, "part \(number) exceeds the limits")
      }
      state.uploads[upload]?.parts[number] = bytes
      return part(number, bytes)
    }
  }

  package func listParts(of upload: MultipartUpload) async throws -> [UploadedPart] {
    try await serve(.listParts) { try found($0.uploads[upload]).parts.sorted { $0.key < $1.key }.map(part) }
  }

  package func complete(_ upload: MultipartUpload, parts: [UploadedPart]) async throws {
    try await serve(.complete) { state in
      let stored: [Int: ByteBuffer] = try found(state.uploads[upload]).parts
      var joined: ByteBuffer = ByteBuffer()
      for listed in parts {
        guard let bytes = stored[listed.number], part(listed.number, bytes) == listed,
          listed == parts.last || listed.size >= partLimits.minimumSize
        else { throw ObjectStoreError(.invalid, "invalid part \(listed.number)") }
        joined.writeImmutableBuffer(bytes)
      }
      state.uploads[upload] = nil
      state.objects[upload.key] = (joined, nowMs())
    }
  }

  package func abort(_ upload: MultipartUpload) async throws { try await serve(.abort) { $0.uploads[upload] = nil } }

  package func listUploads(prefix: String, page token: String?) async throws -> ObjectPage<UnfinishedUpload> {
    try await serve(.listUploads) { state in
      var items: [UnfinishedUpload] = state.uploads.filter { $0.key.key.hasPrefix(prefix) }.map {
        UnfinishedUpload(upload: $0.key, startedMs: $0.value.startedMs)
      }
      if listsUploadsOfExactKey { items.removeAll { $0.upload.key != prefix } }
      return page(items, after: token) { "\($0.upload.key) \($0.upload.id)" }
    }
  }

  package func close() {}
}
