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
      let size: Int64 = try await store.size(of: key)
      guard size > 0 else { throw FormatError(.damaged, "it is empty") }
      var tail: ByteBuffer = try await store.read(key, range: max(0, size - Self.tailBytes)..<size)
      let length: Int64 = Int64(try ObjectIndex.encodedLength(tail: tail, of: ledger))
      if length > tail.readableBytes, length <= size { tail = try await store.read(key, range: size - length..<size) }
      return try ObjectIndex(tail: tail, objectSize: size, of: ledger)
    }
  }

  /// Reads consecutive blocks in one request, without checking them.
  func read(_ blocks: ArraySlice<Block>) async throws -> [ByteBuffer] {
    guard let start = blocks.first?.bytes.lowerBound, let end = blocks.last?.bytes.upperBound else { return [] }
    var bytes: ByteBuffer = try await naming { try await store.read(key, range: start..<end) }
    return blocks.map { bytes.readSlice(length: min($0.bytes.count, bytes.readableBytes)) ?? ByteBuffer() }
  }

  func unfinishedUploads() async throws -> [MultipartUpload] {
    var uploads: [MultipartUpload] = []
    var next: String?
    repeat {
      let page: ObjectPage<UnfinishedUpload> = try await store.listUploads(prefix: key, page: next)
      uploads += page.items.map(\.upload).filter { $0.key == key }
      next = page.next
    } while next != nil
    return uploads
  }
}
