import CLinux

#if canImport(Glibc)
  import Glibc
#elseif canImport(Musl)
  import Musl
#elseif canImport(Darwin)
  import Darwin
#endif

/// The file systems of this machine.
package struct PosixFiles: StorageFiles {
  private let sharedBallast: [String]

  /// - Parameter sharedBallast: databases whose space that is set aside an index may take.
  package init(sharedBallast: [String] = []) {
    self.sharedBallast = sharedBallast
  }

  package func open(_ path: String, _ mode: StorageFileMode) throws(BookieError) -> any StorageFile {
    try PosixFile(path: path, mode: mode)
  }

  package func createDirectory(_ path: String) throws(BookieError) {
    var missing: [String] = []
    var at = path
    while !at.isEmpty, at != "/", try !exists(at) {
      missing.append(at)
      guard let slash = at.lastIndex(of: "/") else { break }
      at = String(at[..<slash])
    }
    for directory in missing.reversed() {
      guard mkdir(directory, 0o755) == 0 || errno == EEXIST else {
        throw .io(action: "Creating", path: directory, errno: errno)
      }
      if let slash = directory.lastIndex(of: "/"), slash != directory.startIndex {
        try syncDirectory(String(directory[..<slash]))
      }
    }
  }

  package func syncDirectory(_ path: String) throws(BookieError) {
    let descriptor = systemOpen(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw .io(action: "Opening", path: path, errno: errno) }
    defer { close(descriptor) }
    guard fsync(descriptor) == 0 else { throw .io(action: "Syncing", path: path, errno: errno) }
  }

  package func list(_ path: String) throws(BookieError) -> [String] {
    guard let directory = opendir(path) else { throw .io(action: "Listing", path: path, errno: errno) }
    defer { closedir(directory) }
    return try Self.names(in: path) { readdir(directory) }
  }

  /// The names that `next` gives until it has no more. That it could not look shows in `errno` only.
  static func names(
    in path: String, _ next: () -> UnsafeMutablePointer<dirent>?
  ) throws(BookieError) -> [String] {
    var names: [String] = []
    while true {
      errno = 0
      guard let item = next() else { break }
      let name = withUnsafeBytes(of: item.pointee.d_name) { bytes in
        String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
      }
      if name != "." && name != ".." { names.append(name) }
    }
    guard errno == 0 else { throw .io(action: "Listing", path: path, errno: errno) }
    return names.sorted()
  }

  package func exists(_ path: String) throws(BookieError) -> Bool {
    if access(path, F_OK) == 0 { return true }
    guard errno == ENOENT || errno == ENOTDIR else { throw .io(action: "Looking for", path: path, errno: errno) }
    return false
  }

  package func remove(_ path: String) throws(BookieError) {
    guard unlink(path) == 0 || errno == ENOENT else { throw .io(action: "Removing", path: path, errno: errno) }
  }

  package func rename(_ from: String, to: String, replaces: Bool) throws(BookieError) {
    guard (replaces ? systemRename(from, to) : meridian_rename_new(from, to)) == 0 else {
      throw .io(action: "Renaming", path: "\(from) to \(to)", errno: errno)
    }
  }

  package func space(_ path: String) throws(BookieError) -> DiskSpace {
    var status = statvfs()
    guard statvfs(path, &status) == 0 else { throw .io(action: "Examining", path: path, errno: errno) }
    let block = Int64(status.f_frsize)
    let free = Int64(clamping: status.f_bavail) * block
    // What is kept for the superuser is neither used nor free to us.
    let used = Int64(clamping: status.f_blocks - status.f_bfree) * block
    return DiskSpace(total: used + free, free: free)
  }

  package func device(_ path: String) -> UInt64? {
    var status: stat = stat()
    return stat(path, &status) == 0 ? UInt64(truncatingIfNeeded: status.st_dev) : nil
  }

  package func openIndex(_ path: String) throws(BookieError) -> any KeyValueStore {
    try RocksIndex(path: path, sharedBallast: sharedBallast)
  }

  package func hasIndex(_ path: String) throws(BookieError) -> Bool { try exists(path + "/CURRENT") }
}

/// `open` of the system, where a method has the same name.
func systemOpen(_ path: String, _ flags: Int32, _ mode: mode_t = 0o644) -> Int32 {
  open(path, flags, mode)
}

private func systemRename(_ from: String, _ to: String) -> Int32 {
  rename(from, to)
}
