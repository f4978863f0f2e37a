import Bytes
import HTTP

/// An error response of S3, Azure or the Security Token Service.
struct ServiceFailure: Hashable {
  /// Neither another attempt nor other credentials make such an object readable.
  private static let archivedCodes: [String] = ["InvalidObjectState", "BlobArchived", "BlobBeingRehydrated"]
  private static let kinds: [String: ObjectStoreError.Kind] = {
    let codes: [ObjectStoreError.Kind: [String]] = [
      .notFound: ["NoSuchKey", "NoSuchUpload", "BlobNotFound", "InvalidBlockList"],
      .unavailable: [
        "InternalError", "SlowDown", "ServiceUnavailable", "RequestTimeout", "OperationAborted", "Throttling",
        "IDPCommunicationError", "IncompleteBody", "BadDigest", "XAmzContentSHA256Mismatch", "Md5Mismatch",
        "ThrottlingException", "KMS.ThrottlingException",
      ],
      .denied: [
        "AccessDenied", "ExpiredToken", "InvalidToken", "TokenRefreshRequired", "ExpiredTokenException",
        "InvalidIdentityToken",
      ],
      .invalid: ["InvalidPart", "InvalidPartOrder", "EntityTooSmall", "NoSuchBucket"] + archivedCodes,
    ]
    return Dictionary(uniqueKeysWithValues: codes.flatMap { kind, codes in codes.map { ($0, kind) } })
  }()

  private let status: Int
  private let code: String?
  private let message: String?
  private let bucketRegion: String?

  /// Returns nil for a successful response.
  /// - Parameter isObjectData: whether a successful response contains an object's bytes. Any other response with status
  ///   200 can contain an error, because S3 sends the status before it has finished the work.
  init?(_ answer: HTTPAnswer, isObjectData: Bool = false) {
    status = answer.head.status
    let isSuccess: Bool = (200..<300).contains(status)
    if isObjectData, isSuccess || status == 416 { return nil }
    // Error documents are small, so a large listing is parsed only once.
    let root: XMLElement? =
      answer.body.readableBytes <= ExpectedResponse.documentBytes ? XMLReader.read(answer.body) : nil
    let error: XMLElement? = root?.name == "Error" ? root : isSuccess ? nil : root?.child("Error")
    if isSuccess, error == nil { return nil }
    code = error?["Code"] ?? answer.head.headers["x-ms-error-code"]
    message = error?["Message"]?.split(whereSeparator: \.isNewline).first.map(String.init)
    bucketRegion = status == 301 || status == 400 ? answer.head.headers["x-amz-bucket-region"] : nil
  }

  /// Status 404 alone is not `notFound`: a missing bucket or a misrouted request says nothing about the object.
  var kind: ObjectStoreError.Kind {
    if let kind = code.flatMap({ Self.kinds[$0] }) { return kind }
    switch status {
    case 401, 403: return .denied
    case 501, 505: return .invalid
    case 200..<300, 307, 408, 429, 500...: return .unavailable
    default: return .invalid
    }
  }

  /// - Parameter secrets: removed from the message, in case the server quotes the request.
  func error(hiding secrets: [String]) -> ObjectStoreError {
    var text: String = ["status \(status)", code, message].compactMap { $0 }.joined(separator: ": ")
    if let bucketRegion { text += " (the bucket is in the region \(bucketRegion))" }
    for secret in secrets where secret.utf8.count >= 8 { text = text.replacing(secret, with: "***") }
    let isArchived: Bool = code.map(Self.archivedCodes.contains) ?? false
    let advice: String = isArchived ? " (the object is in an archive storage class; restore it to read it)" : ""
    // One character can have any number of combining marks.
    return ObjectStoreError(kind, String(String.UnicodeScalarView(text.unicodeScalars.prefix(400))).printable + advice)
  }
}
