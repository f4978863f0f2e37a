import FoundationEssentials
import Glibc

/// The directory of a process's data.
package enum DataDirectory {
  /// Creates it, and what is missing above it.
  package static func create(_ path: String) throws(RegionError) {
    do {
      try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    } catch {
      let cause = (error as? CocoaError)?.underlying as? POSIXError
      let reason = cause.map { String(cString: strerror($0.code.rawValue)) } ?? "\(error)"
      throw RegionError("cannot create the data directory \(path): \(reason)")
    }
  }
}
