import Bytes
import Credentials
import EventLoops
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
    let action: String = "AssumeRoleWithWebIdentity"
    let request: StoreRequest = Self.form(
      action, ["RoleArn": role, "RoleSessionName": sessionName, "WebIdentityToken": token])
    return try Self.key(from: action, in: await send(request, secret: token))
  }

  /// Calls `AssumeRole`, signed with a key that may assume the role.
  func assume(role: String, with key: AccessKey, region: String, sessionName: String) async throws -> AccessKey {
    defer { service.closeIdle() }
    var request: StoreRequest = Self.form("AssumeRole", ["RoleArn": role, "RoleSessionName": sessionName])
    let signer: SignatureV4 = SignatureV4(region: region, service: "sts")
    try await signer.addDigest(to: &request)
    signer.sign(&request, for: service.endpoint, with: key, nowMs: WallClock.nowMs())
    return try Self.key(from: "AssumeRole", in: await send(request, secret: key.sessionToken ?? ""))
  }

  func containerRole(from container: ContainerService) async throws -> AccessKey {
    defer { service.closeIdle() }
    let token: String? = try await container.authorization()
    var request: StoreRequest = StoreRequest(method: "GET", target: container.target)
    request.headers["authorization"] = token
    return try Self.key(inJSON: await send(request, secret: token ?? ""))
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
    return try Self.key(inJSON: await send(request, secret: token))
  }

  private func send(_ request: StoreRequest, secret: String) async throws -> ByteBuffer {
    try await retries.run {
      let answer: HTTPAnswer = try await service.send(request)
      guard let error = ServiceFailure(answer)?.error(hiding: [secret]) else { return answer.body }
      throw ObjectStoreError(error.kind == .unavailable ? .unavailable : .denied, error.message)
    }
  }

  /// The parameters are sent in the body, because servers log URLs.
  private static func form(_ action: String, _ parameters: [String: String]) -> StoreRequest {
    var request: StoreRequest = StoreRequest(
      method: "POST", query: parameters, headers: ["content-type": "application/x-www-form-urlencoded"])
    (request.query["Action"], request.query["Version"]) = (action, "2011-06-15")
    (request.body, request.query) = (ByteBuffer(string: request.encodedQuery), [:])
    return request
  }

  private static func key(from action: String, in body: ByteBuffer) throws(ObjectStoreError) -> AccessKey {
    let root: XMLElement = try .document("\(action)Response", in: body)
    let fields: XMLElement? = root.child("\(action)Result")?.child("Credentials")
    return try key(tokenField: "SessionToken") { fields?[$0] }
  }

  private static func key(inJSON body: ByteBuffer) throws(ObjectStoreError) -> AccessKey {
    let fields: JSONFields? = JSONFields(json: [UInt8](buffer: body))
    return try key(tokenField: "Token") { fields?.text($0) }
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
