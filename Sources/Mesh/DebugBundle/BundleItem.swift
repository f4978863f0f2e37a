import AdminClient
import JSONCoding

/// One file of a debug bundle before redaction, or the reason why it is missing.
struct BundleItem: Sendable {
  enum Content: Sendable {
    case json(JSONValue)
    case text([UInt8])
    /// In the text format of Prometheus.
    case metrics([UInt8])

    init(encoding value: some Encodable) throws { self = .json(try JSONValue(parsing: JSON.encode(value))) }

    init(lines: [String]) { self = .text(Array(lines.map { $0 + "\n" }.joined().utf8)) }
  }

  let path: TarArchive.Path
  let content: Content?
  let entry: BundleManifest.File

  /// - Parameter omission: what was left out to fit the size limit.
  init(_ path: TarArchive.Path, _ content: Content, omission: String? = nil) {
    (self.path, self.content) = (path, content)
    entry = .init(path: "\(path)", status: omission == nil ? .collected : .truncated, reason: omission)
  }

  /// - Parameter isOptional: whether some releases do not have the route.
  init(_ path: TarArchive.Path, error: any Error, isOptional: Bool = false) {
    let status: Int? = (error as? AdminClientError)?.status
    (self.path, content) = (path, nil)
    entry = .init(
      path: "\(path)", status: isOptional && status == 404 ? .unsupported : .failed, reason: "\(error)",
      httpStatus: status)
  }

  /// Nil if the file is missing or has another type.
  func decoded<Value: Decodable>(as type: Value.Type) -> Value? {
    guard case .json(let value)? = content else { return nil }
    return try? JSON.decode(type, from: JSON.encode(value))
  }
}
