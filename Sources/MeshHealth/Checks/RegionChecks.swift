import Transport

/// Checks that each region reports, and that its certificates last.
struct RegionChecks {
  let lag: MeshLag
  let thresholds: LagThresholds

  var findings: [Finding] {
    var all: [Finding] = lag.regions.isEmpty ? [Finding(.report, .unknown, "No region reported.")] : []
    for region in lag.regions {
      let subject: Finding.Subject = .init(region: region.name)
      if !region.isCurrent || !region.answered || region.via != nil {
        all.append(Finding(.report, region.isCurrent ? .notice : .unknown, of: subject, Self.report(of: region)))
      }
      if region.isTruncated == true {
        all.append(
          Finding(
            .truncatedReport, .notice, of: subject,
            "the lag report of \(region.name) was relayed by another region and omits some namespaces",
            remedy: "Query the region directly to see all of them."))
      }
      all += (region.certificates ?? []).map { certificate($0, of: region.name, isCurrent: region.isCurrent) }
      all += closure(of: region.name) + emptiness(of: region) + outage(of: region) + members(of: region.name)
      all += lostEntries(in: region.name)
    }
    return all
      + lag.silentSources.filter { !$0.description.isEmpty }.map {
        Finding(.silentSource, .unknown, of: .init(region: $0.from, to: $0.to), $0.description)
      }
  }

  private func closure(of region: String) -> [Finding] {
    guard lag.closedRegions.contains(region) else { return [] }
    let subject: Finding.Subject = .init(region: region)
    let closed: Finding = Finding(
      .closed, .warning, of: subject, "the region is closed to clients until its refill ends",
      remedy:
        "Finish its rebuild: `meridian mesh rebuild mesh.yaml --region \(region)`. Without a mesh file, refill each "
        + "namespace with `meridian replication refill`, or open the region with `meridian replication open`.")
    let stopped: [String] = lag.replicatedNamespaces.filter { lag.activeRegions[$0] == region }
    guard !stopped.isEmpty else { return [closed] }
    let text: String = "\(region), the active region of \(Humanize.namespaces(stopped)), is closed to clients"
    return [closed, Finding(.outage, .critical, of: subject, text, remedy: closed.remedy, headline: text)]
  }

  private func emptiness(of region: MeshLag.Region) -> [Finding] {
    guard Situation(lag: lag).isEmptyAndOpen(region) else { return [] }
    let stopped: [String] = lag.replicatedNamespaces.filter { lag.activeRegions[$0] == region.name }
    guard !stopped.isEmpty else { return [] }
    let text: String = "\(region.name), the active region of \(Humanize.namespaces(stopped)), has lost its data"
    let remedy: String = RepairCommand.rebuilding(region.name)
    return [Finding(.outage, .critical, of: .init(region: region.name), text, remedy: remedy, headline: text)]
  }

  /// Neither this machine nor another region reaches an active region, and no election will replace it.
  private func outage(of region: MeshLag.Region) -> [Finding] {
    guard !region.isCurrent, region.wasAsked, region.httpStatus == nil, lag.isCutOff(region.name) else { return [] }
    let stopped: [String] = Situation(lag: lag).stranded(in: region.name).map(\.namespace)
    guard !stopped.isEmpty else { return [] }
    let text: String = "\(region.name), the active region of \(Humanize.namespaces(stopped)), does not answer"
    return [Finding(.outage, .critical, of: .init(region: region.name), text, headline: text)]
  }

  private func members(of region: String) -> [Finding] {
    guard let names = lag.troubledMembers[region], !names.isEmpty else { return [] }
    return [
      Finding(
        .troubledMembers, .warning, of: .init(region: region),
        "\(Humanize.list(names)) \(names.count == 1 ? "is" : "are") down or impaired",
        remedy: "Find the repair: `meridian doctor --context \(region)`.")
    ]
  }

  private func lostEntries(in region: String) -> [Finding] {
    guard let count = lag.unrecoverableLedgers[region] else { return [] }
    return [
      Finding(
        .doubt, .warning, of: .init(region: region),
        "no bookie in \(region) can provide some entries of \(Humanize.counted(count, "ledger"))",
        remedy: RepairCommand.recoveringLedgers(in: region), headline: "\(region) has unreadable messages")
    ]
  }

  func certificate(_ end: CertificateEnd, of region: String, isCurrent: Bool) -> Finding {
    let left: Double = (Double(end.expiresAtMs) - Double(lag.asOfMs)) / 1000
    let days: Int64 = Int64(left / 86_400)
    let early: String? = end.isNotYetValid(nowMs: lag.asOfMs) ? "is not yet valid by this machine's clock" : nil
    let state: String = early ?? (left <= 0 ? "has expired" : "expires in \(Humanize.seconds(left))")
    let found: String = early ?? "expires in \(Humanize.counted(days, "day"))"
    let code: Finding.Code = early != nil || days < CertificateEnd.overdueDays ? .certificate : .certificateRenewal
    return Finding(
      isCurrent ? code : .lastKnownCertificate,
      .init(thresholds.judge(end, nowMs: lag.asOfMs)), of: .init(region: region),
      "\(end.file) \(found)",
      remedy: lag.deployment(of: region).renewal(in: region),
      headline: "\(region): the certificate in \(end.file) \(state)"
    ).with(.certificate(end))
  }

  private static func report(of region: MeshLag.Region) -> String {
    let age: String? = region.ageSeconds.map(Humanize.seconds)
    let via: String = region.via.map { ", relayed by \($0)" } ?? ""
    guard !region.answered else { return "\(region.name): report is \(age ?? "?") old\(via)." }
    guard region.wasAsked else {
      return age.map { "\(region.name) is not reporting: its last report is \($0) old\(via)." }
        ?? "Region \(region.name) is connected but has not sent a lag report yet."
    }
    let place: String = region.isIdentified ? " at \(region.adminUrl)" : ""
    let failure: String =
      region.httpStatus.map { "refused the request\(place) with HTTP \($0)" } ?? "does not answer\(place)"
    let report: String = age.map { " Its \(region.isCurrent ? "" : "last ")report is \($0) old\(via)." } ?? ""
    var reason: String = region.problem ?? "unknown error"
    if let status = region.httpStatus, reason.hasSuffix(" (HTTP \(status))") { reason.removeLast(11) }
    return "\(region.name) \(failure): \(reason)\(reason.hasSuffix(".") ? "" : ".")\(report)"
  }
}
