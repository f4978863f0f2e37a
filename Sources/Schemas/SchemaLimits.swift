import Bytes
import Catalog
import Inputs

/// Why a definition is invalid.
struct SchemaFault: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }
}

/// Bounds the time, memory and stack that a client's definition can use.
enum SchemaLimits {
  static let bytes: Int = 1 << 20
  static let depth: Int = 128
  static let nameBytes: Int = 1024
  static let comparisonSteps: Int = 250_000

  static func check(depth: Int) throws {
    guard depth <= Self.depth else { throw SchemaFault("types are nested more than \(Self.depth) levels deep") }
  }

  /// Java's Protobuf schema describes each field in a property, which therefore counts as part of the definition.
  static func check(properties: [String: String]) throws(BrokerError) {
    let own: [(String, String)] = properties.filter { $0.key != "__PARSING_INFO__" }.map { ($0.key, $0.value) }
    try TextLimits.check(NameMap<String>(own), "schema properties")
  }

  /// The qualified name. It is limited because every type in a namespace stores a copy of the namespace.
  static func name(_ text: String, in namespace: String) throws -> Name {
    let full: String = namespace.isEmpty ? text : "\(namespace).\(text)"
    guard full.utf8.count <= nameBytes else {
      throw SchemaFault("the name \(full.shown) is longer than \(nameBytes) bytes")
    }
    return Name(full)
  }
}
