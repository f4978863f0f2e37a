import EventLoops
import Queues
import Subscriptions

/// The entries of one producer that wait for their topic's publish rate, in order.
struct PublishQueue {
  enum Admission: Equatable {
    case queued
    /// Queued beyond the allowance: the connection must not be read until the queue is empty.
    case queuedInExcess
    /// Neither stored nor answered. The producer sends it again after it reconnects.
    case discarded
  }

  /// Bounds the work of one turn of the loop.
  private static let maximumEntriesPerTurn: Int = 1024

  private let mayDiscard: Bool
  private var runs: Deque<PublishRun> = []
  /// How many entries of the first run have left.
  private var taken: Int = 0
  /// The memory that the queue holds, in bytes.
  private(set) var footprint: Int = 0
  /// Once an entry is discarded, all later ones are too, so that none is stored out of order.
  private(set) var hasDiscarded: Bool = false

  /// - Parameter mayDiscard: false for a producer that would lose exclusive access if it reconnected.
  init(mayDiscard: Bool) { self.mayDiscard = mayDiscard }

  var isEmpty: Bool { runs.isEmpty }

  /// An empty queue takes any run, so that every producer makes progress.
  mutating func add(_ run: PublishRun, allowance: Int) -> Admission {
    let isFull: Bool = footprint >= allowance
    if isFull, mayDiscard, !isEmpty { hasDiscarded = true }
    guard !hasDiscarded else { return .discarded }
    let copy: PublishRun = run.detached()
    runs.append(copy)
    footprint += copy.footprint
    return isFull ? .queuedInExcess : .queued
  }

  /// Removes the next entries that `limit` allows now, and charges them to it.
  mutating func next(within limit: inout RateLimit, now: NIODeadline) -> PublishRun? {
    guard let run = runs.first, limit.wait(now: now) == .zero else { return nil }
    let start: Int = taken
    repeat {
      limit.take(messages: run.sends[taken].messages, bytes: run.sends[taken].body.count, now: now)
      taken += 1
    } while taken < min(run.count, start + Self.maximumEntriesPerTurn) && !limit.isOverdrawn
    let part: PublishRun = run.part(start..<taken)
    if taken == run.count {
      runs.removeFirst()
      footprint -= run.footprint
      taken = 0
    }
    return part
  }
}

/// The memory of all publish queues of a broker. Any thread may use it.
package final class PublishQueueBudget: Sendable {
  private let free: ManagedAtomic<Int>

  /// The queues get half as much as the publish buffer, in addition to it.
  package init(publishBufferSize: Int) {
    free = ManagedAtomic(publishBufferSize > 0 ? publishBufferSize / 2 : 128 << 20)
  }

  /// How large one queue may be now. It shrinks as the budget fills, which leaves room for the next producer.
  var allowance: Int { free.load(ordering: .relaxed) / 4 }

  func charge(_ bytes: Int) { free.wrappingIncrement(by: -bytes, ordering: .relaxed) }
}
