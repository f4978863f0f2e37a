import Bytes

/// Any JSON value, for what is stored or shown without a type of its own.
public indirect enum JSONValue: Codable, Hashable, Sendable {
  case null
  case bool(Bool)
  case integer(Int64)
  case number(Double)
  case string(String)
  case array([JSONValue])
  case object(NameMap<JSONValue>)

  /// Decodes whatever stands there; integers keep 64 bits.
  public init(from decoder: any Decoder) throws {
    // No type is expected here, so nothing may be converted: every number would pass as a truth value.
    let exact: (any Decoder)? = (decoder as? JSONTreeDecoder).map { JSONTreeDecoder($0.tree, at: $0.codingPath) }
    let container = try (exact ?? decoder).singleValueContainer()
    if container.decodeNil() {
      self = .null
    } else if let value = try? container.decode(Bool.self) {
      self = .bool(value)
    } else if let value = try? container.decode(Int64.self) {
      self = .integer(value)
    } else if let value = try? container.decode(Double.self) {
      self = .number(value)
    } else if let value = try? container.decode(String.self) {
      self = .string(value)
    } else if let value = try? container.decode([JSONValue].self) {
      self = .array(value)
    } else {
      self = .object(try container.decode(NameMap<JSONValue>.self))
    }
  }

  /// Encodes the value as plain JSON, without a wrapper.
  public func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    switch self {
    case .null: try container.encodeNil()
    case .bool(let value): try container.encode(value)
    case .integer(let value): try container.encode(value)
    case .number(let value): try container.encode(value)
    case .string(let value): try container.encode(value)
    case .array(let value): try container.encode(value)
    case .object(let value): try container.encode(value)
    }
  }
}
