import Bytes
import EventLoops
import PulsarWire
import TopicLog

/// Hides markers, and messages whose text begins with "aborted". It fails to hide those that begin with "leaked".
/// Transaction 0 is aborted, and the others are void. Confined to the log's loop.
final class FakeVisibility: EntryVisibility, @unchecked Sendable {
  private(set) var firstUndecided: Position?
  /// How many entries readers have asked about.
  private(set) var questions = 0
  private unowned let log: TopicLog

  init(for log: TopicLog) async {
    self.log = log
    await log.eventLoop.perform { log.visibility = self }
  }

  func hold(from position: Position?) async {
    await log.eventLoop.perform { [self] in
      firstUndecided = position
      log.visibilityChanged()
    }
  }

  func hides(_ entry: UnsafeRawBufferPointer) -> Bool {
    questions += 1
    let bytes = ByteBuffer(bytes: Array(entry))
    return RecordingSink.text(bytes).hasPrefix("aborted")
      || LogEntry(position: .earliest, payload: bytes, cumulativeLength: 0).isMarker
  }

  func wasAborted(_ id: TransactionID) -> Bool { id.number == 0 }

  func violation(delivering entry: UnsafeRawBufferPointer, at position: Position, readsCompacted: Bool) -> String? {
    RecordingSink.text(ByteBuffer(bytes: Array(entry))).hasPrefix("leaked") ? "leaked" : nil
  }
}
