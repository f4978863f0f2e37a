import Inputs
import JSONCoding
import PulsarWire

/// Converts the text form of a value to the bytes that Pulsar's Java client writes for its schema.
package struct PayloadEncoder: Sendable {
  private static let maximumDepth: Int = 64

  private let type: ProtoSchema.TypeEnum
  private var avro: AvroJSONEncoder?

  package init(_ schema: SchemaDefinition) throws(InputError) {
    type = schema.type
    if type == .string, let charset = schema.properties["__charset"], charset.uppercased() != "UTF-8" {
      throw InputError("the charset \(charset.shown) is not supported", write: "UTF-8")
    }
    guard type == .avro else { return }
    let parsed: ParsedSchema = ParsedSchema(schema)
    guard case .avro(let avro) = parsed.content else { throw InputError(parsed.malformation ?? "invalid Avro schema") }
    self.avro = AvroJSONEncoder(avro)
  }

  /// The encoders of a message's parts. Only a key-value schema encodes the key.
  package static func encoders(for schema: SchemaDefinition) throws(InputError) -> (key: Self?, value: Self) {
    guard schema.type == .keyValue else { return (nil, try PayloadEncoder(schema)) }
    let parsed: ParsedSchema = ParsedSchema(schema)
    guard case .keyValue(let key, let value) = parsed.content, parsed.encoding == "SEPARATED" else {
      throw InputError(parsed.malformation ?? "a key-value schema must have the encoding SEPARATED")
    }
    return (try PayloadEncoder(key.definition), try PayloadEncoder(value.definition))
  }

  package func encode(_ text: String) throws(InputError) -> [UInt8] {
    func bigEndian(_ number: (some FixedWidthInteger)?) throws(InputError) -> [UInt8] {
      guard let number else {
        throw InputError("\(text.shown) is not a number of the schema type \(SchemaTypeNames.name(of: type))")
      }
      return withUnsafeBytes(of: number.bigEndian, Array.init)
    }
    switch type {
    case .none, .string: return Array(text.utf8)
    case .bool: return [try BooleanText.read(text) ? 1 : 0]
    case .int8: return try bigEndian(Int8(text))
    case .int16: return try bigEndian(Int16(text))
    case .int32: return try bigEndian(Int32(text))
    case .int64, .date, .time, .timestamp: return try bigEndian(Int64(text))
    case .float: return try bigEndian(Float(text)?.bitPattern)
    case .double: return try bigEndian(Double(text)?.bitPattern)
    case .instant:
      let time: Instant = try Instant(text)
      return try bigEndian(time.seconds) + bigEndian(Int32(time.nanoseconds))
    case .localDate: return try bigEndian(Instant("\(text)T00:00Z").day)
    case .localTime: return try bigEndian(Instant("1970-01-01T\(text)Z").nanosecondOfDay)
    case .localDateTime:
      let time: Instant = try Instant("\(text)Z")
      return try bigEndian(time.day) + bigEndian(time.nanosecondOfDay)
    case .json, .avro:
      let value: JSONValue = try Self.json(text)
      guard let avro else { return Array(text.utf8) }
      return try avro.encode(value)
    case .protobuf, .protobufNative, .keyValue, .autoConsume, .external:
      throw InputError("values of the schema type \(SchemaTypeNames.name(of: type)) have no text form")
    }
  }

  private static func json(_ text: String) throws(InputError) -> JSONValue {
    let bytes: [UInt8] = Array(text.utf8)
    guard JSON.depth(of: bytes) <= maximumDepth else {
      throw InputError("the JSON value is nested more than \(maximumDepth) levels deep")
    }
    do { return try JSONValue(parsing: bytes) } catch { throw InputError("the value is not valid JSON") }
  }
}

private struct Instant {
  let seconds: Int64
  private(set) var nanoseconds: Int64 = 0

  init(_ text: String) throws(InputError) {
    // `TimeText` rounds to milliseconds, so the fraction is read here.
    var whole: String = text
    if let point = text.firstIndex(where: { $0 == "." || $0 == "," }) {
      let digits: Substring = text[point...].dropFirst().prefix { $0.isASCII && $0.isNumber }
      nanoseconds = Int64("\(digits)000000000".prefix(9)) ?? 0
      if !digits.isEmpty { whole.replaceSubrange(digits.startIndex..<digits.endIndex, with: "0") }
    }
    seconds = try TimeText.read(whole) / 1000
  }

  var day: Int64 { (seconds < 0 ? seconds - 86_399 : seconds) / 86_400 }
  var nanosecondOfDay: Int64 { (seconds - day * 86_400) * 1_000_000_000 + nanoseconds }
}
