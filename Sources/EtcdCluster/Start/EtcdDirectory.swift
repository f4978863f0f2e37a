import FoundationEssentials
import Glibc

/// The data directory of a stopped member. Every call blocks.
struct EtcdDirectory: Sendable {
  let path: String

  init(_ path: String) { self.path = String(path.reversed().drop { $0 == "/" }.reversed()) }

  private var files: FileManager { .default }
  private var marker: String { path + "/upgraded" }

  var isUpgraded: Bool { files.fileExists(atPath: marker) }

  /// Throws if the directory cannot be read, because that does not show that the data is lost.
  func hasData() throws -> Bool {
    let log: String = path + "/member/wal"
    if access(log, F_OK) != 0, errno == ENOENT { return false }
    return try files.contentsOfDirectory(atPath: log).contains { $0.hasSuffix(".wal") }
  }

  func setUpgraded(_ isUpgraded: Bool) throws {
    guard isUpgraded != self.isUpgraded else { return }
    try files.createDirectory(atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    try isUpgraded ? Data().write(to: URL(fileURLWithPath: marker)) : remove(marker)
    try sync(path)
  }

  /// Returns the path of a durable copy.
  func backUp() throws -> String {
    let copy: String = path + ".before-upgrade"
    try remove(copy)
    try files.copyItem(atPath: path, toPath: copy)
    for name in try files.subpathsOfDirectory(atPath: copy) + [".", ".."] { try sync(copy + "/" + name) }
    return copy
  }

  /// Keeps what is left of a former identity in `member.replaced`.
  func setAside() throws {
    guard files.fileExists(atPath: path + "/member") else { return }
    try remove(path + "/member.replaced")
    try files.moveItem(atPath: path + "/member", toPath: path + "/member.replaced")
    try sync(path)
  }

  private func remove(_ item: String) throws {
    if files.fileExists(atPath: item) { try files.removeItem(atPath: item) }
  }

  private func sync(_ item: String) throws {
    let descriptor: CInt = open(item, O_RDONLY | O_CLOEXEC)
    defer { close(descriptor) }
    guard descriptor >= 0, fsync(descriptor) == 0 else {
      throw EtcdError("failed to sync \(item): \(String(cString: strerror(errno)))")
    }
  }
}
