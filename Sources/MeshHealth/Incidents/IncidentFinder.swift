import Statistics

/// Groups findings by their cause. Each finding belongs to exactly one incident.
struct IncidentFinder {
  private static let linkCodes: Set<Finding.Code> = [
    .linkLag, .namespaceLag, .link, .path, .linkWarning, .canary, .lagTarget, .subscriptions,
  ]

  private let lag: MeshLag
  /// Including those that the command does not show.
  private let context: [Finding]
  private var remaining: [Finding]

  /// The worst first.
  /// - Parameter shown: the findings of the command, with the severities that it gives them.
  static func incidents(of shown: [Finding], among all: [Finding], in lag: MeshLag) -> [Incident] {
    var finder: IncidentFinder = IncidentFinder(lag: lag, context: all, remaining: shown.atLeast(.notice))
    var found: [Incident?] = lag.regions.filter { !$0.isCurrent }.map { finder.silence(of: $0) }
    found += Set(lag.autoFailover.compactMap(\.silentWitness)).sorted().map { finder.silence(ofWitness: $0) }
    found += lag.closedRegions.map { finder.closure(of: $0) }
    found += lag.regions.map { finder.emptiness(of: $0) }
    found += lag.regions.map { finder.vote(of: $0.name) }
    found += lag.regions.map { finder.members(of: $0.name) }
    found += lag.regions.filter { $0.isCurrent && !$0.answered }.map { finder.noAnswer(from: $0) }
    found += lag.relevantLinks.map { finder.links(between: $0.from, and: $0.lag.to) }
    return (found + finder.others).compactMap { $0 }.sorted { $0.severity > $1.severity }
  }

  private mutating func take(where belongs: (Finding) -> Bool) -> [Finding] {
    let taken: [Finding] = remaining.filter(belongs)
    remaining.removeAll(where: belongs)
    return taken
  }

  /// The effects of a region's absence on links, quorums and elections.
  private mutating func takeEffects(of region: String) -> [Finding] {
    let waiting: [Finding.Subject] = lag.quorums.filter { $0.quorum.state.waitingFor.contains(region) }.map {
      Finding.Subject(region: $0.from, namespace: $0.quorum.namespace)
    }
    return take { finding in
      switch finding.cause {
      case .silence(let name)?, .storage(let name)?, .address(let name)?:
        return name == region && finding.code != .storage
      case .ineligible(let standbys)?: return standbys.contains(region)
      default: break
      }
      if finding.code == .quorumState { return finding.subject.region == region || waiting.contains(finding.subject) }
      return Self.linkCodes.contains(finding.code) && [finding.subject.region, finding.subject.to].contains(region)
    }
  }

  /// An operator can release the producers that a quorum holds.
  private func releases(in findings: [Finding]) -> [String] {
    findings.with(.quorumState).filter { $0.headline?.hasPrefix("producers") == true }.prefix(3).map(\.remedy)
  }

  private func moves(from region: String) -> [String] {
    let situation: Situation = Situation(lag: lag)
    return situation.stranded(in: region).prefix(3).map { (namespace: String, target: String) -> String in
      let command: String = "meridian failover run \(namespace) --to \(target) --force"
      return lag.selectors.adapt(
        situation.lacksMajority(namespace)
          ? "Too few voters are left for an election. If you are sure that \(region) serves no clients, move the "
            + "applications and turn automatic failover off: `\(command) --without-majority`."
          : "If it stays down, move the applications: `\(command)`.")
    }
  }

  private func report(of region: MeshLag.Region) -> String {
    context.with(.report).first { $0.subject.region == region.name }?.text ?? "\(region.name) has no current report."
  }

  private mutating func silence(of region: MeshLag.Region) -> Incident? {
    let name: String = region.name
    let own: [Finding] = take {
      [.report, .region, .silentSource, .unchecked, .outage].contains($0.code) && $0.subject.region == name
    }
    let all: [Finding] = own + takeEffects(of: name)
    let start: String? = lag.deployment(of: name).start(name)
    guard lag.isCutOff(name) else {
      let access: String = InspectionChecks.remedy(region.httpStatus)
      let remedy: String = region.wasAsked ? access : "Check that \(name) is running, and that its links are up."
      let others: String =
        lag.regions.count == 1 ? "Without --context and --admin-url, all stored contexts are asked." : ""
      return Incident(all, report(of: region), remedies: [region.httpStatus == nil ? start ?? remedy : remedy, others])
    }
    let age: String = region.ageSeconds.map { " Its last report is \(Humanize.seconds($0)) old." } ?? ""
    let remedies: [String] = [start ?? "Start \(name), or repair its network."] + moves(from: name) + releases(in: all)
    return Incident(
      all, "\(name) is down or cut off.\(age)",
      remedies: remedies + ["If \(name) has lost its data, see docs/guides/rebuild-a-region.md."])
  }

  private mutating func silence(ofWitness name: String) -> Incident? {
    let all: [Finding] = take { $0.cause == .silence(name) || $0.code == .witness && $0.subject.region == name }
    let start: String = lag.deployment(of: name).start(name) ?? "Start \(name), or repair its network."
    let askers: [String] = Set(lag.autoFailover.flatMap { $0.voters(missing: name) }).sorted()
    return Incident(
      all, "The witness \(name) does not answer \(Humanize.list(askers)).",
      details: ["Until it does, the loss of a region can stop the applications."], remedies: [start])
  }

  private mutating func closure(of region: String) -> Incident? {
    let own: [Finding] = take { [.closed, .outage].contains($0.code) && $0.subject.region == region }
    guard let closed = context.with(.closed, .outage).first(where: { $0.subject.region == region }), !own.isEmpty else {
      remaining += own
      return nil
    }
    let lacks: [Finding] = takeLacks(of: region)
    let all: [Finding] = own + lacks + takeEffects(of: region) + take { $0.cause == .vote(region) }
    return Incident(
      all, "\(region) was rebuilt, and is closed to clients until it is refilled.", details: lacks.map(\.text),
      remedies: [closed.remedy] + releases(in: all))
  }

  private mutating func takeLacks(of region: String) -> [Finding] {
    take { [.loss, .relayedLoss, .doubt, .gap].contains($0.code) && $0.subject.to == region }
  }

  private mutating func emptiness(of region: MeshLag.Region) -> Incident? {
    let name: String = region.name
    guard Situation(lag: lag).isEmptyAndOpen(region) else { return nil }
    let lacks: [Finding] = takeLacks(of: name)
    let own: [Finding] = take { $0.cause == .vote(name) || $0.code == .outage && $0.subject.region == name }
    let all: [Finding] = own + lacks + takeEffects(of: name)
    return Incident(
      all, "\(name) has lost its data, and is open to clients without it.", details: lacks.map(\.text),
      remedies: [RepairCommand.rebuilding(name)] + releases(in: all))
  }

  private mutating func vote(of region: String) -> Incident? {
    let lost: [Finding] = take { $0.cause == .vote(region) }
    guard let first = lost.first else { return nil }
    let effects: [Finding] = take {
      if case .ineligible(let names)? = $0.cause { names.contains(region) } else { false }
    }
    return Incident(
      lost + effects, first.text, details: lost.dropFirst().map(\.text), remedies: lost.prefix(3).map(\.remedy))
  }

  private mutating func members(of region: String) -> Incident? {
    let lost: [Finding] = take { [.members, .troubledMembers].contains($0.code) && $0.subject.region == region }
    guard let first = lost.first else { return nil }
    let effects: [Finding] = take { finding in
      if finding.cause == .storage(region) || finding.cause == .address(region) { return true }
      return finding.subject.region == region && finding.severity > .notice && finding.cause == .members
    }
    let writes: [Finding] = context.with(.storage).filter { $0.subject.region == region }
    let canWrite: Bool = !writes.isEmpty && writes.allSatisfy { $0.severity == .ok || $0.cause == .members }
    let details: [String] =
      lost.dropFirst().map(\.text)
      + effects.filter { $0.cause != .members || $0.code == .copies || $0.code == .owners }.map(\.text)
      + (canWrite ? ["\(region) still stores messages. Stop nothing else there until it is repaired."] : [])
    return Incident(
      lost + effects, "In \(region), \(first.text)", details: details, remedies: lost.map(\.remedy),
      isMajor: first.code == .members || !effects.isEmpty)
  }

  /// The region runs, because other regions have its report.
  private mutating func noAnswer(from region: MeshLag.Region) -> Incident? {
    let name: String = region.name
    let own: [Finding] = take { [.report, .region].contains($0.code) && $0.subject.region == name }
    guard region.httpStatus == nil else {
      return Incident(own, report(of: region), remedies: [InspectionChecks.remedy(region.httpStatus)], isMajor: false)
    }
    let address: [Finding] = take { $0.cause == .address(name) }
    return Incident(
      own + address, report(of: region), details: address.map(\.text),
      remedies: [lag.deployment(of: name).start(name) ?? "Check the address, and the proxies and brokers of \(name)."])
  }

  /// Both directions, which usually fail together.
  private mutating func links(between a: String, and b: String) -> Incident? {
    let ends: Set<String?> = [a, b]
    let own: [Finding] = take {
      [.linkLag, .namespaceLag, .link, .path, .lagTarget].contains($0.code)
        && Set([$0.subject.region, $0.subject.to]) == ends
    }
    let links: [MeshLag.Link] = lag.relevantLinks.filter { link in
      own.contains { $0.subject.region == link.from && $0.subject.to == link.lag.to }
    }.sorted { $0.isStopped && !$1.isStopped }
    guard let worst = links.first else {
      remaining += own
      return nil
    }
    let isDown: Bool = worst.lag.state == .down
    let waiting: [Finding.Subject] = lag.quorums.filter {
      ends.contains($0.from) && $0.quorum.state.waitingFor.contains { ends.contains($0) }
    }.map { Finding.Subject(region: $0.from, namespace: $0.quorum.namespace) }
    let paused: [String?] = links.filter { $0.lag.pausedTopics != nil }.map(\.from)
    let effects: [Finding] = take { finding in
      switch (finding.cause, finding.code) {
      case (.silence(let name)?, _): return isDown && ends.contains(name)
      case (.ineligible(let standbys)?, _): return worst.isStopped && standbys.contains { ends.contains($0) }
      case (_, .quorumState): return waiting.contains(finding.subject)
      case (_, .pause): return paused.contains(finding.subject.region)
      default:
        return isDown && Self.linkCodes.contains(finding.code)
          && Set([finding.subject.region, finding.subject.to]) == ends
      }
    }
    let pauses: [Finding] = effects.with(.pause)
    let next: [String] = context.with(.link, .path).filter { $0.subject == worst.subject }.map(\.remedy)
    let texts: [String] = links.map(Self.describe) + (own.with(.lagTarget) + pauses).map(\.text)
    return Incident(
      own + effects, texts[0], details: Array(texts.dropFirst()),
      remedies: (pauses.isEmpty || worst.isStopped ? next : []) + pauses.map(\.remedy) + releases(in: effects))
  }

  private static func describe(_ link: MeshLag.Link) -> String {
    let behind: String = link.lag.behindSeconds.map { "is \(Humanize.seconds($0)) behind" } ?? "has an unknown lag"
    let state: String? = link.stoppedSeconds.map { "has been \(link.lag.state.rawValue) for \(Humanize.seconds($0))" }
    return "The link \(link.subject.link) \(state ?? behind)" + (link.lag.reason.isEmpty ? "" : ": \(link.lag.reason)")
  }

  /// Findings of one kind with the same remedy have one cause.
  private var others: [Incident?] {
    var groups: [[Finding]] = []
    var positions: [[String]: Int] = [:]
    for finding in remaining.worstFirst {
      var key: [String] = [finding.code.rawValue, finding.remedy, finding.remedy.isEmpty ? finding.text : ""]
      if case .storage(let region)? = finding.cause { key = [region] }
      let position: Int = positions[key] ?? groups.count
      if position == groups.count { groups.append([]) }
      positions[key] = position
      groups[position].append(finding)
    }
    return groups.map { group in
      Incident(
        group, group[0].title, details: group[0].items + group.dropFirst().map(\.title), remedies: [group[0].remedy],
        isMajor: group[0].cause != nil || [.autoFailover, .quorumState, .storage].contains(group[0].code))
    }
  }
}

extension Finding {
  /// The text, with its subject unless the text has it.
  fileprivate var title: String {
    let words: Set<Substring> = Set(text.split { " ,:;()".contains($0) })
    let names: [String] = [subject.region, subject.to].compactMap { $0 }
    let isNamed: Bool = (names.isEmpty ? [subject.namespace].compactMap { $0 } : names).allSatisfy {
      words.contains($0[...])
    }
    let place: String = names.isEmpty ? subject.namespace ?? "" : subject.link
    let own: String =
      switch code {
      case .canary: "the canary is \(text)"
      case .certificate, .certificateRenewal: "the certificate in \(text)"
      case .versions: "several versions are running: \(text)"
      case .subscriptions: "the replicated subscriptions\(subject.namespace.map { " of \($0)" } ?? ""): \(text)"
      default: text
      }
    if let broker = subject.broker { return "\(place), broker \(broker): \(own)" }
    return isNamed ? own : "\(place): \(own)"
  }
}
