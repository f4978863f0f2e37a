import JSONCoding
import Bytes
import Commands
import Glibc
import Inputs

/// Small translations from arguments to what the admin API takes.
package enum Arguments {
  /// Reads the value of an option, which an error names.
  package static func read<Value>(
    _ option: String, _ text: String, _ read: (String) throws(InputError) -> Value
  ) throws(ValidationError) -> Value {
    do throws(InputError) {
      return try InputError.naming(option, text, read)
    } catch {
      throw ValidationError(error.description)
    }
  }

  /// Refuses a new name with a line end from a file: nobody would find it again.
  static func checkNew(_ name: String, _ option: String) throws(ValidationError) {
    guard !name.hasControlCharacters else {
      throw ValidationError("\(option) \(name.shown) contains control characters; remove them")
    }
  }

  /// A variable of the environment; nil if it is not set, or empty, as Compose leaves what is not set.
  package static func environment(_ name: String) -> String? {
    guard let value = getenv(name).map({ String(cString: $0) }), !value.trimmed.isEmpty else { return nil }
    return value
  }

  /// What an option names that may be repeated, or have several values with commas. One without any stays, for its reader to
  /// refuse.
  package static func items(_ texts: [String]) -> [String] {
    texts.flatMap { text in
      let items = ListText.read(text)
      return items.isEmpty ? [text] : items
    }
  }

  /// `a,b` as a list of texts.
  static func list(_ text: String?) -> JSONValue {
    .array(ListText.read(text ?? "").map { .string($0) })
  }

  /// `key=value` texts as an object.
  static func pairs(_ texts: [String], _ option: String) throws -> NameMap<JSONValue> {
    var fields: NameMap<JSONValue> = [:]
    for text in texts {
      let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      guard parts.count == 2, !parts[0].isEmpty else { throw ValidationError("\(option) `\(text)` must be key=value") }
      fields[String(parts[0])] = .string(String(parts[1]))
    }
    return fields
  }

  /// The query of a forced deletion.
  static func force(_ force: Bool) -> [(String, String)] {
    force ? [("force", "true")] : []
  }

}
