import Catalog

/// Finds the earlier refills that also hold for what the target of this one receives.
///
/// A region that has messages of another's earlier incarnation reports a loss until it has refilled that region. The target need
/// not: it gets such messages from the region itself, or from sources that have refilled it.
enum InheritedRefills {
  /// Returns the refilled incarnation of each such region.
  static func find(in topics: [RefillPlan.Copies], sources: [String: RefillState], target: String) -> [String: String] {
    var candidates: [String: String] = sources.mapValues(\.incarnation)
    for (_, state) in sources.sorted(by: { $0.key < $1.key }) {
      candidates.merge(state.refilled ?? [:]) { first, _ in first }
    }
    return candidates.filter { region, incarnation in
      func hasHistory(_ copy: RefillTopic?) -> Bool {
        copy?.watermarks.contains { $0.region == region && $0.incarnation != incarnation } ?? false
      }
      guard region != target, !topics.contains(where: { hasHistory($0.target) }) else { return false }
      let holders: [String: RefillState] = sources.filter { name, _ in topics.contains { hasHistory($0.sources[name]) }
      }
      return !holders.isEmpty && holders.allSatisfy { $0.key == region || $0.value.refilled?[region] == incarnation }
    }
  }
}
