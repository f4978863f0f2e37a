import EventLoops
import TopicLog

/// Reads the log for a pass, and ends the pass early if other topics need its slot. The next pass continues from the last
/// checkpoint. Use it on the log's loop.
struct PassTurn: Sendable {
  /// The pass gives up its slot.
  struct Yield: Error {
    /// The read that took too long; nil if the slot is due to another tenant or namespace.
    let stalledRead: Task<LogEntries, any Error>?
  }

  /// The first ``patience`` of a run.
  static let initialPatience: TimeAmount = .seconds(5)
  private static let checkInterval: TimeAmount = .milliseconds(500)

  let log: TopicLog
  let slot: FairLimit.Slot
  /// How long one read may keep other topics waiting. An object store that hangs fails a read only after minutes.
  let patience: TimeAmount

  func requireFairShare() throws {
    if slot.isSurplus { throw Yield(stalledRead: nil) }
  }

  func read(from position: Position, maxEntries: Int, maxBytes: Int) async throws -> LogEntries {
    let log: TopicLog = self.log
    let deadline: NIODeadline = .now() + patience
    let read: Task<LogEntries, any Error> = Task(on: log.eventLoop) {
      try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<LogEntries, any Error>) in
        log.readVisible(from: position, maxEntries: maxEntries, maxBytes: maxBytes) {
          continuation.resume(with: $0.mapError { $0 as any Error })
        }
      }
    }
    while true {
      do {
        return try await withTimeout(Self.checkInterval, on: log.eventLoop) { try await read.value }
      } catch is TimeoutError {
        if NIODeadline.now() >= deadline, slot.isAwaited { throw Yield(stalledRead: read) }
        try requireFairShare()
      }
    }
  }
}
