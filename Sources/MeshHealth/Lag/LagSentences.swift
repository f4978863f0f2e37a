import Statistics

/// The sentences of the lag screen. They contain text from other regions, so the screen escapes them.
struct LagSentences {
  /// The unreplicated messages in one direction: of the link, or of the selected namespace on it.
  private struct Backlog {
    var link: MeshLag.Link
    var seconds: Double?
    var isStopped: Bool

    var urgency: (Int, Double, Double) {
      (isStopped ? 1 : 0, link.isCurrent ? seconds ?? .infinity : .infinity, link.stoppedSeconds ?? 0)
    }
  }

  let lag: MeshLag
  let findings: [Finding]
  let thresholds: LagThresholds
  let style: LagScreen.Style

  /// What follows the verdict: the most urgent problem.
  var headline: String? {
    let backlogs = backlogs
    let troubled = backlogs.filter {
      $0.isStopped || !$0.link.isCurrent || $0.seconds ?? .infinity >= thresholds.warning
    }
    if troubled.isEmpty, !lacking.isEmpty { return "messages are missing in " + lacking.joined(separator: ", ") }
    let candidates = troubled.isEmpty ? backlogs.filter { $0.seconds != 0 } : troubled
    guard let worst = candidates.max(by: { $0.urgency < $1.urgency }) else {
      return lag.regions.allSatisfy(\.isCurrent) && !backlogs.isEmpty ? "no backlog" : nil
    }
    let others = troubled.map { style.name(of: $0.link) }.filter { $0 != style.name(of: worst.link) }
    return "worst: \(style.name(of: worst.link)) \(describe(worst))"
      + (others.isEmpty ? "" : "; also " + others.joined(separator: ", "))
  }

  /// The regions that lack messages whose loss is not accepted.
  var lacking: [String] {
    Set(findings.with(.loss, .relayedLoss, .gap).atLeast(.warning).compactMap(\.subject.to)).sorted()
  }

  /// The lines below the headline.
  var summary: [String] {
    findings.with(.report, .silentSource).map(\.text) + certificates + exposure + [lag.auditSentence].compactMap { $0 }
  }

  var certificates: [String] {
    findings.with(.certificate, .certificateRenewal).atLeast(.warning).compactMap(\.headline)
  }

  var losses: [String] {
    Dictionary(grouping: findings.with(.loss, .relayedLoss)) { $0.subject.region ?? "" }.sorted { $0.key < $1.key }
      .flatMap { _, losses -> [String] in
        let lines: [String] = losses.map { "\($0.code == .loss ? "LOSS" : "RELAYING"): \($0.text)." }
        return lines + [(losses.with(.loss).first ?? losses[0]).remedy]
      }
  }

  var blockedRelays: [String] { findings.with(.blockedRelay).flatMap { ["BLOCKED: \($0.text).", $0.remedy] } }

  var canaries: [String] {
    findings.with(.canary).atLeast(.warning).map { "CANARY: \($0.subject.link) is \($0.text)." }
  }

  var pauses: [String] {
    limited(findings.with(.pause), hint: "; `meridian replication pauses` lists them") {
      ["PAUSED: in \($0.subject.link), \($0.text).", $0.remedy]
    }
  }

  var clients: [String] { limited(findings.with(.missingClients)) { ["CLIENTS: \($0.text).", $0.remedy] } }

  var stalledTopics: [String] { limited(findings.stalledTopics) { ["STALLED: \($0.text).", $0.remedy] } }

  var quorums: [String] {
    limited(findings.with(.quorumState).filter { $0.headline != nil }) { ["QUORUM: \($0.sentences)"] }
  }

  var autoFailover: [String] {
    let limit: Int = max(1, style.namespaces)
    let lines: [String] = lag.autoFailover.prefix(limit).flatMap { health -> [String] in
      let problems: [String] = health.findings.atLeast(.notice).worstFirst.map {
        "  \($0.severity == .notice ? "Notice: " : "")\($0.sentences)"
      }
      return ["AUTOMATIC FAILOVER: \(health.namespace): \(health.summary)."] + problems
        + health.decisions.prefix(3).map { "  \($0.line)" }
    }
    let rest: Int = lag.autoFailover.count - limit
    return lines + (rest > 0 ? ["and \(rest) more; `meridian failover status` lists them"] : [])
  }

  var backups: [String] { limited(findings.with(.backup)) { ["BACKUP: \($0.sentences)"] } }

  var copies: [String] { limited(findings.copies) { ["COPY: \($0.sentences)"] } }

  var messageIDs: [String] { limited(findings.with(.messageIDs)) { ["MESSAGE IDS: \($0.sentences)"] } }

  var addresses: [String] { limited(findings.with(.sharedAddress)) { ["ADDRESS: \($0.sentences)"] } }

  var epochs: [String] { limited(findings.with(.epochs)) { ["EPOCHS: \($0.sentences)"] } }

  var load: [String] {
    limited(findings.with(.lagTarget)) { ["LAG TARGET: \($0.sentences)"] }
      + limited(findings.with(.bottleneck)) { ["BUSY: In \($0.subject.link), \($0.sentences)"] }
  }

  var backlogLimits: [String] {
    limited(findings.with(.backlogLimit).atLeast(.notice)) { ["BACKLOG LIMIT: \($0.text)."] }
  }

  var notices: [String] {
    findings.notices.map { "\($0.isWarning ? "Warning" : "Notice"): \($0.text)" }
  }

  var gaps: [String] {
    findings.with(.gap).atLeast(.notice).worstFirst.flatMap { gap -> [String] in
      [gap.headline ?? gap.text] + gap.items.map { "  \($0)" } + [gap.remedy]
    }
  }

  private func limited(_ all: [Finding], hint: String = "", lines: (Finding) -> [String]) -> [String] {
    let limit: Int = max(1, style.namespaces)
    return all.prefix(limit).flatMap(lines) + (all.count > limit ? ["and \(all.count - limit) more\(hint)"] : [])
  }

  private var backlogs: [Backlog] {
    lag.relevantLinks.map { link in
      var backlog = Backlog(
        link: link, seconds: link.lag.behindSeconds, isStopped: link.isStopped)
      guard lag.namespace != nil else { return backlog }
      if let own = lag.namespaces.first(where: { $0.from == link.from && $0.lag.to == link.lag.to })?.lag {
        backlog.seconds = own.behindSeconds
        backlog.isStopped =
          link.isStopped && (link.lag.state == .down && own.isIndirect != true || own.blockedTopics != 0)
      } else if backlog.seconds != nil {
        backlog.seconds = 0
        backlog.isStopped = link.isStopped && link.lag.state == .down
      }
      return backlog
    }
  }

  /// For each source region, what its destinations would lose if it failed.
  private var exposure: [String] {
    let safety: [String] = [lag.safetySentence].compactMap { $0 }
    guard !lag.isProtected else { return safety }
    return safety
      + lag.regions.flatMap { region -> [String] in
        let risks: [FailoverRisk] = lag.relevantLinks.filter { $0.from == region.name }.map {
          FailoverRisk($0, in: lag)
        }
        guard !risks.isEmpty else { return [] }
        guard region.isCurrent else {
          if lag.isReplaced(region.name) { return [] }
          return ["What a failover from \(region.name) would lose is unknown."] + FailoverRisk.lastReports(risks)
        }
        return ["If \(FailoverRisk.outlook(risks))."]
      }
  }

  private func describe(_ backlog: Backlog) -> String {
    let link = backlog.link
    guard link.isCurrent else { return "unknown" }
    var parts: [String] = []
    if backlog.isStopped {
      parts.append("\(link.lag.state.label) for \(Humanize.seconds(link.stoppedSeconds ?? 0))")
    } else if link.lag.state == .catchingUp || link.lag.state == .connecting {
      parts.append(link.lag.state.label)
    }
    parts.append(backlog.seconds.map { $0 > 0 ? "\(Humanize.seconds($0)) behind" : "no backlog" } ?? "lag unknown")
    if let eta = link.lag.etaSeconds, eta > 0, link.lag.state != .ok { parts.append("ETA \(Humanize.seconds(eta))") }
    return parts.joined(separator: ", ") + (link.lag.reason.isEmpty ? "" : " (\(link.lag.reason))")
  }
}
