import Catalog
import Inputs

/// A region on the command line of `join` and `leave`: the name of a context, or `NAME=URL`.
package struct RegionArgument: Sendable, Equatable {
  package var name: String
  /// Nil for a context.
  package var url: String?

  package init(context: String) { name = context }

  /// Reads `CONTEXT` or `NAME=ADMIN-URL`.
  package init(reading text: String) throws(InputError) {
    try self.init(
      text, schemes: [.init("http", port: 80), .init("https", port: 443)],
      example: "a context name, or us=http://us.example.com:8080")
  }

  /// Reads `NAME=pulsar+ssl://HOST:PORT`.
  package init(readingLinkURL text: String) throws(InputError) {
    let example = "us=pulsar+ssl://us.example.com:6651"
    try self.init(text, schemes: [.init("pulsar+ssl", port: 6651)], example: example)
    guard url != nil else { throw InputError("invalid link address \(text.shown)", write: example) }
  }

  private init(_ text: String, schemes: [ServiceURLText.Scheme], example: String) throws(InputError) {
    guard !text.contains("@") else {
      throw InputError("invalid region: it must not contain a user name or password", write: example)
    }
    let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
    name = String(parts[0].trimmed)
    guard NamespaceName.isValidPart(name) else { throw InputError("invalid region \(text.shown)", write: example) }
    guard parts.count == 2 else { return }
    let read = try ServiceURLText.read(String(parts[1]), schemes: schemes)
    url =
      "\(read.scheme)://" + read.endpoints.map { "\(HostText(host: $0.host, port: $0.port))" }.joined(separator: ",")
  }
}
