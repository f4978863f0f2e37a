import Commands
import Inputs

/// A size in bytes on the command line, such as `100`, `1kib` or `1MB`.
package struct SizeArgument: InputArgument {
  package let bytes: Int

  package init(_ bytes: Int) { self.bytes = bytes }

  package init(reading argument: String) throws(InputError) {
    bytes = try Int(SizeText.read(argument))
  }

  package var defaultValueDescription: String { String(bytes) }
}

/// A limit in bytes on the command line, such as `1048576` or `10M`; `-1` is none.
struct ByteLimitArgument: InputArgument {
  let count: Int64

  init(_ count: Int64) { self.count = count }

  init(reading argument: String) throws(InputError) {
    count = try argument.trimmed == "-1" ? -1 : SizeText.read(argument)
  }

  var defaultValueDescription: String { String(count) }
}
