import Bytes
import Credentials
import HTTP
import Inputs
import JSONCoding

/// Requests temporary AWS credentials from a service.
struct TemporaryCredentials: Sendable {
  let service: ConnectionPool
  let retries: RetryPolicy

  /// Calls `AssumeRoleWithWebIdentity`. The token is read each time, because Kubernetes rotates it.
  func assume(role: String, tokenFile: String, sessionName: String) async throws -> AccessKey {
    defer { service.closeIdle() }
    let token: String = String(try await CredentialsFile.read(tokenFile).trimmed)
    var request: StoreRequest = StoreRequest(
      method: "POST",
      query: [
        "Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleArn": role, "RoleSessionName": sessionName,
        "WebIdentityToken": token,
      ], headers: ["content-type": "application/x-www-form-urlencoded"])
    // The token is sent in the body, because servers log URLs.
    (request.body, request.query) = (ByteBuffer(string: request.encodedQuery), [:])
    let root: XMLElement = try .document("AssumeRoleWithWebIdentityResponse", in: await send(request, secret: token))
    let fields: XMLElement? = root.child("AssumeRoleWithWebIdentityResult")?.child("Credentials")
    return try Self.key(tokenField: "SessionToken") { fields?[$0] }
  }

  /// Uses version 2 of the instance metadata service, which requires a session token.
  func instanceRole() async throws -> AccessKey {
    defer { service.closeIdle() }
    let session: StoreRequest = StoreRequest(
      method: "PUT", key: "latest/api/token", headers: ["x-aws-ec2-metadata-token-ttl-seconds": "300"])
    let token: String = String(String(buffer: try await send(session, secret: "")).trimmed)
    let roles: String = "latest/meta-data/iam/security-credentials/"
    var request: StoreRequest = StoreRequest(method: "GET", key: roles, headers: ["x-aws-ec2-metadata-token": token])
    let names: String = String(buffer: try await send(request, secret: token))
    guard let role = names.split(whereSeparator: \.isNewline).first else {
      throw ObjectStoreError(.denied, "the instance has no role")
    }
    request.key = roles + role
    let json: [UInt8] = [UInt8](buffer: try await send(request, secret: token))
    let fields: JSONFields? = JSONFields(json: json)
    return try Self.key(tokenField: "Token") { fields?.text($0) }
  }

  private func send(_ request: StoreRequest, secret: String) async throws -> ByteBuffer {
    try await retries.run {
      let answer: HTTPAnswer = try await service.send(request)
      guard let error = ServiceFailure(answer)?.error(hiding: [secret]) else { return answer.body }
      throw ObjectStoreError(error.kind == .unavailable ? .unavailable : .denied, error.message)
    }
  }

  private static func key(tokenField: String, _ field: (String) -> String?) throws(ObjectStoreError) -> AccessKey {
    guard let expiry = field("Expiration").flatMap(WireTime.read),
      let key = AccessKey(
        id: field("AccessKeyId"), secret: field("SecretAccessKey"), sessionToken: field(tokenField), expiresAtMs: expiry
      )
    else { throw .malformed("an access key with an expiration") }
    return key
  }
}
