import Catalog
import GeoReplication
import MeshHealth
import Statistics

/// The namespaces of the mesh, from this region's policies and the reports of all regions.
///
/// A caller without `observe` gets no reasons of pauses, and other regions' figures only for namespaces that this
/// region sends or receives.
struct NamespaceDirectory {
  struct Row: Codable, Sendable {
    let namespace: String
    let isLocal: Bool
    let regions: [String]
    let activeRegion: String?
    let lag: RowLag
    var blockedTopics: Int?
    var pausedTopics: Int?
    var worstTopic: String?
    var worstFrom: String?
    var worstTo: String?
  }

  struct Link: Encodable {
    let from: String
    let to: String
    var isCurrent: Bool = false
    var ageSeconds: Double?
    var lag: RowLag
    var topics: Int?
    var blockedTopics: Int?
    var pausedTopics: Int?
    var worstTopic: String?
    var via: [String]?
    var backlogLimit: BacklogLimitStatus?
  }

  struct Reported<Value: Encodable>: Encodable {
    let from: String
    let isCurrent: Bool
    let value: Value
  }

  struct Details: Encodable {
    let summary: Row
    let links: [Link]
    let quorum: ReplicationQuorum?
    let backlogLimit: ReplicationBacklogLimit?
    let knownClusters: [String]
    var allowedClusters: [String]?
    var failover: NamespaceHome?
    var autoFailover: AutoFailoverOverview?
    var backups: BackupOverview?
    var quorums: [Reported<NamespaceQuorum>] = []
    var subscriptions: [Reported<SubscriptionLag>] = []
    var pauses: [Reported<ReplicationPause>] = []
    var problems: [String]?
  }

  private let members: [MeshView.Member]
  private let policies: PolicyStore
  private let observes: Bool
  private var reportedLinks: [String: [Link]] = [:]

  /// - Parameter observes: whether the caller may observe the whole mesh.
  init(_ members: [MeshView.Member], policies: PolicyStore, observes: Bool) {
    (self.members, self.policies, self.observes) = (members, policies, observes)
    for member in members {
      guard let status = member.status else { continue }
      for lag in status.report.namespaces { reportedLinks[lag.namespace, default: []].append(Link(lag, of: member)) }
      // A report has no lag for a namespace without topics.
      for state in status.namespaces {
        for to in state.destinations
        where reportedLinks[state.namespace]?.contains(where: { $0.from == status.region && $0.to == to }) != true {
          reportedLinks[state.namespace, default: []].append(Link(unused: state.namespace, to: to, of: member))
        }
      }
    }
  }

  /// With `from` or `to`, only the namespaces on those links, with the figures of those links.
  func rows(from: String?, to: String?, where isShown: (NamespaceName) -> Bool) -> [Row] {
    let names: Set<NamespaceName> = Set(
      policies.namespaces() + reportedLinks.keys.compactMap { try? NamespaceName($0) })
    return names.filter(isShown).compactMap { name -> Row? in
      let all: [Link] = links(of: name)
      let selected: [Link] = all.filter { from ?? $0.from == $0.from && to ?? $0.to == $0.to }
      return selected.isEmpty && (from ?? to) != nil ? nil : row(name, selected, of: all)
    }
    .sorted { $0.lag.urgency == $1.lag.urgency ? $0.namespace < $1.namespace : $0.lag.urgency > $1.lag.urgency }
  }

  /// Why the figures of these regions may be incomplete.
  func problems(in isRelevant: (String) -> Bool) -> [String] {
    members.filter { isRelevant($0.region.name) }.compactMap { member in
      guard member.region.isCurrent else { return "Region \(member.region.name) has no current report." }
      return member.status?.isTruncated == true
        ? "The report of region \(member.region.name) may omit the namespaces with the least lag." : nil
    }
  }

  /// Nil if no region is known to have the namespace.
  func details(of name: NamespaceName) -> Details? {
    let (own, links): (NamespacePolicies?, [Link]) = (policies.cachedPolicies(for: name), links(of: name))
    guard own != nil || observes && !links.isEmpty else { return nil }
    let summary: Row = row(name, links, of: links)
    var details: Details = Details(
      summary: summary, links: links, quorum: own?.replicationQuorum, backlogLimit: own?.replicationBacklogLimit,
      knownClusters: policies.clusters())
    if let own {
      details.failover = own.home ?? NamespaceHome()
      details.failover?.address = nil
      details.allowedClusters = policies.cachedTenant(name.tenant)?.allowedClusters.filter {
        own.allowedClusters.isEmpty || own.allowedClusters.contains($0)
      }.sorted()
    }
    details.autoFailover = AutoFailoverOverview(
      of: summary.namespace, voter: own == nil ? nil : policies.localCluster, in: members)
    details.backups = BackupOverview(
      of: summary.namespace, in: summary.regions, members: members, showsErrors: observes)
    details.quorums = reported(by: summary.regions) { ($0.quorums ?? []).filter { $0.namespace == summary.namespace } }
    details.subscriptions = reported(by: summary.regions) {
      ($0.subscriptions ?? []).filter { $0.namespace == summary.namespace }
    }
    details.pauses = reported(by: summary.regions) { status in
      pauses(of: name, in: status, to: links.filter { $0.from == status.region }.map(\.to)).map {
        // An operator's note can mention other tenants.
        observes ? $0 : ReplicationPause($0.scope, sinceMs: $0.sinceMs)
      }
    }
    let partial: [String] = members.compactMap(\.status).filter { !$0.isComplete || $0.subscriptions == nil }
      .map(\.region).filter(summary.regions.contains)
    details.problems =
      (problems(in: summary.regions.contains) + partial.map { "Region \($0) has not reported all its subscriptions." })
      .asProblems
    return details
  }

  private func reported<Value>(by regions: [String], _ values: (RegionStatus) -> [Value]) -> [Reported<Value>] {
    members.filter { observes || regions.contains($0.region.name) }.flatMap { member in
      (member.status.map(values) ?? []).map {
        Reported(from: member.region.name, isCurrent: member.region.isCurrent, value: $0)
      }
    }
  }

  private func pauses(of name: NamespaceName, in status: RegionStatus, to destinations: [String]) -> [ReplicationPause]
  {
    let all: [ReplicationPause] =
      status.region == policies.localCluster
      ? policies.cachedPauses.pauses : status.report.links.flatMap { $0.pauses ?? [] }
    var seen: Set<ReplicationPause.Scope> = []
    return all.filter { pause in
      (pause.scope.namespace == name || pause.scope.isWholeLink && destinations.contains { pause.scope.to ?? $0 == $0 })
        && seen.insert(pause.scope).inserted
    }
  }

  /// Links that the local policies imply, but that no report covers, are unknown.
  private func links(of name: NamespaceName) -> [Link] {
    var links: [Link] = reportedLinks[name.description] ?? []
    func expect(_ from: String, _ to: String) {
      guard !links.contains(where: { $0.from == from && $0.to == to }) else { return }
      links.append(Link(from: from, to: to, lag: RowLag(state: .unknown, reason: "\(from) has not reported this link")))
    }
    for remote in policies.replicationPlan(in: name)?.remoteClusters ?? [] {
      expect(policies.localCluster, remote)
      if members.contains(where: { $0.region.name == remote && $0.status?.isTruncated != false }) {
        expect(remote, policies.localCluster)
      }
    }
    // Unless this region sends or receives the namespace, its namesake in other regions can have other admins.
    guard observes || links.contains(where: { [$0.from, $0.to].contains(policies.localCluster) }) else { return [] }
    return links.sorted { ($0.from, $0.to) < ($1.from, $1.to) }
  }

  private func row(_ name: NamespaceName, _ links: [Link], of all: [Link]) -> Row {
    let own: NamespacePolicies? = policies.cachedPolicies(for: name)
    let regions: Set<String> = Set(all.flatMap { [$0.from, $0.to] } + (own == nil ? [] : [policies.localCluster]))
    var row: Row = Row(
      namespace: name.description, isLocal: own != nil, regions: regions.sorted(), activeRegion: own?.home?.region,
      lag: RowLag(uniting: links.map(\.lag)))
    // A count above 0 is worth showing even if it is only a lower bound.
    func sum(_ count: (Link) -> Int?) -> Int? {
      let known: [Int] = links.compactMap(count)
      return known.count == links.count || known.contains { $0 > 0 } ? known.reduce(0, &+) : nil
    }
    (row.blockedTopics, row.pausedTopics) = (sum(\.blockedTopics), sum(\.pausedTopics))
    if let worst = RowLag.worst(of: links, \.lag), worst.lag.state != .ok {
      (row.worstTopic, row.worstFrom, row.worstTo) = (worst.worstTopic, worst.from, worst.to)
    }
    return row
  }
}

extension NamespaceDirectory.Link {
  fileprivate init(_ reported: NamespaceLag, of member: MeshView.Member) {
    let region: MeshLag.Region = member.region
    self.init(
      from: region.name, to: reported.to, isCurrent: region.isCurrent, ageSeconds: region.ageSeconds,
      lag: RowLag(state: .unknown, reason: "\(region.name) has no current report"), via: reported.via)
    guard isCurrent else { return }
    let isDown: Bool = member.status?.report.links.contains { $0.to == reported.to && $0.state == .down } == true
    lag = RowLag(reported, isLinkDown: isDown)
    (topics, blockedTopics, pausedTopics) = (reported.topics, reported.blockedTopics, reported.pausedTopics ?? 0)
    (worstTopic, backlogLimit) = (reported.worstTopic, reported.backlogLimit)
  }

  fileprivate init(unused namespace: String, to: String, of member: MeshView.Member) {
    let isEmpty: Bool = member.status.map { $0.isComplete && !$0.isTruncated } ?? false
    let lag: NamespaceLag = NamespaceLag(
      namespace: namespace, to: to, behindSeconds: isEmpty ? 0 : nil, behindMessages: isEmpty ? 0 : nil,
      behindBytes: isEmpty ? 0 : nil, worstTopic: nil, phase: .streaming, reason: "", topics: 0, blockedTopics: 0)
    self.init(lag, of: member)
    if !isEmpty { (topics, blockedTopics, pausedTopics) = (nil, nil, nil) }
  }
}
