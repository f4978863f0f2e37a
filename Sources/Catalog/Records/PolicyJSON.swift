import JSONCoding
import Inputs

/// JSON in and out for policies and stats: sorted keys, null fields omitted, bad input told in one sentence. Names are told
/// apart by their bytes.
public enum PolicyJSON {
  /// Encodes `value`; dictionaries and fields come out in key order so that equal values give equal bytes.
  /// - Parameter isIndented: for people: a line for each value.
  public static func encode(_ value: some Encodable, isIndented: Bool = false) throws -> [UInt8] {
    try JSON.encode(value, isIndented: isIndented)
  }

  /// Decodes `bytes`, or throws a `badRequest` that names the field and what was expected there.
  /// - Parameter takesQuoted: whether a scalar of another type, such as a number in quotes, is converted.
  public static func decode<Value: Decodable>(
    _ type: Value.Type, from bytes: [UInt8], what: String, takesQuoted: Bool = false
  ) throws(PolicyError) -> Value {
    do {
      return try JSON.decode(type, from: bytes, takesQuoted: takesQuoted)
    } catch let error as DecodingError {
      let mistake = JSONText.mistake(in: bytes).map { ", \($0)" } ?? ""
      throw PolicyError(.badRequest, "Invalid \(what): \(sentence(for: error))\(mistake).")
    } catch {
      throw PolicyError(.badRequest, "Invalid \(what): \(error).")
    }
  }

  /// What is wrong, naming the field.
  public static func sentence(for error: DecodingError) -> String {
    switch error {
    case .typeMismatch(let type, let context):
      return "\(path(context)) has the wrong type, expected \(name(of: type))"
    case .valueNotFound(let type, let context):
      return "\(path(context)) is null, expected \(name(of: type))"
    case .keyNotFound(let key, let context):
      return "\(path(context)) is missing the field \"\(key.stringValue)\""
    case .dataCorrupted(let context):
      // A body that is no JSON comes with the parser's error; a value that is none of those possible does not.
      guard !context.codingPath.isEmpty || context.underlyingError == nil else { return "the body is not valid JSON" }
      return "\(path(context)): \(context.debugDescription)"
    @unknown default:
      return "the body does not have the expected form"
    }
  }

  private static func path(_ context: DecodingError.Context) -> String {
    let path = context.codingPath.map(\.stringValue).joined(separator: ".")
    return path.isEmpty ? "the value" : "field \"\(path)\""
  }

  private static func name(of type: Any.Type) -> String {
    switch type {
    case is Bool.Type: return "true or false"
    case is Int.Type, is Int64.Type, is Int32.Type, is Double.Type: return "a number"
    case is String.Type: return "a string"
    case is [Any].Type: return "a list"
    default: return "\(type)".hasPrefix("Dictionary") ? "an object" : "\(type)"
    }
  }
}
