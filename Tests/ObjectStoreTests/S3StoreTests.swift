import Bytes
import EventLoops
import HTTP
import TestSupport
import Testing
import Transport

@testable import ObjectStore

@Suite(.oneCore) struct S3StoreTests {
  let upload: MultipartUpload = MultipartUpload(key: "k", id: "u")
  let data: ByteBuffer = ByteBuffer(string: "data")

  /// The example of a range read in Amazon's documentation of Signature Version 4.
  @Test func signsLikeAmazon() async throws {
    let bucket: S3Bucket = try S3Bucket(
      "examplebucket", region: nil, endpoint: "s3.amazonaws.com", addressing: .automatic)
    let key: AccessKey = try #require(
      AccessKey(id: "AKIAIOSFODNN7EXAMPLE", secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"))
    var request: StoreRequest = StoreRequest(method: "GET", key: "test.txt", headers: ["range": "bytes=0-9"])
    let signer: SignatureV4 = SignatureV4(region: bucket.region)
    try await signer.addDigest(to: &request)
    signer.sign(&request, for: bucket.endpoint, with: key, nowMs: 1_369_353_600_000)
    #expect(
      request.headers["authorization"]?.suffix(64) == "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"
    )
  }

  @Test func addressesBuckets() throws {
    func url(_ name: String, _ endpoint: String?, _ style: ObjectStoreConfiguration.Addressing = .automatic) throws
      -> String
    {
      let bucket: S3Bucket = try S3Bucket(name, region: nil, endpoint: endpoint, addressing: style)
      return "\(bucket.endpoint) \(bucket.region)"
    }
    #expect(try url("b", nil) == "https://b.s3.us-east-1.amazonaws.com us-east-1")
    #expect(try url("a.b", "s3.eu-west-1.amazonaws.com") == "https://s3.eu-west-1.amazonaws.com/a.b eu-west-1")
    #expect(try url("b", "http://store:9000/") == "http://store:9000/b us-east-1")
    #expect(try url("b", "http://store:9000", .virtualHost) == "http://b.store:9000 us-east-1")
    #expect(throws: ObjectStoreError.self) { try url("b", "http://127.0.0.1", .virtualHost) }
    #expect(throws: ObjectStoreError.self) { try url("a/b", nil) }
    #expect(throws: ObjectStoreError.self) { try url("b", "http://user:password@store") }
  }

  @Test(arguments: [
    ("eusc-de-east-1", "amazonaws.eu"), ("cn-north-1", "amazonaws.com.cn"), ("us-gov-west-1", "amazonaws.com"),
    ("us-iso-east-1", "c2s.ic.gov"), ("us-isob-east-1", "sc2s.sgov.gov"), ("eu-isoe-west-1", "cloud.adc-e.uk"),
    ("us-isof-south-1", "csp.hci.ic.gov"), ("ap-southeast-7", "amazonaws.com"),
  ])
  func addressesEachPartition(region: String, domain: String) throws {
    let bucket = try S3Bucket("b", region: region, endpoint: nil, addressing: .automatic)
    #expect(bucket.endpoint.host == "b.s3.\(region).\(domain)")
    #expect(try S3Bucket("b", region: nil, endpoint: "s3.\(region).\(domain)", addressing: .automatic) == bucket)
    #expect(throws: ObjectStoreError.self) {
      try S3Bucket("b", region: "s3-\(region)", endpoint: nil, addressing: .path)
    }
  }

  @Test func uploadsHaveTheChecksumThatObjectLockRequires() async throws {
    try await MockService.with([reply(200), reply(200, "", ("ETag", "t"))]) { mock in
      try await mock.s3().put("k", data)
      _ = try await mock.s3().uploadPart(1, of: upload, data)
      #expect(mock.requests.allSatisfy { $0.head.headers["Content-MD5"] == "jXd/OF09/siBXSD3SWAm3A==" })
    }
  }

  @Test(arguments: [(403, "InvalidObjectState"), (409, "BlobArchived")])
  func anArchivedObjectIsNotATemporaryFailure(status: Int, code: String) async throws {
    try await MockService.with([failure(status, code)]) { mock in
      let error = await storeError { try await mock.s3().read("k", range: 0..<1) }
      #expect(error?.kind == .invalid && error?.message.contains("restore it") == true)
    }
  }

  @Test func retriesOnOneConnection() async throws {
    let partial: HTTPResponse = reply(206, "23", ("Content-Range", "bytes 2-3/4"))
    let misplaced: HTTPResponse = reply(206, "01", ("Content-Range", "bytes 0-1/4"))
    try await MockService.with([failure(503, "SlowDown"), misplaced, partial, reply(200, "0123"), reply(416)]) { mock in
      let store: any ObjectStore = try mock.s3()
      #expect(try await String(buffer: store.read("a b/c", range: 2..<9)) == "23")
      #expect(try await String(buffer: store.read("a b/c", range: 1..<3)) == "12")
      #expect(try await store.size(of: "a b/c") == 0)
      #expect(Set(mock.requests.map(\.line)) == ["GET /b/a%20b/c"])
      #expect(Set(mock.requests.map(\.port)).count == 1)
    }
  }

  @Test func status200DoesNotConfirmACompletion() async throws {
    let done: HTTPResponse = reply(200, " \n<CompleteMultipartUploadResult/>")
    try await MockService.with([failure(200, "InternalError"), reply(200, " "), done, failure(200, "InvalidPart")]) {
      let store: any ObjectStore = try $0.s3()
      let parts: [UploadedPart] = [UploadedPart(number: 1, size: 4, tag: "t")]
      try await store.complete(upload, parts: parts)
      #expect(await storeError { try await store.complete(upload, parts: parts) }?.kind == .invalid)
      let tooSmall: [UploadedPart] = parts + [UploadedPart(number: 2, size: 4, tag: "t")]
      #expect(await storeError { try await store.complete(upload, parts: tooSmall) }?.kind == .invalid)
      #expect(await storeError { try await store.uploadPart(10_001, of: upload, data) }?.kind == .invalid)
    }
  }

  @Test func distinguishesFailures() async throws {
    let responses: [HTTPResponse] = [
      failure(404, "NoSuchKey"), failure(404, "NoSuchBucket"), reply(404),
      failure(403, "SignatureDoesNotMatch", "very-secret"), reply(503), reply(503),
    ]
    try await MockService.with(responses) { mock in
      let store: any ObjectStore = try mock.s3 { $0.attempts = 2 }
      for kind: ObjectStoreError.Kind in [.notFound, .invalid, .invalid, .denied, .unavailable] {
        let error: ObjectStoreError = try #require(await storeError { try await store.size(of: "k") })
        #expect(error.kind == kind)
        #expect(error.message.contains("s3://b/k") && !error.message.contains("very-secret"))
      }
    }
  }

  @Test func followsPages() async throws {
    func page(_ root: String, _ content: String, more: Bool) -> HTTPResponse {
      reply(200, "<\(root)><IsTruncated>\(more)</IsTruncated>\(content)</\(root)>")
    }
    func part(_ number: Int) -> String {
      "<Part><PartNumber>\(number)</PartNumber><Size>4</Size><ETag>&quot;t&quot;</ETag></Part>"
    }
    let markers: String = "<NextKeyMarker>a&amp;b</NextKeyMarker><NextUploadIdMarker>u</NextUploadIdMarker>"
    let object: String = "<Contents><Key>k</Key><Size>4</Size><LastModified>1970-01-01T00:00:01.000Z</LastModified>"
    try await MockService.with([
      page("ListPartsResult", part(1) + "<NextPartNumberMarker>1</NextPartNumberMarker>", more: true),
      page("ListPartsResult", part(2), more: false),
      page("ListMultipartUploadsResult", markers, more: true), page("ListMultipartUploadsResult", "", more: false),
      page("ListBucketResult", "<NextContinuationToken>a+/=</NextContinuationToken>", more: true),
      page("ListBucketResult", object + "</Contents>", more: false),
    ]) { mock in
      let store: any ObjectStore = try mock.s3()
      #expect(try await store.listParts(of: upload) == [1, 2].map { UploadedPart(number: $0, size: 4, tag: "\"t\"") })
      let uploads: String? = try await store.listUploads(prefix: "p", page: nil).next
      #expect(try await store.listUploads(prefix: "p", page: uploads).next == nil)
      let objects: String? = try await store.list(prefix: "k", page: nil).next
      #expect(try await store.list(prefix: "k", page: objects).items == [.init(key: "k", size: 4, modifiedMs: 1000)])
      #expect(
        [1, 3, 5].map { mock.requests[$0].head.target } == [
          "/b/k?part-number-marker=1&uploadId=u", "/b?key-marker=a%26b&prefix=p&upload-id-marker=u&uploads=",
          "/b?continuation-token=a%2B%2F%3D&list-type=2&prefix=k",
        ])
    }
  }

  @Test func timesOutAndCancels() async throws {
    try await MockService.with([MockService.silence, MockService.silence]) { mock in
      let impatient: any ObjectStore = try mock.s3 { ($0.requestTimeout, $0.attempts) = (.seconds(2), 1) }
      #expect(await storeError { try await impatient.put("k", data) }?.message.contains("did not respond") == true)
      let store: any ObjectStore = try mock.s3()
      let request: Task<Void, any Error> = Task { try await store.put("k", data) }
      await eventually { mock.requests.count == 2 }
      request.cancel()
      await #expect(throws: CancellationError.self) { try await request.value }
    }
  }

  @Test func verifiesCertificates() async throws {
    let directory: TemporaryDirectory = try TemporaryDirectory()
    defer { directory.remove() }
    let authority: CertificateAuthority = try CertificateAuthority()
    try authority.writeCertificate(directory: directory.path)
    let files: (certificateFile: String, privateKeyFile: String) = try authority.issueFiles(
      name: "store", directory: directory.path, commonName: "store", ipAddresses: ["127.0.0.1"])
    let tls: TLSContext = try TLSContext(
      TLSConfiguration(certificateChainFile: files.certificateFile, privateKeyFile: files.privateKeyFile), role: .server
    )
    let large: String = String(repeating: "0123456789", count: 300_000)
    try await MockService.with([reply(200), reply(200, large)], tls: tls) { mock in
      #expect(await storeError { try await mock.s3 { $0.attempts = 1 }.put("k", data) } != nil)
      let store: any ObjectStore = try mock.s3 { $0.trustedCertificatesPath = directory.file("ca.crt") }
      try await store.put("k", ByteBuffer(string: large))
      let read: String = try await String(buffer: store.read("k", range: 0..<3_000_000))
      let isIntact: Bool = read == large && mock.requests[0].body == large
      #expect(isIntact)
    }
  }
}
