#if canImport(Glibc)
  import Glibc
#elseif canImport(Musl)
  import Musl
#else
  import Darwin
#endif

/// Small files that are read whole, and written so that a reader sees the old or the new content and nothing between.
package enum PrivateFile {
  /// Bytes of a file, at most. The CRL of a large CA has tens of megabytes.
  private static let limit = 64 << 20

  static func read(_ path: String) throws(TLSError) -> String {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw failure("read", path) }
    defer { _ = close(descriptor) }
    var content: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 64 << 10)
    while true {
      let count = chunk.withUnsafeMutableBytes { systemRead(descriptor, $0) }
      guard count >= 0 else { throw failure("read", path) }
      if count == 0 { return String(decoding: content, as: UTF8.self) }
      content += chunk[..<count]
      guard content.count <= limit else { throw .configuration("\(path) is longer than \(limit) bytes.") }
    }
  }

  /// - Parameter mode: the permissions, from the first moment on.
  package static func write(_ text: String, to path: String, mode: mode_t) throws(TLSError) {
    try write(bytes: Array(text.utf8), to: path, mode: mode)
  }

  package static func write(bytes: [UInt8], to path: String, mode: mode_t) throws(TLSError) {
    let temporary = "\(path).\(getpid()).tmp"
    // Never through a link that somebody else has put there.
    unlink(temporary)
    let descriptor = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
    guard descriptor >= 0 else { throw failure("write", path) }
    // A key that root renews must stay its server's.
    var old = stat()
    if lstat(path, &old) == 0 { _ = fchown(descriptor, old.st_uid, old.st_gid) }
    var remaining = bytes[...]
    var isComplete = fchmod(descriptor, mode) == 0
    while isComplete, !remaining.isEmpty {
      let count = remaining.withUnsafeBytes { systemWrite(descriptor, $0) }
      isComplete = count > 0
      remaining = remaining.dropFirst(max(0, count))
    }
    isComplete = isComplete && fsync(descriptor) == 0
    isComplete = close(descriptor) == 0 && isComplete && rename(temporary, path) == 0
    guard isComplete else {
      let error = failure("write", path)
      unlink(temporary)
      throw error
    }
  }

  /// Throws if that cannot be seen: what is taken for absent is made anew.
  package static func exists(_ path: String) throws(TLSError) -> Bool {
    if access(path, F_OK) == 0 { return true }
    guard errno == ENOENT || errno == ENOTDIR else { throw failure("look for", path) }
    return false
  }

  private static func systemRead(_ descriptor: Int32, _ room: UnsafeMutableRawBufferPointer) -> Int {
    while true {
      #if canImport(Glibc)
        let count = Glibc.read(descriptor, room.baseAddress, room.count)
      #elseif canImport(Musl)
        let count = Musl.read(descriptor, room.baseAddress, room.count)
      #else
        let count = Darwin.read(descriptor, room.baseAddress, room.count)
      #endif
      if count >= 0 || errno != EINTR { return count }
    }
  }

  private static func systemWrite(_ descriptor: Int32, _ bytes: UnsafeRawBufferPointer) -> Int {
    while true {
      #if canImport(Glibc)
        let count = Glibc.write(descriptor, bytes.baseAddress, bytes.count)
      #elseif canImport(Musl)
        let count = Musl.write(descriptor, bytes.baseAddress, bytes.count)
      #else
        let count = Darwin.write(descriptor, bytes.baseAddress, bytes.count)
      #endif
      if count >= 0 || errno != EINTR { return count }
    }
  }

  private static func failure(_ action: String, _ path: String) -> TLSError {
    .configuration("cannot \(action) \(path): \(String(cString: strerror(errno))).")
  }
}
