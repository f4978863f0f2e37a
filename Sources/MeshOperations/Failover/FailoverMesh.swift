import AdminClient
import Catalog
import EventLoops
import Failover
import Inputs
import MeshHealth

/// Which regions share which namespaces, as they reported it when a failover command started.
package struct FailoverMesh: Sendable {
  private let answers: RegionAnswers<FailoverRegion>
  let group: any EventLoopGroup
  /// Leads to the witnesses.
  let reach: RegionSet
  /// What `meridian lag` would have shown.
  let lag: MeshLag

  private var regions: [FailoverRegion] { answers.all }

  /// - Parameters:
  ///   - timeout: for the first answers only. Later calls load topics and wait for brokers.
  ///   - memory: the answers that `meridian lag` last got on this machine.
  package init(_ set: RegionSet, timeout: Duration, memory: LagCollector.Memory = .init()) async throws {
    (group, reach) = (set.group, set)
    let askedAtMs: Int64 = WallClock.nowMs()
    answers = try await RegionAnswers(set, for: .failover, timeout: timeout) {
      try await FailoverRegion(asking: $0, $1)
    }
    var seen: [MeshView.Answer] = answers.all.map {
      MeshView.Answer(name: $0.name, adminURL: $0.client.endpoint.adminURL, reports: $0.reports)
    }
    for endpoint in set.selected where answers.failures[endpoint.label] != nil {
      var answer: MeshView.Answer = MeshView.Answer(name: endpoint.name, adminURL: endpoint.adminURL)
      // Ages count from the moment at which the others answered, not from the end of this one's timeout.
      answer.remembered = memory.status(from: endpoint.adminURL, nowMs: askedAtMs)
      seen.append(answer)
    }
    lag = MeshView(seen).lag(asOfMs: askedAtMs)
    guard !regions.isEmpty else { throw noResponse }
  }

  /// A witness answers the first question as a region does, but has no namespaces.
  var witnesses: [RegionClient] { regions.filter { $0.reports.witnesses?.contains($0.name) == true }.map(\.client) }

  package var hasOnlyWitnesses: Bool { witnesses.count == regions.count }

  var noResponse: MeshError {
    let reasons: [String] = answers.failures.map { "\($0): \($1)" } + witnesses.map { "\($0.name) is a witness." }
    return MeshError("no region responded: " + reasons.sorted().joined(separator: " "))
  }

  subscript(name: String) -> FailoverRegion? { answers[name] }

  /// The admin URL that a region has recorded for another cluster.
  func adminURL(of name: String) -> String? { answers.urls(of: name).first }

  /// The newest report of a region that any other region has.
  func lastReport(of name: String) -> RelayedStatus? {
    regions.flatMap(\.reports.others).filter { $0.status.region == name }.min { $0.ageMs < $1.ageMs }
  }

  func risk(
    of namespace: NamespaceName, from source: String, to target: String, facts: FailoverFacts?, trustsQuorum: Bool
  ) -> FailoverRisk {
    FailoverRisk(
      of: "\(namespace)", from: source, to: target, facts: facts,
      lag: lag.filtered(link: nil, namespace: "\(namespace)"),
      contact: self[target]?.contacts.first { $0.origin.region == source },
      status: trustsQuorum ? lastReport(of: source)?.status : nil)
  }

  /// The region with this cluster name or context name.
  package func region(_ name: String) throws(MeshError) -> FailoverRegion {
    if let region = self[name] ?? regions.first(where: { $0.client.endpoint.name == name }) { return region }
    throw MeshError("region \(name.shown) is unreachable: \(failure(of: name))")
  }

  /// The namespaces that are replicated or have failed over.
  package func namespaces() throws -> [NamespaceName] {
    var names: Set<String> = []
    for region in regions {
      names.formUnion(region.listed.map(\.namespace))
      for contact in region.contacts where self[contact.origin.region] == nil {
        names.formUnion(contact.completeThroughMs.keys)
      }
    }
    return try names.sorted().map { try NamespaceName($0) }
  }

  /// The Meridian regions that exchange a namespace with `start`, directly or not, and `start` itself. An unrelated
  /// region can have a namespace of the same name.
  /// - Parameter start: nil for the first region that replicates the namespace.
  package func members(of namespace: NamespaceName, around start: String?) -> Set<String> {
    let name = namespace.description
    let groups: [[String]] = regions.compactMap { region in
      let state = region.listed.first { $0.namespace == name }
      // The destination of one-way replication does not list its source, which may be down.
      let sources = region.contacts.filter { self[$0.origin.region] == nil && $0.completeThroughMs[name] != nil }
      guard state != nil || !sources.isEmpty else { return nil }
      let peers: [String] = state?.peers ?? []
      return [region.name] + peers + sources.map(\.origin.region)
    }
    var members: Set<String> = [start ?? groups.first?.first ?? regions[0].name]
    while let group = groups.first(where: { !members.isDisjoint(with: $0) && !members.isSuperset(of: $0) }) {
      members.formUnion(group)
    }
    return members
  }

  /// The members that have answered.
  package func clients(of namespace: NamespaceName, around start: String? = nil) -> [RegionClient] {
    members(of: namespace, around: start).sorted().compactMap { self[$0]?.client }
  }

  func coordinator(of namespace: NamespaceName, around start: String? = nil) -> FailoverCoordinator {
    var sites: [String: any FailoverSite] = [:]
    for name in members(of: namespace, around: start) {
      sites[name] = AbsentRegion(error: MeshError(failure(of: name)))
      if let region = self[name] { sites[name] = region.client }
    }
    return FailoverCoordinator(namespace, sites: sites)
  }

  /// The state of a namespace in all of its regions. Throws if none of them reports it.
  package func survey(of namespace: NamespaceName, around start: String? = nil) async throws -> FailoverSurvey {
    guard !hasOnlyWitnesses else { throw noResponse }
    let survey = await coordinator(of: namespace, around: start).survey()
    guard !survey.states.isEmpty else { throw MeshError(survey.unreachable.values.sorted().joined(separator: "; ")) }
    return survey
  }

  func failure(of name: String) -> String {
    if let known = answers.failure(of: name) { return known }
    let remedy = "no context or address with that name answered; add one with `meridian context add` or --admin-url."
    return ([remedy] + answers.failures.values.sorted()).joined(separator: " ")
  }

}
