import EventLoops
import Queues

/// Limits the backlog reads that the streams of one connection start in one turn of their loop, so that the loop serves its
/// other sockets in between. Confined to that loop.
final class BacklogGate: @unchecked Sendable {
  private static let bytesPerTurn: Int = 512 << 10

  private let eventLoop: any EventLoop
  private var admitted: Int = 0
  private var waiting: Deque<() -> Void> = []

  init(on eventLoop: any EventLoop) { self.eventLoop = eventLoop }

  /// Whether a read may start now. The first one of a turn may have any size.
  func admit(_ bytes: Int) -> Bool {
    guard admitted < Self.bytesPerTurn else { return false }
    if admitted == 0 { eventLoop.executeInNextTurn { [self] in reopen() } }
    admitted += max(1, bytes)
    return true
  }

  /// After a read was refused, calls `resume` when it would be admitted.
  func wait(_ resume: @escaping () -> Void) { waiting.append(resume) }

  private func reopen() {
    admitted = 0
    while admitted < Self.bytesPerTurn, let resume = waiting.popFirst() { resume() }
  }
}
