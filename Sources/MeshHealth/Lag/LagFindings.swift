import Statistics

/// The sentences of the lag screen. They contain text from other regions, so the screen escapes them.
struct LagFindings {
  /// The unreplicated messages in one direction: of the link, or of the selected namespace on it.
  private struct Backlog {
    var link: MeshLag.Link
    var seconds: Double?
    var messages: UInt64?
    var bytes: UInt64?
    var isStopped: Bool

    var urgency: (Int, Double, Double) {
      (isStopped ? 1 : 0, link.isCurrent ? seconds ?? .infinity : .infinity, link.stoppedSeconds ?? 0)
    }
  }

  let lag: MeshLag
  let thresholds: LagThresholds
  let style: LagScreen.Style

  /// What follows the verdict: the most urgent problem.
  var headline: String? {
    let backlogs = backlogs
    let troubled = backlogs.filter {
      $0.isStopped || !$0.link.isCurrent || $0.seconds ?? .infinity >= thresholds.warning
    }
    if troubled.isEmpty, !lag.losses.isEmpty {
      return "messages are missing in " + Set(lag.losses.map(\.missingIn)).sorted().joined(separator: ", ")
    }
    let candidates = troubled.isEmpty ? backlogs.filter { $0.seconds != 0 } : troubled
    guard let worst = candidates.max(by: { $0.urgency < $1.urgency }) else {
      return lag.regions.allSatisfy(\.isCurrent) && !backlogs.isEmpty ? "no backlog" : nil
    }
    let others = troubled.map { style.name(of: $0.link) }.filter { $0 != style.name(of: worst.link) }
    return "worst: \(style.name(of: worst.link)) \(describe(worst))"
      + (others.isEmpty ? "" : "; also " + others.joined(separator: ", "))
  }

  /// The lines below the headline.
  var summary: [String] {
    lag.regions.compactMap(problem(of:)) + lag.silentSources.map(\.description).filter { !$0.isEmpty }
      + certificates
      + exposure
  }

  var losses: [String] {
    Set(lag.losses.map(\.origin)).sorted().flatMap { origin -> [String] in
      let losses: [MessageLoss] = lag.losses.filter { $0.origin == origin }
      let lines: [String] = losses.map { "\($0.isRelayed == true ? "RELAYING" : "LOSS"): \($0.description)." }
      let worst: MessageLoss = losses.first { $0.isRelayed != true } ?? losses[0]
      return lines + [worst.remedy]
    }
  }

  var blockedRelays: [String] { lag.blockedRelays.flatMap { ["BLOCKED: \($0.problem).", $0.remedy] } }

  var quorums: [String] {
    let (all, limit) = (lag.quorums.compactMap(\.description), max(1, style.namespaces))
    return Array(all.prefix(limit)) + (all.count > limit ? ["and \(all.count - limit) more"] : [])
  }

  private var linkWarnings: [String] {
    lag.relevantLinks.flatMap { link in (link.lag.warnings ?? []).map { "Notice: \(style.name(of: link)): \($0)" } }
  }

  var notices: [String] {
    lag.notices.map { "\(thresholds.isStrict ? "Warning" : "Notice"): \($0)" }
      + linkWarnings
      + lag.withheld.map { "Notice: \($0)" }
      + lag.regions.filter { $0.isTruncated == true }.map {
        """
        Notice: the lag report of \($0.name) was relayed by another region and omits some namespaces. Query the \
        region directly to see all of them.
        """
      }
  }

  /// The messages that a region will never get: every link that has gaps, with the known records.
  var gaps: [String] {
    lag.relevantLinks.filter { $0.isCurrent && $0.lag.gaps > 0 }.flatMap { link -> [String] in
      let records = link.lag.gapRecords ?? []
      let title =
        Self.gapSummary(of: link)
        + (records.count < link.lag.gaps && !records.isEmpty ? "; the last \(records.count) are listed below" : "")
      return [title]
        + records.map { record in
          let gap = record.gap
          return "  \(record.topic)  after \(gap.fromLedgerId):\(gap.fromEntryId) through "
            + "\(gap.throughLedgerId):\(gap.throughEntryId)  \(Self.describe(gap, link))  "
            + (ISO8601.string(ms: gap.recordedAtMs) ?? "?")
        }
    }
  }

  private var backlogs: [Backlog] {
    lag.relevantLinks.map { link in
      var backlog = Backlog(
        link: link, seconds: link.lag.behindSeconds, messages: link.lag.behindMessages, bytes: link.lag.behindBytes,
        isStopped: link.isStopped)
      guard lag.namespace != nil else { return backlog }
      if let own = lag.namespaces.first(where: { $0.from == link.from && $0.lag.to == link.lag.to })?.lag {
        (backlog.seconds, backlog.messages, backlog.bytes) = (own.behindSeconds, own.behindMessages, own.behindBytes)
        backlog.isStopped =
          link.isStopped && (link.lag.state == .down && own.isIndirect != true || own.blockedTopics != 0)
      } else if backlog.seconds != nil {
        (backlog.seconds, backlog.messages, backlog.bytes) = (0, 0, 0)
        backlog.isStopped = link.isStopped && link.lag.state == .down
      }
      return backlog
    }
  }

  private func problem(of region: MeshLag.Region) -> String? {
    let age = region.ageSeconds.map(Humanize.seconds)
    let via = region.via.map { ", relayed by \($0)" } ?? ""
    guard !region.answered else {
      return region.via == nil ? nil : "\(region.name): report is \(age ?? "?") old\(via)."
    }
    guard region.wasAsked else {
      return age.map { "\(region.name) is not reporting: its last report is \($0) old\(via)." }
        ?? "Region \(region.name) is connected but has not sent a lag report yet."
    }
    let place = region.isIdentified ? " at \(region.adminUrl)" : ""
    let failure = region.httpStatus.map { "refused the request\(place) with HTTP \($0)" } ?? "does not answer\(place)"
    let report = age.map { " Its \(region.isCurrent ? "" : "last ")report is \($0) old\(via)." } ?? ""
    var reason = region.problem ?? "unknown error"
    if let status = region.httpStatus, reason.hasSuffix(" (HTTP \(status))") { reason.removeLast(11) }
    return "\(region.name) \(failure): \(reason)\(reason.hasSuffix(".") ? "" : ".")\(report)"
  }

  var certificates: [String] { expiringCertificates.map(\.text) }

  var expiringCertificates: [(verdict: MeshLag.Verdict, text: String)] {
    lag.regions.filter(\.isCurrent).flatMap { region in
      (region.certificates ?? []).filter { thresholds.judge($0, nowMs: lag.asOfMs) > .ok }.map { end in
        let left = (Double(end.expiresAtMs) - Double(lag.asOfMs)) / 1000
        let state = left <= 0 ? "has expired" : "expires in \(Humanize.seconds(left))"
        return (thresholds.judge(end, nowMs: lag.asOfMs), "\(region.name): the certificate in \(end.file) \(state)")
      }
    }
  }

  /// For each source region, what its destinations would lose if it failed.
  private var exposure: [String] {
    let bySource = Dictionary(grouping: backlogs, by: \.link.from)
    return lag.regions.compactMap { region in
      guard let backlogs = bySource[region.name] else { return nil }
      let age = Humanize.seconds(region.ageSeconds ?? 0)
      guard region.isCurrent else {
        let parts = backlogs.map { backlog in
          "\(backlog.link.lag.to) lacked "
            + (backlog.messages.map { Humanize.counted($0, "message") } ?? "an unknown number of messages")
        }
        return "In the last report of \(region.name), \(parts.joined(separator: " and ")). This is a lower bound: "
          + "messages published after that report are not counted."
      }
      let verb = region.via == nil ? "lacks" : "would lack"
      let parts = backlogs.map { backlog -> String in
        let to = backlog.link.lag.to
        guard let seconds = backlog.seconds, let messages = backlog.messages else {
          return "\(to) \(verb) an unknown number of messages"
        }
        guard messages > 0 else { return "\(to) \(verb) nothing" }
        return "\(to) \(verb) at most \(Humanize.counted(messages, "message")) "
          + "(\(Humanize.seconds(seconds)), \(Humanize.bytes(Double(backlog.bytes ?? 0))))"
      }
      let condition = region.via == nil ? "If \(region.name) fails now" : "If \(region.name) had failed \(age) ago"
      return "\(condition), \(parts.joined(separator: "; "))."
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

  static func gapSummary(of link: MeshLag.Link) -> String {
    "\(link.lag.to) is permanently missing messages from \(link.from): \(Humanize.counted(link.lag.gaps, "gap"))"
  }

  static func describe(_ gap: ReplicationGap, _ link: MeshLag.Link) -> String {
    switch gap.reason ?? .lost {
    case .lost: "lost in both regions"
    case .deleted: "deleted in \(link.lag.to)"
    case .startsAtLatest: "\(link.lag.to) was rebuilt and receives only newer messages"
    case .skipped: gap.byBacklogLimit == true ? "dropped by the backlog limit" : "skipped by an operator"
    }
  }
}
