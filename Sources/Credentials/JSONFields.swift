import Bytes
import JSONCoding

/// A JSON object of which a few fields are wanted.
package typealias JSONFields = NameMap<JSONValue>

extension JSONFields {
  /// Nil if it is no object. The reason is not told, since it might quote a secret.
  package init?(json: [UInt8]) {
    // Strangers send these, and decoding costs the number of values times their depth.
    guard JSON.depth(of: json) <= 16, let fields = try? JSON.decode(Self.self, from: json) else { return nil }
    self = fields
  }

  package func text(_ name: String) -> String? { if case .string(let text) = self[name] { text } else { nil } }

  /// A field that is one text, or a list of them.
  func texts(_ name: String) -> [String] {
    guard case .array(let items) = self[name] else { return text(name).map { [$0] } ?? [] }
    return items.compactMap { if case .string(let text) = $0 { text } else { nil } }
  }

  /// A number of seconds, in milliseconds. It is cut at some 30,000 years, so that sums do not overflow.
  func milliseconds(_ name: String) -> Int64? {
    let seconds: Double? =
      switch self[name] {
      case .integer(let whole): Double(whole)
      case .number(let number): number
      default: nil
      }
    return seconds.map { Int64(Double.minimum(Double.maximum($0, 0), 1e12) * 1000) }
  }
}
