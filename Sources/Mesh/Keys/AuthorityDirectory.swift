import EventLoops
import FoundationEssentials
import Glibc
import Inputs
import JSONCoding
import MeshOperations
import Transport

/// Stores a ``KeyRing`` in a directory that `meridian certs` can use too. Everything blocks.
///
/// The internal keys are in `inside/REGION`, and other generations in `next`, `previous` and `retired`.
package struct AuthorityDirectory {
  private let path: String
  private let region: String

  package init(_ path: String, region: String) { (self.path, self.region) = (path, region) }

  /// A step changes many files. They are first written here, so that the next run can finish an interrupted step.
  private var journal: String { path + "/.pending" }

  private var files: SecretFiles {
    var paths: [String: String] = [KeyRing.stateName: KeyRing.stateName]
    for slot in KeyRing.Slot.allCases {
      let folder: String = slot == .issuing ? "" : "\(slot)/"
      for name in RegionKey.allCases.flatMap(\.names) {
        let words: [Substring] = name.split(separator: "-")
        let file: String =
          words.count == 1 ? name : "\(words[0] == "region" ? "regions" : "inside")/\(region)/\(words[1])"
        paths[slot.rawValue + name] = folder + file
      }
    }
    return SecretFiles(directory: path, paths: paths)
  }

  /// Creates the keys that are missing, and replaces a revoked intermediate CA.
  package func initialize(commonName: String) throws {
    let inside: String = "\(path)/inside/\(region)"
    try SecretFiles.createDirectory(inside)
    try locked {
      _ = try MeshAuthority(directory: path).initialize(regions: [region], commonName: commonName, days: KeyRing.days)
      _ = try MeshAuthority(directory: inside).initialize(
        regions: [], commonName: KeyRing.internalName, days: KeyRing.days)
      var values: SecretValues = try files.read()
      for name in ["tokens", "inside-tokens"] where values[name + ".public"] == nil {
        guard values[name + ".private"] == nil else {
          throw MeshError("\(path) has \(name).private, but not its public key; restore it from a backup")
        }
        values.merge(try KeyRing.makeTokenKey(name)) { $1 }
      }
      try save(values)
    }
  }

  /// Stores the result of `change`, and passes it to `use` before any other process can change it.
  package func update(_ change: (inout KeyRing) throws -> Void, use: (KeyRing) throws -> Void) throws -> KeyRing {
    guard try PrivateFile.exists("\(path)/inside/\(region)/ca.crt") else {
      throw MeshError("\(path) has no keys of region \(region); `meridian secrets issue` creates them")
    }
    return try locked {
      var keys = try KeyRing(files.read(), title: path, region: region)
      try change(&keys)
      try save(keys.values)
      try use(keys)
      return keys
    }
  }

  /// A rotation would lock out other regions that get their certificates from this directory.
  package func requireUnshared() throws {
    let others: [String] = try FileManager.default.contentsOfDirectory(atPath: path + "/regions").filter {
      $0 != region
    }
    guard others.isEmpty else {
      throw MeshError(
        "\(region) shares the keys in \(path) with \(others.sorted().joined(separator: ", ")), so it cannot rotate them by "
          + "itself; see docs/guides/certificates.md#rotate-a-ca")
    }
  }

  private func save(_ values: SecretValues) throws {
    guard try values != files.read() else { return }
    try PrivateFile.write(bytes: JSON.encode(values), to: journal, mode: 0o600)
    try SecretFiles.sync(directory: path)
    try finishPending()
  }

  private func finishPending() throws {
    guard try PrivateFile.exists(journal) else { return }
    try files.write(JSON.decode(SecretValues.self, from: TextFile.bytes(journal)))
    try FileManager.default.removeItem(atPath: journal)
    try SecretFiles.sync(directory: path)
  }

  /// Renewals, backups, and regions that start at the same time all use this lock.
  private func locked<Value>(_ body: () throws -> Value) throws -> Value {
    let descriptor: Int32 = open(path + "/.lock", O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw SystemError(errno, "open \(path)/.lock") }
    defer { close(descriptor) }
    guard flock(descriptor, LOCK_EX) == 0 else { throw SystemError(errno, "lock \(path)/.lock") }
    try finishPending()
    return try body()
  }
}
