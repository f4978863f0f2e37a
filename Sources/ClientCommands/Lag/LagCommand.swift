import Commands
import FoundationEssentials
import Glibc
import Inputs
import MeshHealth

/// `meridian lag`: how far each region is behind the others, and why.
struct LagCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "lag", abstract: "Show the replication lag between the regions of a mesh.",
    discussion: """
      One address is enough, because regions exchange their reports over the links. \
      Several regions are queried in parallel. \
      A region without a current report is shown as unknown, and its last known values as lower bounds. \
      A gap is a warning until `meridian accept-loss` accepts it.

      A terminal shows the verdict, one finding for each cause, and the links. A pipe gets all tables.

      Example, live: meridian lag --watch
      Example, as a check: meridian lag --warn 5s --crit 30s
      Example, before a failover: meridian lag --subs --namespace acme/orders
      Example, in a script: meridian lag --until-ok --max-wait 5m

      Exit code: 0 OK, 1 WARN, 2 CRIT, 3 UNKNOWN or invalid arguments. With --watch alone, it is 0 after Ctrl-C or SIGTERM.
      """, keywords: ["status", "watch"])

  @OptionGroup var regions: MeshOptions
  @OptionGroup var timeout: RegionTimeout

  @Option(help: ArgumentHelp("Refresh at this interval (1s if the value is omitted).", valueName: "interval"))
  var watch: String?

  @Flag(
    help:
      "Repeat the check until the overall status is OK, then exit. A lasting warning that message IDs would change is shown, but not waited for."
  ) var untilOk = false
  @Option(
    help: ArgumentHelp(
      "With --until-ok: stop waiting after this time, and exit with the code of the current status.",
      valueName: "duration"))
  var maxWait: String?
  @Flag(help: "Print JSON (schemaVersion 1); with --watch, one document per line.") var json = false
  @Option(help: ArgumentHelp("Show only this namespace.", valueName: "tenant/namespace")) var namespace: String?
  @Option(help: ArgumentHelp("Show only this replication link.", valueName: "from:to")) var link: String?
  @OptionGroup(title: "Thresholds") var limits: LagLimitOptions
  @Option(help: "Maximum number of namespaces, and of subscriptions, to list.") var top = 10
  @Flag(help: "Show how stale the copies of replicated subscriptions are, and include them in the status.")
  var subs: Bool = false
  @Flag(help: "On a terminal, also show the matrix, the namespaces, backups and recent decisions, as in a pipe.")
  var all: Bool = false
  @Flag(help: "Show when links went down or recovered, and why.") var history = false
  @Flag(name: .customLong("no-color"), help: "Disable colored output, as the NO_COLOR variable does.") var noColor =
    false
  @Flag(help: "Use only ASCII characters.") var ascii = false
  @OptionGroup var tables: TableOptions = TableOptions(LagScreen.tables(history: true, subscriptions: true))

  /// The value of `--watch` is optional: inserts the default where it is omitted.
  static func withInterval(_ words: [String]) -> [String] {
    words.enumerated().map { index, word in
      guard word == "--watch" else { return word }
      let next = words.dropFirst(index + 1).first ?? ""
      return (try? DurationText.read(next)) == nil ? "--watch=1s" : word
    }
  }

  func run() async throws {
    let thresholds = try limits.thresholds()
    guard untilOk || maxWait == nil else { throw ValidationError("--max-wait requires --until-ok") }
    guard top >= 0 else { throw ValidationError("--top must be 0 or more") }
    try tables.requireColumn(in: LagScreen.tables(history: history, subscriptions: subs))
    let verdict: MeshLag.Verdict
    do {
      let source = try LagSource(
        regions, timeout: timeout.duration(), link: link, namespace: namespace, withSubscriptions: subs)
      defer { source.close() }
      verdict = try await watch == nil ? once(source, thresholds) : live(source, thresholds)
    } catch let error as ValidationError {
      throw error
    } catch {
      // For a monitoring check, an error means UNKNOWN, not WARN.
      Output.note("Error: \(error)\n")
      throw ExitCode(Int32(MeshLag.Verdict.unknown.rawValue))
    }
    throw ExitCode(Int32(verdict.rawValue))
  }

  /// Prints one screen; with `--until-ok`, the last one.
  private func once(_ source: LagSource, _ thresholds: LagThresholds) async throws -> MeshLag.Verdict {
    let (deadline, interrupt) = (try waitLimit(), untilOk ? Interrupt.install() : nil)
    ProgressLine.begin(untilOk ? "Waiting for the status OK" : "Asking the regions", json: json)
    var reported: MeshLag.Verdict?
    while true {
      let lag = try await source.collect(isWaiting: untilOk, awaitsBacklogs: !untilOk)
      let verdict = lag.verdict(thresholds, onlyNamespaces: namespace != nil)
      let screen = LagScreen(lag: lag, verdict: verdict, thresholds: thresholds, style: style())
      let isOver: Bool = endsWait(lag, thresholds)
      if let interrupt, !isOver, deadline.map({ ContinuousClock.now < $0 }) ?? true {
        if verdict != reported { Output.note("\(Clock.timeOfDay())  waiting: \(screen.summary)\n") }
        reported = verdict
        ProgressLine.update(screen.summary)
        await interrupt.wait(atMost: .milliseconds(500))
        if !interrupt.isSet { continue }
      }
      if let namespace, lag.namespaces.isEmpty {
        try await source.requireNamespace(in: lag)
        Output.note("no reporting region replicates any topic in \(namespace)\n")
      }
      if json {
        try JSONOutput.print(LagDocument(lag: lag, verdict: verdict))
      } else {
        Output.styled(lines(of: screen))
      }
      return isOver ? .ok : verdict
    }
  }

  private func live(_ source: LagSource, _ thresholds: LagThresholds) async throws -> MeshLag.Verdict {
    let (interval, deadline) = (try RegionTimeout.positive("--watch", watch ?? "1s"), try waitLimit())
    let interrupt = Interrupt.install()
    let terminal = Terminal(isInteractive: Terminal.isOutputTerminal && !json)
    let trend: LiveTrend? = terminal.isInteractive ? source.trend(interval: interval) : nil
    terminal.enter()
    defer { terminal.leave() }
    var verdict = MeshLag.Verdict.unknown
    while !interrupt.isSet {
      let lag = try await source.collect(isWaiting: untilOk)
      verdict = lag.verdict(thresholds, onlyNamespaces: namespace != nil)
      let screen = LagScreen(lag: lag, verdict: verdict, thresholds: thresholds, style: style(trend?.adding(lag)))
      if json {
        try JSONOutput.printLine(LagDocument(lag: lag, verdict: verdict))
      } else if terminal.isInteractive {
        terminal.draw(["as of \(Clock.timeOfDay())   every \(watch ?? "1s"), Ctrl-C to exit", ""] + lines(of: screen))
      } else {
        print("\(Clock.timeOfDay())  \(screen.summary)")
        fflush(nil)
      }
      if endsWait(lag, thresholds) { return .ok }
      if untilOk, deadline.map({ ContinuousClock.now >= $0 }) == true { break }
      await interrupt.wait(atMost: interval)
    }
    return untilOk ? verdict : .ok
  }

  private func lines(of screen: LagScreen) -> [String] {
    let links: [String] = LagScreen.tables(history: false, subscriptions: false)[0].columns.map(\.name)
    let sortsOthers: Bool = tables.layout.sort.map { !links.contains($0.column) } == true
    return Terminal.isOutputTerminal && !all && !sortsOthers ? screen.briefLines : screen.lines
  }

  private func endsWait(_ lag: MeshLag, _ thresholds: LagThresholds) -> Bool {
    untilOk && lag.awaitable.verdict(thresholds, onlyNamespaces: namespace != nil) == .ok
  }

  private func waitLimit() throws -> ContinuousClock.Instant? {
    try maxWait.map { ContinuousClock.now + (try RegionTimeout.positive("--max-wait", $0)) }
  }

  private func style(_ trend: LagTrend? = nil) -> LagScreen.Style {
    var style: LagScreen.Style = LagScreen.Style(
      color: useColor, unicode: useUnicode, namespaces: top, history: history,
      columns: tables.layout.width)
    (style.sort, style.trend) = (tables.layout.sort, trend)
    return style
  }

  private var useColor: Bool { !noColor && Terminal.supportsColor }
  private var useUnicode: Bool { !ascii && Terminal.supportsUnicode }
}
