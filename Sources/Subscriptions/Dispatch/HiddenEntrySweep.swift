import EventLoops
import TopicLog

/// Acknowledges the transaction records and aborted messages at the head of a cursor. Dispatch does that only for consumers
/// with permits. Without them, the entries would count as backlog and keep their ledgers. Confined to the topic's loop.
final class HiddenEntrySweep: @unchecked Sendable {
  /// Leaves the entries to dispatch where a consumer is reading, and limits the reads where one is slow.
  private static let delay: TimeAmount = .milliseconds(100)
  private static let retryDelay: TimeAmount = .seconds(5)
  private static let pageEntries: ClosedRange<Int> = 4...1024

  private weak var subscription: Subscription?
  /// Whether a timer or a read is pending.
  private var isBusy: Bool = false
  /// The entry that ended the last sweep. It is not read again.
  private var obstacle: Position?

  init(of subscription: Subscription) {
    self.subscription = subscription
    subscription.cursor.onAdvance = { [weak self] in self?.schedule() }
  }

  func schedule() {
    if !isBusy, next != nil { start(in: Self.delay) }
  }

  /// The first unacknowledged entry, if it may be hidden.
  private var next: Position? {
    guard let subscription, !subscription.isClosed else { return nil }
    let next: Position = subscription.log.position(after: subscription.markDelete)
    return next != obstacle && next <= subscription.log.lastVisible ? next : nil
  }

  private func start(in delay: TimeAmount) {
    isBusy = true
    subscription?.eventLoop.scheduleTask(in: delay) { [weak self] in self?.read(Self.pageEntries.lowerBound) }
  }

  private func read(_ count: Int) {
    // Dispatch has seen the entries before its frontier.
    guard let subscription, let next, next >= subscription.readAhead.frontier else { return isBusy = false }
    subscription.log.readVisible(from: next, maxEntries: count, maxBytes: 256 << 10, readAhead: false) {
      [self] result in
      switch result {
      case .success(let entries):
        guard !entries.isEmpty else { return isBusy = false }
        acknowledge(entries)
        read(min(count * 4, Self.pageEntries.upperBound))
      case .failure(let error):
        if error.allowsAnotherRead { start(in: Self.retryDelay) }
      }
    }
  }

  private func acknowledge(_ entries: LogEntries) {
    guard let subscription, !subscription.isClosed else { return }
    let (cursor, before): (TopicCursor, Position) = (subscription.cursor, subscription.markDelete)
    for entry in entries where !cursor.isAcknowledged(entry.position) {
      // The origin's report acknowledges a message that may be visible there.
      guard entry.isMarker, subscription.replica?.mayBeVisibleElsewhere(entry) != true else {
        obstacle = entry.position
        break
      }
      _ = cursor.acknowledge(entry.position)
    }
    guard cursor.markDelete != before else { return }
    // The replica keeps the entries from being trimmed until it has translated their positions.
    subscription.replica?.reporter.changed()
    subscription.checkEndOfTopic()
  }
}
