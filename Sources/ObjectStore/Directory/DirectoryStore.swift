import Bytes
import EventLoops
import Glibc
import Inputs

/// The driver for a local or network directory. It runs file operations on threads of its own, so a file system that hangs
/// blocks no event loop and no other user of the shared threads.
struct DirectoryStore: ObjectStore {
  /// Reads have their own threads, so that they do not queue behind uploads.
  private static let readers: NIOThreadPool = threads(4, name: "object-read")
  private static let writers: NIOThreadPool = threads(2, name: "object-write")

  let partLimits: PartLimits = PartLimits(minimumSize: 1, maximumSize: PartLimits.largestTransfer, maximumCount: 10_000)
  private let layout: DirectoryLayout
  private let pageSize: Int
  private let hasCreatedRoot: ManagedAtomic<Bool> = ManagedAtomic(false)

  init(path: String, pageSize: Int = 1000) throws(ObjectStoreError) {
    let segments: [String] = ObjectKey.segments(of: path).filter { !$0.isEmpty }
    guard path.utf8.first == UInt8(ascii: "/"), !segments.isEmpty, !path.hasControlCharacters else {
      throw ObjectStoreError(.invalid, "invalid directory \(path.shown): expected an absolute path other than /")
    }
    layout = DirectoryLayout(root: "/" + segments.joined(separator: "/"))
    self.pageSize = pageSize
  }

  var name: String { "file://\(layout.root)" }

  func put(_ key: String, _ bytes: ByteBuffer) async throws {
    try await run("write", key, on: Self.writers) { try layout.put(key, bytes) }
  }

  func read(_ key: String, range: Range<Int64>) async throws -> ByteBuffer {
    try PartLimits.check(read: range)
    return try await run("read", key, on: Self.readers) { try layout.read(key, range: range) }
  }

  func size(of key: String) async throws -> Int64 {
    try await run("read", key, on: Self.readers) { try layout.size(of: key) }
  }

  func delete(_ key: String) async throws { try await run("delete", key, on: Self.writers) { try layout.delete(key) } }

  func list(prefix: String, page: String?) async throws -> ObjectPage<StoredObject> {
    try await walk(prefix, page) { if case .object(let object) = $0 { object } else { nil } }
  }

  func beginUpload(_ key: String) async throws -> MultipartUpload {
    try await run("start the upload of", key, on: Self.writers) { try layout.begin(key) }
  }

  func uploadPart(_ number: Int, of upload: MultipartUpload, _ bytes: ByteBuffer) async throws -> UploadedPart {
    try partLimits.check(part: number, size: bytes.readableBytes)
    return try await run("upload part \(number) of", upload.key, on: Self.writers) {
      try layout.write(part: number, of: upload, bytes)
    }
  }

  func listParts(of upload: MultipartUpload) async throws -> [UploadedPart] {
    try await run("list the parts of", upload.key, on: Self.readers) { try layout.parts(of: upload) }
  }

  func complete(_ upload: MultipartUpload, parts: [UploadedPart]) async throws {
    try partLimits.check(parts)
    try await run("complete the upload of", upload.key, on: Self.writers) { try layout.complete(upload, parts: parts) }
  }

  func abort(_ upload: MultipartUpload) async throws {
    try await run("abort the upload of", upload.key, on: Self.writers) { try layout.abort(upload) }
  }

  func listUploads(prefix: String, page: String?) async throws -> ObjectPage<UnfinishedUpload> {
    try await walk(prefix, page) { if case .upload(let upload) = $0 { upload } else { nil } }
  }

  /// A directory has no connections.
  func close() {}

  private func walk<Item>(_ prefix: String, _ page: String?, select: @escaping @Sendable (DirectoryWalk.Entry) -> Item?)
    async throws -> ObjectPage<Item>
  {
    try ObjectKey.check(prefix: prefix)
    return try await runInRoot("list", prefix, on: Self.readers) {
      try DirectoryWalk(root: layout.root, prefix: prefix, marker: page, pageSize: pageSize).page(of: select)
    }
  }

  private func run<Value: Sendable>(
    _ action: String, _ key: String, on threads: NIOThreadPool, _ body: @escaping @Sendable () throws -> Value
  ) async throws -> Value {
    try ObjectKey.check(key)
    return try await runInRoot(action, key, on: threads, body)
  }

  private func runInRoot<Value: Sendable>(
    _ action: String, _ key: String, on threads: NIOThreadPool, _ body: @escaping @Sendable () throws -> Value
  ) async throws -> Value {
    do {
      return try await threads.runIfActive {
        try checkRoot()
        return try body()
      }
    } catch let error as SystemError {
      throw ObjectStoreError(Self.kind(of: error.number), error.description).during(action, of: key, in: name)
    } catch let error as ObjectStoreError {
      throw error.during(action, of: key, in: name)
    }
  }

  /// Creates the root on first use. A root that disappears later, as by an unmount, says nothing about the objects.
  private func checkRoot() throws {
    do {
      if !hasCreatedRoot.load(ordering: .relaxed) { try layout.createRoot() }
      hasCreatedRoot.store(true, ordering: .relaxed)
      guard try Files.status(layout.root).isDirectory else { throw SystemError(ENOTDIR, "open \(layout.root)") }
    } catch let error as SystemError where Self.kind(of: error.number) == .notFound {
      throw ObjectStoreError(.invalid, error.description)
    }
  }

  private static func kind(of number: CInt) -> ObjectStoreError.Kind {
    switch number {
    case ENOENT, ENOTDIR, EISDIR: .notFound
    case EACCES, EPERM, EROFS: .denied
    case ENAMETOOLONG, ELOOP: .invalid
    default: .unavailable
    }
  }

  private static func threads(_ count: Int, name: String) -> NIOThreadPool {
    let pool: NIOThreadPool = NIOThreadPool(numberOfThreads: count, name: name)
    pool.start()
    return pool
  }
}
