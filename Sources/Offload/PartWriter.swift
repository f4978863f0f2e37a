import Bytes
import ObjectStore

/// Stores the bytes of an object in parts of equal size, and skips the parts that an earlier attempt stored.
struct PartWriter {
  private static let preferredPartBytes: Int = 8 << 20

  private let object: LedgerObject
  private let partBytes: Int
  /// Nil if the object fits in one request.
  private var upload: MultipartUpload?
  /// Uploads that other owners began at the same time.
  private var duplicates: [MultipartUpload] = []
  private var stored: [Int: UploadedPart] = [:]
  private var parts: [UploadedPart] = []
  private var pending: ByteBuffer = ByteBuffer()

  /// Depends on no setting, so that all owners cut an object at the same offsets. Nil if the object cannot fit.
  static func partBytes(maximumSize: Int64, limits: PartLimits) -> Int? {
    let needed: Int = (Int(maximumSize) + limits.maximumCount - 1) / limits.maximumCount
    let size: Int = max(needed, limits.minimumSize, min(preferredPartBytes, limits.maximumSize))
    return size <= limits.maximumSize ? size : nil
  }

  init(resuming object: LedgerObject, maximumSize: Int64) async throws {
    guard let size = Self.partBytes(maximumSize: maximumSize, limits: object.store.partLimits) else {
      throw object.error(FormatError(.invalid, "\(maximumSize) bytes exceed the store's limits for one object"))
    }
    self.object = object
    partBytes = size
    pending.reserveCapacity(min(size, Int(maximumSize)))
    guard maximumSize > size else { return }
    duplicates = try await object.unfinishedUploads()
    while upload == nil, let earlier = duplicates.popLast() {
      do {
        for part in try await object.store.listParts(of: earlier) { stored[part.number] = part }
        upload = earlier
      } catch let error as ObjectStoreError where error.kind == .notFound {
        continue
      }
    }
    if upload == nil { upload = try await object.store.beginUpload(object.key) }
  }

  mutating func write(_ bytes: ByteBuffer) async throws {
    var rest: ByteBuffer = bytes
    while rest.readableBytes > 0 {
      if let upload, pending.readableBytes == partBytes { try await storePart(of: upload) }
      let length: Int = upload == nil ? rest.readableBytes : min(rest.readableBytes, partBytes - pending.readableBytes)
      pending.writeImmutableBuffer(rest.readSlice(length: length) ?? ByteBuffer())
    }
  }

  /// Makes the object visible. The caller verifies it.
  mutating func finish() async throws {
    try Task.checkCancellation()
    guard let upload else { return try await object.store.put(object.key, pending) }
    try await storePart(of: upload)
    do {
      try await object.store.complete(upload, parts: parts)
    } catch let error as ObjectStoreError where error.kind == .notFound {
      // A request whose answer was lost, or another owner, may have completed it. Verification decides.
    } catch let error as ObjectStoreError where error.kind == .invalid {
      // The store rejects these parts, so the next attempt must not resume them.
      try await object.store.abort(upload)
      throw error
    }
    for duplicate in duplicates { try await object.store.abort(duplicate) }
  }

  private mutating func storePart(of upload: MultipartUpload) async throws {
    try Task.checkCancellation()
    let number: Int = parts.count + 1
    if let part = stored[number], part.size == pending.readableBytes {
      parts.append(part)
    } else {
      parts.append(try await object.store.uploadPart(number, of: upload, pending))
    }
    pending.clear()
  }
}
