import AdminClient
import Inputs
import Statistics

/// The best known status of each region, from direct answers and from the reports that other regions relay. It is pure.
package struct MeshView: Sendable {
  /// The outcome of asking one address.
  package struct Answer: Sendable {
    /// The name that the address is known by, if any.
    package var name: String?
    package var adminURL: String
    /// Nil if the request failed.
    package var reports: MeshReports?
    package var problem: String?
    /// The HTTP status of a refusal.
    package var httpStatus: Int?
    /// The last answer from this address, for use if it fails.
    package var remembered: RelayedStatus?
    /// When the answer arrived or, after a failure, when the first failed request began; on the asker's monotonic clock.
    package var atMs: Int64 = 0

    package init(name: String?, adminURL: String, reports: MeshReports? = nil) {
      (self.name, self.adminURL, self.reports) = (name, adminURL, reports)
    }
  }

  package struct Member: Sendable {
    package var region: MeshLag.Region
    /// Nil if nothing was ever known.
    package var status: RegionStatus?
    /// The index of the answer that belongs to this region; nil if it was not asked.
    package var answer: Int?
    /// The last status that other regions have, if `status` is a later one from this machine's memory.
    var relayed: RegionStatus?

    /// The region's outbound links.
    var links: [MeshLag.Link] {
      guard let report = status?.report, let age = region.ageSeconds else { return [] }
      return report.links.map {
        .init(from: region.name, isCurrent: region.isCurrent, ageSeconds: age, lag: $0, reportedAtMs: report.asOfMs)
      }
    }
  }

  struct Witness: Sendable {
    let name: String
    /// The index of its answer; nil if it was not asked.
    let answer: Int?
    /// As the regions have recorded it.
    let adminURL: String?
  }

  private struct Relay {
    var report: RelayedStatus
    var answer: Answer
    var createdAtMs: Int64 { answer.atMs - report.ageMs }
  }

  package private(set) var members: [Member] = []
  /// Whether asking again in a moment can tell more, because a first or a newer report is due.
  package private(set) var isProvisional: Bool = false
  package private(set) var acceptedLosses: [AcceptedLoss] = []
  private(set) var witnesses: [Witness] = []

  /// The view of one broker.
  package init(_ reports: MeshReports, at adminURL: String) {
    self.init([Answer(name: nil, adminURL: adminURL, reports: reports)])
  }

  package init(_ given: [Answer]) {
    let asked: [(offset: Int, element: Answer)] = Self.withoutWitnesses(given)
    let answers: [Answer] = asked.map(\.element)
    let all = answers.compactMap(\.reports)
    var relays: [String: Relay] = [:]
    for answer in answers {
      for var report in answer.reports?.others ?? [] {
        report.ageMs = min(max(0, report.ageMs), .max / 4)
        let relay = Relay(report: report, answer: answer)
        if relay.createdAtMs > relays[report.status.region]?.createdAtMs ?? .min {
          relays[report.status.region] = relay
        }
      }
    }
    acceptedLosses = (all.map(\.local) + relays.values.map(\.report.status)).flatMap(\.acceptedLosses)
    let known = Set(all.map(\.local.region)).union(relays.keys)
    for (index, answer) in asked {
      let name = answer.reports?.local.region ?? Self.name(of: answer, known: known, all)
      let position = members.firstIndex { $0.region.name == name }
      // Several addresses can belong to one region; one answer is enough.
      if let position, members[position].region.answered || answer.reports == nil { continue }
      var member = answer.reports.map { Self.answered($0.local, answer) } ?? failed(name, answer, relays[name], all)
      member.answer = index
      if let position { members[position] = member } else { members.append(member) }
    }
    addUnasked(relays, answers)
    witnesses = Self.findWitnesses(given)
    let statuses: [RegionStatus] = members.compactMap(\.status)
    for index in members.indices {
      members[index].status?.removeInboundGaps(reportedBy: statuses)
      members[index].status?.markAcceptedGaps(others: statuses)
    }
    let broken: BrokenPaths = BrokenPaths(current: currentStatuses)
    for index in members.indices where members[index].region.isCurrent {
      members[index].status = members[index].status.map(broken.marking)
    }
  }

  package var currentStatuses: [RegionStatus] { members.filter(\.region.isCurrent).compactMap(\.status) }

  /// A backlog is unknown for a moment whenever a topic is created or moves. That is a fault only if it lasts.
  var isMeasuring: Bool {
    currentStatuses.flatMap(\.report.links).contains {
      $0.state == .connecting || $0.state == .behind && $0.behindMessages == nil
    }
  }

  package var losses: [MessageLoss] { LossDetector(current: currentStatuses, accepted: acceptedLosses).losses }

  /// What to store to accept the loss of a region: one record for each incarnation that is silent or has missing messages.
  package func acceptances(for region: String) -> [AcceptedLoss] {
    let silent = members.filter { $0.region.name == region && !$0.region.isCurrent }.compactMap(\.status)
    return Set(losses.filter { $0.origin == region }.map(\.originID) + silent.map(\.origin)).sorted().map { origin in
      var times: [Int64] = silent.filter { $0.origin == origin }.map(\.report.asOfMs)
      times += currentStatuses.compactMap { $0.holding(of: origin)?.newestMs }
      times += currentStatuses.compactMap { $0.contact(with: origin)?.reportedAtMs }
      return AcceptedLoss(origin: origin, throughMs: times.max() ?? 0)
    }
  }

  /// The survivors that are still finding out what they have of a lost region.
  package func uncompared(for region: String) -> [String] {
    LossDetector(current: currentStatuses, accepted: acceptedLosses).uncompared(for: region)
  }

  /// The destinations that keep nothing of a namespace.
  package var retentionNotices: [RetentionNotice] {
    let sources = members.compactMap(\.status)
    return currentStatuses.filter(\.isComplete).flatMap { destination in
      destination.namespaces.compactMap { state -> RetentionNotice? in
        guard state.exists, state.topics == 0 ? !state.hasRetention : state.unkeptTopics > 0,
          sources.contains(where: { $0.replicates(state.namespace, to: destination.region) })
        else { return nil }
        return RetentionNotice(
          namespace: state.namespace, region: destination.region,
          topics: state.unkeptTopics < state.topics ? state.unkeptTopics : nil)
      }
    }
  }

  /// What each destination knows about the sources that do not report.
  package var silentSources: [SilentSource] {
    let current = members.filter(\.region.isCurrent)
    let down = currentStatuses.flatMap(\.report.links).filter { $0.state == .down }.map(\.to)
    let names = Set(members.map(\.region.name) + down).subtracting(current.map(\.region.name))
    return names.sorted().flatMap { name in
      let incarnation = members.first { $0.region.name == name }?.status?.report.incarnation
      return current.compactMap { member in
        member.status.flatMap {
          SilentSource(name, incarnation: incarnation, at: $0, ageSeconds: member.region.ageSeconds ?? 0)
        }
      }
    }
  }

  package func lag(asOfMs: Int64, withSubscriptions: Bool = false) -> MeshLag {
    var lag = MeshLag(asOfMs: asOfMs, regions: members.map(\.region), links: [], namespaces: [])
    for member in members {
      guard let status = member.status, member.region.ageSeconds != nil else { continue }
      let (name, isCurrent) = (member.region.name, member.region.isCurrent)
      lag.links += member.links
      lag.meshReports[name] = member.relayed
      if isCurrent { lag.loads[name] = status.load }
      lag.namespaces += status.report.namespaces.map { .init(from: name, isCurrent: isCurrent, lag: $0) }
      for state in status.namespaces {
        lag.routes += state.destinations.map { .init(namespace: state.namespace, from: name, to: $0) }
      }
    }
    func rank(_ namespace: MeshLag.Namespace) -> (Double, UInt64) {
      (namespace.lag.behindSeconds ?? .infinity, namespace.lag.behindBytes ?? 0)
    }
    lag.namespaces.sort { rank($0) > rank($1) }
    lag.withheld = withheldNotices
    (lag.copies, lag.audits) = (currentStatuses.flatMap(CopyHealth.all), currentStatuses.flatMap(LinkAudit.all))
    lag.renumberings = Renumbering.all(in: currentStatuses)
    lag.addressProblems = AddressChecks(currentStatuses).problems
    lag.epochShortages = EpochShortage.all(in: currentStatuses)
    lag.autoFailover = AutoFailoverHealth.all(in: currentStatuses)
    lag.blockedRelays = blockedRelays
    lag.destinationGaps = DestinationGaps.all(in: members)
    lag.missingClients = currentStatuses.flatMap { $0.missingClients ?? [] }
    lag.abandonedTransactions = currentStatuses.flatMap { $0.abandonedTransactions ?? [] }
    lag.refusedReplicators = currentStatuses.flatMap { $0.refusedReplicators ?? [] }
    lag.missingTopics = currentStatuses.flatMap { $0.missingTopics ?? [] }
    lag.backups = BackupHealth.all(in: members)
    lag.quorums = RegionQuorum.all(in: members)
    if withSubscriptions { lag.subscriptions = MeshSubscriptions(members) }
    (lag.losses, lag.notices, lag.silentSources) = (losses, retentionNotices, silentSources)
    addOperations(to: &lag)
    return lag
  }

  /// Where applications are served, and how the regions are run.
  private func addOperations(to lag: inout MeshLag) {
    let statuses: [RegionStatus] = members.compactMap(\.status)
    lag.activeRegions = Dictionary(grouping: statuses.flatMap(\.namespaces), by: \.namespace).compactMapValues {
      NamespaceState.Activation.latest(in: $0)?.region
    }
    let active: [String: String] = lag.activeRegions
    lag.idleStandbys = statuses.filter { status in
      status.isComplete && !status.isTruncated && status.report.links.allSatisfy { $0.behindMessages == 0 }
        && status.namespaces.allSatisfy { state in
          state.active?.region.map { $0 != status.region && $0 == active[state.namespace] } == true
        }
    }.map(\.region)
    lag.closedRegions = currentStatuses.filter { $0.isClosed == true }.map(\.region)
    for status in currentStatuses { lag.unrecoverableLedgers[status.region] = status.unrecoverableLedgers }
    lag.protected = lag.findProtected(complete: Set(currentStatuses.filter(\.isComplete).map(\.region)))
    for status in currentStatuses { lag.troubledMembers[status.region] = status.troubledMembers }
    for member in members {
      // This machine remembers only the lag of a silent region.
      lag.deployments[member.region.name] = Deployment(member.status?.deployment ?? member.relayed?.deployment)
    }
    // A silent witness cannot say how it is run. Beside sites, it is started with the same script.
    guard lag.deployments.values.allSatisfy({ if case .site = $0 { true } else { false } }) else { return }
    for witness in witnesses {
      let host: String? = witness.adminURL.flatMap { PortProbe.endpoints(of: $0).first?.host }
      lag.deployments[witness.name] = Deployment(host.map { "site:\($0)" })
    }
  }

  // MARK: Members

  /// A witness has a context like a region, but no lag. The checks of automatic failover report a silent one.
  private static func withoutWitnesses(_ answers: [Answer]) -> [(offset: Int, element: Answer)] {
    let all: [MeshReports] = answers.compactMap(\.reports)
    let witnesses: Set<String> = Set(all.flatMap { $0.witnesses ?? [] })
    guard !witnesses.isEmpty else { return Array(answers.enumerated()) }
    let known: Set<String> = witnesses.union(all.flatMap { [$0.local.region] + $0.others.map(\.status.region) })
    let regions: [(offset: Int, element: Answer)] = answers.enumerated().filter { _, answer in
      guard let reports = answer.reports else { return !witnesses.contains(name(of: answer, known: known, all)) }
      return reports.witnesses?.contains(reports.local.region) != true
    }
    guard regions.isEmpty else { return regions }
    // Asking only witnesses must not look like a healthy mesh.
    return answers.enumerated().map { offset, answer in
      var refused: Answer = Answer(name: answer.reports?.local.region ?? answer.name, adminURL: answer.adminURL)
      refused.problem = "it is a witness, which has no lag; ask a region, or check the witness with `meridian health`"
      return (offset, refused)
    }
  }

  private static func findWitnesses(_ answers: [Answer]) -> [Witness] {
    let all: [MeshReports] = answers.compactMap(\.reports)
    let names: Set<String> = Set(all.flatMap { $0.witnesses ?? [] })
    return names.sorted().map { witness in
      Witness(
        name: witness,
        answer: answers.firstIndex { ($0.reports?.local.region ?? name(of: $0, known: names, all)) == witness },
        adminURL: all.compactMap { $0.adminUrls[witness]?.first }.first)
    }
  }

  private static func answered(_ status: RegionStatus, _ answer: Answer) -> Member {
    Member(
      region: .init(
        name: status.region, adminUrl: answer.adminURL, answered: true, isCurrent: true, ageSeconds: 0,
        certificates: status.report.certificates), status: status)
  }

  /// A region whose own address failed.
  private mutating func failed(_ name: String, _ answer: Answer, _ relay: Relay?, _ all: [MeshReports]) -> Member {
    var region = MeshLag.Region(
      name: name, adminUrl: answer.adminURL, answered: false, isCurrent: false, problem: answer.problem)
    region.httpStatus = answer.httpStatus
    var best = answer.remembered
    if let relay {
      if Self.isCurrent(relay.report, all) {
        // A region that does not answer may have failed a moment ago. Only a later report shows that it still runs.
        region.isCurrent = answer.httpStatus != nil || relay.createdAtMs > answer.atMs
        isProvisional = isProvisional || !region.isCurrent
      }
      if region.isCurrent || Self.isLater(relay.report, than: best) {
        (best, region.via) = (relay.report, relay.answer.reports?.local.region)
      }
    }
    region.ageSeconds = best.map { Double($0.ageMs) / 1000 }
    region.certificates = best?.status.report.certificates
    region.isTruncated = best?.status.isTruncated == true ? true : nil
    return Member(region: region, status: best?.status, relayed: region.via == nil ? relay?.report.status : nil)
  }

  private mutating func addUnasked(_ relays: [String: Relay], _ answers: [Answer]) {
    let all = answers.compactMap(\.reports)
    let awaited = answers.flatMap { answer in (answer.reports?.awaited ?? []).map { ($0, answer.adminURL) } }
    let current = all.map(\.local) + relays.values.map(\.report).filter { Self.isCurrent($0, all) }.map(\.status)
    for (name, relay) in relays.sorted(by: { $0.key < $1.key })
    where !members.contains(where: { $0.region.name == name }) {
      let status = relay.report.status
      // The report of an earlier incarnation says nothing about the one that has just connected.
      guard !awaited.contains(where: { $0.0 == name }) else { continue }
      let isCurrent = Self.isCurrent(relay.report, all)
      guard isCurrent || isMissed(status, by: current) else { continue }
      var region = MeshLag.Region(
        name: name, adminUrl: relay.answer.adminURL, answered: isCurrent, isCurrent: isCurrent,
        problem: isCurrent ? nil : "no recent report", ageSeconds: Double(relay.report.ageMs) / 1000,
        certificates: status.report.certificates)
      (region.via, region.wasAsked) = (relay.answer.reports?.local.region, false)
      region.isTruncated = status.isTruncated ? true : nil
      members.append(Member(region: region, status: status))
    }
    for (name, url) in awaited where !members.contains(where: { $0.region.name == name }) {
      var region = MeshLag.Region(
        name: name, adminUrl: url, answered: false, isCurrent: false, problem: "no report yet")
      region.wasAsked = false
      members.append(Member(region: region))
      isProvisional = true
    }
  }

  /// Whether a silent region still belongs to the mesh: a region links to it, or it was replicating topics to one.
  private func isMissed(_ silent: RegionStatus, by current: [RegionStatus]) -> Bool {
    if current.contains(where: { $0.sends(to: silent.region) }) { return true }
    guard !acceptedLosses.cover(silent.origin, throughMs: silent.report.asOfMs) else { return false }
    return silent.report.namespaces.contains { lag in
      current.contains { $0.region == lag.to && $0.state(of: lag.namespace)?.exists == true }
    }
  }

  /// The two ages were taken at different moments, so the region's own clock decides where it can.
  private static func isLater(_ report: RelayedStatus, than remembered: RelayedStatus?) -> Bool {
    guard let remembered else { return true }
    guard remembered.status.origin == report.status.origin else { return report.ageMs <= remembered.ageMs }
    return (report.status.report.asOfMs, remembered.ageMs) >= (remembered.status.report.asOfMs, report.ageMs)
  }

  /// A report is outdated early if a link to its region went down after it was made.
  private static func isCurrent(_ report: RelayedStatus, _ all: [MeshReports]) -> Bool {
    report.isFresh
      && !all.map(\.local.report).contains { direct in
        direct.links.contains {
          $0.to == report.status.region && $0.state == .down
            && Double(direct.asOfMs) - Double($0.sinceMs) < Double(report.ageMs)
        }
      }
  }

  /// The region that a failed address belongs to, or else the address.
  private static func name(of answer: Answer, known: Set<String>, _ all: [MeshReports]) -> String {
    if let name = answer.name, known.contains(name) { return name }
    func hosts(_ url: String) -> Set<HostPort> {
      Set(
        PortProbe.endpoints(of: url).map {
          HostPort(host: $0.host == "localhost" ? "127.0.0.1" : $0.host, port: $0.port)
        }
      )
    }
    let asked = hosts(answer.adminURL)
    let matches = Set(
      all.flatMap(\.adminUrls).filter { $0.value.contains { !hosts($0).isDisjoint(with: asked) } }.map(\.key))
    return (matches.count == 1 ? matches.first : nil) ?? answer.remembered?.status.region ?? answer.name
      ?? answer.adminURL
  }
}

extension RegionStatus {
  func replicates(_ namespace: String, to region: String) -> Bool {
    state(of: namespace)?.destinations.contains(region) == true
      || report.namespaces.contains { $0.namespace == namespace && $0.to == region }
  }

  /// A link can outlast the policy that needed it, so the links themselves are no evidence.
  func sends(to region: String) -> Bool {
    namespaces.contains { $0.destinations.contains(region) } || report.namespaces.contains { $0.to == region }
  }
}
