import Catalog
import EventLoops

/// A replicator that can say how fast its destination confirms. On the topic's loop.
package protocol PacingReplicator {
  /// Nil while its link is down, or something other than capacity holds its messages back.
  func flow(now: NIODeadline) -> ReplicationFlow?
}

/// Applies a topic's lag target and the maximum lag of its quorum, with a ``LagWindow`` for each destination.
struct LagPacing {
  struct Objective: Hashable {
    let limitMs: Int64
    /// How many destinations must stay within it; nil for all whose links work.
    let destinations: Int?

    static func all(in policies: EffectivePolicies) -> [Objective] {
      var all: [Objective] =
        policies.applied[PolicyTable.shared.lagTarget].map { [Objective(limitMs: $0, destinations: nil)] } ?? []
      if let quorum = policies.replicationQuorum, quorum.maxLagMs > 0 {
        all.append(Objective(limitMs: quorum.maxLagMs, destinations: max(1, quorum.regions - 1)))
      }
      return all
    }
  }

  let objectives: [Objective]
  private var windows: [[String: LagWindow]]
  /// Kept only for its memory.
  private var allowances: [Int] = []

  init(_ objectives: [Objective]) { (self.objectives, windows) = (objectives, objectives.map { _ in [:] }) }

  /// The bytes that clients may publish now.
  mutating func allowance(in loaded: LoadedTopic) -> Int {
    guard !objectives.isEmpty, case .persistent(let topic) = loaded else { return .max }
    let (published, now): (Int, NIODeadline) = (Int(clamping: topic.writer.pushedCounters.localBytes), .now())
    var least: Int = .max
    for (index, objective) in objectives.enumerated() {
      allowances.removeAll(keepingCapacity: true)
      for (region, replicator) in topic.runningReplicators {
        guard let flow = (replicator as? any PacingReplicator)?.flow(now: now) else {
          windows[index][region] = nil
          continue
        }
        let bytes: Int? = windows[index][region, default: LagWindow()].allowance(
          published: published, flow, limit: .milliseconds(objective.limitMs), now: now)
        if let bytes { allowances.append(bytes) }
      }
      allowances.sort(by: >)
      let needed: Int = objective.destinations ?? allowances.count
      if needed > 0, needed <= allowances.count { least = min(least, allowances[needed - 1]) }
    }
    return least
  }

  mutating func admitted(_ bytes: Int) {
    for index in windows.indices where bytes > 0 {
      var place: Dictionary<String, LagWindow>.Index = windows[index].startIndex
      while place != windows[index].endIndex {
        windows[index].values[place].admitted(bytes)
        windows[index].formIndex(after: &place)
      }
    }
  }
}
