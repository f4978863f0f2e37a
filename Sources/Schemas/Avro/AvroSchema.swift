import Bytes
import JSONCoding

/// A valid Avro schema.
struct AvroSchema: Sendable {
  enum Primitive: String, Sendable {
    case null, boolean, int, long, float, double, bytes, string
  }

  /// Attributes that Avro does not define for a type or field, such as `logicalType`.
  typealias Properties = NameMap<JSONValue>

  indirect enum Node: Equatable, Sendable {
    case primitive(Primitive, Properties)
    case array(Node, Properties)
    case map(Node, Properties)
    case union([Node], names: Set<Name>)
    /// A key of `types`.
    case named(Name)

    /// Distinguishes the branches of a union.
    var name: Name {
      switch self {
      case .primitive(let primitive, _): Name(primitive.rawValue)
      case .array: Name("array")
      case .map: Name("map")
      case .union: Name("union")
      case .named(let name): name
      }
    }
  }

  struct Field: Equatable, Sendable {
    var name: Name
    var type: Node
    var defaultValue: JSONValue?
    var order: String
    var properties: Properties
  }

  enum NamedType: Equatable, Sendable {
    case record([Field], Properties)
    case enumeration([Name], Properties)
    case fixed(Int64, Properties)
  }

  var root: Node = .primitive(.null, [:])
  /// By full name.
  var types: [Name: NamedType] = [:]
  /// The full name of the type that declares each alias.
  var typeAliases: [Name: Name] = [:]
  /// The aliases of each field of each record.
  var fieldAliases: [Name: [Name: [Name]]] = [:]
  /// Whether some release failed to parse it, and so stored it without a comparison.
  var exceedsEarlierParser: Bool = false

  /// As in Avro's Java library, documentation and aliases make no difference.
  func isEquivalent(to other: AvroSchema) -> Bool { root == other.root && types == other.types }
}

extension Name {
  /// The part after the last dot.
  var unqualified: Name {
    guard let dot = text.utf8.lastIndex(of: UInt8(ascii: ".")) else { return self }
    return Name(String(decoding: text.utf8[dot...].dropFirst(), as: UTF8.self))
  }
}
