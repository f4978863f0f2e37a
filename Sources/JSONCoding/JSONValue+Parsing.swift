import Bytes

extension JSONValue {
  /// Parses a JSON text without a decoder, which tries one type after another for every value.
  package init(parsing bytes: [UInt8]) throws {
    self.init(tree: try JSONParser.parse(bytes))
  }

  private init(tree: JSONTree) {
    switch tree {
    case .null: self = .null
    case .bool(let value): self = .bool(value)
    case .number(let text): self = Int64(text).map(Self.integer) ?? .number(Double(text) ?? .infinity)
    case .string(let text): self = .string(text)
    case .array(let items): self = .array(items.map(Self.init(tree:)))
    case .object(let members): self = .object(NameMap(members.map { ($0.key.text, Self(tree: $0.value)) }))
    }
  }
}
