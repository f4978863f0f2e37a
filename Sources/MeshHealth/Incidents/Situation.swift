import Statistics

/// What the state of a mesh means for its applications and their acknowledged messages.
struct Situation {
  private enum Service: Hashable {
    case served(by: String, standbys: [String])
    case tookOver(by: String, from: [String], exceptions: String)
    case held(by: String)
    case stopped(at: String)
    /// With the standbys that can be elected.
    case silent(String, heirs: [String])
    case everywhere(without: [String])
  }

  private static let mostGroups: Int = 4

  let lag: MeshLag

  var sentences: [String] {
    guard lag.regions.contains(where: \.isCurrent) else {
      return ["No region has reported, so the state of applications and messages is unknown."]
    }
    return applications + messages
  }

  /// The namespaces whose applications wait for an operator if `region` is down, each with a region that can take over.
  func stranded(in region: String) -> [(namespace: String, target: String)] {
    lag.replicatedNamespaces.compactMap { namespace -> (namespace: String, target: String)? in
      guard lag.activeRegions[namespace] == region, heirs(of: namespace).isEmpty,
        let target = lag.holders(of: namespace).first(where: { isCurrent($0) && !lag.closedRegions.contains($0) })
      else { return nil }
      return (namespace, target)
    }
  }

  /// Whether a voter besides the active region is gone, so that the loss of the active region causes no election.
  func lacksMajority(_ namespace: String) -> Bool {
    guard let election = self.election(of: namespace) else { return false }
    return election.voters.contains { voter in
      voter != election.activeRegion
        && (isSilent(voter) || election.silentWitness == voter || election.voteless.contains(voter))
    }
  }

  /// Whether it runs without its data, and was not started with `--closed`.
  func isEmptyAndOpen(_ region: MeshLag.Region) -> Bool {
    let name: String = region.name
    let isRebuilt: Bool =
      lag.losses.contains { $0.origin == name && $0.missingIn == name }
      || lag.autoFailover.contains { $0.voteless.contains(name) }
    return isRebuilt && region.isCurrent && region.isTruncated != true && !lag.closedRegions.contains(name)
      && lag.routes.contains { $0.to == name } && !lag.routes.contains { $0.from == name }
  }

  private func election(of namespace: String) -> AutoFailoverHealth? {
    lag.autoFailover.first { $0.namespace == namespace && $0.mode == .enforcing }
  }

  /// The standbys that can be elected.
  private func heirs(of namespace: String) -> [String] {
    lacksMajority(namespace) ? [] : election(of: namespace)?.eligibleStandbys ?? []
  }

  private func isCurrent(_ region: String) -> Bool { lag.regions.contains { $0.name == region && $0.isCurrent } }

  private func isSilent(_ region: String) -> Bool { lag.regions.contains { $0.name == region && !$0.isCurrent } }

  private var applications: [String] {
    var groups: [Service: [String]] = [:]
    for namespace in lag.replicatedNamespaces {
      if let service = service(of: namespace) { groups[service, default: []].append(namespace) }
    }
    let all: [(rank: Int, text: String)] = groups.map { Self.sentence($0.key, of: Humanize.namespaces($0.value)) }
    let rest: [String] = all.count > Self.mostGroups ? ["`meridian failover status` shows the other namespaces."] : []
    return all.sorted { $0 < $1 }.prefix(Self.mostGroups).map(\.text) + rest
  }

  private func service(of namespace: String) -> Service? {
    let election: AutoFailoverHealth? = self.election(of: namespace)
    let active: String? = election?.activeRegion ?? lag.activeRegions[namespace]
    if let active, isSilent(active) { return .silent(active, heirs: heirs(of: namespace)) }
    if let active, lag.regions.contains(where: { $0.name == active && isEmptyAndOpen($0) }) {
      return .stopped(at: active)
    }
    if let active, election?.isServed == false || (lag.closedRegions + lag.unwritableRegions).contains(active) {
      return .stopped(at: active)
    }
    let held: RegionQuorum? = lag.quorums.first {
      $0.isCurrent && $0.quorum.namespace == namespace && $0.quorum.state.isHoldingProducers
    }
    if let held { return .held(by: held.from) }
    guard let active else {
      let silent: [String] = lag.holders(of: namespace).filter(isSilent)
      return silent.isEmpty ? nil : .everywhere(without: silent)
    }
    guard isCurrent(active) else { return nil }
    guard let election else { return .served(by: active, standbys: []) }
    if !election.replaced.isEmpty, !lag.mayLack(namespace) {
      return .tookOver(by: active, from: election.replaced, exceptions: lag.exceptions(to: [election]))
    }
    return .served(by: active, standbys: election.findings.atLeast(.warning).isEmpty ? election.eligibleStandbys : [])
  }

  private static func sentence(_ service: Service, of names: String) -> (rank: Int, text: String) {
    switch service {
    case .stopped(let region):
      (0, "Applications of \(names) are stopped: the active region \(region) does not serve them.")
    case .silent(let region, let heirs):
      (
        1,
        "\(region) is the active region of \(names). If it is down, the applications "
          + (heirs.isEmpty ? "are stopped." : "wait until \(heirs.joined(separator: " or ")) is elected.")
      )
    case .held(let region):
      (2, "Producers of \(names) get no receipts in \(region): the replication quorum is not reached.")
    case .everywhere(let silent):
      (3, "Clients of \(names) in \(Humanize.list(silent)) are not moved to another region.")
    case .tookOver(let region, let lost, let exceptions):
      (
        4,
        "\(region) serves \(names). It has taken over from \(Humanize.list(lost)) with every acknowledged message"
          + exceptions + "."
      )
    case .served(let region, let standbys):
      (
        5,
        "\(region) serves \(names)"
          + (standbys.isEmpty ? "." : ", and \(Humanize.list(standbys)) can take over automatically.")
      )
    }
  }

  private var messages: [String] {
    let safety: [String] = [lag.safetySentence].compactMap { $0 }
    guard !lag.isProtected else { return safety }
    let risks: [[FailoverRisk]] = lag.regions.map { region in
      lag.relevantLinks.filter { $0.from == region.name }.map { FailoverRisk($0, in: lag) }
    }
    let all: [String] = zip(lag.regions, risks).flatMap { region, own -> [String] in
      guard !own.isEmpty else { return [] }
      return region.isCurrent ? exposure(of: region.name, own) : loss(of: region.name)
    }
    guard all.isEmpty, lag.regions.allSatisfy(\.isCurrent), !lag.relevantLinks.isEmpty else { return safety + all }
    return safety + ["No link has a backlog now. A new message has only one copy until it is replicated."]
  }

  private func exposure(of region: String, _ risks: [FailoverRisk]) -> [String] {
    let links: [MeshLag.Link] = lag.relevantLinks.filter { $0.from == region }
    let serves: Bool = lag.replicatedNamespaces.contains { (lag.activeRegions[$0] ?? region) == region }
    let isAlone: Bool =
      serves && links.allSatisfy { $0.lag.state == .down && $0.lag.isIndirect != true && $0.lag.via == nil }
    if risks.count == 1, let amount = risks[0].plainBacklog {
      return ["Only \(region) has a copy of \(amount)\(isAlone ? ", and of all new ones" : "")."]
    }
    return (isAlone ? ["Only \(region) has a copy of the messages that it accepts now."] : [])
      + (risks.allSatisfy(\.isNone) ? [] : ["If \(FailoverRisk.outlook(risks))."])
  }

  private func loss(of region: String) -> [String] {
    guard !lag.isReplaced(region), !lag.idleStandbys.contains(region) else { return [] }
    let electable: [String] = lag.autoFailover.filter {
      $0.activeRegion == region && $0.promisesEveryMessage && !$0.eligibleStandbys.isEmpty
    }.map(\.namespace)
    if Set(electable).isSuperset(of: lag.replicatedNamespaces), !electable.isEmpty,
      !electable.contains(where: lag.mayLack)
    {
      return ["An election would keep every message that \(region) has acknowledged."]
    }
    let throughMs: Int64? = lag.silentSources.filter { $0.from == region }.compactMap(\.completeThroughMs).max()
    let since: String = throughMs.flatMap { ISO8601.string(ms: $0) }.map { " after \($0)" } ?? ""
    return ["Messages that \(region) acknowledged\(since) may have no other copy. Their number is unknown."]
  }
}
