import Bytes
import HTTP

/// Decodes the pages of S3's listings.
enum S3Listings {
  static func objects(_ body: ByteBuffer, after page: String?) throws -> ObjectPage<StoredObject> {
    let root: XMLElement = try .document("ListBucketResult", in: body)
    let items: [StoredObject] = try root.all("Contents").map {
      try StoredObject(
        key: $0.require("Key"), size: $0.requireCount("Size"), modifiedMs: $0.require("LastModified", WireTime.read))
    }
    return try ObjectPage(items: items, next: next(in: root, after: page) { try root.require("NextContinuationToken") })
  }

  static func parts(_ body: ByteBuffer, after page: String?) throws -> ObjectPage<UploadedPart> {
    let root: XMLElement = try .document("ListPartsResult", in: body)
    let items: [UploadedPart] = try root.all("Part").map {
      try UploadedPart(
        number: Int($0.requireCount("PartNumber")), size: $0.requireCount("Size"),
        tag: $0.require("ETag", upTo: UploadedPart.longestTag))
    }
    return try ObjectPage(items: items, next: next(in: root, after: page) { try root.require("NextPartNumberMarker") })
  }

  static func uploads(_ body: ByteBuffer, after page: String?) throws -> ObjectPage<UnfinishedUpload> {
    let root: XMLElement = try .document("ListMultipartUploadsResult", in: body)
    let items: [UnfinishedUpload] = try root.all("Upload").map {
      // Some compatible stores omit the time.
      let startedMs: Int64 = $0["Initiated"].flatMap(WireTime.read) ?? 0
      return try UnfinishedUpload(
        upload: MultipartUpload(key: $0.require("Key"), id: $0.require("UploadId")), startedMs: startedMs)
    }
    let next: String? = try next(in: root, after: page) {
      [root["NextKeyMarker"] ?? "", root["NextUploadIdMarker"] ?? ""].map(PercentCoding.encode).joined(separator: "&")
    }
    guard next != "&" else { throw ObjectStoreError.malformed("the markers of the next page") }
    return ObjectPage(items: items, next: next)
  }

  /// The query parameters for a token that ``uploads(_:after:)`` returned.
  static func uploadMarkers(_ page: String) -> [String: String] {
    let values: [String] = page.split(separator: "&", omittingEmptySubsequences: false).map {
      PercentCoding.decode($0) ?? ""
    }
    return Dictionary(uniqueKeysWithValues: zip(["key-marker", "upload-id-marker"], values)).filter { $0.value != "" }
  }

  private static func next(in root: XMLElement, after page: String?, token: () throws -> String) throws -> String? {
    guard root["IsTruncated"] == "true" else { return nil }
    let next: String = try token()
    guard next.utf8.count <= 16 << 10 else { throw ObjectStoreError.malformed("a marker of at most 16 KiB") }
    guard next != page else { throw ObjectStoreError.malformed("a listing that advances") }
    return next
  }
}
