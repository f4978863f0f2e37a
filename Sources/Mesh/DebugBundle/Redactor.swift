import Bytes
import Credentials
import JSONCoding

/// Replaces secrets with `***`. It does not rely on brokers to do so, because earlier releases return some secrets.
///
/// A secret is recognized by the name of its field, by its form, or because it was seen in another document.
struct Redactor: Sendable {
  /// Searching for shorter secrets would hide ordinary words and numbers.
  private static let shortestKnown: Int = 6

  private var known: Set<String> = []

  /// Also removes this secret from free text, and the part after its colon, as in `user:password`.
  mutating func learn(secret: String) {
    for part in [secret, String(secret.drop { $0 != ":" }.dropFirst())] where part.utf8.count >= Self.shortestKnown {
      known.insert(part)
    }
  }

  /// Also removes this document's secrets from free text, because an error message can quote them.
  mutating func learn(from value: JSONValue, key: String = "") {
    switch value {
    case .array(let items): for item in items { learn(from: item, key: key) }
    case .object(let fields): for (key, value) in fields { learn(from: value, key: key) }
    case .string(let text):
      guard let range = Self.secret(in: text, key: key) else { return }
      learn(secret: String(text[range]))
      let bytes: [UInt8] = Array(text.utf8)
      for part in SecretScanner(text: bytes).secrets { learn(secret: String(decoding: bytes[part], as: UTF8.self)) }
    default: break
    }
  }

  func redact(_ value: JSONValue, key: String = "") -> JSONValue {
    switch value {
    case .array(let items): return .array(items.map { redact($0, key: key) })
    case .object where Self.isSecret(key.lowercased()): return .string(SecretSource.hidden)
    case .object(let fields): return .object(NameMap(fields.map { (redact($0.key), redact($0.value, key: $0.key)) }))
    case .string(var text):
      if let range = Self.secret(in: text, key: key) { text.replaceSubrange(range, with: SecretSource.hidden) }
      return .string(redact(text))
    default: return value
    }
  }

  func redact(_ text: String) -> String { String(decoding: redact(Array(text.utf8), hasRecords: false), as: UTF8.self) }

  /// Redacts a text file. Only a private key can continue on the next line.
  func redact(lines: [UInt8]) -> [UInt8] { redact(lines, hasRecords: true) }

  private func redact(_ text: [UInt8], hasRecords: Bool) -> [UInt8] {
    let scanner: SecretScanner = SecretScanner(text: text, hasRecords: hasRecords)
    let secrets: [Range<Int>] = scanner.secrets + known.flatMap(scanner.occurrences(ofSecret:))
    var result: [UInt8] = []
    var end: Int = 0
    for secret in secrets.sorted(by: { $0.lowerBound < $1.lowerBound }) where !secret.isEmpty {
      if secret.lowerBound >= end {
        result += text[end..<secret.lowerBound]
        result += SecretSource.hidden.utf8
      }
      end = max(end, secret.upperBound)
    }
    return result + text[end...]
  }

  /// The part of a value that the name of its field marks as secret.
  private static func secret(in text: String, key: String) -> Range<String.Index>? {
    let name: String = key.lowercased()
    if isSecret(name) {
      let isFile: Bool = text.hasPrefix("file:/") && !text.contains(",") && !name.contains("passw")
      return isFile || ["", "true", "false"].contains(text) ? nil : text.startIndex..<text.endIndex
    }
    // Here the whole value is an address, so the password may contain anything, and the scheme may be missing.
    guard let at = text.lastIndex(of: "@"),
      ["url", "uri", "endpoint", "servers", "issuer"].contains(where: { name.contains($0) })
    else { return nil }
    return (text[..<at].firstRange(of: "://")?.upperBound ?? text.startIndex)..<at
  }

  private static func isSecret(_ name: String) -> Bool {
    guard !name.hasSuffix("path"), !name.hasSuffix("file") else { return false }
    return ["secret", "passw", "credential"].contains { name.contains($0) }
      || ["key", "token", "parameters", "params", "authconf", "factoryconfig", "connectionstring"].contains {
        name.hasSuffix($0)
      }
  }
}
