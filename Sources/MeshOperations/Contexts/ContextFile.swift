import FoundationEssentials
import Glibc
import Inputs
import Transport

/// The file that stores a user's contexts. All methods block.
package struct ContextFile: Sendable {
  private let directory: String

  package var path: String { directory + "/contexts.json" }

  /// The file under `XDG_CONFIG_HOME`, or under `~/.config`; nil if neither variable is set.
  package init?(configHome: String?, home: String?) {
    guard let base = configHome ?? home.map({ $0 + "/.config" }) else { return nil }
    directory = base + "/meridian"
  }

  /// Reads the contexts. A user who cannot enter the directory has none: `sudo -u` can keep another user's `HOME`.
  package func load() throws(InputError) -> ContextSet {
    var status = stat()
    if stat(path, &status) != 0, [ENOENT, ENOTDIR, EACCES].contains(errno) { return ContextSet() }
    let text = try TextFile.read(path)
    do throws(InputError) {
      return try ContextSet(parsing: text)
    } catch {
      throw error.at(path)
    }
  }

  /// Changes the contexts under a lock, so that concurrent commands lose no update, and replaces the file atomically.
  package func update<Result>(_ change: (inout ContextSet) throws -> Result) throws -> Result {
    try makeDirectory(directory)
    let lock = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard lock >= 0 else { throw failure("open", directory) }
    defer { close(lock) }
    // Some network file systems cannot lock a directory. The write is still atomic there.
    while flock(lock, LOCK_EX) != 0, errno == EINTR {}
    var contexts = try load()
    let result = try change(&contexts)
    do {
      // Writing to the target keeps a symbolic link intact.
      let target = URL(fileURLWithPath: path).resolvingSymlinksInPath().path
      try PrivateFile.write(contexts.text(), to: target, mode: 0o600)
    } catch TLSError.configuration(let reason) {
      throw InputError(reason)
    }
    return result
  }

  private func makeDirectory(_ path: String) throws(InputError) {
    if mkdir(path, 0o700) == 0 || errno == EEXIST { return }
    guard errno == ENOENT, let slash = path.lastIndex(of: "/"), slash != path.startIndex else {
      throw failure("create", path)
    }
    try makeDirectory(String(path[..<slash]))
    guard mkdir(path, 0o700) == 0 || errno == EEXIST else { throw failure("create", path) }
  }

  private func failure(_ action: String, _ path: String) -> InputError {
    let reason = String(cString: strerror(errno))
    return InputError("failed to \(action) directory \(path): \(reason); set XDG_CONFIG_HOME to a writable directory")
  }
}
