import EventLoops

/// Paces transfers to a total rate. Idle time is not saved up, so there are no bursts.
final class Throttle: Sendable {
  private let bytesPerSecond: Int?
  private let nextStart: NIOLockedValueBox<NIODeadline> = NIOLockedValueBox(.uptimeNanoseconds(0))

  init(bytesPerSecond: Int?) { self.bytesPerSecond = bytesPerSecond }

  /// Waits until the transfers admitted earlier have had their time. Throws if the task is cancelled.
  func admit(_ bytes: Int) async throws {
    try Task.checkCancellation()
    guard let bytesPerSecond, bytesPerSecond > 0 else { return }
    let now: NIODeadline = .now()
    let start: NIODeadline = nextStart.withLockedValue { next in
      let start: NIODeadline = max(next, now)
      next = start + .microseconds(Int64(bytes) * 1_000_000 / Int64(bytesPerSecond))
      return start
    }
    if start > now { try await pause(for: start - now) }
  }
}
