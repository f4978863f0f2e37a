import Bytes
import Statistics

/// The lag of a mesh as lines of text: a headline, findings, a matrix of seconds behind, the links and the namespaces.
///
/// No state is shown by colour alone, and every symbol has an ASCII form.
public struct LagScreen: Sendable {
  /// How to draw.
  public struct Style: Sendable {
    /// Whether to colour the verdict.
    public var color: Bool
    /// Whether to use symbols beyond ASCII.
    public var unicode: Bool
    /// The most namespaces to show.
    public var namespaces: Int
    /// Whether to show the links' changes of state.
    public var history: Bool
    /// The width of a line; nil for no limit.
    public var columns: Int?
    package var sort: TableSort?
    /// Adds a sparkline to each link.
    package var trend: LagTrend?

    /// A style.
    public init(color: Bool, unicode: Bool, namespaces: Int = 10, history: Bool = false, columns: Int? = nil) {
      self.color = color
      self.unicode = unicode
      self.namespaces = namespaces
      self.history = history
      self.columns = columns
    }

    var layout: TableLayout { TableLayout(width: columns, sort: sort) }

    var arrow: String { unicode ? "→" : "->" }

    func name(of link: MeshLag.Link) -> String { name(from: link.from, to: link.lag.to, via: link.lag.via) }

    func name(from: String, to: String, via: [String]? = nil) -> String {
      "\(LinkName(from: from, to: to))" + (via.map { " via " + $0.joined(separator: ",") } ?? "")
    }
  }

  private let lag: MeshLag
  private let style: Style
  private let verdict: MeshLag.Verdict
  private let thresholds: LagThresholds
  private let findings: [Finding]

  /// A screen for one moment.
  /// - Parameter thresholds: those that the verdict is based on.
  public init(
    lag: MeshLag, verdict: MeshLag.Verdict, thresholds: LagThresholds = LagThresholds(), style: Style
  ) {
    self.lag = lag
    self.verdict = verdict
    self.thresholds = thresholds
    self.style = style
    findings = Finding.all(in: HealthFacts(lag), thresholds)
  }

  /// The screen's tables, without rows.
  package static func tables(history: Bool, subscriptions: Bool) -> [FittingTable] {
    [LagTables.linkTable(Style(color: false, unicode: false)), LagTables.namespaceTable]
      + (history ? [LagTables.historyTable] : [])
      + (subscriptions ? [SubscriptionTables.namespaceTable, SubscriptionTables.copyTable] : [])
  }

  /// The screen's lines.
  public var lines: [String] {
    let tables: LagTables = LagTables(lag, style)
    let news: [String] = [
      findings.headline(of: .outage), lag.losslessTakeover, findings.copies.first?.headline,
      findings.autoFailoverHeadline, findings.headline(of: .missingClients), quorumHeadline, limitHeadline,
      findings.stalledTopics.first?.headline, findings.canaryHeadline, findings.headline(of: .backup),
      findings.headline(of: .messageIDs), findings.headline(of: .sharedAddress), sentences.headline,
      subscriptions?.headline,
    ].compactMap { $0 }
    let headline = start + (news.isEmpty ? "" : "   " + news.joined(separator: "; ").printable)
    let notices: [String] = (subscriptions?.notices ?? []) + sentences.notices
    let sections: [[String]] = [
      wrap(headline) + escaped(sentences.summary), escaped(sentences.copies), escaped(sentences.autoFailover),
      escaped(sentences.addresses), escaped(sentences.clients),
      escaped(sentences.stalledTopics), escaped(sentences.pauses),
      escaped(sentences.canaries),
      escaped(sentences.quorums), escaped(sentences.blockedRelays), escaped(sentences.backlogLimits),
      escaped(sentences.epochs), escaped(sentences.messageIDs), escaped(sentences.load),
      escaped(sentences.losses), tables.matrix, tables.links, style.history ? tables.history : [],
      escaped(sentences.gaps), tables.namespaces, subscriptions?.namespaces ?? [], subscriptions?.copies ?? [],
      escaped(sentences.backups), escaped(notices),
    ]
    return Array(sections.filter { !$0.isEmpty }.joined(separator: [""]))
  }

  /// For a terminal: the verdict, one finding for each cause, and the links.
  package var briefLines: [String] {
    let notices: [Finding] =
      findings.with(.pause, .bottleneck, .withheld, .truncatedReport, .linkWarning, .closed, .troubledMembers)
      .atLeast(.notice).map { $0.rated(.notice) }
    let relayed: [String?] = lag.regions.filter { $0.isCurrent && $0.answered }.map(\.name)
    let counted: [Finding] = findings.counted(onlyNamespaces: lag.namespace != nil).filter {
      $0.code != .report || !relayed.contains($0.subject.region)
    }
    let screen: IncidentScreen = IncidentScreen(
      lag: lag, incidents: IncidentFinder.incidents(of: counted + notices, among: findings, in: lag),
      columns: style.columns
    ) { $0.verdict.name }
    var narrow: Style = style
    if style.trend == nil { narrow.columns = style.columns.map { min($0, IncidentScreen.widest) } }
    let tables: LagTables = LagTables(lag, narrow)
    let isBehind: Bool = lag.links.allSatisfy(\.isCurrent) && !findings.with(.namespaceLag).isEmpty
    let move: [String] = lag.autoFailover.compactMap(\.recentMove).prefix(1).flatMap { screen.wrapped($0) }
    let sections: [[String]] = [
      wrap("\(start)   (--all shows more)") + screen.lines, move, tables.links, style.history ? tables.history : [],
      isBehind ? tables.namespaces : [], subscriptions?.namespaces ?? [], subscriptions?.copies ?? [],
      escaped(subscriptions?.notices ?? []),
    ]
    return Array(sections.filter { !$0.isEmpty }.joined(separator: [""]))
  }

  private var start: String {
    let regions: String = Humanize.counted(lag.regions.count(where: \.isIdentified), "region")
    return "MESH  \(regions), \(Humanize.counted(lag.relevantLinks.count, "link"))   \(paintedVerdict)"
  }

  /// One line for a log: the verdict and every link.
  public var summary: String {
    var parts = lag.relevantLinks.map { link -> String in
      guard link.isCurrent else { return "\(style.name(of: link)) unknown" }
      let state: String? = link.isStopped ? link.lag.state.label : link.lag.pauseLabel
      return "\(style.name(of: link)) \(state.map { $0 + " " } ?? "")"
        + "\(link.lag.behindSeconds.map(Humanize.seconds) ?? "unknown") "
        + "\(Humanize.rate(link.lag.outMessagesPerSecond)) msg/s \(Humanize.megabytes(link.lag.outBytesPerSecond)) MB/s"
    }
    parts += lag.regions.filter { !$0.isCurrent && $0.ageSeconds == nil }.map { "\($0.name) unknown" }
    parts += sentences.lacking.map { "\($0) is missing messages" }
    if let outage = findings.headline(of: .outage) { parts.append(outage) }
    if let copy = findings.copies.first?.headline { parts.append(copy) }
    if let election = findings.autoFailoverHeadline { parts.append(election) }
    if let clients = findings.headline(of: .missingClients) { parts.append(clients) }
    if let stalled = findings.stalledTopics.first?.headline { parts.append(stalled) }
    if let quorumHeadline { parts.append(quorumHeadline) }
    if let canaries = findings.canaryHeadline { parts.append(canaries) }
    if let limitHeadline { parts.append(limitHeadline) }
    if let backup = findings.headline(of: .backup) { parts.append(backup) }
    if let renumbering = findings.headline(of: .messageIDs) { parts.append(renumbering) }
    if let address = findings.headline(of: .sharedAddress) { parts.append(address) }
    if let subscriptions { parts.append(subscriptions.headline) }
    if let takeover = lag.losslessTakeover { parts.insert(takeover, at: 0) }
    return ([verdict.name] + parts).joined(separator: "  ").printable
  }

  private var limitHeadline: String? {
    findings.headline(of: .backlogLimit) ?? findings.headline(of: .epochs) ?? findings.headline(of: .lagTarget)
  }
  private var quorumHeadline: String? { findings.headline(of: .quorumState) }
  private var sentences: LagSentences {
    LagSentences(lag: lag, findings: findings, thresholds: thresholds, style: style)
  }

  private var subscriptions: SubscriptionTables? {
    lag.subscriptions.map {
      SubscriptionTables(
        subscriptions: $0, findings: findings.with(.subscriptions), thresholds: thresholds, style: style)
    }
  }

  private func escaped(_ lines: [String]) -> [String] { lines.flatMap { wrap($0.printable) } }

  private func wrap(_ line: String) -> [String] { TextLines.wrap(line, to: style.columns ?? .max, indent: 2) }

  var paintedVerdict: String {
    guard style.color else { return verdict.name }
    let code =
      switch verdict {
      case .ok: "32"
      case .warning: "33"
      case .critical: "31"
      case .unknown: "35"
      }
    return "\u{1B}[1;\(code)m\(verdict.name)\u{1B}[0m"
  }
}

extension LinkLag.State {
  var label: String {
    switch self {
    case .connecting: "connecting"
    case .ok: "ok"
    case .catchingUp: "catching up"
    case .behind: "behind"
    case .blocked: "BLOCKED"
    case .down: "DOWN"
    }
  }
}
