import EventLoops

/// Decides when the operations that wait for a store go to it as one batch.
///
/// A lone caller never waits. Callers that arrive during a batch wait for its end. That alone keeps batches small if the store is
/// faster than its callers, so after a crowded batch the next one also waits briefly, until it is at least as crowded.
struct BatchPace {
  /// The longest wait for a running batch, so that a slow one does not stall all callers.
  static let longestWait: TimeAmount = .milliseconds(10)
  private static let smallestCrowd: Int = 4
  private static let microsecondsPerCaller: Int = 500
  private static let longestGathering: TimeAmount = .milliseconds(5)

  /// The most operations in one batch.
  let limit: Int
  /// So many waiting operations go at once.
  private(set) var enough: Int = 1
  private var due: NIODeadline?
  private var running: Int = 0

  init(limit: Int) {
    self.limit = limit
  }

  /// How much longer `count` operations wait, or nil if they go now.
  func delay(of count: Int, now: NIODeadline) -> TimeAmount? {
    guard count < enough, let due, now < due else { return nil }
    return due - now
  }

  mutating func begin(now: NIODeadline) {
    running += 1
    (enough, due) = (limit, now + Self.longestWait)
  }

  /// - Parameter waiting: the operations that arrived during the batch.
  mutating func end(count: Int, waiting: Int, now: NIODeadline) {
    running -= 1
    guard running == 0 else { return }
    let crowd: Int = min(limit, count + waiting)
    enough = crowd < Self.smallestCrowd ? 1 : crowd
    due = now + min(Self.longestGathering, .microseconds(Int64(crowd * Self.microsecondsPerCaller)))
  }
}
