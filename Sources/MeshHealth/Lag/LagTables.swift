import Bytes
import Statistics

/// The tables of the lag screen. Each is empty if it would have no rows.
struct LagTables {
  private static let trendColumn: Int = 3
  static let historyTable: FittingTable = FittingTable(columns: [
    .init(title: "SINCE"), .init(title: "FOR", isRight: true, rank: 1), .init(title: "LINK"), .init(title: "STATE"),
    .init(title: "WHY"),
  ])
  static let namespaceTable: FittingTable = FittingTable(columns: [
    .init(title: "NAMESPACES"), .init(title: "LINK"), .init(title: "BEHIND", isRight: true),
    .init(title: "MSGS", isRight: true, rank: 2), .init(title: "BYTES", isRight: true, rank: 1),
    .init(title: "WORST TOPIC", rank: 3), .init(title: "STATE"),
  ])

  private let lag: MeshLag
  private let style: LagScreen.Style
  private let shown: [MeshLag.Link]

  init(_ lag: MeshLag, _ style: LagScreen.Style) { (self.lag, self.style, shown) = (lag, style, lag.relevantLinks) }

  static func linkTable(_ style: LagScreen.Style) -> FittingTable {
    var columns: [FittingTable.Column] = [
      .init(title: "LINK"), .init(title: "STATE"), .init(title: "BEHIND", isRight: true),
      .init(title: "MSGS", isRight: true, rank: 8), .init(title: "BYTES", isRight: true, rank: 7),
      .init(title: "IN\(style.arrow)OUT msg/s", rank: 5), .init(title: "IN\(style.arrow)OUT MB/s", rank: 4),
      .init(title: "DRAIN", isRight: true, rank: 2), .init(title: "ETA", isRight: true, rank: 6),
      .init(title: "RTT", isRight: true, rank: 3), .init(title: "INFLIGHT/WINDOW", rank: 1), .init(title: "WHY"),
    ]
    if let trend = style.trend { columns.insert(.init(title: trend.title), at: trendColumn) }
    return FittingTable(columns: columns)
  }

  /// Empty if it is too wide: the table of links has the same figures.
  var matrix: [String] {
    guard !shown.isEmpty else { return [] }
    var names: [String] = []
    for name in lag.regions.filter(\.isIdentified).map(\.name) + shown.map(\.lag.to) where !names.contains(name) {
      names.append(name)
    }
    let longest = names.map { TextWidth.of($0.printable) }.max() ?? 0
    let (width, label) = (max(10, longest + 2), max(9, longest + 6))
    let rows = names.map { from in
      names.reduce(pad("FROM \(from)", label)) { line, to in
        let link = shown.first { $0.from == from && $0.lag.to == to }
        return line + pad(from == to ? (style.unicode ? "—" : "-") : link.map(cell) ?? ".", width)
      }
    }
    let lines: [String] = ([names.reduce(pad("TO", label)) { $0 + pad($1, width) }] + rows).map(TextLines.withoutEnd)
    return lines.allSatisfy { TextWidth.of($0) <= style.columns ?? .max } ? lines : []
  }

  var links: [String] {
    var table = Self.linkTable(style)
    table.rows = shown.map { link -> [String] in
      let lag = link.lag
      var start: [String] =
        [style.name(of: link), link.isCurrent ? lag.pauseLabel ?? lag.state.label : "unknown"]
        + backlog(lag.behindSeconds, lag.behindMessages, lag.behindBytes, isCurrent: link.isCurrent)
      if let trend = style.trend {
        start.insert(trend.sparkline(from: link.from, to: lag.to, unicode: style.unicode), at: Self.trendColumn)
      }
      guard link.isCurrent else {
        return start + Array(repeating: "-", count: 6) + ["lower bounds, \(Humanize.seconds(link.ageSeconds)) old"]
      }
      let figures: [String] = [
        "\(Humanize.rate(lag.inMessagesPerSecond))\(style.arrow)\(Humanize.rate(lag.outMessagesPerSecond))",
        "\(megabytes(lag.inBytesPerSecond))\(style.arrow)\(megabytes(lag.outBytesPerSecond))",
        (lag.drainBytesPerSecond > 0 ? "+" : "") + Humanize.megabytes(lag.drainBytesPerSecond),
        eta(lag),
        lag.rttMs.map { Humanize.fixed($0, digits: $0 < 10 ? 1 : 0) + "ms" } ?? "-",
        "\(Humanize.bytes(Double(lag.inFlightBytes)))/\(Humanize.bytes(Double(lag.windowBytes)))",
        lag.reason.isEmpty && lag.canary?.isFailing == true ? "canary failing" : lag.reason,
      ]
      return start + figures
    }
    return lines(of: table)
  }

  /// Every change of state that the sources remember, the latest first.
  var history: [String] {
    var table = Self.historyTable
    var rows: [(atMs: Int64, cells: [String])] = []
    for link in shown {
      var endMs = lag.asOfMs
      for change in link.lag.history.reversed() {
        let seconds = max(0, Double(endMs) - Double(change.atMs)) / 1000
        let time = ISO8601.string(ms: change.atMs) ?? "?"
        rows.append(
          (
            change.atMs,
            [
              time, Humanize.seconds(seconds), style.name(from: link.from, to: link.lag.to), change.state.label,
              change.reason,
            ]
          ))
        endMs = change.atMs
      }
    }
    table.rows = rows.sorted { $0.atMs > $1.atMs }.map { $0.cells }
    return lines(of: table)
  }

  var namespaces: [String] {
    var table = Self.namespaceTable
    table.limit = max(0, style.namespaces)
    table.rows = lag.namespaces.map { namespace -> [String] in
      let lag = namespace.lag
      let phase: String = lag.pausedTopics != nil && lag.phase == .streaming ? "paused" : lag.phase.rawValue
      let state: String = lag.reason.isEmpty ? phase : "\(phase): \(lag.reason)"
      let topic = lag.behindMessages == 0 ? nil : lag.worstTopic?.split(separator: "/").last.map(String.init)
      return [lag.namespace, style.name(from: namespace.from, to: lag.to, via: lag.via)]
        + backlog(lag.behindSeconds, lag.behindMessages, lag.behindBytes, isCurrent: namespace.isCurrent)
        + [topic ?? "-", namespace.isCurrent ? state : "unknown"]
    }
    return lines(of: table)
  }

  private func lines(of table: FittingTable) -> [String] {
    table.rows.isEmpty || table.limit == 0 ? [] : table.lines(style.layout)
  }

  /// The cells BEHIND, MSGS and BYTES. Last known figures are marked as lower bounds.
  private func backlog(_ seconds: Double?, _ messages: UInt64?, _ bytes: UInt64?, isCurrent: Bool) -> [String] {
    let mark = isCurrent ? "" : style.unicode ? "≥" : ">="
    let figures = [
      seconds.map(Humanize.seconds), messages.map(Humanize.count), bytes.map { Humanize.bytes(Double($0)) },
    ]
    return figures.enumerated().map { index, figure in figure.map { mark + $0 } ?? (index == 0 ? "unknown" : "-") }
  }

  private func cell(_ link: MeshLag.Link) -> String {
    guard link.isCurrent else { return "unknown" }
    let (unicode, ascii): (String, String) =
      switch link.lag.state {
      case .connecting: ("…", "..")
      case .ok: link.lag.canary?.isFailing == true ? ("!", "!") : ("✓", "ok")
      case .catchingUp: ("▼", "v")
      case .behind: ("▲", "^")
      case .blocked: ("‖", "||")
      case .down: ("✗", "x")
      }
    return "\(link.lag.behindSeconds.map(Humanize.seconds) ?? "unknown") \(style.unicode ? unicode : ascii)"
  }

  /// With enough digits that a slow link does not appear idle.
  private func megabytes(_ perSecond: Double) -> String {
    perSecond >= 500 && perSecond < 100_000 ? Humanize.fixed(perSecond / 1e6, digits: 3) : Humanize.megabytes(perSecond)
  }

  private func eta(_ lag: LinkLag) -> String {
    // A busy link always has messages in flight, so it has no time to catch up.
    guard let bytes = lag.behindBytes, bytes > 0, lag.state != .ok else { return "-" }
    return lag.etaSeconds.map(Humanize.seconds) ?? "never"
  }

  private func pad(_ text: String, _ width: Int) -> String {
    let text = text.printable
    return text + String(repeating: " ", count: max(1, width - TextWidth.of(text)))
  }
}
