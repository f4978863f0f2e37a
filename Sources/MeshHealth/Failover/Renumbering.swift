import Catalog

/// A namespace that should keep its message IDs, and whose next failover would change them.
struct Renumbering: Encodable, Sendable, Equatable {
  let namespace: String
  /// Nil if all regions are active.
  let activeRegion: String?
  /// The standbys that it applies to; nil for every failover.
  let standbys: [String]?
  let reason: RenumberingReason

  /// At most one for each namespace.
  static func all(in statuses: [RegionStatus]) -> [Renumbering] {
    let names: Set<String> = Set(statuses.flatMap { $0.namespaces.filter { $0.renumbering != nil }.map(\.namespace) })
    var copies: [String: [String: NamespaceState]] = [:]
    for status in statuses {
      for state in status.namespaces where names.contains(state.namespace) {
        copies[state.namespace, default: [:]][status.region] = state
      }
    }
    return copies.sorted { $0.key < $1.key }.compactMap { Renumbering($0.key, $0.value) }
  }

  private init?(_ namespace: String, _ states: [String: NamespaceState]) {
    // A region that is cut off judges by an old record.
    let latest: NamespaceState.Activation? = NamespaceState.Activation.latest(in: states.values)
    let reasons: [String: RenumberingReason] = states.filter { $0.value.active == latest }
      .compactMapValues(\.renumbering)
    guard let first = reasons.min(by: { $0.key < $1.key })?.value else { return nil }
    let general: RenumberingReason? = if let active = latest?.region { reasons[active] } else { first }
    (self.namespace, activeRegion, reason) = (namespace, latest?.region, general ?? first)
    standbys = general == nil ? reasons.keys.sorted() : nil
  }

  /// Only a notice after an operator has made all regions active.
  var finding: Finding {
    let target: String = standbys.map { " to \($0.joined(separator: " or "))" } ?? ""
    let headline: String = "a failover of \(namespace)\(target) would change its message IDs"
    return Finding(
      .messageIDs, activeRegion == nil ? .notice : .warning, of: .init(namespace: namespace),
      "\(headline), because \(reason.text)", remedy: reason.remedy(for: namespace, in: activeRegion ?? "REGION"),
      headline: activeRegion == nil ? nil : headline)
  }
}
