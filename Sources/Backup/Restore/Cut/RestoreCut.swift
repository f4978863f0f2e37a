import Catalog
import LogModel

/// Decides what a restore contains, without I/O. It needs a few passes over the series, and most read few entries or none.
struct RestoreCut: Sendable {
  enum Pass: CaseIterable, Sendable {
    /// Finds the end of each log, and the transactions that reach beyond it.
    case tail
    case commits
    /// Finds incomplete, restricted and late messages.
    case inspection
    /// Finds the messages that supersede the late ones, and collects the late ones.
    case rivals
    /// The cut is decided.
    case copy
  }

  let survey: SeriesSurvey
  private(set) var pass: Pass = .tail
  /// Until the transactions are decided, it includes the logs that are not restored, since they can have markers.
  private(set) var logs: [SavedTopicID: LogCut]
  private(set) var transactions: TransactionCut
  private let reachMs: Int128
  private var lateRoom: Int
  private var scope: CutScope { survey.scope }

  init(_ survey: SeriesSurvey) { self.init(survey, reachMs: Int128(survey.scope.reachMs)) }

  private init(_ survey: SeriesSurvey, reachMs: Int128) {
    (self.survey, self.reachMs, lateRoom) = (survey, reachMs, survey.scope.lateBytes)
    transactions = TransactionCut(
      local: survey.scope.source, horizonMs: Int64(clamping: Int128(survey.scope.logsAtMs) + reachMs),
      sinceMs: survey.scope.sinceMs)
    logs = survey.logs.mapValues { LogCut($0, sinceMs: survey.scope.sinceMs) }
  }

  /// Where the current pass starts; nil if it has nothing to read.
  var firstManifest: Int64? {
    let isNeeded: Bool
    switch pass {
    case .tail: return logs.values.compactMap(\.survey.tail?.manifest).min()
    case .commits: isNeeded = survey.hasTransactions
    case .inspection: isNeeded = survey.hasSpecialEntries || logs.values.contains(where: hasLaterSchemas)
    case .rivals: isNeeded = logs.values.contains(where: \.hasLateValues)
    case .copy: isNeeded = true
    }
    return isNeeded ? scope.base.firstManifest : nil
  }

  /// Whether the current pass needs a run's entries. The answer can be asked for ahead of earlier runs.
  func needs(_ run: SavedRun) -> Bool {
    guard run.entries > 0, let log: LogCut = logs[run.topic] else { return false }
    let isRestored: Bool = !log.isBeforeStart(run) && (run.after < log.end || transactions.extended.contains(run.topic))
    switch pass {
    case .tail: return run.through > log.survey.tail?.after ?? .latest && (log.end == .latest || run.hasTransactions)
    case .commits: return run.hasTransactions && run.after < log.end
    case .inspection: return isRestored && (run.hasSpecialEntries || hasLaterSchemas(log))
    case .rivals: return isRestored && log.hasLateValues
    case .copy: return isRestored
    }
  }

  /// Takes each log's entries in order, and once per pass.
  mutating func add(_ entries: LogEntries, of run: SavedRun) throws {
    let scope: CutScope = scope
    switch pass {
    case .tail:
      logs[run.topic]?.findEnd(in: entries, atMs: scope.logsAtMs)
      try addTransactions(entries, of: run, withinCut: false)
    case .commits: try addTransactions(entries, of: run, withinCut: true)
    case .inspection:
      let selected: LogEntries = select(entries, of: run)
      logs[run.topic]?.inspect(selected, of: run, scope: scope)
    case .rivals:
      let selected: LogEntries = select(entries, of: run)
      logs[run.topic]?.addRivals(selected, of: run, scope: scope, room: &lateRoom)
    case .copy: break
    }
  }

  mutating func finishPass() {
    if pass == .commits {
      for intent in transactions.decide() { logs[intent.topic]?.apply(intent) }
      guard !transactions.exceedsHorizon else {
        self = RestoreCut(survey, reachMs: 4 * reachMs)
        return
      }
      let existing: [TopicName: SavedTopicID] = survey.existingLogs(extended: transactions.extended)
      logs = logs.filter { existing[$0.key.name] == $0.key }
    }
    if pass == .rivals { for id in Array(logs.keys) { logs[id]?.endRivals() } }
    pass = Pass.allCases.drop { $0 != pass }.dropFirst().first ?? .copy
  }

  /// The entries of a run that are restored, unless they are markers.
  func restored(_ entries: LogEntries, of run: SavedRun) throws -> LogEntries {
    try logs[run.topic]?.refine(select(entries, of: run), of: run, scope: scope) ?? []
  }

  private func select(_ entries: LogEntries, of run: SavedRun) -> LogEntries {
    logs[run.topic]?.select(entries, of: run, transactions: transactions) ?? []
  }

  private func hasLaterSchemas(_ log: LogCut) -> Bool { log.survey.schemas.hasVersions(after: scope.atMs) }

  private mutating func addTransactions(_ entries: LogEntries, of run: SavedRun, withinCut: Bool) throws {
    guard run.hasTransactions, let end: Position = logs[run.topic]?.end else { return }
    for entry in entries where (entry.position < end) == withinCut {
      let committed: [SavedIntent] = try transactions.add(entry, of: run, isWithinCut: withinCut) { [logs] in
        logs[$0.topic]?.cursors[$0.subscription]?.needs($0) == true
      }
      for intent in committed { logs[run.topic]?.apply(intent) }
    }
  }
}
