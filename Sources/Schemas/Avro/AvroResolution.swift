import Bytes
import Inputs
import JSONCoding

/// Decides whether data of one Avro schema can be read with another.
///
/// The verdicts are those of Avro's Java library, which Pulsar uses. Unlike the specification, it ignores the names of
/// records and the symbols of enums. Unlike that library, it accepts a default for any branch of a union.
struct AvroResolution {
  private typealias Node = AvroSchema.Node
  private typealias Field = AvroSchema.Field

  private struct Pair: Hashable {
    var reader: Name
    var writer: Name
  }

  private let reader: AvroSchema
  private let writer: AvroSchema
  private let rules: SchemaRules
  private var steps: Int = 0
  // Each of these assumes a match while a pair is being compared, so that recursive types end.
  private var objections: [Pair: String?] = [:]
  private var candidates: [Pair: Bool] = [:]
  private var sameLayouts: [Pair: Bool] = [:]

  private init(_ reader: AvroSchema, _ writer: AvroSchema, _ rules: SchemaRules) {
    (self.reader, self.writer, self.rules) = (reader, writer, rules)
  }

  /// Why the data cannot be read; nil if it can.
  static func objection(reader: AvroSchema, writer: AvroSchema, rules: SchemaRules) -> String? {
    if rules == .lenient, objection(reader: reader, writer: writer, rules: .strict) == nil { return nil }
    var resolution: AvroResolution = AvroResolution(reader, writer, rules)
    do {
      return try resolution.objection(reader.root, writer.root, 0)
    } catch {
      return rules == .strict ? "\(error)" : nil
    }
  }

  /// References let a short schema describe a comparison of any depth and duration.
  private mutating func spend(_ count: Int = 1, at depth: Int = 0) throws {
    steps += count
    guard steps <= SchemaLimits.comparisonSteps, depth <= 4 * SchemaLimits.depth else {
      throw SchemaFault("the schemas are too complex to compare")
    }
  }

  private mutating func objection(_ read: Node, _ written: Node, _ depth: Int) throws -> String? {
    try spend(at: depth)
    switch (read, written) {
    case (_, .union(let branches, _)):
      if try hasSameLayout(read, written, depth) { return nil }
      for branch in branches {
        if let reason = try objection(read, branch, depth + 1) { return reason }
      }
      return nil
    case (.union(let branches, let names), _):
      if rules == .lenient {
        for branch in branches where try objection(branch, written, depth + 1) == nil { return nil }
      } else if let branch = try branch(of: branches, names, for: written, depth) {
        return try objection(branch, written, depth + 1)
      }
      return "no branch of the reader's union accepts \(written.name.text.shown)"
    case (.array(let read, _), .array(let written, _)), (.map(let read, _), .map(let written, _)):
      return try objection(read, written, depth + 1)
    default:
      guard let pair = records(read, written) else {
        return matches(read, written)
          ? nil : "the writer's type \(written.name.text.shown) cannot be read as the reader's \(read.name.text.shown)"
      }
      if let known = objections[pair] { return known }
      objections.updateValue(nil, forKey: pair)
      let reason: String? = try objection(toFieldsOf: pair, depth)
      objections.updateValue(reason, forKey: pair)
      return reason
    }
  }

  /// For types other than records and unions. The elements of arrays and maps are not compared.
  private func matches(_ read: Node, _ written: Node) -> Bool {
    switch (read, written) {
    case (.array, .array), (.map, .map): return true
    case (.primitive(let read, _), .primitive(let written, _)):
      return read == written || Self.promotions[written, default: []].contains(read)
    case (.named(let read), .named(let written)):
      guard rules == .lenient || read.unqualified == renamed(written).unqualified else { return false }
      switch (reader.types[read], writer.types[written]) {
      case (.enumeration, .enumeration): return true
      case (.fixed(let size, _), .fixed(let writtenSize, _)): return size == writtenSize
      default: return false
      }
    default: return false
    }
  }

  private static let promotions: [AvroSchema.Primitive: [AvroSchema.Primitive]] = [
    .int: [.long, .float, .double], .long: [.float, .double], .float: [.double], .string: [.bytes], .bytes: [.string],
  ]

  private func renamed(_ written: Name) -> Name { reader.typeAliases[written] ?? written }

  // MARK: Records

  private func records(_ read: Node, _ written: Node) -> Pair? {
    guard case (.named(let read), .named(let written)) = (read, written),
      case (.record, .record) = (reader.types[read], writer.types[written])
    else { return nil }
    return Pair(reader: read, writer: written)
  }

  private mutating func objection(toFieldsOf pair: Pair, _ depth: Int) throws -> String? {
    for (field, source) in try sources(pair) {
      if let source {
        guard let reason = try objection(field.type, source, depth + 1) else { continue }
        return "in field \(field.name.text.shown), \(reason)"
      }
      if let value = field.defaultValue, try rules == .lenient || isUsable(value, as: field.type, depth) { continue }
      return "the reader's field \(field.name.text.shown) is missing from the writer's schema and has no valid default"
    }
    return nil
  }

  /// Each field of the reader, with the type of the written field that supplies its value.
  private mutating func sources(_ pair: Pair) throws -> [(field: Field, source: Node?)] {
    guard case (.record(let read, _), .record(let written, _)) = (reader.types[pair.reader], writer.types[pair.writer])
    else { return [] }
    // Java applies the aliases of fields only to a record of the same name.
    let aliases: [Name: [Name]] = reader.fieldAliases[rules == .strict ? renamed(pair.writer) : pair.reader] ?? [:]
    try spend(aliases.values.reduce(read.count + written.count) { $0 + 1 + $1.count })
    var newNames: [Name: Name] = [:]
    if rules == .strict {
      for (name, earlier) in aliases.sorted(by: { $0.key.text < $1.key.text }) {
        for alias in earlier { newNames[alias] = name }
      }
    }
    var indices: [Name: Int] = [:]
    for (index, field) in written.enumerated()
    where indices.updateValue(index, forKey: newNames[field.name] ?? field.name) != nil {
      throw SchemaFault("an alias gives the writer's field \(field.name.text.shown) the same name as another field")
    }
    return read.map { field in
      let names: [Name] = [field.name] + (rules == .lenient ? aliases[field.name] ?? [] : [])
      return (field, names.compactMap { indices[$0] }.min().map { written[$0].type })
    }
  }

  /// Whether a reader can fill a field with this default.
  private mutating func isUsable(_ value: JSONValue, as type: Node, _ depth: Int) throws -> Bool {
    try spend(at: depth)
    switch (type, value) {
    case (.primitive(let kind, _), .integer), (.primitive(let kind, _), .number):
      return [.int, .long, .float, .double].contains(kind)
    case (.primitive(let kind, _), .string): return kind == .string || kind == .bytes
    case (.primitive(.null, _), .null), (.primitive(.boolean, _), .bool): return true
    case (.primitive, _): return false
    // Python puts `null` first, whatever the default is.
    case (.union(let branches, _), _): return try branches.contains { try isUsable(value, as: $0, depth + 1) }
    case (.array(let item, _), .array(let items)):
      return try items.allSatisfy { try isUsable($0, as: item, depth + 1) }
    case (.array(let item, _), .object(let members)), (.map(let item, _), .object(let members)):
      return try members.values.allSatisfy { try isUsable($0, as: item, depth + 1) }
    case (.map, .array(let items)): return items.isEmpty
    // Any other value counts as an empty collection.
    case (.array, _), (.map, _): return true
    case (.named(let name), _):
      switch (reader.types[name], value) {
      case (.fixed, .string): return true
      case (.enumeration(let symbols, _), .string(let symbol)):
        try spend(symbols.count)
        return symbols.contains(Name(symbol))
      case (.record(let fields, _), _):
        let members: NameMap<JSONValue> = if case .object(let members) = value { members } else { [:] }
        return try fields.allSatisfy { field in
          guard let member = members[field.name.text] ?? field.defaultValue else { return false }
          return try isUsable(member, as: field.type, depth + 1)
        }
      default: return false
      }
    }
  }

  // MARK: Unions

  /// The one branch that a reader selects. It tries no other if that one fails further down.
  private mutating func branch(of branches: [Node], _ names: Set<Name>, for written: Node, _ depth: Int) throws -> Node?
  {
    if case .named(let name) = written, names.contains(renamed(name)) { return .named(renamed(name)) }
    try spend(branches.count, at: depth)
    guard case .named(let name) = written else { return branches.first { matches($0, written) } }
    var selected: Node?
    for branch in branches where selected == nil || branch.name.unqualified == renamed(name).unqualified {
      if let pair = records(branch, written), try isCandidate(pair, depth + 1) { selected = branch }
    }
    return selected
  }

  /// Whether a record's own fields match, regardless of the types nested in them.
  private mutating func isCandidate(_ pair: Pair, _ depth: Int) throws -> Bool {
    if let known = candidates[pair] { return known }
    candidates[pair] = true
    let result: Bool = try sources(pair).allSatisfy { field, source in
      guard let source else { return field.defaultValue != nil }
      if case .union = source { return true }
      if case .union(let branches, let names) = field.type {
        return try branch(of: branches, names, for: source, depth + 1) != nil
      }
      guard let nested = records(field.type, source) else { return matches(field.type, source) }
      return try sources(nested).allSatisfy { $0.source != nil || $0.field.defaultValue != nil }
    }
    candidates[pair] = result
    return result
  }

  /// Whether two types differ at most in their namespaces, in which case a reader selects branches by position.
  private mutating func hasSameLayout(_ read: Node, _ written: Node, _ depth: Int) throws -> Bool {
    try spend(at: depth)
    switch (read, written) {
    case (.primitive(let read, _), .primitive(let written, _)): return read == written
    case (.array(let read, _), .array(let written, _)), (.map(let read, _), .map(let written, _)):
      return try hasSameLayout(read, written, depth + 1)
    case (.union(let read, _), .union(let written, _)):
      return try read.elementsEqual(written) { try hasSameLayout($0, $1, depth + 1) }
    case (.named(let name), .named(let writtenName)) where name.unqualified == renamed(writtenName).unqualified:
      let pair: Pair = Pair(reader: name, writer: writtenName)
      if let known = sameLayouts[pair] { return known }
      sameLayouts[pair] = true
      let result: Bool =
        switch (reader.types[name], writer.types[writtenName]) {
        case (.enumeration(let read, _), .enumeration(let written, _)): read == written
        case (.record(let read, _), .record(let written, _)):
          try read.elementsEqual(written) { try $0.name == $1.name && hasSameLayout($0.type, $1.type, depth + 1) }
        default: matches(read, written)
        }
      sameLayouts[pair] = result
      return result
    default: return false
    }
  }
}
