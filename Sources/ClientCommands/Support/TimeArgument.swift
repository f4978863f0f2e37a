import Commands
import Inputs

/// A moment on the command line, as `2026-01-31T12:00:00Z` or with an offset and a fraction.
package struct TimeArgument: InputArgument {
  /// Milliseconds since 1970.
  package let ms: Int64

  package init(reading argument: String) throws(InputError) { ms = try TimeText.read(argument) }
}

/// Which kind of topics a command is about.
enum TopicDomainArgument: String, CaseIterable, ExpressibleByArgument {
  case persistent
  case nonPersistent = "non_persistent"

  /// As it stands in paths and names.
  var path: String { self == .persistent ? "persistent" : "non-persistent" }
}
