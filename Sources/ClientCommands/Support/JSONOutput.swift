import Catalog
import JSONCoding
import Bytes
import Glibc
import MeshHealth

/// JSON as the commands print it: indented, keys sorted, so that two outputs can be compared.
package enum JSONOutput {
  package static func print(_ value: some Encodable) throws {
    Output.json(String(decoding: try PolicyJSON.encode(value, isIndented: true), as: UTF8.self))
  }

  /// A document on one line, for streams of them.
  static func line(_ value: some Encodable) throws -> [UInt8] {
    Array(String(decoding: try PolicyJSON.encode(value), as: UTF8.self).printableJSON.utf8)
  }

  /// Prints such a line.
  package static func printLine(_ value: some Encodable) throws {
    Output.json(String(decoding: try PolicyJSON.encode(value), as: UTF8.self))
    fflush(nil)
  }
}

/// Any JSON value: what a region answers, kept as it came.
extension JSONValue {

  subscript(_ key: String) -> JSONValue {
    if case .object(let fields) = self { return fields[key] ?? .null }
    return .null
  }

  var array: [JSONValue] {
    if case .array(let values) = self { return values }
    return []
  }

  var object: NameMap<JSONValue> {
    if case .object(let fields) = self { return fields }
    return [:]
  }

  /// The value as one cell of a table.
  var text: String {
    switch self {
    case .null: "-"
    case .bool(let value): value ? "true" : "false"
    case .integer(let value): String(value)
    case .number(let value): Humanize.fixed(value, digits: 2)
    case .string(let value): value
    case .array(let values): values.isEmpty ? "-" : values.map(\.text).joined(separator: ",")
    case .object(let fields):
      fields.isEmpty
        ? "-" : fields.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value.text)" }.joined(separator: " ")
    }
  }

  var integerValue: Int64? {
    switch self {
    case .integer(let value): value
    case .number(let value): Int64(exactly: value.rounded())
    default: nil
    }
  }

  var doubleValue: Double? {
    switch self {
    case .integer(let value): Double(value)
    case .number(let value): value
    default: nil
    }
  }
}
