import Credentials

/// Signs Azure Blob Storage requests with the account's key.
struct SharedKeySignature: RequestSigner {
  private static let version: String = "2021-08-06"
  /// The standard headers that the signature covers, in its order.
  private static let standardHeaders: [String] = [
    "content-encoding", "content-language", "content-length", "content-md5", "content-type", "date",
    "if-modified-since", "if-match", "if-none-match", "if-unmodified-since", "range",
  ]

  func addDigest(to request: inout StoreRequest) async throws {
    guard let body = request.body, body.readableBytes > 0 else { return }
    request.headers["content-length"] = "\(body.readableBytes)"
    request.headers["content-md5"] = try await Hashing.digest(ofBody: body, "MD5").map { Base64.encode($0) }
  }

  func sign(_ request: inout StoreRequest, for endpoint: Endpoint, with key: AccessKey, nowMs: Int64)
    throws(ObjectStoreError)
  {
    guard let secret = Base64.decode(key.secret), !secret.isEmpty else {
      throw ObjectStoreError(.denied, "invalid Azure account key: expected Base64")
    }
    request.headers["x-ms-date"] = WireTime.http(nowMs)
    request.headers["x-ms-version"] = Self.version
    var lines: [String] = [request.method] + Self.standardHeaders.map { request.headers[$0] ?? "" }
    lines += Self.lines(of: request.headers.filter { $0.key.hasPrefix("x-ms-") })
    lines.append("/\(key.id)\(endpoint.path(of: request.key))")
    lines += Self.lines(of: request.query)
    let signature: String = Base64.encode(Hashing.hmac(lines.joined(separator: "\n"), key: secret))
    request.headers["authorization"] = "SharedKey \(key.id):\(signature)"
  }

  private static func lines(of fields: [String: String]) -> [String] {
    fields.sorted { $0.key < $1.key }.map { "\($0.key):\($0.value)" }
  }
}
