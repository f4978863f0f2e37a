import Statistics

/// Selects the largest ``FailoverRisk`` values of a mesh, and adds what else an unplanned failover would lose.
struct RiskSentence {
  let lag: MeshLag
  let regions: [OverviewRegion]
  /// The current reports, with the details of all tenants.
  let statuses: [RegionStatus]

  var text: String { (lag.losslessTakeover.map { "Region \($0). " } ?? "") + risk }

  private var risk: String {
    let caveats: [String] = [missing, audited, unretained, pulsar].compactMap { $0 }
    if lag.isProtected, caveats.isEmpty, silence == nil, let safety = lag.safetySentence { return safety }
    var clauses: [String] = [silence, unknownBacklog, largestBacklog].compactMap { $0 }
    if clauses.isEmpty {
      guard !lag.links.isEmpty else { return "No namespace is replicated, so there is no region to fail over to." }
      clauses = [
        caveats.isEmpty && isConclusive
          ? "a failover would lose nothing: no link has a replication backlog"
          : "no region reports a replication backlog"
      ]
    }
    // No clause starts with a region's name, which must keep its letter case.
    let text: String = (clauses + caveats).joined(separator: "; ")
    let last: [String] =
      largest(of: lag.links.filter { !$0.isCurrent && !lag.isReplaced($0.from) }).map { FailoverRisk.lastReports([$0]) }
      ?? []
    return (["\(text.prefix(1).uppercased())\(text.dropFirst())."] + last).joined(separator: " ")
  }

  /// False if a gap or a lack of retention could be absent from `lag`.
  private var isConclusive: Bool {
    lag.links.allSatisfy { link in
      guard let destination = statuses.first(where: { $0.region == link.lag.to }),
        let whole = statuses.first(where: { $0.region == link.from })?.report.links.first(where: {
          $0.to == link.lag.to
        })
      else { return false }
      // A gap without a record can belong to any tenant.
      return destination.isComplete && !destination.isTruncated && whole.gaps <= whole.gapRecords?.count ?? 0
    }
  }

  private var silence: String? {
    let silent: [OverviewRegion] = regions.filter { $0.isSilent && !lag.isReplaced($0.name) }
    guard !silent.isEmpty else { return nil }
    let names: [String] = silent.map { region in
      "\(region.name) (\(region.ageSeconds.map { "last report \(Humanize.seconds($0)) ago" } ?? "no report"))"
    }
    return "a failover from \(Self.list(names, "or")) would lose an unknown number of messages"
  }

  private var unknownBacklog: String? {
    lag.links.first { $0.isCurrent && $0.lag.behindMessages == nil }.map {
      "if \(FailoverRisk.outlook([FailoverRisk($0, in: lag)]))"
    }
  }

  private var largestBacklog: String? {
    largest(of: lag.links.filter { $0.isCurrent && $0.lag.behindMessages ?? 0 > 0 }).map {
      "if \(FailoverRisk.outlook([$0]))"
    }
  }

  private var missing: String? {
    let names: Set<String> = Set(
      lag.losses.map(\.missingIn) + lag.withheld.map(\.to)
        + LinkGaps.all(in: lag).filter { $0.count > 0 }.map(\.name.to))
    return names.isEmpty ? nil : "some messages are already missing in \(Self.list(names.sorted(), "and"))"
  }

  private var audited: String? {
    let names: [String] = Set(lag.copies.map(\.region)).sorted()
    return names.isEmpty ? nil : "the audit of copies has findings in \(Self.list(names, "and"))"
  }

  private var unretained: String? {
    let names: [String] = Set(lag.notices.map(\.region)).sorted()
    guard !names.isEmpty else { return nil }
    return "some replicated messages are not kept in \(Self.list(names, "and")) (no retention and no subscription)"
  }

  private var pulsar: String? {
    let names: [String] = regions.filter { $0.isPulsar == true }.map(\.name)
    return names.isEmpty ? nil : "the backlog in \(Self.list(names, "and")) (Apache Pulsar) is unknown"
  }

  private func largest(of links: [MeshLag.Link]) -> FailoverRisk? {
    links.max { $0.lag.behindMessages ?? 0 < $1.lag.behindMessages ?? 0 }.map { FailoverRisk($0, in: lag) }
  }

  private static func list(_ names: [String], _ conjunction: String) -> String {
    let shown: [String] = names.count > 3 ? names.prefix(2) + ["\(names.count - 2) other regions"] : names
    guard shown.count > 1, let last = shown.last else { return shown.joined() }
    return "\(shown.dropLast().joined(separator: ", ")) \(conjunction) \(last)"
  }
}
