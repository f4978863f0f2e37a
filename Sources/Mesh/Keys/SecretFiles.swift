import EventLoops
import Glibc
import Inputs
import Transport

/// ``SecretValues`` as files. Everything blocks.
struct SecretFiles {
  let directory: String
  /// For each value's name, its file's path below the directory.
  let paths: [String: String]

  func read() throws -> SecretValues { try paths.compactMapValues { try contents("\(directory)/\($0)") } }

  /// Atomically replaces each file that differs, and removes those without a value.
  func write(_ values: SecretValues) throws {
    // In this order, a key is written before its certificate.
    for (name, path) in paths.sorted(by: { $0.key > $1.key }) {
      let file: String = "\(directory)/\(path)"
      guard try contents(file) != values[name] else { continue }
      if let bytes = values[name] {
        try Self.createDirectory(Self.parent(of: file))
        try PrivateFile.write(
          bytes: bytes, to: file, mode: [".crt", ".crl"].contains(where: file.hasSuffix) ? 0o644 : 0o600)
      } else if unlink(file) != 0 {
        throw SystemError(errno, "remove \(file)")
      }
      try Self.sync(directory: Self.parent(of: file))
    }
  }

  /// Creates it and its missing parents, for their owner only.
  static func createDirectory(_ path: String) throws {
    guard !path.isEmpty, try !PrivateFile.exists(path) else { return }
    try createDirectory(parent(of: path))
    guard mkdir(path, 0o700) == 0 || errno == EEXIST else { throw SystemError(errno, "create the directory \(path)") }
  }

  static func sync(directory: String) throws {
    let descriptor: Int32 = open(directory, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw SystemError(errno, "open \(directory)") }
    defer { close(descriptor) }
    guard fsync(descriptor) == 0 else { throw SystemError(errno, "sync \(directory)") }
  }

  private static func parent(of path: String) -> String {
    String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
  }

  private func contents(_ file: String) throws -> [UInt8]? { try PrivateFile.exists(file) ? TextFile.bytes(file) : nil }
}
