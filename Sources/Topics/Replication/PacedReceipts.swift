import EventLoops
import Queues

/// Slows down a backlog that another region sends, by holding back the receipts that open the sender's window. The entries are
/// stored at once, so they take no memory and do not block their connection. Confined to the topic's loop.
final class PacedReceipts: @unchecked Sendable {
  private struct Held {
    let reply: PublishReply
    let bytes: Int
    let due: NIODeadline
  }

  private let port: SessionPort
  private let share: BackgroundShare
  private var deadlines: ReceiptDeadlines = ReceiptDeadlines()
  private var held: Deque<Held> = []
  private var isTimerSet: Bool = false

  init(to port: SessionPort, pacer: BackgroundPacer) {
    self.port = port
    share = BackgroundShare(of: pacer, on: port.eventLoop)
  }

  /// Sends a receipt for `bytes`, now or later. `reply` must settle nothing.
  func send(_ reply: PublishReply, for bytes: Int, storedAtMs: Int64, now: NIODeadline) {
    held.append(Held(reply: reply, bytes: bytes, due: deadlines.next(storedAtMs: storedAtMs, now: now)))
    release(now: now)
  }

  /// Sends all that is held, because another answer must not overtake it.
  func flush() {
    while let first = held.popFirst() { port.send(first.reply) }
  }

  private func release(now: NIODeadline) {
    while let first = held.first {
      if first.due > now {
        guard share.allowance(resume: { [weak self] in self?.release(now: .now()) }) != nil else {
          return wake(at: first.due)
        }
        share.used(first.bytes)
      }
      held.removeFirst()
      port.send(first.reply)
    }
  }

  private func wake(at deadline: NIODeadline) {
    guard !isTimerSet else { return }
    isTimerSet = true
    port.eventLoop.scheduleTask(deadline: deadline) { [self] in
      isTimerSet = false
      release(now: .now())
    }
  }
}
