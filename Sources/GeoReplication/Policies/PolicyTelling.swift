import Catalog
import Bytes
import EventLoops

/// Which global policies of topics a region has still to be told: over a new connection all, as nobody knows what it has lost
/// since; then what changes. What it does not take is told again after a pause.
struct PolicyTelling {
  /// Told at once.
  static let batchSize = 100
  /// Before something that was refused is told again.
  static let pause = TimeAmount.seconds(30)

  private struct Refusal {
    var stamp: PolicyStamp
    var until: NIODeadline
  }

  private var told: NameMap<PolicyStamp> = [:]
  private var refused: NameMap<Refusal> = [:]
  /// What the region was told and has not answered.
  private(set) var asked: [GlobalTopicPolicies] = []

  /// Begins anew: the region is reached over another connection.
  mutating func restart() { self = PolicyTelling() }

  /// What to tell now, of all that there is; empty if there is nothing, or an answer is due.
  mutating func next(of all: [GlobalTopicPolicies], now: NIODeadline) -> [GlobalTopicPolicies] {
    guard asked.isEmpty else { return [] }
    for one in all where told[one.topic] != one.stamp {
      if let refusal = refused[one.topic], refusal.stamp == one.stamp {
        // It comes alone, so that it does not keep others out.
        guard refusal.until <= now, asked.isEmpty else { continue }
        asked = [one]
        break
      }
      asked.append(one)
      if asked.count == Self.batchSize { break }
    }
    return asked
  }

  /// The region answered.
  mutating func answered(isTaken: Bool, now: NIODeadline) {
    for one in asked {
      if isTaken {
        told[one.topic] = one.stamp
        refused[one.topic] = nil
      } else {
        // Of many, it is not known which one was refused: each is told again by itself.
        refused[one.topic] = Refusal(stamp: one.stamp, until: asked.count > 1 ? now : now + Self.pause)
      }
    }
    asked = []
  }
}
