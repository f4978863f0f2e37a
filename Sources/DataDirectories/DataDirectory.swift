import FoundationEssentials
import Glibc
import Telemetry

/// The directory of a process's data.
package enum DataDirectory {
  /// Gives only the owner access to the files and directories that this process creates. They hold messages and secrets.
  package static func makeNewFilesPrivate() { umask(umask(0o077) | 0o077) }

  /// Removes the access of other users to existing directories, which an earlier release may have created.
  package static func restrict(_ paths: [String], logger: Logger) {
    for path in paths {
      var status = stat()
      guard stat(path, &status) == 0, status.st_mode & 0o077 != 0, chmod(path, status.st_mode & 0o7700) != 0,
        status.st_mode & 0o007 != 0
      else { continue }
      logger.warning(
        "failed to make data directory private; other users can read it", metadata: ["path": "\(path)"])
    }
  }

  /// Creates it for its owner only, and any missing parents. An existing directory keeps its mode.
  package static func create(_ path: String) throws(DataDirectoryError) {
    do {
      let isNew = !FileManager.default.fileExists(atPath: path)
      try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
      if isNew { chmod(path, 0o700) }
    } catch {
      let cause = (error as? CocoaError)?.underlying as? POSIXError
      let reason = cause.map { String(cString: strerror($0.code.rawValue)) } ?? "\(error)"
      throw DataDirectoryError("cannot create the data directory \(path): \(reason)")
    }
  }
}

/// Why a data directory cannot be created or locked.
package struct DataDirectoryError: Error, CustomStringConvertible {
  package let description: String

  init(_ description: String) { self.description = description }
}
