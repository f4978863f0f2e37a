import JSONCoding
import TestSupport
import Testing

@testable import Mesh

@Suite(.oneCore) struct DebugBundleTests {
  private static let leaks = [
    "https://user:HUSH@host/a", "pulsar://u:a/b@HUSH@host:1", "`http://user:HUSH…`", "https://h/c?sig=HUSH",
    "eyJhbGciOi.HUSH.HUSH", "Authorization: Bearer HUSHHUSH", "Basic HUSHHUSH=", "data:;base64,HUSH", "token:HUSH",
    "`u:HUSH@h:1`",
    "keyStorePassword=HUSH", #"{"client_secret": "a \" HUSH"}"#, #"x="{\"password\":\"HUSH\"}""#,
    "-----BEGIN PRIVATE KEY-----\nHUSH\n-----END PRIVATE KEY-----",
  ]
  private static let pieces = [
    "://", "@", "?", "\"", "\\", "eyJ", "token", ":", "=", " ", "é", "..", "/", "\0", "-", "A", "a",
  ]

  /// The same text for the same seed.
  private func noise(_ seed: UInt64) -> String {
    sequence(first: seed) { $0 &* 6_364_136_223_846_793_005 &+ 1 }.dropFirst().prefix(Int(seed % 40))
      .map { Self.pieces[Int($0 >> 33) % Self.pieces.count] }.joined()
  }

  @Test(arguments: leaks) func removesASecretFromAnyText(leak: String) {
    for seed in UInt64(0)..<100 {
      #expect(!Redactor().redact("\(noise(seed)) \(leak) \(noise(seed * 7))").contains("HUSH"), "seed \(seed)")
    }
  }

  @Test(arguments: leaks) func removesASecretFromFilesAndLabels(leak: String) {
    let lines = Redactor().redact(lines: Array("PRIVATE KEY-----\n\(leak)\n".utf8))
    #expect(!String(decoding: lines, as: UTF8.self).contains("HUSH"))
    var metrics = MetricsRedactor(Redactor())
    let series = metrics.redact(Array("m{a=\(leak.debugDescription)} 1\n".utf8))
    #expect(!String(decoding: series, as: UTF8.self).contains("HUSH"))
  }

  @Test(arguments: ["PRIVATE KEY-----", "-----BEGIN PRIVATE KEY-----", "token=", "token=\"", "secret:\\"])
  func aNameHidesNoOtherRecord(name: String) {
    let other = "m{subscription=\"other\"} 2\n"
    let series = "m{subscription=\(name.debugDescription),topic=\"t\"} 1\n"
    var metrics = MetricsRedactor(Redactor())
    let text = String(decoding: metrics.redact(Array((series + other + series).utf8)), as: UTF8.self)
    #expect(text.contains("\",topic=\"t\"} 1\n" + other) && text.hasSuffix("\",topic=\"t\"} 1\n"))
    let table = Redactor().redact(lines: Array("a \(name)\nb 2 OK\nc \(name)\n".utf8))
    #expect(String(decoding: table, as: UTF8.self).contains("\nb 2 OK\nc "))
  }

  @Test func aLabelIsHiddenByItsName() {
    var metrics = MetricsRedactor(Redactor())
    let text = metrics.redact(Array(#"m{api_token="HUSH",topic="token=",password="HUSH"} 1"#.utf8))
    #expect(String(decoding: text, as: UTF8.self) == #"m{api_token="***",topic="token=",password="***"} 1"# + "\n")
  }

  @Test func unprintableCharactersInLabelsAreEscaped() {
    var metrics = MetricsRedactor(Redactor())
    let text = metrics.redact(Array("# TYPE m gauge\nm{a=\"\u{1B}[2J\u{9B}é\\\"\"} 1\n".utf8))
    #expect(String(decoding: text, as: UTF8.self) == "# TYPE m gauge\n" + #"m{a="\\u{1B}[2J\\u{9B}é\""} 1"# + "\n")
  }

  @Test func keepsWhatIsNotSecret() throws {
    let text = #"invalid token: expired; m{topic="persistent://a/b/c@d?e",url="http://h:1/"} 1 metadata:a,b"#
    #expect(Redactor().redact(text) == text)
    let settings = JSONValue.object([
      "tokenSecretKey": .string("file:///k"), "tokenPublicKey": .string(""), "tlsKeyFilePath": .string("/k"),
      "tokenAuthClaim": .string("sub"), "superUserRoles": .string("a@b"),
      "topicCompactionRetainNullKey": .string("true"),
    ])
    #expect(Redactor().redact(settings) == settings)
  }

  @Test(arguments: [
    "tokenSecretKey", "tokenPublicKey", "basicAuthConf", "brokerClientAuthenticationParameters",
    "authenticationParameters", "brokerClientTlsKeyStorePassword", "brokerClientSslFactoryPluginParams",
    "brokerClientTlsFactoryConfig", "s3ManagedLedgerOffloadCredentialSecret", "metadataStoreUrl",
    "s3ManagedLedgerOffloadServiceEndpoint",
  ]) func removesAFieldAndItsQuotations(key: String) throws {
    let document = JSONValue.array([.object([key: .string("u:a HUSH b@h"), "reason": .string("bad u:a HUSH b@h")])])
    var redactor = Redactor()
    redactor.learn(from: document)
    let text = String(decoding: try JSON.encode(redactor.redact(document)), as: UTF8.self)
    #expect(!text.contains("HUSH") && text.contains("bad ***"))
  }

  @Test func memberNamesAreSafeAndDistinct() throws {
    let names = ["", ".", "..", "a", "A", "a+2", "-rf"] + (UInt64(0)..<300).map(noise)
    let paths = (TarArchive.Path.top / "regions").children(names)
    #expect(Set(paths.map { "\($0)".lowercased() }).count == names.count)
    var archive = TarArchive(directory: "meridian-debug-20260101T000000Z", modifiedAtMs: 0)
    for (path, name) in zip(paths, names) {
      let parts = "\(path)".split(separator: "/", omittingEmptySubsequences: false)
      #expect(parts.count == 2 && parts[1].utf8.first?.isWordByte == true)
      try archive.add([1], at: path / "brokers" / name / "metrics.txt")
    }
    #expect(archive.bytes.count == (names.count + 1) * 1024)
  }

  @Test func metricsOfTopicsAreDroppedFirst() {
    let all = Array((String(repeating: "a{topic=\"t\"} 1\n", count: 100) + "link 1\n").utf8)
    let excerpt = MetricsExcerpt(all, limit: 30)
    #expect(String(decoding: excerpt.text, as: UTF8.self) == "a{topic=\"t\"} 1\nlink 1\n" && excerpt.omittedLines == 99)
    #expect(MetricsExcerpt(all, limit: all.count).text == all)
  }
}
