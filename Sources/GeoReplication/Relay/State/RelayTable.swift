import Access

/// The newest grants and marks that a region knows for one topic partition. Neighbors exchange whole tables.
///
/// They do so twice a second while the tables change, and at once when entries are waiting.
struct RelayTable: Sendable, Equatable {
  /// Rebuilt regions leave the grants of their earlier incarnations behind.
  static let maximumGrants: Int = 64

  /// What a merge has brought.
  struct News: Sendable, Equatable {
    /// A grant has a new epoch, which must be saved before it is confirmed.
    var hasEpoch: Bool = false
    /// Other regions must load the topic to hear it.
    var isUrgent: Bool = false
  }

  var grants: [OriginKey: RelayGrant] = [:]
  var marks: [String: RegionMarks] = [:]

  /// Takes the newer rows of the regions for which `includes` is true, except those that `local` writes itself.
  @discardableResult
  mutating func merge(_ other: RelayTable, local: OriginKey? = nil, includes: (String) -> Bool = { _ in true }) -> News
  {
    var news: News = News()
    for (origin, grant) in other.grants
    where origin != local && includes(origin.region) && grant.isNewer(than: grants[origin]) {
      let isNewEpoch: Bool = grants.updateValue(grant, forKey: origin)?.epoch != grant.epoch
      if grants.count > Self.maximumGrants,
        let oldest = grants.values.filter({ $0.origin != local }).min(by: { $0.version < $1.version })
      {
        grants[oldest.origin] = nil
        if oldest.origin == origin { continue }
      }
      news.hasEpoch = news.hasEpoch || isNewEpoch
      news.isUrgent = news.isUrgent || grant.isWaiting
    }
    for (region, row) in other.marks
    where region != local?.region && includes(region) && row.version > marks[region]?.version ?? -1 {
      marks[region] = row
      news.isUrgent = news.isUrgent || row.hasDispute
    }
    return news
  }

  func hasNews(for other: RelayTable) -> Bool {
    grants.contains { $1.isNewer(than: other.grants[$0]) }
      || marks.contains { $1.version > other.marks[$0]?.version ?? -1 }
  }

  /// Replaces the local region's marks. Returns whether they have changed.
  mutating func renew(_ current: RegionMarks, nowMs: Int64) -> Bool {
    var next: RegionMarks = current
    for grant in grants.values { next.compare(with: grant) }
    let old: RegionMarks? = marks[next.region.region]
    next.version = old?.version ?? 0
    guard next != old else { return false }
    next.version = max(next.version + 1, nowMs)
    marks[next.region.region] = next
    return true
  }

  /// Outranks marks that an earlier owner or incarnation has written for the local region.
  mutating func supersede(_ earlier: RegionMarks) {
    let region: String = earlier.region.region
    guard let own = marks[region], own != earlier, earlier.version >= own.version else { return }
    marks[region]?.version = earlier.version + 1
  }

  /// The first reason why a relay cannot forward an origin's entries along `path`, which ends with the destination.
  func problem(
    of origin: String, on path: [String], among list: (RegionMarks) -> [RegionMarks.Problem] = { $0.problems }
  ) -> String? {
    for (relay, next) in zip(path, path.dropFirst()) {
      if let problem = marks[relay].map(list)?.first(where: { $0.origin == origin && $0.destination == next }) {
        return "relay \(relay): \(problem.reason)"
      }
    }
    return nil
  }

  /// The relays that last delivered an origin's entries to `destination`, in order.
  func path(of origin: OriginKey, to destination: String) -> [String] {
    var path: [String] = []
    while let carrier = marks[path.first ?? destination]?.marks[origin]?.carrier, carrier != destination,
      !path.contains(carrier)
    {
      path.insert(carrier, at: 0)
    }
    return path
  }
}
