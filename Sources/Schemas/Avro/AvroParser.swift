import Bytes
import Inputs
import JSONCoding

/// Parses an Avro schema. Libraries differ in what they tolerate, so it accepts irregular forms whose encoding is clear.
struct AvroParser {
  private typealias Node = AvroSchema.Node
  private typealias Object = NameMap<JSONValue>

  private static let typeKeys: [String] = [
    "type", "name", "namespace", "aliases", "doc", "fields", "symbols", "items", "values", "size",
  ]
  private static let fieldKeys: [String] = ["type", "name", "aliases", "doc", "default", "order"]
  private static let earlierDepthLimit: Int = 64

  private let allowsAnyName: Bool
  private var schema: AvroSchema = AvroSchema()
  private var depth: Int = 0

  private init(allowsAnyName: Bool) { self.allowsAnyName = allowsAnyName }

  /// - Parameter allowsAnyName: for a definition that describes JSON or Protobuf, which Avro's names do not restrict.
  static func parse(_ json: JSONValue, allowsAnyName: Bool = false) throws -> AvroSchema {
    var parser: AvroParser = AvroParser(allowsAnyName: allowsAnyName)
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
    guard case .object(let object) = json, let type = object["type"] else {
      throw SchemaFault("a type must be a name, a union or an object with a 'type'")
    }
    guard case .string(let kind) = type else {
      noteIrregularity()
      return try node(type, in: namespace)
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

  private mutating func noteIrregularity() { schema.exceedsEarlierParser = true }

  private mutating func reference(_ name: String, _ properties: Object, in namespace: String) throws -> Node {
    if let primitive = AvroSchema.Primitive(rawValue: name) { return .primitive(primitive, properties) }
    let full: Name = try fullName(name, in: namespace)
    if schema.types[full] != nil { return .named(full) }
    guard schema.types[Name(name)] != nil else {
      throw SchemaFault("the schema references an unknown type \(name.shown)")
    }
    noteIrregularity()
    return .named(Name(name))
  }

  private mutating func union(_ items: [JSONValue], in namespace: String) throws -> Node {
    let branches: [Node] = try items.map { try node($0, in: namespace) }
    let names: Set<Name> = Set(branches.map(\.name))
    if names.count < branches.count { noteIrregularity() }
    for case .union in branches { noteIrregularity() }
    return .union(branches, names: names)
  }

  private mutating func define(_ kind: String, _ object: Object, _ properties: Object, in outer: String) throws -> Name
  {
    guard case .string(let text)? = object["name"] else { throw SchemaFault("a type of kind \(kind) has no name") }
    let declared: String = if case .string(let own)? = object["namespace"] { own } else { outer }
    let name: Name = try fullName(text, in: declared)
    let earlier: AvroSchema.NamedType? = schema.types[name]
    if earlier != nil || AvroSchema.Primitive(rawValue: name.text) != nil { noteIrregularity() }
    let namespace: String = String(
      decoding: name.text.utf8.dropLast(name.unqualified.text.utf8.count + 1), as: UTF8.self)
    for alias in aliases(of: object) {
      if !Self.isIdentifier(Name(alias).unqualified.text) { noteIrregularity() }
      let full: Name = try Self.qualified(alias, in: namespace)
      schema.typeAliases[full] = name
    }
    switch kind {
    case "enum":
      let all: [Name] = try symbols(of: object)
      schema.types[name] = .enumeration(all, Self.removing(["default"], from: properties))
    case "fixed":
      guard let size = fixedSize(of: object), (0...Int64(Int32.max)).contains(size) else {
        throw SchemaFault("the fixed type \(text.shown) needs a 'size' from 0 to \(Int32.max)")
      }
      schema.types[name] = .fixed(size, properties)
    default:
      guard case .array(let items)? = object["fields"] else { throw SchemaFault("a record has no 'fields'") }
      // Its fields may refer to the record itself.
      schema.types[name] = .record([], properties)
      let fields: [AvroSchema.Field] = try items.map { try field($0, of: name, in: namespace) }
      var seen: Set<Name> = []
      for member in fields where !seen.insert(member.name).inserted {
        throw SchemaFault("a record has a duplicate field \(member.name.text.shown)")
      }
      schema.types[name] = .record(fields, properties)
    }
    guard earlier == nil || earlier == schema.types[name] else {
      throw SchemaFault("the type \(name.text.shown) has two different definitions")
    }
    return name
  }

  private mutating func field(_ json: JSONValue, of record: Name, in namespace: String) throws -> AvroSchema.Field {
    guard case .object(let object) = json, case .string(let text)? = object["name"], let type = object["type"] else {
      throw SchemaFault("a field of \(record.text.shown) has no name or no type")
    }
    var order: String = ""
    if case .string(let given) = object["order"] ?? .string("ascending") { order = given.lowercased() }
    if !["ascending", "descending", "ignore"].contains(order) || !Self.isIdentifier(text) { noteIrregularity() }
    try check(name: text)
    var field: AvroSchema.Field = AvroSchema.Field(
      name: try SchemaLimits.name(text, in: ""), type: try node(type, in: namespace), defaultValue: object["default"],
      order: order, properties: Self.removing(Self.fieldKeys, from: object))
    // NaN and Infinity can only be written as strings.
    if case .primitive(let kind, _) = field.type, kind == .float || kind == .double,
      case .string(let value)? = field.defaultValue
    {
      if let number = Double(value) {
        // NaN would not equal itself.
        field.defaultValue = .number(number.isNaN ? 0 : number)
        if number.isNaN { field.properties["default"] = .string("NaN") }
      } else {
        noteIrregularity()
      }
    }
    let earlierNames: [Name] = aliases(of: object).map { Name($0) }
    if !earlierNames.isEmpty { schema.fieldAliases[record, default: [:]][field.name] = earlierNames }
    return field
  }

  private mutating func symbols(of object: Object) throws -> [Name] {
    guard let texts = Self.texts(object["symbols"]) else { throw SchemaFault("'symbols' must be an array of strings") }
    let symbols: [Name] = try texts.map { try SchemaLimits.name($0, in: "") }
    if Set(symbols).count < symbols.count || !texts.allSatisfy(Self.isIdentifier) { noteIrregularity() }
    if case .string(let symbol)? = object["default"], !symbols.contains(Name(symbol)) { noteIrregularity() }
    return symbols
  }

  private mutating func fixedSize(of object: Object) -> Int64? {
    if case .integer(let size)? = object["size"] { return size }
    guard case .string(let digits)? = object["size"] else { return nil }
    noteIrregularity()
    return Int64(digits)
  }

  private mutating func aliases(of object: Object) -> [String] {
    if let texts = Self.texts(object["aliases"] ?? .array([])) { return texts }
    noteIrregularity()
    return []
  }

  private mutating func fullName(_ text: String, in namespace: String) throws -> Name {
    try check(name: text)
    return try Self.qualified(text, in: namespace)
  }

  /// Checks the part after the last dot. Scala and nested Java classes put `$` into names.
  private mutating func check(name: String) throws {
    let text: String = Name(name).unqualified.text
    if Self.isIdentifier(text) { return }
    guard allowsAnyName || Self.isIdentifier(String(text.map { $0 == "$" ? Character("_") : $0 })) else {
      throw SchemaFault("invalid name \(text.shown): use only letters, digits, _ and $, and do not begin with a digit")
    }
    noteIrregularity()
  }

  private static func qualified(_ text: String, in namespace: String) throws -> Name {
    let isSimple: Bool = Name(text).unqualified == Name(text)
    return try SchemaLimits.name(text.hasPrefix(".") ? String(text.dropFirst()) : text, in: isSimple ? namespace : "")
  }

  private static func isIdentifier(_ text: String) -> Bool {
    text.first?.isNumber == false && text.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" }
  }

  /// Nil unless it is an array of strings.
  private static func texts(_ json: JSONValue?) -> [String]? {
    guard case .array(let items)? = json else { return nil }
    var texts: [String] = []
    for case .string(let text) in items { texts.append(text) }
    return texts.count == items.count ? texts : nil
  }

  private static func removing(_ keys: [String], from object: Object) -> Object {
    Object(object.compactMap { keys.contains($0.key) ? nil : ($0.key, $0.value) })
  }
}
