import Bytes
import Catalog
import Inputs
import JSONCoding

/// The content of the context file: a user's contexts, and which of them is current.
package struct ContextSet: Equatable, Sendable {
  private struct Stored: Codable {
    var version: Int?
    var current: String?
    var contexts: [StoredContext]?
  }

  private static let version: Int = 1

  /// Sorted by name.
  package private(set) var contexts: [StoredContext] = []
  /// The name of one of `contexts`.
  package private(set) var current: String?

  package init() {}

  /// Parses and validates the text of a context file. An empty file has no contexts.
  package init(parsing text: String) throws(InputError) {
    guard !text.trimmed.isEmpty else { return }
    try JSONText.check(text)
    let json = try Self.decode(JSONValue.self, text)
    if case .object(let fields) = json, case .integer(let version)? = fields["version"], version != Self.version {
      throw InputError("unsupported format version \(version): upgrade meridian")
    }
    try Self.checkKeys(of: json, ["version", "current", "contexts"])
    if case .object(let fields) = json, case .array(let entries)? = fields["contexts"] {
      for entry in entries { try Self.checkKeys(of: entry, StoredContext.CodingKeys.allCases.map(\.rawValue)) }
    }
    let stored = try Self.decode(Stored.self, text)
    for context in stored.contexts ?? [] {
      guard try add(context) == nil else { throw InputError("context \(context.name) is defined twice") }
    }
    current = nil
    if let name = stored.current { try use(name) }
  }

  package subscript(name: String) -> StoredContext? { contexts.first { $0.name == name } }

  /// Adds or replaces a context. The first context becomes current.
  /// - Returns: the context that was replaced.
  @discardableResult
  package mutating func add(_ context: StoredContext) throws(InputError) -> StoredContext? {
    try context.validate()
    let replaced = self[context.name]
    if contexts.isEmpty { current = context.name }
    contexts = (contexts.filter { $0.name != context.name } + [context]).sorted { $0.name < $1.name }
    return replaced
  }

  /// Makes a context current; nil leaves none current.
  package mutating func use(_ name: String?) throws(InputError) {
    if let name, self[name] == nil { throw notFound(name) }
    current = name
  }

  /// Removes a context. No other context becomes current, so that commands never switch regions by themselves.
  package mutating func remove(_ name: String) throws(InputError) {
    guard self[name] != nil else { throw notFound(name) }
    contexts.removeAll { $0.name == name }
    if current == name { current = nil }
  }

  /// The text of the context file.
  package func text() throws -> String {
    let stored = Stored(version: Self.version, current: current, contexts: contexts)
    return String(decoding: try PolicyJSON.encode(stored, isIndented: true), as: UTF8.self) + "\n"
  }

  /// The error for a name that is neither a context nor one of `others`.
  func notFound(_ name: String, others: [String] = []) -> InputError {
    let known = contexts.map(\.name) + others.filter { self[$0] == nil }
    let remedy =
      known.isEmpty
      ? "add it with `meridian context add NAME --admin-url URL`" : "expected one of \(known.joined(separator: ", "))"
    return InputError("context \(name.shown) does not exist: \(remedy)")
  }

  private static func decode<Value: Decodable>(_ type: Value.Type, _ text: String) throws(InputError) -> Value {
    do throws(PolicyError) {
      return try PolicyJSON.decode(type, from: Array(text.utf8), what: "content")
    } catch {
      throw InputError(error.reason.hasSuffix(".") ? String(error.reason.dropLast()) : error.reason)
    }
  }

  /// A misspelled key would be ignored, and dropped by the next write.
  private static func checkKeys(of value: JSONValue, _ known: [String]) throws(InputError) {
    guard case .object(let fields) = value else { return }
    if let key = fields.keys.sorted().first(where: { !known.contains($0) }) {
      throw InputError("unknown key \(key.shown): expected one of \(known.joined(separator: ", "))")
    }
  }
}
