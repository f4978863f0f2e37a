import Bytes
import FoundationEssentials
import Inputs
import JSONCoding
import Protobuf

/// Validates a PROTOBUF_NATIVE definition, which contains a `FileDescriptorSet` of Google's descriptor.proto.
struct ProtobufDescriptors {
  /// The message type that the topic carries.
  struct Root: Sendable {
    fileprivate struct Field: Equatable, Sendable {
      var name: Name
      var kind: UInt64?
      var typeName: Name
    }

    let name: Name
    fileprivate let fields: [UInt64: Field]

    /// A message may be renamed or moved to another package. Its fields show whether it is still the same message.
    func objection(after old: Root) -> String? {
      let changed: [UInt64] = fields.keys.filter { old.fields[$0] != nil && old.fields[$0] != fields[$0] }
      guard let number = changed.min() else { return nil }
      return "the root message may not change from \(old.name.text.shown) to \(name.text.shown), "
        + "whose field \(number) has another name or type"
    }
  }

  /// The file that defines each message, and its fields.
  private var messages: [Name: (file: Name, fields: [Descriptor])] = [:]
  private var enums: Set<Name> = []
  /// The types of all fields, as written.
  private var references: [String] = []

  private init() {}

  static func root(of json: JSONValue) throws -> Root {
    guard case .object(let object) = json, case .string(let encoded)? = object["fileDescriptorSet"],
      case .string(let root)? = object["rootMessageTypeName"],
      case .string(let rootFile)? = object["rootFileDescriptorName"], let set = Data(base64Encoded: encoded)
    else {
      throw SchemaFault("expected 'fileDescriptorSet' in Base64, 'rootMessageTypeName' and 'rootFileDescriptorName'")
    }
    let files: NameMap<Descriptor> = NameMap(try Descriptor(ArraySlice(set)).children(.files).map { ($0.name, $0) })
    var descriptors: ProtobufDescriptors = ProtobufDescriptors()
    var (pending, visited): ([String], Set<Name>) = ([rootFile], [])
    while let name = pending.popLast() {
      guard visited.insert(Name(name)).inserted else { continue }
      guard let file = files[name] else { throw SchemaFault("the descriptor set lacks the file \(name.shown)") }
      pending += file.texts(.imports)
      try descriptors.add(
        file.children(.messages), file.children(.enums), in: file.packageName, of: Name(name), depth: 1)
    }
    try descriptors.checkReferences()
    let spellings: [Name] = [Name(root), try SchemaLimits.name(root, in: files[rootFile]?.packageName ?? "")]
    guard let name = spellings.first(where: { descriptors.messages[$0]?.file == Name(rootFile) }) else {
      throw SchemaFault("the file \(rootFile.shown) does not define the root message \(root.shown)")
    }
    var fields: [UInt64: Root.Field] = [:]
    for field in descriptors.messages[name]?.fields ?? [] {
      fields[field.number(.fieldNumber) ?? 0] = Root.Field(
        name: Name(field.name), kind: field.number(.fieldKind),
        typeName: Name(field.texts(.fieldType).last ?? "").unqualified)
    }
    return Root(name: name, fields: fields)
  }

  private mutating func add(
    _ newMessages: [Descriptor], _ newEnums: [Descriptor], in scope: String, of file: Name, depth: Int
  ) throws {
    for type in newEnums { enums.insert(try SchemaLimits.name(type.name, in: scope)) }
    for message in newMessages {
      try SchemaLimits.check(depth: depth)
      let name: Name = try SchemaLimits.name(message.name, in: scope)
      let fields: [Descriptor] = try message.children(.fields)
      guard Set(fields.map { Name($0.name) }).count == fields.count,
        Set(fields.compactMap { $0.number(.fieldNumber) }).count == fields.count
      else { throw SchemaFault("each field of message \(name.text.shown) needs its own name and number") }
      if messages[name] == nil { messages[name] = (file, fields) }
      references += fields.compactMap { $0.texts(.fieldType).last }
      try add(
        message.children(.nestedMessages), message.children(.nestedEnums), in: name.text, of: file, depth: depth + 1)
    }
  }

  /// protoc writes absolute names. Of a relative name, only the last part is checked.
  private func checkReferences() throws {
    let types: Set<Name> = enums.union(messages.keys)
    let simpleNames: Set<Name> = Set(types.map(\.unqualified))
    for text in references {
      let isKnown: Bool =
        text.hasPrefix(".")
        ? types.contains(Name(String(text.dropFirst()))) : simpleNames.contains(Name(text).unqualified)
      guard isKnown else { throw SchemaFault("the schema references an unknown type \(text.shown)") }
    }
  }
}

/// One message of descriptor.proto, whose nested messages are decoded on demand.
private struct Descriptor {
  enum Member {
    case files, name, packageName, imports, messages, enums, fields, nestedMessages, nestedEnums
    case fieldNumber, fieldKind, fieldType

    var number: UInt32 {
      switch self {
      case .files, .name: 1
      case .packageName, .fields: 2
      case .imports, .nestedMessages, .fieldNumber: 3
      case .messages, .nestedEnums: 4
      case .enums, .fieldKind: 5
      case .fieldType: 6
      }
    }
  }

  private var slices: [UInt32: [ArraySlice<UInt8>]] = [:]
  private var numbers: [UInt32: UInt64] = [:]

  init(_ bytes: ArraySlice<UInt8>) throws {
    try bytes.withUnsafeBytes { raw in
      var reader: ProtobufReader = ProtobufReader(raw)
      while let tag = try reader.tag() {
        switch tag & 7 {
        case 0: numbers[tag >> 3] = try reader.varint()
        case 2:
          let range: Range<Int> = try reader.range()
          slices[tag >> 3, default: []].append(bytes.dropFirst(range.lowerBound).prefix(range.count))
        default: try reader.skip(tag)
        }
      }
    }
  }

  var name: String { texts(.name).last ?? "" }
  var packageName: String { texts(.packageName).last ?? "" }

  func number(_ member: Member) -> UInt64? { numbers[member.number] }

  func texts(_ member: Member) -> [String] {
    slices[member.number, default: []].map { String(decoding: $0, as: UTF8.self) }
  }

  func children(_ member: Member) throws -> [Descriptor] { try slices[member.number, default: []].map(Descriptor.init) }
}
