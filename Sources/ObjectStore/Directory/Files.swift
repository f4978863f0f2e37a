import Bytes
import EventLoops
import Glibc

/// Blocking file operations. They throw `SystemError`.
enum Files {
  /// Data is synced in steps of this size, so that a journal on the same disk never waits for one large flush.
  private static let step: Int = 4 << 20

  static func withFile<Value>(_ path: String, _ flags: CInt, _ body: (CInt) throws -> Value) throws -> Value {
    let descriptor: CInt = try call("open \(path)") { open(path, flags | O_CLOEXEC, 0o640) }
    defer { close(descriptor) }
    return try body(descriptor)
  }

  static func status(_ path: String) throws -> stat {
    var status: stat = stat()
    try call("inspect \(path)") { stat(path, &status) }
    return status
  }

  /// Returns fewer bytes only at the end of the file.
  static func read(_ path: String, range: Range<Int64>) throws -> ByteBuffer {
    try withFile(path, O_RDONLY) { file in
      var status: stat = stat()
      try call("inspect \(path)") { fstat(file, &status) }
      guard !status.isDirectory else { throw SystemError(EISDIR, "read \(path)") }
      let wanted: Int = range.clamped(to: 0..<Int64(status.st_size)).count
      var bytes: ByteBuffer = ByteBuffer(capacity: wanted)
      while bytes.readableBytes < wanted {
        let (offset, left): (Int, Int) = (Int(range.lowerBound) + bytes.readableBytes, wanted - bytes.readableBytes)
        let count: Int = try bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: left) { space in
          try call("read \(path)") { pread(file, space.baseAddress, left, offset) }
        }
        if count == 0 { break }
      }
      return bytes
    }
  }

  /// Writes a temporary file in the directory `staging`, and then renames it to `path` durably.
  /// - Parameter content: passes the file's bytes to its argument, in any number of pieces.
  static func replace(_ path: String, staging: String, content: ((ByteBuffer) throws -> Void) throws -> Void) throws {
    let temporary: String = "\(staging)/.\(UploadID().text)"
    do {
      try withFile(temporary, O_WRONLY | O_CREAT | O_EXCL) { file in
        try content { try append($0, to: file, path: path) }
        try call("sync \(path)") { fsync(file) }
      }
      try call("rename a file to \(path)") { rename(temporary, path) }
    } catch {
      unlink(temporary)
      throw error
    }
    try syncDirectory(parent(of: path))
  }

  /// Passes the first `size` bytes of a file to `write`.
  static func copy(_ path: String, size: Int64, to write: (ByteBuffer) throws -> Void) throws {
    for offset in stride(from: 0, to: size, by: step) {
      let range: Range<Int64> = offset..<min(size, offset + Int64(step))
      let bytes: ByteBuffer = try read(path, range: range)
      guard bytes.readableBytes == range.count else { throw SystemError(EIO, "read all of \(path)") }
      try write(bytes)
    }
  }

  /// Creates a directory, unless it exists, and makes its name durable.
  static func makeDirectory(_ path: String) throws {
    try ignoring(EEXIST) { try call("create \(path)") { mkdir(path, 0o750) } }
    // A directory that exists may come from a writer that has not synced it yet.
    try syncDirectory(parent(of: path))
  }

  static func syncDirectory(_ path: String) throws {
    try withFile(path, O_RDONLY | O_DIRECTORY) { directory in
      // Some network file systems do not sync directories, because their directory operations are synchronous.
      _ = try ignoring(EINVAL) { try call("sync \(path)") { fsync(directory) } }
    }
  }

  static func names(in path: String) throws -> [String] {
    guard let directory = opendir(path) else { throw SystemError(errno, "list \(path)") }
    defer { closedir(directory) }
    var names: [String] = []
    while true {
      errno = 0
      guard let entry = readdir(directory) else { break }
      // An entry can be shorter than its type, so the name must not be copied as a whole.
      guard let start = entry.pointer(to: \.d_name) else { continue }
      let name: String? = String(validatingCString: UnsafeRawPointer(start).assumingMemoryBound(to: CChar.self))
      if let name, name != ".", name != ".." { names.append(name) }
    }
    guard errno == 0 else { throw SystemError(errno, "list \(path)") }
    return names
  }

  static func parent(of path: String) -> String {
    let parent: String = ObjectKey.segments(of: path).dropLast().joined(separator: "/")
    return parent.isEmpty ? "/" : parent
  }

  /// Returns nil if `body` fails with one of the error numbers.
  @discardableResult
  static func ignoring<Value>(_ numbers: CInt..., body: () throws -> Value) throws -> Value? {
    do {
      return try body()
    } catch let error as SystemError where numbers.contains(error.number) {
      return nil
    }
  }

  /// Makes a system call, and repeats it if a signal interrupts it.
  @discardableResult
  static func call<Number: SignedInteger>(_ action: @autoclosure () -> String, _ body: () -> Number) throws -> Number {
    while true {
      let result: Number = body()
      let number: CInt = errno
      if result >= 0 { return result }
      guard number == EINTR else { throw SystemError(number, action()) }
    }
  }

  private static func append(_ bytes: ByteBuffer, to file: CInt, path: String) throws {
    var rest: ByteBuffer = bytes
    while rest.readableBytes > 0 {
      let count: Int = try rest.withUnsafeReadableBytes { bytes in
        try call("write \(path)") { write(file, bytes.baseAddress, min(step, bytes.count)) }
      }
      rest.moveReaderIndex(forwardBy: count)
      if count == step { try call("sync \(path)") { fdatasync(file) } }
    }
  }
}

extension stat {
  var isDirectory: Bool { st_mode & S_IFMT == S_IFDIR }
  var modifiedMs: Int64 { Int64(st_mtim.tv_sec) * 1000 + Int64(st_mtim.tv_nsec) / 1_000_000 }
}
