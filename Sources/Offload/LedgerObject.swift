import Bytes
import ObjectStore
import TopicLog

/// The object of one ledger: uncached requests for it, and errors that name it.
struct LedgerObject: Sendable {
  /// Enough for the index of a ledger of several gigabytes.
  private static let tailBytes: Int64 = 64 << 10

  let ledger: ArchivedLedger
  let key: String
  let store: any ObjectStore

  func error(_ cause: FormatError) -> OffloadError {
    OffloadError(kind: cause.kind, object: "\(store.name)/\(key)", reason: cause.reason)
  }

  /// Runs `body`, and turns its format errors and a "not found" into errors that name the object.
  func naming<Value>(_ body: () async throws -> Value) async throws -> Value {
    do {
      return try await body()
    } catch let cause as FormatError {
      throw error(cause)
    } catch let cause as ObjectStoreError where cause.kind == .notFound {
      throw error(FormatError(.missing, cause.message))
    }
  }

  func readIndex() async throws -> ObjectIndex {
    try await naming {
      let (tail, size): (ByteBuffer, Int64) = try await readTail(of: ledger)
      return try ObjectIndex(tail: tail, objectSize: size, of: ledger)
    }
  }

  /// The ledger with the topic, entries and size that the object states.
  func describe() async throws -> ArchivedLedger {
    try await naming { () async throws -> ArchivedLedger in
      var found: ArchivedLedger = ledger
      // This limits the index to a million blocks.
      found.entries = 1 << 20
      let tail: ByteBuffer = try await readTail(of: found).tail
      let stated: (topic: String, entries: Int64, size: Int64) = try ObjectIndex.described(by: tail)
      (found.topic, found.entries, found.size) = (stated.topic, stated.entries, stated.size)
      return found
    }
  }

  private func readTail(of ledger: ArchivedLedger) async throws -> (tail: ByteBuffer, size: Int64) {
    let size: Int64 = try await store.size(of: key)
    guard size > 0 else { throw FormatError(.damaged, "it is empty") }
    var tail: ByteBuffer = try await store.read(key, range: max(0, size - Self.tailBytes)..<size)
    let length: Int64 = Int64(try ObjectIndex.encodedLength(tail: tail, of: ledger))
    if length > tail.readableBytes, length <= size { tail = try await store.read(key, range: size - length..<size) }
    return (tail, size)
  }

  /// Reads consecutive blocks in one request, without checking them.
  func read(_ blocks: ArraySlice<Block>) async throws -> [ByteBuffer] {
    guard let start = blocks.first?.bytes.lowerBound, let end = blocks.last?.bytes.upperBound else { return [] }
    var bytes: ByteBuffer = try await naming { try await store.read(key, range: start..<end) }
    return blocks.map { bytes.readSlice(length: min($0.bytes.count, bytes.readableBytes)) ?? ByteBuffer() }
  }

  func unfinishedUploads() async throws -> [MultipartUpload] {
    try await Self.unfinishedUploads(of: key, in: store).map(\.upload)
  }

  /// Only a crash or a former owner leaves an upload, so a key has few.
  static func unfinishedUploads(of key: String, in store: any ObjectStore) async throws -> [UnfinishedUpload] {
    var uploads: [UnfinishedUpload] = []
    var budget: ListingBudget = ListingBudget(idlePages: 100)
    var next: String?
    repeat {
      let page: ObjectPage<UnfinishedUpload> = try await store.listUploads(prefix: key, page: next)
      uploads += page.items.filter { $0.upload.key == key }
      guard uploads.count <= 1000 else {
        throw ObjectStoreError(.invalid, "\(store.name) lists more than 1000 unfinished uploads of \(key)")
      }
      next = page.next
      if next != nil { try budget.spend(lastKey: nil, in: store.name) }
    } while next != nil
    return uploads
  }
}
