import Bytes
import HTTP

/// A request before it is signed.
struct StoreRequest: Sendable {
  var method: String
  /// Nil addresses the bucket or container.
  var key: String?
  /// Not percent-encoded.
  var query: [String: String] = [:]
  /// With lowercase names.
  var headers: [String: String] = [:]
  var body: ByteBuffer?
  /// The bytes that the store sends or processes in response. They extend the timeout.
  var workSize: Int = 0
  var expected: ExpectedResponse = .confirmation
  /// An encoded path and query that replace `key` and `query`, for a request that is not signed.
  var target: String?

  /// In the order and encoding that SigV4 signs.
  var encodedQuery: String {
    let pairs: [(String, String)] = query.map { (PercentCoding.encode($0.key), PercentCoding.encode($0.value)) }
    return pairs.sorted { $0.0 < $1.0 }.map { "\($0.0)=\($0.1)" }.joined(separator: "&")
  }

  func head(for endpoint: Endpoint) -> HTTPRequestHead {
    var fields: HTTPHeaders = HTTPHeaders(headers.sorted { $0.key < $1.key }.map { ($0.key, $0.value) })
    fields["Host"] = endpoint.authority
    if body != nil || method == "PUT" || method == "POST" { fields["Content-Length"] = "\(body?.readableBytes ?? 0)" }
    let path: String = target ?? endpoint.path(of: key) + (query.isEmpty ? "" : "?" + encodedQuery)
    return HTTPRequestHead(method: method, target: path, headers: fields)
  }
}
