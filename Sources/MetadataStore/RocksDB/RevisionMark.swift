import Glibc
import RocksDB

/// A file beside the write-ahead log with the last acknowledged revision. A log that was truncated or removed looks like one
/// that ended in a crash; only this file shows the difference.
///
/// It is written after each sync of the log and is not synced itself, so it can be behind the database but never ahead.
final class RevisionMark {
  private static let name: String = "/acknowledged-revision"
  /// The revision and its complement, so that a partly written file is ignored.
  private static let size: Int = 16

  private let descriptor: Int32

  /// Without the file, for example on a full disk, the store works but cannot detect a loss.
  init(directory: String, revision: Int64) {
    descriptor = open(directory + Self.name, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
    set(revision)
    // An accepted loss lowers the revision, and that must survive a power failure.
    if descriptor >= 0 { fdatasync(descriptor) }
  }

  deinit { if descriptor >= 0 { close(descriptor) } }

  func set(_ revision: Int64) {
    guard descriptor >= 0 else { return }
    _ = pwrite(descriptor, StoreEncoding.bytes(revision) + StoreEncoding.bytes(~revision), Self.size, 0)
  }

  /// Throws if the database lacks acknowledged changes. It changes no file, so a missing log can still be put back.
  static func verify(directory: String, options: RocksOptions) throws {
    let file = open(directory + name, O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { return }
    defer { close(file) }
    var bytes = [UInt8](repeating: 0, count: size)
    guard pread(file, &bytes, size, 0) == size else { return }
    let acknowledged = StoreEncoding.integer(bytes)
    guard acknowledged == ~StoreEncoding.integer(bytes.dropFirst(8)) else { return }
    let stored: Int64
    do {
      let value = try RocksDatabase.peek(StoreEncoding.revision, in: directory, options: options)
      stored = value.map(StoreEncoding.integer) ?? 0
    } catch {
      // Opening the database repairs or reports whatever prevents reading it.
      return
    }
    guard stored < acknowledged else { return }
    throw RocksError(
      "The database in \(directory) is damaged: its write-ahead log (*.log) is truncated or missing, and the last "
        + "\(acknowledged - stored) acknowledged changes are lost. Messages are still on the bookies; see "
        + "docs/guides/back-up-metadata.md#recover-without-a-backup.")
  }
}
