import Bytes
import Foundation
import HTTP
import TestSupport
import Testing

@testable import Console

@Suite(.oneCore) struct ConsoleSiteTests {
  /// The API behind the site answers 204.
  private func ask(_ target: String, method: String = "GET", disabledBy: String? = nil) async -> HTTPResponse {
    await ConsoleSite(disabledBy: disabledBy).respond(to: HTTPRequestHead(method: method, target: target)) {
      HTTPResponse(status: 204)
    }
  }

  @Test func embedsEveryFileWithAKnownType() async throws {
    let directory = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../Sources/Console/Assets")
    let files = try FileManager.default.contentsOfDirectory(
      at: directory, includingPropertiesForKeys: nil, options: .skipsHiddenFiles)
    #expect(Set(files.map(\.lastPathComponent)) == Set(ConsoleAsset.all.keys))
    for file in files {
      let response = await ask("/console/" + file.lastPathComponent)
      let body: [UInt8]? = if case .bytes(let bytes) = response.body { Array(bytes.readableBytesView) } else { nil }
      #expect(body == Array(try Data(contentsOf: file)))
      #expect(response.headers["Content-Type"] == ConsoleAsset.contentTypes[Substring(file.pathExtension)])
    }
  }

  @Test(arguments: [
    ("/console", 302), ("/console?a=/b", 302), ("/console/", 200), ("/console/index.html?v=1", 200),
    ("/console/index.html/", 404), ("/console//", 404), ("/console/../ConsoleSite.swift", 404), ("/console/%zz", 404),
    ("/consoles", 204), ("/", 204), ("", 204), ("/admin/v2/tenants/console", 204),
  ])
  func routes(target: String, status: Int) async {
    let response = await ask(target)
    #expect(response.status == status)
    #expect((response.headers["Content-Security-Policy"] == nil) == (status == 204))
    #expect(await ask(target, method: "POST").status == (status == 204 ? 204 : 405))
    #expect(await ask(target, disabledBy: "a test").status == (status == 204 ? 204 : 404))
  }

  @Test func revalidatesByContent() throws {
    let (old, new) = (ConsoleAsset(name: "a.js", content: [1, 2]), ConsoleAsset(name: "a.js", content: [2, 1]))
    let tag = try #require(old.response(for: HTTPHeaders()).headers["ETag"])
    for value in [tag, String(tag.dropFirst(2)), "\"other\", \(tag)"] {
      #expect(old.response(for: HTTPHeaders([("If-None-Match", value)])).status == 304)
      #expect(new.response(for: HTTPHeaders([("If-None-Match", value)])).status == 200)
    }
  }

  @Test func recognizesEverySpellingOfTheAPI() async {
    for seed in 0..<UInt64(200) {
      let bits = seed &* 0x9e37_79b9_7f4a_7c15
      var target = String(repeating: "/", count: Int(seed % 3))
      for (index, byte) in "/meridian/v1/console/brokers".utf8.enumerated() {
        let isEncoded = byte != UInt8(ascii: "/") && (bits >> (index + 30)) & 1 == 1
        target += isEncoded ? "%" + String(byte, radix: 16) : String(UnicodeScalar(byte))
      }
      #expect(await ask(target).headers["Cache-Control"] == "no-store", "\(target)")
      #expect(await ask(target, disabledBy: "a test").status == 404, "\(target)")
    }
  }
}
