import Bytes
import Inputs
import JSONCoding

/// Validates an Avro schema as strictly as Avro's Java library, which Java clients need in order to read a topic.
struct AvroParser {
  private typealias Node = AvroSchema.Node
  private typealias Object = NameMap<JSONValue>

  private static let typeKeys: [String] = [
    "type", "name", "namespace", "aliases", "doc", "fields", "symbols", "items", "values", "size",
  ]
  private static let fieldKeys: [String] = ["type", "name", "aliases", "doc", "default", "order"]
  private static let earlierDepthLimit: Int = 64

  private var schema: AvroSchema = AvroSchema()
  private var depth: Int = 0

  static func parse(_ json: JSONValue) throws -> AvroSchema {
    var parser: AvroParser = AvroParser()
    let root: Node = try parser.node(json, in: "")
    parser.schema.root = root
    return parser.schema
  }

  private mutating func node(_ json: JSONValue, in namespace: String) throws -> Node {
    depth += 1
    defer { depth -= 1 }
    try SchemaLimits.check(depth: depth)
    if depth >= Self.earlierDepthLimit { schema.exceedsEarlierParser = true }
    switch json {
    case .string(let name): return try reference(name, [:], in: namespace)
    case .array(let branches): return try union(branches, in: namespace)
    default: break
    }
    guard case .object(let object) = json, case .string(let kind)? = object["type"] else {
      throw SchemaFault("a type must be a name, a union or an object whose 'type' is a name")
    }
    let properties: Object = Self.removing(Self.typeKeys, from: object)
    switch kind {
    case "array":
      guard let items = object["items"] else { throw SchemaFault("an array has no 'items'") }
      return .array(try node(items, in: namespace), properties)
    case "map":
      guard let values = object["values"] else { throw SchemaFault("a map has no 'values'") }
      return .map(try node(values, in: namespace), properties)
    case "record", "error", "enum", "fixed": return .named(try define(kind, object, properties, in: namespace))
    default: return try reference(kind, properties, in: namespace)
    }
  }

  private mutating func reference(_ name: String, _ properties: Object, in namespace: String) throws -> Node {
    if let primitive = AvroSchema.Primitive(rawValue: name) { return .primitive(primitive, properties) }
    let full: Name = try Self.fullName(name, in: namespace)
    if schema.types[full] != nil { return .named(full) }
    guard schema.types[Name(name)] != nil else {
      throw SchemaFault("the schema references an unknown type \(name.shown)")
    }
    schema.exceedsEarlierParser = true
    return .named(Name(name))
  }

  private mutating func union(_ items: [JSONValue], in namespace: String) throws -> Node {
    let branches: [Node] = try items.map { try node($0, in: namespace) }
    for case .union in branches { throw SchemaFault("a union directly contains another union") }
    return .union(branches, names: try Self.distinct(branches.map(\.name), "a union has a duplicate type"))
  }

  private mutating func define(_ kind: String, _ object: Object, _ properties: Object, in outer: String) throws -> Name
  {
    guard case .string(let text)? = object["name"] else { throw SchemaFault("a type of kind \(kind) has no name") }
    let declared: String = if case .string(let own)? = object["namespace"] { own } else { outer }
    let name: Name = try Self.fullName(text, in: declared)
    guard schema.types[name] == nil, AvroSchema.Primitive(rawValue: name.text) == nil else {
      throw SchemaFault("the type \(name.text.shown) is already defined; refer to it by name")
    }
    let namespace: String = String(
      decoding: name.text.utf8.dropLast(name.unqualified.text.utf8.count + 1), as: UTF8.self)
    for alias in try Self.texts(object["aliases"] ?? .array([]), "aliases") {
      schema.typeAliases[try Self.fullName(alias, in: namespace)] = name
    }
    switch kind {
    case "enum":
      schema.types[name] = .enumeration(try Self.symbols(of: object), Self.removing(["default"], from: properties))
    case "fixed":
      guard case .integer(let size)? = object["size"], (0...Int64(Int32.max)).contains(size) else {
        throw SchemaFault("the fixed type \(text.shown) needs a 'size' from 0 to \(Int32.max)")
      }
      schema.types[name] = .fixed(size, properties)
    default:
      guard case .array(let items)? = object["fields"] else { throw SchemaFault("a record has no 'fields'") }
      // Its fields may refer to the record itself.
      schema.types[name] = .record([], properties)
      let fields: [AvroSchema.Field] = try items.map { try field($0, of: name, in: namespace) }
      _ = try Self.distinct(fields.map(\.name), "a record has a duplicate field")
      schema.types[name] = .record(fields, properties)
    }
    return name
  }

  private mutating func field(_ json: JSONValue, of record: Name, in namespace: String) throws -> AvroSchema.Field {
    guard case .object(let object) = json, case .string(let text)? = object["name"], let type = object["type"] else {
      throw SchemaFault("a field of \(record.text.shown) has no name or no type")
    }
    guard case .string(let order) = object["order"] ?? .string("ascending"),
      ["ascending", "descending", "ignore"].contains(order.lowercased())
    else { throw SchemaFault("invalid 'order' of field \(text.shown): expected ascending, descending or ignore") }
    var field: AvroSchema.Field = AvroSchema.Field(
      name: try Self.identifier(text), type: try node(type, in: namespace), defaultValue: object["default"],
      order: order.lowercased(), properties: Self.removing(Self.fieldKeys, from: object))
    // NaN and Infinity can only be written as strings.
    if case .primitive(let kind, _) = field.type, kind == .float || kind == .double,
      case .string(let value)? = field.defaultValue
    {
      guard let number = Double(value) else {
        throw SchemaFault("invalid default \(value.shown) of field \(text.shown): expected a number")
      }
      // NaN would not equal itself.
      field.defaultValue = .number(number.isNaN ? 0 : number)
      if number.isNaN { field.properties["default"] = .string("NaN") }
    }
    if let aliases = object["aliases"] {
      schema.fieldAliases[record, default: [:]][field.name] = try Self.texts(aliases, "aliases").map { Name($0) }
    }
    return field
  }

  private static func symbols(of object: Object) throws -> [Name] {
    let symbols: [Name] = try texts(object["symbols"], "symbols").map(identifier)
    let all: Set<Name> = try distinct(symbols, "an enum has a duplicate symbol")
    if case .string(let symbol)? = object["default"], !all.contains(Name(symbol)) {
      throw SchemaFault("the default \(symbol.shown) of an enum is not one of its symbols")
    }
    return symbols
  }

  private static func fullName(_ text: String, in namespace: String) throws -> Name {
    let isSimple: Bool = try identifier(Name(text).unqualified.text) == Name(text)
    return try SchemaLimits.name(text.hasPrefix(".") ? String(text.dropFirst()) : text, in: isSimple ? namespace : "")
  }

  private static func identifier(_ text: String) throws -> Name {
    guard text.first?.isNumber == false, text.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "_" }) else {
      throw SchemaFault("invalid name \(text.shown): use only letters, digits and _, and do not begin with a digit")
    }
    return try SchemaLimits.name(text, in: "")
  }

  private static func texts(_ json: JSONValue?, _ key: String) throws -> [String] {
    guard case .array(let items)? = json else { throw SchemaFault("'\(key)' must be an array of strings") }
    return try items.map { item in
      guard case .string(let text) = item else { throw SchemaFault("'\(key)' must contain only strings") }
      return text
    }
  }

  private static func distinct(_ names: [Name], _ fault: String) throws -> Set<Name> {
    var seen: Set<Name> = []
    for name in names where !seen.insert(name).inserted { throw SchemaFault("\(fault) \(name.text.shown)") }
    return seen
  }

  private static func removing(_ keys: [String], from object: Object) -> Object {
    Object(object.compactMap { keys.contains($0.key) ? nil : ($0.key, $0.value) })
  }
}
