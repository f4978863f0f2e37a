import Glibc
import MeshOperations

/// The destination of a debug bundle: a file that only its owner can read. All calls block.
package struct BundleFile {
  package let path: String
  private let replaces: Bool

  /// Checks the destination without creating it, so that a mistake is reported before anything is collected.
  package init(path: String, replaces: Bool) throws {
    (self.path, self.replaces) = (path, replaces)
    var existing: stat = stat()
    if lstat(path, &existing) == 0 {
      guard existing.st_mode & S_IFMT == S_IFREG else {
        throw MeshError("\(path) is not a regular file; pass a file name to --output")
      }
      guard replaces else { throw MeshError("\(path) already exists; choose another --output, or pass --force") }
    }
    guard access(path.lastIndex(of: "/").map { String(path[...$0]) } ?? ".", W_OK) == 0 else { throw failure() }
  }

  /// A failed write leaves no partial file, and keeps the file that it was to replace.
  package func write(_ bytes: [UInt8]) throws {
    let target: String = replaces ? "\(path).\(getpid()).tmp" : path
    let descriptor: CInt = open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw failure() }
    defer { close(descriptor) }
    var rest: ArraySlice<UInt8> = bytes[...]
    while !rest.isEmpty {
      let count: Int = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
      guard count > 0 || count < 0 && errno == EINTR else { break }
      rest = rest.dropFirst(max(0, count))
    }
    guard rest.isEmpty, fsync(descriptor) == 0, !replaces || rename(target, path) == 0 else {
      defer { unlink(target) }
      throw failure()
    }
  }

  private func failure(_ code: CInt = errno) -> MeshError {
    MeshError("failed to write \(path): \(String(cString: strerror(code)))")
  }
}
