import AdminAPI
import Catalog
import EventLoops
import HTTP

/// What a handler answers.
struct AdminResponse: Sendable {
  var status: Int
  var contentType: String?
  var headers: [(String, String)] = []
  var body: [UInt8] = []
  /// What the audit log says beside the path. Bodies are not logged as they are: they may have secrets.
  var audited: String?
  /// If set, it is sent in place of `body`.
  var bodyStream: HTTPResponse.Body?

  /// A change that has nothing to say.
  static let noContent = AdminResponse(status: 204)

  /// 200 with JSON.
  static func json(_ value: some Encodable, status: Int = 200) throws -> AdminResponse {
    AdminResponse(status: status, contentType: "application/json", body: try PolicyJSON.encode(value))
  }

  /// 200 with a JSON array of names. It is encoded in pieces, because a million names would block the loop for seconds.
  static func topics(_ names: [TopicName], where isShown: (TopicName) -> Bool) async throws -> AdminResponse {
    var body: [UInt8] = [UInt8(ascii: "[")]
    for start in stride(from: 0, to: names.count, by: 5000) {
      if start > 0 { try await pause(for: .milliseconds(1)) }
      let piece: [TopicName] = names[start...].prefix(5000).filter(isShown)
      if body.count > 1, !piece.isEmpty { body.append(UInt8(ascii: ",")) }
      body += try PolicyJSON.encode(piece.map(\.description)).dropFirst().dropLast()
    }
    body.append(UInt8(ascii: "]"))
    return AdminResponse(status: 200, contentType: "application/json", body: body)
  }

  /// 200 with JSON, or 204 when there is no value: what Pulsar answers for a policy that is not set.
  static func optional(_ value: (some Encodable)?) throws -> AdminResponse {
    guard let value else { return .noContent }
    return try json(value)
  }

  /// 200 with plain text.
  static func text(_ text: String, contentType: String = "text/plain; charset=utf-8") -> AdminResponse {
    AdminResponse(status: 200, contentType: contentType, body: Array(text.utf8))
  }

  /// An error with the general code of its status.
  static func failure(_ status: Int, _ reason: String) -> AdminResponse {
    AdminResponse(
      status: status, contentType: "application/json", body: AdminErrorBody.encoded(status: status, reason: reason))
  }

  /// An error with a specific code.
  static func failure(code: AdminErrorCode, _ reason: String) -> AdminResponse {
    AdminResponse(
      status: code.status, contentType: "application/json",
      body: AdminErrorBody.encoded(status: code.status, reason: reason, code: code))
  }
}
