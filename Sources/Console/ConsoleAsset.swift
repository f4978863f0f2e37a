import Bytes
import Compression
import FoundationEssentials
import HTTP

/// A file of the console, ready to be sent.
struct ConsoleAsset: Sendable {
  /// The files of the `Assets` directory, by name. They are decoded at the first request for one.
  static let all: [String: ConsoleAsset] = embedded()

  static let contentTypes: [Substring: String] = [
    "html": "text/html; charset=utf-8", "css": "text/css; charset=utf-8", "js": "text/javascript; charset=utf-8",
    "json": "application/json", "svg": "image/svg+xml", "png": "image/png",
  ]

  private let contentType: String
  private let plain: ByteBuffer
  private let gzipped: ByteBuffer?
  /// It depends on the content alone, so that all brokers behind one address agree on it.
  private let tag: String

  init(name: String, content: [UInt8]) {
    contentType = Self.contentTypes[name.split(separator: ".").last ?? ""] ?? "application/octet-stream"
    plain = ByteBuffer(bytes: content)
    gzipped = (try? Gzip.compress(content)).flatMap { $0.count < content.count ? ByteBuffer(bytes: $0) : nil }
    let fnv1a: UInt64 = content.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
    tag = "\"\(String(fnv1a, radix: 16))\""
  }

  func response(for request: HTTPHeaders) -> HTTPResponse {
    // The tag is weak because both encodings share it.
    var headers: HTTPHeaders = HTTPHeaders([("ETag", "W/" + tag), ("Vary", "Accept-Encoding")])
    if request.tokens("If-None-Match").contains(where: { $0 == "*" || $0.hasSuffix(tag) }) {
      return HTTPResponse(status: 304, headers: headers)
    }
    headers.append("Content-Type", contentType)
    guard let gzipped, request.acceptsGzip else {
      return HTTPResponse(status: 200, headers: headers, body: .bytes(plain))
    }
    headers.append("Content-Encoding", "gzip")
    return HTTPResponse(status: 200, headers: headers, body: .bytes(gzipped))
  }

  private static func embedded() -> [String: ConsoleAsset] {
    var assets: [String: ConsoleAsset] = [:]
    for (name, base64) in embeddedAssets() {
      assets[name] = Data(base64Encoded: base64).map { ConsoleAsset(name: name, content: Array($0)) }
    }
    return assets
  }
}
