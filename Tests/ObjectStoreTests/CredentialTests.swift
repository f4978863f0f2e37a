import Bytes
import EventLoops
import HTTP
import TestSupport
import Testing
import Transport

@testable import ObjectStore

@Suite(.oneCore) struct CredentialTests {
  @Test func reloadsARejectedFile() async throws {
    let directory: TemporaryDirectory = try TemporaryDirectory()
    defer { directory.remove() }
    let path: String = directory.file("credentials")
    try await MockService.with([reply(204), failure(403, "InvalidAccessKeyId"), reply(204)]) { mock in
      let store: any ObjectStore = try mock.s3 { $0.credentials = .file(path: path, profile: "p") }
      #expect(await storeError { try await store.delete("k") }?.kind == .denied)
      for id in ["OLD", "NEW"] {
        let text: String = "[p]\r\naws_access_key_id = \(id)\naws_secret_access_key=s\n[default]\naws_access_key_id=X"
        try PrivateFile.write(text, to: path, mode: 0o600)
        try await store.delete("k")
        #expect(mock.requests.last?.head.headers["Authorization"]?.contains("Credential=\(id)/") == true)
      }
    }
  }

  @Test(arguments: [
    "key = a#b;c:=", "key: a#b;c:=", "export KEY=\"a#b;c:=\"", "key='a#b;c:=' # new", "key=a#b;c:=\t; new",
  ])
  func readsTheUsualFormsOfAValue(line: String) {
    #expect(CredentialsFile.values(in: line, profile: "default") == ["key": "a#b;c:="])
  }

  @Test func anEmptyEnvironmentSendsNoRequest() async throws {
    try await MockService.with([]) { mock in
      let store: any ObjectStore = try mock.s3 { $0.credentials = .environment }
      let error: ObjectStoreError? = await storeError { try await store.delete("k") }
      #expect(error?.kind == .denied && error?.message.contains("AWS_ACCESS_KEY_ID") == true)
    }
  }

  @Test func exchangesAWebIdentityOnce() async throws {
    let directory: TemporaryDirectory = try TemporaryDirectory()
    defer { directory.remove() }
    try PrivateFile.write("a.b.c\n", to: directory.file("token"), mode: 0o600)
    let issued: String = """
      <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
      <AccessKeyId>ID</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>session</SessionToken>
      <Expiration>2999-01-01T00:00:00Z</Expiration>
      </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
      """
    try await MockService.with([reply(200, issued), reply(204), reply(204)]) { mock in
      let store: any ObjectStore = try mock.s3(environment: [
        "AWS_WEB_IDENTITY_TOKEN_FILE": directory.file("token"), "AWS_ROLE_ARN": "arn:r",
        "AWS_ENDPOINT_URL_STS": mock.url,
      ]) { $0.credentials = .environment }
      for _ in 1...2 { try await store.delete("k") }
      #expect(mock.requests[0].line == "POST /" && mock.requests[0].body.hasSuffix("&WebIdentityToken=a.b.c"))
      #expect(mock.requests.last?.head.headers["x-amz-security-token"] == "session")
    }
  }

  @Test func usesAConfiguredInstanceRole() async throws {
    let issued: String = #"{"AccessKeyId":"I","SecretAccessKey":"s","Token":"t","Expiration":"2999-01-01T00:00:00Z"}"#
    try await MockService.with([reply(200, "session"), reply(200, "role\n"), reply(200, issued), reply(204)]) { mock in
      try await mock.s3 { $0.credentials = .instance(endpoint: mock.url) }.delete("k")
      let roles: String = "GET /latest/meta-data/iam/security-credentials/"
      #expect(mock.requests.map(\.line) == ["PUT /latest/api/token", roles, roles + "role", "DELETE /b/k"])
      #expect(mock.requests[2].head.headers["x-aws-ec2-metadata-token"] == "session")
      #expect(mock.requests[3].head.headers["x-amz-security-token"] == "t")
    }
  }

  @Test func renewsBeforeExpiry() async throws {
    let clock: NIOLockedValueBox<Int64> = NIOLockedValueBox(0)
    let cache: CredentialCache = CredentialCache(
      group: MultiThreadedEventLoopGroup.singleton, nowMs: { clock.withLockedValue { $0 } },
      load: {
        let now: Int64 = clock.withLockedValue { $0 }
        return try #require(AccessKey(id: "\(now)", secret: "s", expiresAtMs: now + 3_600_000))
      })
    #expect(try await cache.current().id == "0")
    clock.withLockedValue { $0 = 3_400_000 }
    #expect(try await cache.current().id == "0")
    await eventually { try await cache.current().id == "3400000" }
    clock.withLockedValue { $0 = 9_000_000 }
    #expect(try await cache.current().id == "9000000")
  }
}
