import Bytes
import Credentials

/// A block that is uploaded but not committed. Its ID contains the upload's ID and the part's number.
struct AzureBlock: Hashable, Sendable {
  /// Nil for a block that another program has uploaded.
  let upload: UploadID?
  let part: UploadedPart

  init(id: String, size: Int64) {
    let bytes: [UInt8] = Base64.decode(id) ?? []
    let number: Int? = Int(String(decoding: bytes.dropFirst(UploadID.length), as: UTF8.self))
    upload = number == nil ? nil : UploadID(String(decoding: bytes.prefix(UploadID.length), as: UTF8.self))
    part = UploadedPart(number: number ?? 0, size: size, tag: id)
  }

  /// All block IDs of a blob must have the same length.
  static func id(part number: Int, of upload: MultipartUpload) -> String {
    Base64.encode((upload.id + String(number).padded(to: 6)).utf8)
  }
}

/// Decodes Azure's listings.
enum AzureListings {
  /// - Parameter includesUncommitted: a blob that is not committed has no modification time.
  static func blobs(_ body: ByteBuffer, after page: String?, includesUncommitted: Bool) throws -> ObjectPage<
    StoredObject
  > {
    let root: XMLElement = try .document("EnumerationResults", in: body)
    let items: [StoredObject] = try (root.child("Blobs")?.all("Blob") ?? []).map { blob in
      let properties: XMLElement = blob.child("Properties") ?? XMLElement(name: "Properties")
      return try StoredObject(
        key: blob.require("Name"), size: properties.requireCount("Content-Length"),
        modifiedMs: includesUncommitted ? 0 : properties.require("Last-Modified", WireTime.read))
    }
    // This is Azure's own limit. Each blob can cause another request.
    guard items.count <= 5000 else { throw ObjectStoreError.malformed("at most 5000 blobs in a page") }
    guard root["NextMarker"]?.isEmpty == false else { return ObjectPage(items: items, next: nil) }
    let next: String = try root.require("NextMarker")
    guard next != page else { throw ObjectStoreError.malformed("a listing that advances") }
    return ObjectPage(items: items, next: next)
  }

  static func uncommittedBlocks(_ body: ByteBuffer) throws -> [AzureBlock] {
    let root: XMLElement = try .document("BlockList", in: body)
    return try (root.child("UncommittedBlocks")?.all("Block") ?? []).map {
      try AzureBlock(id: $0.require("Name", upTo: UploadedPart.longestTag), size: $0.requireCount("Size"))
    }
  }
}
