import Commands
import FoundationEssentials
import Inputs

/// A path on the command line; `~` is the home directory also where no shell has replaced it, as in `--dir=~/certs`.
package struct PathArgument: InputArgument {
  package let path: String

  package init(_ path: String) { self.path = path }

  package init(reading argument: String) throws(InputError) { path = try PathText.read(argument) }

  /// The path from the root. Symbolic links are kept, because renewing a secret can change their target.
  package var absolute: String {
    let whole = path.hasPrefix("/") ? path : FileManager.default.currentDirectoryPath + "/" + path
    return "/" + whole.split(separator: "/").filter { $0 != "." }.joined(separator: "/")
  }

  package var defaultValueDescription: String { path }
}
