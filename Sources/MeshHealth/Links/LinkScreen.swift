import Catalog
import Statistics

/// The output of `meridian links list` and `meridian links show`.
package enum LinkScreen {
  package static func table(hasCanaries: Bool) -> FittingTable {
    FittingTable(
      columns: [.init(title: "LINK"), .init(title: "STATE")]
        + ["FOR", "BROKERS", "RTT", "IN FLIGHT", "WINDOW"].map { .init(title: $0, isRight: true) }
        + (hasCanaries ? ["LIMIT", "CANARY"] : ["LIMIT"]).map { .init(title: $0) })
  }

  package static func list(_ survey: LinkSurvey, nowMs: Int64, layout: TableLayout = TableLayout()) -> [String] {
    let hasCanaries: Bool = survey.links.contains { $0.canary != nil }
    var table: FittingTable = Self.table(hasCanaries: hasCanaries)
    var notes: [String] = []
    for link in survey.links {
      let lag: LinkLag = link.lag
      let sinceMs: Int64? = link.state == lag.state.rawValue ? lag.sinceMs : nil
      let hasBrokers: Bool = lag.isIndirect != true && link.brokers.first?.broker != LinkInspector.wholeRegion
      var cells: [String] = [
        label(of: link), sinceMs.map { Humanize.seconds(max(0, Double(nowMs) - Double($0)) / 1000) } ?? "-",
        hasBrokers ? "\(link.details.count(where: \.lag.connected))/\(link.brokers.count)" : "-",
        link.details.compactMap(\.lag.rttMs).max().map(milliseconds) ?? "-",
        link.isComplete ? size(lag.inFlightBytes) : "?", link.isComplete ? size(lag.windowBytes) : "?",
        link.details.first?.limitBytesPerSecond.map(rate) ?? "-",
      ]
      if hasCanaries { cells.append(link.canary?.label ?? "off") }
      table.rows.append(["\(link.name)"] + cells)
      let canary: String? = link.canary.flatMap { $0.status.problem == nil ? nil : "canary \($0.summary)" }
      let facts: [String] = [path(of: lag) ?? "", lag.reason, canary ?? ""].filter { !$0.isEmpty }
      notes += (facts + link.nextSteps.prefix(3)).flatMap { LinkText.paragraph("\(link.name): \($0)") }
    }
    for source in survey.unknown where source.broker == nil {
      table.rows.append(["\(source.region):*", "unknown"] + Array(repeating: "?", count: hasCanaries ? 7 : 6))
    }
    let sorted: [[String]] = layout.sort?.apply(to: table.rows, columns: table.columns) { $0 } ?? table.rows
    table.rows = sorted.flatMap { LinkText.rows($0, layout) }
    return LinkText.sections([
      table.rows.isEmpty
        ? ["There are no links, because no namespace is replicated."] : table.lines(TableLayout(width: layout.width)),
      notes, LinkText.omissions(survey.unknown, notAsked: survey.notAsked),
    ])
  }

  package static func show(_ link: LinkSurvey.Link) -> [String] {
    let details: LinkDetails? = link.details.first
    let limits: [String] =
      (details?.limitBytesPerSecond.map { ["\(rate($0)) for the link"] } ?? [])
      + (details?.namespaceLimits ?? [:]).sorted { $0.key < $1.key }.map { "\(rate($1)) for \($0)" }
    let fields: [(String, [String?])] = [
      ("State", [explained(label(of: link), link.lag.reason)]),
      ("Path", [path(of: link.lag)]),
      ("Canary", [link.canary?.summary ?? "off"]),
      ("Pauses", (link.lag.pauses ?? []).map { $0.summary }),
      ("Bandwidth limit", limits.isEmpty ? ["none"] : limits),
      ("Warnings", link.lag.warnings ?? []),
      ("Next step", link.nextSteps.isEmpty ? ["none"] : link.nextSteps),
    ]
    return LinkText.sections(
      [LinkText.paragraph("Link \(link.name)") + fields.flatMap(LinkText.field)] + link.brokers.map(lines))
  }

  private static func lines(of broker: LinkSurvey.Broker) -> [String] {
    let title: [String] = LinkText.paragraph(
      broker.broker == LinkInspector.wholeRegion
        ? "All brokers (this release does not report extensions or certificates)" : "Broker \(broker.broker)")
    guard let details = broker.details else {
      return title + LinkText.field("State", [explained("unknown", broker.problem ?? "")])
    }
    let lag: LinkLag = details.lag
    var fields: [(String, [String?])] = [
      ("State", [explained(lag.pauseLabel ?? "\(lag.state.label) since \(LinkText.time(lag.sinceMs))", lag.reason)]),
      ("Round trip", [lag.rttMs.map(milliseconds) ?? "unknown"]),
      ("Topics", ["\(lag.topics)"]),
      ("Window", ["\(size(lag.windowBytes)), with \(size(lag.inFlightBytes)) in flight"]),
    ]
    if let last = details.handshake {
      fields += [
        (lag.connected ? "Connection" : "Last connection", ["\(last.address), opened \(LinkText.time(last.atMs))"]),
        ("Remote version", [last.serverVersion]),
        ("Extensions", [last.extensions.isEmpty ? "none" : last.extensions.joined(separator: ", ")]),
        ("TLS", [last.tls.map { last.isVerified ? $0 : "\($0), certificate not verified" } ?? "off"]),
        ("Remote certificate", [last.remoteCertificate.map(LinkText.describe)]),
      ]
    }
    fields += [
      ("Local certificate", [details.localCertificate.map(LinkText.describe)]),
      ("Last error", [details.lastError.map { "\(LinkText.time($0.atMs))  \($0.reason)" } ?? "none"]),
      ("History", lag.history.map { explained("\(LinkText.time($0.atMs))  \($0.state.label)", $0.reason) }),
    ]
    return title + fields.flatMap(LinkText.field)
  }

  private static func label(of link: LinkSurvey.Link) -> String {
    link.state == "unknown" ? link.state : link.lag.pauseLabel ?? link.lag.state.label
  }

  private static func path(of lag: LinkLag) -> String? { lag.via.map { "relayed via \($0.joined(separator: ", "))" } }
  private static func explained(_ state: String, _ why: String) -> String { why.isEmpty ? state : "\(state): \(why)" }
  private static func size(_ bytes: Int) -> String { Humanize.bytes(Double(bytes)) }
  private static func rate(_ bytesPerSecond: Int64) -> String { LinkText.decimal(Double(bytesPerSecond) * 8, "bit/s") }
  private static func milliseconds(_ ms: Double) -> String { Humanize.fixed(ms, digits: ms < 10 ? 1 : 0) + "ms" }
}
