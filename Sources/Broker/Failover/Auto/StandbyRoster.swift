import Catalog
import Election

/// One standby region of one namespace.
package struct Standby: Codable, Hashable, Comparable, Sendable {
  package let namespace: NamespaceName
  package let region: String

  package init(namespace: NamespaceName, region: String) { (self.namespace, self.region) = (namespace, region) }

  package static func < (a: Standby, b: Standby) -> Bool {
    (a.namespace.description, a.region) < (b.namespace.description, b.region)
  }
}

/// The standbys of the namespaces that a region holds. A review costs nothing for a namespace whose standbys are all well.
struct StandbyRoster: Sendable {
  struct Review: Equatable, Sendable {
    /// Not eligible, but they answer and have accepted the mandate.
    var candidates: [Standby] = []
    /// They answer without accepting the mandate, as a rebuilt region does.
    var voteless: [Standby] = []
  }

  private struct Entry {
    var standbys: [String]
    var eligible: [String]
    var votelessSince: [String: BootTime] = [:]
  }

  private let local: String
  private var entries: [NamespaceName: Entry] = [:]
  private var unsettled: Set<NamespaceName> = []

  init(of local: String) { self.local = local }

  var isEmpty: Bool { entries.isEmpty }

  var all: [Standby] { entries.flatMap { name, entry in entry.standbys.map { Standby(namespace: name, region: $0) } } }

  func contains(_ standby: Standby) -> Bool { entries[standby.namespace]?.standbys.contains(standby.region) == true }

  func isEligible(_ standby: Standby) -> Bool { entries[standby.namespace]?.eligible.contains(standby.region) == true }

  mutating func take(_ mandate: NamespaceMandate?, of namespace: NamespaceName) {
    guard let mandate, mandate.holder == local, mandate.policy.mode != .off else {
      entries[namespace] = nil
      unsettled.remove(namespace)
      return
    }
    entries[namespace] = Entry(
      standbys: mandate.policy.regions.filter { $0 != local }, eligible: mandate.eligibleStandbys)
    unsettled.insert(namespace)
  }

  mutating func permitsChanged() { unsettled = Set(entries.keys) }

  /// - Parameter backers: the voters that have accepted a namespace's mandate; nil while it has no permit.
  mutating func review(silent: Set<String>, now: BootTime, backers: (NamespaceName) -> [String]?) -> Review {
    var review: Review = Review()
    for namespace in unsettled {
      guard var entry = entries[namespace] else { continue }
      let accepted: [String]? = backers(namespace)
      var since: [String: BootTime] = [:]
      for region in entry.standbys where accepted != nil && !silent.contains(region) {
        let standby: Standby = Standby(namespace: namespace, region: region)
        switch (entry.eligible.contains(region), accepted?.contains(region) == true) {
        case (false, true): review.candidates.append(standby)
        case (_, false):
          // A voter that has only restarted accepts the mandate again within a few round trips.
          let first: BootTime = entry.votelessSince[region] ?? now
          since[region] = first
          if now - first >= ElectionTiming.promise { review.voteless.append(standby) }
        default: break
        }
      }
      entry.votelessSince = since
      entries[namespace] = entry
      if entry.standbys.allSatisfy({ entry.eligible.contains($0) && accepted?.contains($0) == true }) {
        unsettled.remove(namespace)
      }
    }
    return Review(candidates: review.candidates.sorted(), voteless: review.voteless.sorted())
  }
}
