import Bytes
import EventLoops
import Glibc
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

  @Test func usesAContainerRoleAfterTheDefaultFile() async throws {
    let directory = try TemporaryDirectory()
    defer { directory.remove() }
    try PrivateFile.write("pod-token\n", to: directory.file("token"), mode: 0o600)
    let issued = #"{"AccessKeyId":"I","SecretAccessKey":"s","Token":"t","Expiration":"2999-01-01T00:00:00Z"}"#
    try await MockService.with([reply(200, issued), reply(204), reply(204)]) { mock in
      let variables = [
        "AWS_CONTAINER_CREDENTIALS_FULL_URI": mock.url + "/v1/credentials/?id=a%2Fb", "HOME": directory.path,
        "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": directory.file("token"), "AWS_CONTAINER_AUTHORIZATION_TOKEN": "old",
      ]
      try await mock.s3(environment: variables) { $0.credentials = .environment }.delete("k")
      #expect(mock.requests[0].line == "GET /v1/credentials/?id=a%2Fb")
      #expect(mock.requests[0].head.headers["Authorization"] == "pod-token")
      #expect(mock.requests[1].head.headers["x-amz-security-token"] == "t")

      #expect(mkdir(directory.file(".aws"), 0o700) == 0)
      let text = "[default]\naws_access_key_id=HOME\naws_secret_access_key=s"
      try PrivateFile.write(text, to: directory.file(".aws/credentials"), mode: 0o600)
      try await mock.s3(environment: variables) { $0.credentials = .environment }.delete("k")
      #expect(mock.requests.last?.head.headers["Authorization"]?.contains("Credential=HOME/") == true)

      let google = try mock.s3(environment: variables) {
        $0.location = .googleCloudStorage(bucket: "b", region: nil, endpoint: mock.url)
        $0.credentials = .environment
      }
      #expect(await storeError { try await google.delete("k") }?.kind == .denied)
    }
  }

  /// These addresses are only parsed.
  @Test func locatesTheContainerService() throws {
    func url(_ kind: String, _ value: String) throws -> String? {
      try ContainerService(environment: ["AWS_CONTAINER_CREDENTIALS_\(kind)_URI": value]).map {
        "\($0.endpoint)\($0.target)"
      }
    }
    #expect(try ContainerService(environment: [:]) == nil)
    #expect(try url("RELATIVE", "/v2/credentials/id") == "http://169.254.170.2/v2/credentials/id")
    for valid in ["http://169.254.170.23/v1/credentials", "http://[fd00:ec2::23]/v1", "https://agent.invalid/?a=b"] {
      #expect(try url("FULL", valid) == valid)
    }
    #expect(throws: ObjectStoreError.self) { try url("FULL", "http://agent.invalid/v1") }
    #expect(throws: ObjectStoreError.self) { try url("RELATIVE", ".invalid/v2") }
  }

  @Test func assumesARoleWithAKey() async throws {
    let issued = """
      <AssumeRoleResponse><AssumeRoleResult><Credentials>
      <AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>session</SessionToken>
      <Expiration>2999-01-01T00:00:00Z</Expiration>
      </Credentials></AssumeRoleResult></AssumeRoleResponse>
      """
    try await MockService.with([reply(200, issued), reply(204)]) { mock in
      try await mock.s3(environment: ["AWS_ENDPOINT_URL_STS": mock.url]) { $0.role = "arn:r" }.delete("k")
      #expect(mock.requests[0].body == "Action=AssumeRole&RoleArn=arn%3Ar&RoleSessionName=meridian&Version=2011-06-15")
      let signatures = mock.requests.map { $0.head.headers["Authorization"] ?? "" }
      #expect(signatures[0].contains("Credential=ID/") && signatures[0].contains("/us-east-1/sts/aws4_request"))
      #expect(signatures[1].contains("Credential=ROLE/"))
    }
  }

  /// These addresses are only compared.
  @Test func aTenantsRegionCannotRedirectTheToken() throws {
    func host(_ bucket: String, role: String = "aws", broker: String? = nil, _ variables: [String: String] = [:]) throws
      -> String
    {
      try TokenService(
        role: "arn:\(role):iam::1:role/r", url: nil, brokerRegion: broker, bucketRegion: bucket, environment: variables
      ).endpoint.host
    }
    for region in ["s3", "s3-us-west-2", "s3-website-us-east-1", "cn-north-1", "us-iso-east-1"] {
      #expect(try host(region) == "sts.us-east-1.amazonaws.com")
    }
    #expect(try host("us-west-2", broker: "eu-west-1") == "sts.eu-west-1.amazonaws.com")
    #expect(try host("us-west-2", ["AWS_REGION": "eu-west-2"]) == "sts.eu-west-2.amazonaws.com")
    #expect(try host("cn-northwest-1", role: "aws-cn") == "sts.cn-northwest-1.amazonaws.com.cn")
    #expect(try host("us-east-1", role: "aws-eusc") == "sts.eusc-de-east-1.amazonaws.eu")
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
