import Catalog
import EventLoops
import Statistics

/// Counts the bytes sent to one region. It outlives streams, connections and the ``Link`` itself. Thread-safe.
final class TrafficMeter: Sendable {
  typealias Counter = NIOLockedValueBox<LinkTraffic.Count>

  /// Deleted namespaces are merged once this many namespaces are listed.
  static let mergeThreshold: Int = 1024

  private struct State {
    var counters: [NamespaceName: Counter] = [:]
    var deleted: LinkTraffic.Count?
    var window: WireRate.Window = WireRate.Window(start: .now())
    var nextMerge: Int = TrafficMeter.mergeThreshold
  }

  private let start: NIODeadline = .now()
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  /// The counter that all streams of a namespace share.
  func counter(for namespace: NamespaceName, exists: (NamespaceName) -> Bool) -> Counter {
    state.withLockedValue { state in
      if let counter = state.counters[namespace] { return counter }
      if state.counters.count >= state.nextMerge {
        for (name, counter) in state.counters where !exists(name) {
          state.deleted = (state.deleted ?? .zero) + counter.withLockedValue { $0 }
          state.counters[name] = nil
        }
        state.nextMerge = max(Self.mergeThreshold, 2 * state.counters.count)
      }
      let counter: Counter = Counter(.zero)
      state.counters[namespace] = counter
      return counter
    }
  }

  func recentRate() -> WireRate {
    state.withLockedValue { state in
      var total: LinkTraffic.Count = state.deleted ?? .zero
      for counter in state.counters.values { total = total + counter.withLockedValue { $0 } }
      return state.window.rate(total: total, now: .now())
    }
  }

  func report(to remote: String) -> LinkTraffic {
    let current: State = state.withLockedValue { $0 }
    var counts: [String: LinkTraffic.Count] = [:]
    for (name, counter) in current.counters { counts[name.description] = counter.withLockedValue { $0 } }
    counts[LinkTraffic.deleted] = current.deleted
    return LinkTraffic(to: remote, seconds: Double((NIODeadline.now() - start).nanoseconds) / 1e9, namespaces: counts)
  }
}
