import Bytes
import JSONCoding

extension Sequence<String> {
  /// Sorted and without repetitions. Unlike `Set<String>`, it keeps two spellings of one accented letter apart.
  package var distinctNames: [String] { Set(map(Name.init)).sorted().map(\.text) }

  /// Compares bytes.
  func has(_ name: String) -> Bool { contains { Name($0) == Name(name) } }
}

extension JSONValue {
  /// A list in the form that mesh files are compared in. It is `null` if it is empty.
  package init(names: [String]) { self = names.isEmpty ? .null : .array(names.distinctNames.map(JSONValue.string)) }

  /// The texts of a list; none for another value.
  var names: [String] {
    guard case .array(let items) = self else { return [] }
    return items.compactMap { if case .string(let text) = $0 { text } else { nil } }
  }

  /// The fields of an object; none for another value.
  var namedValues: NameMap<JSONValue> { if case .object(let fields) = self { fields } else { [:] } }
}
