import EventLoops
import Failover
import Glibc
import Verification

/// The file of `meridian verify --export`.
final class VerifyExport: Sendable {
  private let path: String
  private let descriptor: CInt
  /// Its lock also keeps the lines of different topics apart.
  private let count: NIOLockedValueBox<Int> = NIOLockedValueBox(0)

  init(path: String) throws {
    let descriptor: CInt = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw Self.failure(path) }
    (self.path, self.descriptor) = (path, descriptor)
  }

  deinit { close(descriptor) }

  func write(_ entry: Verifier.ExportedEntry) throws {
    let messages: [ExportedMessage] = try ExportedMessage.all(
      in: DivergencePage.Entry(position: entry.position, data: entry.data), of: "\(entry.topic)", region: entry.heldBy)
    var bytes: [UInt8] = []
    for var message in messages {
      message.missingIn = entry.missingIn
      bytes += try JSONOutput.line(message) + [UInt8(ascii: "\n")]
    }
    try count.withLockedValue {
      guard Output.write(bytes, to: descriptor) else { throw Self.failure(path) }
      $0 += messages.count
    }
  }

  /// Syncs the file, and returns the number of lines.
  func finish() throws -> Int {
    guard fsync(descriptor) == 0 else { throw Self.failure(path) }
    return count.withLockedValue { $0 }
  }

  /// Removes an unfinished file, which could be mistaken for a complete one.
  func discard() { unlink(path) }

  private static func failure(_ path: String) -> CommandFailure {
    CommandFailure("cannot write \(path): \(String(cString: strerror(errno)))")
  }
}
