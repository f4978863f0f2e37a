import Statistics

/// The mesh as the admins of tenants in one region may see it.
///
/// It covers only the namespaces that this region sends or receives: elsewhere, a tenant of the same name can have other admins.
struct TenantView {
  private let view: MeshView
  private let region: String
  private let tenants: Set<String>?
  /// The regions that this region sends each visible namespace to.
  private var destinations: [String: [String]] = [:]

  /// - Parameter tenants: nil for all tenants.
  init(_ view: MeshView, local: RegionStatus, tenants: Set<String>?) {
    (self.view, region, self.tenants) = (view, local.region, tenants)
    for state in local.namespaces where state.exists && tenants?.contains(Self.tenant(of: state.namespace)) != false {
      destinations[state.namespace] = state.destinations
    }
  }

  func shows(_ namespace: String) -> Bool { destinations[namespace] != nil }

  /// Each link that the namespaces use, with their sum.
  var links: [TenantLink] { links { _ in "" }.map(\.part) }

  var linksByTenant: [(group: String, part: TenantLink)] { links(groupedBy: Self.tenant) }

  /// The lag and the findings of the visible namespaces.
  func lag(asOfMs: Int64) -> MeshLag {
    let all: MeshLag = view.lag(asOfMs: asOfMs)
    let own: [MeshLag.Link] = links.map(\.link)
    let ends: Set<String> = Set(own.flatMap { [$0.from, $0.lag.to] + ($0.lag.via ?? []) } + [region])
    var lag: MeshLag = MeshLag(
      asOfMs: asOfMs, regions: all.regions.filter { ends.contains($0.name) }, links: own,
      namespaces: all.namespaces.filter { shows($0.lag.namespace) })
    for index in lag.regions.indices { lag.regions[index].certificates = nil }
    lag.losses = all.losses.filter { shows($0.namespace) }
    lag.notices = all.notices.filter { shows($0.namespace) }
    lag.copies = all.copies.filter { shows($0.namespace.description) }
    lag.renumberings = all.renumberings.filter { shows($0.namespace) }
    lag.addressProblems = all.addressProblems.filter { $0.namespaces.allSatisfy { shows($0) } }
    lag.epochShortages = all.epochShortages.filter { shows($0.namespace) }
    lag.autoFailover = all.autoFailover.filter { shows($0.namespace) && $0.voters.contains(region) }
    lag.withheld = all.withheld.filter { shows($0.namespace) }
    lag.blockedRelays = all.blockedRelays.filter { shows($0.namespace) }
    lag.destinationGaps = all.destinationGaps.filter { shows($0.gaps.namespace ?? "") }
    lag.missingClients = all.missingClients.filter { shows($0.namespace.description) }
    lag.abandonedTransactions = all.abandonedTransactions.filter { shows($0.namespace) }
    lag.refusedReplicators = all.refusedReplicators.filter { shows($0.namespace) }
    lag.missingTopics = all.missingTopics.filter { shows($0.topic.namespace.description) }
    lag.quorums = all.quorums.filter { shows($0.quorum.namespace) }
    lag.closedRegions = all.closedRegions
    if all.protected.isSuperset(of: all.replicatedNamespaces.filter(shows)) {
      lag.protected = all.protected.filter(shows)
    }
    lag.activeRegions = all.activeRegions.filter { shows($0.key) }
    lag.backups = all.backups.filter(isVisible).map(\.withoutErrors)
    return lag
  }

  /// A namespace that is backed up here need not be replicated.
  private func isVisible(_ backup: BackupHealth) -> Bool {
    let namespace: String = backup.report.namespace
    guard backup.region == region else { return destinations[namespace]?.contains(backup.region) == true }
    return tenants?.contains(Self.tenant(of: namespace)) != false
  }

  private static func tenant(of namespace: String) -> String { String(namespace.prefix { $0 != "/" }) }

  private func links(groupedBy group: (String) -> String) -> [(group: String, part: TenantLink)] {
    var parts: [(group: String, part: TenantLink)] = []
    for member in view.members {
      guard let source = member.status else { continue }
      for link in member.links {
        let rows: [NamespaceLag] = source.report.namespaces.filter { $0.to == link.lag.to && shows($0.namespace) }
        let grouped: [String: [NamespaceLag]] = Dictionary(grouping: rows) { group($0.namespace) }
        let names: [String] = rows.map(\.namespace) + namespaces(from: source, to: link.lag.to)
        for (key, names) in Dictionary(grouping: names, by: group).sorted(by: { $0.key < $1.key }) {
          parts.append((key, TenantLink(link, rows: grouped[key] ?? [], names: Set(names), source: source)))
        }
      }
    }
    return parts
  }

  private func namespaces(from source: RegionStatus, to: String) -> [String] {
    let listed: [String] = source.namespaces.filter { $0.destinations.contains(to) }.map(\.namespace).filter(shows)
    guard source.isTruncated else { return listed }
    // This region's policies stand in for those that the report omits.
    let reported: Set<String> = Set(source.namespaces.map(\.namespace))
    return listed
      + destinations.filter { name, regions in
        !reported.contains(name) && regions.contains(source.region) && (to == region || regions.contains(to))
      }.keys
  }
}
