import AdminAPI
import Catalog
import Inputs

/// Why a call of `AdminClient` failed, in one sentence.
public enum AdminClientError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The URL is not a valid admin URL.
  case badURL(String)
  /// The server could not be reached, or the connection broke.
  case unreachable(url: String, reason: String)
  /// The server did not answer in time.
  case timeout(url: String, after: Duration)
  /// The server refused. `reason` is its own message. `request` is the method and path, followed by the error code in
  /// brackets if the server sent one; use ``code`` to read it.
  case refused(status: Int, reason: String, request: String)
  /// The answer is not what was expected.
  case badAnswer(request: String, reason: String)
  /// The client's own credentials could not be loaded, so nothing was sent.
  case credentials(reason: String)

  /// The error for a response with a status of 400 or above.
  init(status: Int, body: [UInt8], request: String) {
    let parsed = try? PolicyJSON.decode(AdminErrorBody.self, from: body, what: "error")
    let code = parsed?.code.map { AdminErrorCode(rawValue: $0) ?? AdminErrorCode(status: status) }
    self = .refused(
      status: status, reason: parsed?.reason ?? String(decoding: body.prefix(500), as: UTF8.self),
      request: request + (code.map(Self.suffix) ?? ""))
  }

  /// The HTTP status, if the server answered.
  public var status: Int? {
    if case .refused(let status, _, _) = self { return status }
    return nil
  }

  /// The server's error code; nil if it sent none, like Apache Pulsar and earlier releases. A code that this release
  /// does not know is reported as the general code of its status.
  public var code: AdminErrorCode? {
    guard case .refused(_, _, let request) = self else { return nil }
    return AdminErrorCode.allCases.first { request.hasSuffix(Self.suffix($0)) }
  }

  /// One sentence.
  public var description: String {
    switch self {
    case .badURL(let url) where url.contains("@"): "Invalid admin URL: it must not contain a user name or password."
    case .badURL(let url): "Invalid admin URL \(url.shown): expected http://host:port or https://host:port."
    case .unreachable(let url, let reason): "Cannot reach the admin API at \(url): \(reason)."
    case .timeout(let url, let duration): "The admin API at \(url) did not answer within \(duration)."
    case .refused(let status, let reason, let request):
      reason.isEmpty ? "\(request) failed with HTTP status \(status)." : "\(reason) (HTTP \(status))"
    case .badAnswer(let request, let reason): "Failed to parse the response to \(request): \(reason)."
    case .credentials(let reason): "Failed to load the credentials: \(reason)."
    }
  }

  /// The code is part of `request` because another associated value would break every pattern that matches the case.
  private static func suffix(_ code: AdminErrorCode) -> String { " [\(code.rawValue)]" }
}
