import Bytes

/// A bucket, container or directory of immutable objects. Its members can be called from any loop.
///
/// Members throw ``ObjectStoreError``, or `CancellationError` when their task is cancelled. Drivers retry temporary
/// failures a few times before they throw. A key is a relative path with `/` between its segments; no segment is empty
/// or starts with a dot.
package protocol ObjectStore: Sendable {
  /// Says where the store is, without secrets, such as `s3://bucket`.
  var name: String { get }
  var partLimits: PartLimits { get }

  /// Creates or replaces an object. It is durable and visible as a whole when the call returns.
  func put(_ key: String, _ bytes: ByteBuffer) async throws
  /// Returns the bytes in `range`. Returns fewer, or none, only if the object ends earlier.
  func read(_ key: String, range: Range<Int64>) async throws -> ByteBuffer
  func size(of key: String) async throws -> Int64
  /// Succeeds if the object does not exist.
  func delete(_ key: String) async throws
  /// Lists one page of the objects whose keys start with `prefix`, in byte order of their keys.
  /// - Parameter page: nil for the first page, then ``ObjectPage/next`` of the previous page.
  func list(prefix: String, page: String?) async throws -> ObjectPage<StoredObject>

  func beginUpload(_ key: String) async throws -> MultipartUpload
  /// Stores or replaces a part. Numbers start at 1.
  func uploadPart(_ number: Int, of upload: MultipartUpload, _ bytes: ByteBuffer) async throws -> UploadedPart
  /// Returns all stored parts, ordered by number. Throws `notFound` if the upload was completed or aborted. Azure
  /// returns no parts instead.
  func listParts(of upload: MultipartUpload) async throws -> [UploadedPart]
  /// Joins the parts, which are ordered by number, into the object. Throws `notFound` if the upload no longer exists,
  /// which includes that an earlier attempt completed it: check for the object then.
  func complete(_ upload: MultipartUpload, parts: [UploadedPart]) async throws
  /// Discards the parts. Succeeds if the upload does not exist.
  func abort(_ upload: MultipartUpload) async throws
  /// Lists one page of the unfinished uploads whose keys start with `prefix`. Azure lists an upload once it has a part.
  func listUploads(prefix: String, page: String?) async throws -> ObjectPage<UnfinishedUpload>

  /// Closes idle connections. Requests in flight finish, and later ones still work.
  func close()
}

/// One page of a listing. A page can be empty although more pages follow.
package struct ObjectPage<Item: Sendable>: Sendable {
  package var items: [Item]
  /// The opaque token of the next page, or nil after the last page.
  package var next: String?

  package init(items: [Item], next: String?) { (self.items, self.next) = (items, next) }
}

package struct StoredObject: Hashable, Sendable {
  package var key: String
  package var size: Int64
  /// By the store's clock.
  package var modifiedMs: Int64

  package init(key: String, size: Int64, modifiedMs: Int64) {
    (self.key, self.size, self.modifiedMs) = (key, size, modifiedMs)
  }
}

package struct MultipartUpload: Hashable, Sendable {
  package var key: String
  package var id: String

  package init(key: String, id: String) { (self.key, self.id) = (key, id) }
}

package struct UnfinishedUpload: Hashable, Sendable {
  package var upload: MultipartUpload
  /// By the store's clock.
  package var startedMs: Int64

  package init(upload: MultipartUpload, startedMs: Int64) { (self.upload, self.startedMs) = (upload, startedMs) }
}

package struct UploadedPart: Hashable, Sendable {
  /// An upload keeps the tags of all its parts in memory.
  static let longestTag: Int = 256

  package var number: Int
  package var size: Int64
  /// What the store identifies the part by, such as an ETag. It is not necessarily a checksum.
  package var tag: String

  package init(number: Int, size: Int64, tag: String) { (self.number, self.size, self.tag) = (number, size, tag) }
}

/// A store's limits for multipart uploads.
package struct PartLimits: Hashable, Sendable {
  /// Applies to every part but the last.
  package var minimumSize: Int
  package var maximumSize: Int
  package var maximumCount: Int

  package init(minimumSize: Int, maximumSize: Int, maximumCount: Int) {
    (self.minimumSize, self.maximumSize, self.maximumCount) = (minimumSize, maximumSize, maximumCount)
  }
}
