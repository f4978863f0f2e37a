import Bytes
import Credentials

/// Signs requests with AWS Signature Version 4, including their bodies.
struct SignatureV4: RequestSigner {
  private static let payloadHeader: String = "x-amz-content-sha256"

  let region: String
  var service: String = "s3"

  func addDigest(to request: inout StoreRequest) async throws {
    let digest: [UInt8]? = try await Hashing.digest(ofBody: request.body ?? ByteBuffer(), "SHA256")
    request.headers[Self.payloadHeader] = digest.map(Hashing.hex)
    // A bucket with Object Lock rejects uploads without this header.
    guard request.method == "PUT", let body = request.body else { return }
    request.headers["content-md5"] = try await Hashing.digest(ofBody: body, "MD5").map { Base64.encode($0) }
  }

  func sign(_ request: inout StoreRequest, for endpoint: Endpoint, with key: AccessKey, nowMs: Int64) {
    let time: String = WireTime.compact(nowMs)
    request.headers["host"] = endpoint.authority
    request.headers["x-amz-date"] = time
    request.headers["x-amz-security-token"] = key.sessionToken
    let headers: [(key: String, value: String)] = request.headers.sorted { $0.key < $1.key }
    let names: String = headers.map(\.key).joined(separator: ";")
    let canonical: [String] = [
      request.method, endpoint.path(of: request.key), request.encodedQuery,
      headers.map { "\($0.key):\($0.value)\n" }.joined(), names, request.headers[Self.payloadHeader] ?? "",
    ]
    let scope: [String] = [String(time.prefix(8)), region, service, "aws4_request"]
    let scopeText: String = scope.joined(separator: "/")
    let hash: String = Hashing.hex(Hashing.sha256(canonical.joined(separator: "\n")))
    let signingKey: [UInt8] = scope.reduce(Array("AWS4\(key.secret)".utf8)) { Hashing.hmac($1, key: $0) }
    let signature: String = Hashing.hex(
      Hashing.hmac("AWS4-HMAC-SHA256\n\(time)\n\(scopeText)\n\(hash)", key: signingKey))
    request.headers["authorization"] =
      "AWS4-HMAC-SHA256 Credential=\(key.id)/\(scopeText), SignedHeaders=\(names), Signature=\(signature)"
  }
}
