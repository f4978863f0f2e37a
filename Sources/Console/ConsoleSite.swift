import Bytes
import Catalog
import HTTP

/// Serves the web console in front of an admin API. Its files hold no data, so they need no authentication.
package struct ConsoleSite: Sendable {
  private static let pageHeaders: [(String, String)] = [
    (
      "Content-Security-Policy",
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
        + "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"
    ),
    ("X-Content-Type-Options", "nosniff"), ("Referrer-Policy", "no-referrer"), ("Cache-Control", "no-cache"),
  ]
  private static let apiHeaders: [(String, String)] = [
    ("X-Content-Type-Options", "nosniff"), ("Cache-Control", "no-store"),
  ]

  private let disabledBy: String?

  /// - Parameter disabledBy: the setting that turns the console off, for the error message; nil if the console is on.
  package init(disabledBy: String? = nil) { self.disabledBy = disabledBy }

  /// The console's address on an admin port.
  package static func url(at adminURL: String) -> String { adminURL + "/console/" }

  /// Answers a request for the console's files, and passes any other request to `api`.
  package func respond(to head: HTTPRequestHead, api: () async -> HTTPResponse) async -> HTTPResponse {
    let path: [String] = Self.components(of: head.target)
    let isPage: Bool = path.first == "console"
    guard isPage || path.starts(with: ["meridian", "v1", "console"]) else { return await api() }
    var response: HTTPResponse
    if let disabledBy {
      response = Self.failure(404, "The console is disabled by \(disabledBy)")
    } else {
      response = isPage ? Self.page(path.dropFirst(), head) : await api()
    }
    for (name, value) in isPage ? Self.pageHeaders : Self.apiHeaders { response.headers[name] = value }
    return response
  }

  /// Splits and decodes the start of a path as the admin server does, so that every spelling of a route is recognized.
  private static func components(of target: String) -> [String] {
    let slash: UInt8 = UInt8(ascii: "/")
    let path: Substring.UTF8View = target.utf8.prefix { $0 != UInt8(ascii: "?") }.drop { $0 == slash }
    return path.split(separator: slash, maxSplits: 3, omittingEmptySubsequences: false).map {
      PercentCoding.decode(Substring($0)) ?? String(Substring($0))
    }
  }

  private static func page(_ path: ArraySlice<String>, _ head: HTTPRequestHead) -> HTTPResponse {
    guard head.method == "GET" || head.method == "HEAD" else {
      var response: HTTPResponse = failure(405, "Method \(head.method) is not allowed: expected GET, HEAD")
      response.headers.append("Allow", "GET, HEAD")
      return response
    }
    // The location is relative, because a reverse proxy may have removed a prefix from the path.
    guard !path.isEmpty else { return HTTPResponse(status: 302, headers: HTTPHeaders([("Location", "console/")])) }
    let name: String = path.joined(separator: "/")
    return ConsoleAsset.all[name.isEmpty ? "index.html" : name]?.response(for: head.headers)
      ?? failure(404, "The console has no file \"\(name)\"")
  }

  private static func failure(_ status: Int, _ reason: String) -> HTTPResponse {
    HTTPResponse(
      status: status, headers: HTTPHeaders([("Content-Type", "application/json")]),
      body: .bytes(ByteBuffer(bytes: AdminErrorBody.encoded(status: status, reason: reason))))
  }
}
