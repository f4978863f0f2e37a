#if canImport(Glibc)
  import Glibc
#else
  import Darwin
#endif

/// Keeps a second process off a data directory. The kernel drops the lock when the process ends, however it ends.
package final class DataDirectoryLock: Sendable {
  private let descriptor: Int32

  /// - Throws: ``DataDirectoryError`` if another process has the directory.
  package init(directory: String) throws {
    guard let descriptor = try Self.take(directory) else {
      throw DataDirectoryError(
        "another process is using the data directory \(directory); stop it, or specify a different --data")
    }
    self.descriptor = descriptor
  }

  /// Nil if another process has the directory.
  package init?(ifFree directory: String) throws {
    guard let descriptor = try Self.take(directory) else { return nil }
    self.descriptor = descriptor
  }

  deinit {
    close(descriptor)
  }

  private static func take(_ directory: String) throws -> Int32? {
    let path = directory + "/lock"
    let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
    guard descriptor >= 0 else {
      throw DataDirectoryError("cannot open \(path): \(String(cString: strerror(errno)))")
    }
    guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
      close(descriptor)
      return nil
    }
    return descriptor
  }
}
