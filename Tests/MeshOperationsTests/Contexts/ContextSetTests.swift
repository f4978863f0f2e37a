import Inputs
import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct ContextSetTests {
  @Test func theFirstContextIsCurrentUntilItIsRemoved() throws {
    var set = ContextSet()
    for name in ["us", "eu"] { try set.add(StoredContext(name: name, adminUrl: "http://\(name):80")) }
    #expect(set.current == "us")
    #expect(try set.add(StoredContext(name: "eu", adminUrl: "http://new:80"))?.adminUrl == "http://eu:80")
    try set.remove("us")
    #expect(set.current == nil && set.contexts.map(\.adminUrl) == ["http://new:80"])
    #expect(try ContextSet(parsing: set.text()) == set)
  }

  @Test(arguments: [
    (#"{"contexts": [{"name": "us", "adminUrl": "http://a", "tokenfile": "/t"}]}"#, "unknown key `tokenfile`"),
    (#"{"contexts": [{"name": "us", "adminUrl": "http://a", "tokenFile": "t"}]}"#, "absolute paths"),
    (#"{"contexts": [{"name": "us", "adminUrl": "http://a", "tlsKey": "/k"}]}"#, "set together"),
    (#"{"contexts": [{"name": "us", "adminUrl": "pulsar://a"}]}"#, "context us, adminUrl"),
    (#"{"contexts": [{"name": "a,b", "adminUrl": "http://a"}]}"#, "invalid context name"),
    (#"{"contexts": [{"name": "a", "adminUrl": "http://a"}, {"name": "a", "adminUrl": "http://b"}]}"#, "twice"),
    (#"{"current": "us"}"#, "does not exist"), (#"{"version": 2, "more": 1}"#, "version 2"),
  ])
  func invalidFilesAreRefusedWithTheReason(text: String, reason: String) {
    #expect { try ContextSet(parsing: text) } throws: { "\($0)".contains(reason) }
  }

  @Test func aMutatedFileIsRefusedOrSurvivesARoundTrip() throws {
    var set = ContextSet()
    var context = StoredContext(name: "us", adminUrl: "https://a:1,b:2")
    context.tokenFile = "/a \"b\"/ü"
    try set.add(context)
    let original = Array(try set.text().utf8)
    var seed: UInt64 = 30
    var accepted = 0
    for _ in 0..<500 {
      seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      var bytes = original
      bytes[Int(seed >> 33) % bytes.count] = UInt8(truncatingIfNeeded: seed >> 24) & 0x7F
      guard let parsed = try? ContextSet(parsing: String(decoding: bytes, as: UTF8.self)) else { continue }
      accepted += 1
      #expect(try ContextSet(parsing: parsed.text()) == parsed)
    }
    #expect((1..<500).contains(accepted))
  }
}
