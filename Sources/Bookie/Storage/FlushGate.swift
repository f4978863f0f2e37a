import EventLoops

/// Holds a flush back until the journals have taken what was queued when it began. Any thread.
///
/// Entries that are still queued may yet bypass the journal, and a flush that ran ahead would write them a second time. That
/// would be correct too, so a journal that hangs holds nothing up for long.
final class FlushGate: Sendable {
  static let patience: TimeAmount = .seconds(2)

  private let awaited: ManagedAtomic<Int>
  private let deadline: NIODeadline

  init(journals: Int, now: NIODeadline) {
    awaited = ManagedAtomic(journals)
    deadline = now + Self.patience
  }

  /// A journal has got there. Returns whether it was the last.
  func arrived() -> Bool { awaited.wrappingDecrementThenLoad(by: 1, ordering: .acquiringAndReleasing) == 0 }

  /// When the flush begins at the latest; nil if it may begin now.
  func closedUntil(now: NIODeadline) -> NIODeadline? {
    awaited.load(ordering: .acquiring) > 0 && now < deadline ? deadline : nil
  }
}
