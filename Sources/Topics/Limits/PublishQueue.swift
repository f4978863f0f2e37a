import EventLoops
import PulsarWire
import Queues
import Subscriptions

/// The entries of one producer that wait for a limit of their topic or for the bookies, in order.
struct PublishQueue {
  enum Admission: Equatable {
    case queued
    /// Queued beyond the allowance: the connection must not be read until the queue is shorter.
    case queuedInExcess
    /// Neither stored nor answered. The producer sends it again after it reconnects.
    case discarded
  }

  /// Bounds the work of one turn of the loop.
  private static let maximumEntriesPerTurn: Int = 1024

  private var runs: Deque<(run: PublishRun, since: NIODeadline)> = []
  /// How many entries of the first run have left.
  private var taken: Int = 0
  /// The memory that the queue holds, in bytes.
  private(set) var footprint: Int = 0
  /// Once an entry is discarded, all later ones are too, so that none is stored out of order.
  private(set) var hasDiscarded: Bool = false

  var isEmpty: Bool { runs.isEmpty }
  var waitingSince: NIODeadline? { runs.first?.since }
  var firstRun: PublishRun? { runs.first?.run }

  func hasEntries(of id: TransactionID) -> Bool { runs.contains { $0.run.isPart(of: id) } }

  /// An empty queue takes any run, so that every producer makes progress.
  mutating func add(_ run: PublishRun, allowance: Int, mayDiscard: Bool, now: NIODeadline) -> Admission {
    let isFull: Bool = footprint >= allowance
    if isFull, mayDiscard, !isEmpty { hasDiscarded = true }
    guard !hasDiscarded else { return .discarded }
    let copy: PublishRun = run.fillsBuffer ? run : run.detached()
    runs.append((copy, now))
    footprint += copy.footprint
    return isFull ? .queuedInExcess : .queued
  }

  /// Removes the next entries that `limit` allows now, and charges them to it.
  mutating func next(within limit: inout RateLimit, bytes most: Int, now: NIODeadline) -> PublishRun? {
    guard let run = runs.first?.run, limit.wait(now: now) == .zero else { return nil }
    let start: Int = taken
    if limit.isUnlimited, run.byteCount <= most {
      taken = run.count
    } else {
      var bytes: Int = 0
      repeat {
        limit.take(messages: run.sends[taken].messages, bytes: run.sends[taken].body.count, now: now)
        bytes += run.sends[taken].body.count
        taken += 1
      } while taken < min(run.count, start + Self.maximumEntriesPerTurn) && !limit.isOverdrawn && bytes < most
    }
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
  private let limit: Int
  private let free: ManagedAtomic<Int>

  /// The queues get half as much as the publish buffer, in addition to it.
  package init(publishBufferSize: Int) {
    limit = publishBufferSize > 0 ? publishBufferSize / 2 : 128 << 20
    free = ManagedAtomic(limit)
  }

  package var bytes: Int { limit - free.load(ordering: .relaxed) }

  /// How large one queue may be now. It shrinks as the budget fills, which leaves room for the next producer.
  var allowance: Int { free.load(ordering: .relaxed) / 4 }

  func charge(_ bytes: Int) { free.wrappingIncrement(by: -bytes, ordering: .relaxed) }
}
