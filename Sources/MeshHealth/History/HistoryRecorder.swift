import Statistics

/// The last hour of each link of a mesh, in total and for each tenant. A value without a clock.
///
/// Steps are aligned to the wall clock, so that the brokers of a region return the same steps.
package struct HistoryRecorder: Sendable {
  package static let stepMs: Int64 = 5000
  package static let maximumSeconds: Int = Int(SampleRing.capacity * stepMs / 1000)

  private struct Key: Hashable {
    var from: String
    var to: String
    var tenant: String = ""
  }

  /// A bounded set of series.
  private struct Table {
    let limit: Int
    private(set) var rings: [Key: SampleRing] = [:]
    /// The current series that did not fit. A sum that includes one of them is unknown.
    private(set) var omitted: [Key] = []

    mutating func record(_ samples: [(key: Key, sample: LinkSample)], step: Int64) {
      let current: Set<Key> = Set(samples.map(\.key))
      // The history of a removed link stays for an hour, unless its space is needed.
      let isFull: Bool = current.union(rings.keys).count > limit
      rings = rings.filter {
        current.contains($0.key) || !isFull && step - $0.value.steps.upperBound < SampleRing.capacity
      }
      omitted = []
      for (key, sample) in samples {
        if rings.count < limit || rings[key] != nil {
          rings[key, default: SampleRing(step: step)].record(sample, step: step)
        } else {
          omitted.append(key)
        }
      }
    }
  }

  private var links: Table
  private var tenantLinks: Table
  private var lastStep: Int64?

  /// A series takes 17 KiB.
  package init(maximumLinks: Int = 1024, maximumTenantLinks: Int = 512) {
    (links, tenantLinks) = (Table(limit: maximumLinks), Table(limit: maximumTenantLinks))
  }

  /// Whether the current step has no sample yet.
  package func isDue(nowMs: Int64) -> Bool { lastStep != nowMs / Self.stepMs }

  package mutating func record(_ reports: MeshReports, nowMs: Int64) {
    let view: MeshView = MeshView(reports, at: "")
    // The rates of a region are too low while one of its brokers does not answer.
    let complete: Set<String> = Set(view.currentStatuses.filter(\.isComplete).map(\.region))
    let step: Int64 = nowMs / Self.stepMs
    lastStep = step
    links.record(
      view.members.flatMap(\.links).map {
        (Key(from: $0.from, to: $0.lag.to), LinkSample($0, hasRates: complete.contains($0.from)))
      }, step: step)
    tenantLinks.record(
      TenantView(view, local: reports.local, tenants: nil).linksByTenant.map { tenant, part in
        let key: Key = Key(from: part.link.from, to: part.link.lag.to, tenant: tenant)
        return (key, LinkSample(part.link, hasRates: part.hasRates && complete.contains(key.from)))
      }, step: step)
  }

  /// - Parameter tenants: the tenants whose sum is returned; nil for whole links.
  package func history(
    from: String? = nil, to: String? = nil, seconds: Int = maximumSeconds, tenants: Set<String>? = nil, nowMs: Int64
  ) -> MeshHistory {
    let table: Table = tenants == nil ? links : tenantLinks
    let now: Int64 = nowMs / Self.stepMs
    // A step that has just begun has no sample yet.
    let end: Int64 = lastStep == now - 1 ? now - 1 : now
    let count: Int64 = (Int64(min(max(1, seconds), Self.maximumSeconds)) * 1000 + Self.stepMs - 1) / Self.stepMs
    let keys: [Key] = (table.rings.filter { $0.value.steps.upperBound > end - count }.keys + table.omitted).filter {
      $0.from == from ?? $0.from && $0.to == to ?? $0.to && tenants?.contains($0.tenant) != false
    }
    let oldest: Int64 = keys.compactMap { table.rings[$0]?.steps.lowerBound }.min() ?? end
    let steps: ClosedRange<Int64> = min(end, max(oldest, end - count + 1))...end
    let series: [MeshHistory.Link] = Dictionary(grouping: keys) { Key(from: $0.from, to: $0.to) }.map { link, parts in
      let rings: [SampleRing?] = parts.map { table.rings[$0] }
      return MeshHistory.Link(from: link.from, to: link.to, samples: steps.map { Self.sum(of: rings, at: $0) })
    }
    return MeshHistory(
      stepMs: Self.stepMs, endMs: end * Self.stepMs, links: series.sorted { ($0.from, $0.to) < ($1.from, $1.to) })
  }

  private static func sum(of rings: [SampleRing?], at step: Int64) -> LinkSample {
    var sum: LinkSample?
    for ring in rings {
      guard let ring else { return .unknown }
      // A tenant adds nothing at a time when it did not use the link.
      if ring.steps.contains(step) { sum = sum.map { $0 + ring[step] } ?? ring[step] }
    }
    return sum ?? .unknown
  }
}
