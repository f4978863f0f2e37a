import Bytes
import Compaction
import LogModel
import PulsarWire
import TopicLog

/// Which entries of one topic or partition are restored, and its subscriptions.
struct LogCut: Sendable {
  enum LateTreatment: Sendable {
    case moved, omitted, winning
  }

  let survey: LogSurvey
  private(set) var cursors: [Name: CursorCut]
  /// The first entry that was stored after the time.
  private(set) var end: Position
  /// Entries whose own region list excludes the target.
  private(set) var restrictedEntries: Int = 0
  private(set) var usedSchemas: Set<Int64> = []
  private let after: Position
  private let sinceMs: Int64?
  private let withdrawn: WithdrawnMessages?
  private var chunks: IncompleteChunks = .init()
  private var superseded: SupersededMessages?
  /// Nil if they need too much memory.
  private var late: LateEntries? = LateEntries()

  init(_ survey: LogSurvey, sinceMs: Int64?) {
    (self.survey, cursors, withdrawn) = (survey, survey.cursors, survey.withdrawn)
    // A table needs its old keys.
    self.sinceMs = survey.isCompacted ? nil : sinceMs
    after = self.sinceMs == nil ? survey.trimmedThrough : .earliest
    // A topic that a later restore has filled has older timestamps.
    end = survey.wasCreated ? .latest : .earliest
  }

  /// Whether late messages have keys. After ``endRivals()``, whether a later epoch has also written one of those.
  var hasLateValues: Bool { superseded?.keyCount ?? 0 > 0 }

  /// What becomes of the late values; nil if they stay where they are and do no harm.
  var lateTreatment: LateTreatment? {
    guard hasLateValues else { return nil }
    guard let late else { return survey.isCompacted ? .omitted : .winning }
    return late.isEmpty ? nil : .moved
  }

  func isBeforeStart(_ run: SavedRun) -> Bool {
    run.through <= after || !run.hasTransactions && run.latestMs ?? .max < sinceMs ?? .min
  }

  mutating func findEnd(in entries: LogEntries, atMs: Int64) {
    guard end == .latest, let tail: Position = survey.tail?.after else { return }
    let limit: Position = survey.limit
    end = entries.first { $0.position > limit || $0.position > tail && Self.storedAtMs($0) > atMs }?.position ?? .latest
  }

  mutating func apply(_ intent: SavedIntent) { cursors[intent.subscription]?.apply(intent) }

  /// The entries of the cut, before ``refine(_:of:scope:)``. They can include markers.
  func select(_ entries: LogEntries, of run: SavedRun, transactions: TransactionCut) -> LogEntries {
    let isInside: Bool = run.after >= after && run.through < end && run.earliestMs ?? .min >= sinceMs ?? .min
    guard !isInside || run.hasTransactions || withdrawn != nil else { return entries }
    return LogEntries(
      entries.lazy.filter { entry in
        entry.position > after && isSince(entry, transactions)
          && withdrawn?.contains(entry) != true
          && transactions.restores(entry, of: run.topic, isWithinCut: entry.position < end)
      })
  }

  /// Learns from selected entries which of them must be left out.
  mutating func inspect(_ entries: LogEntries, of run: SavedRun, scope: CutScope) {
    for entry in entries {
      guard let (header, metadata) = Self.parse(entry), metadata.markerType == nil else { continue }
      chunks.add(metadata, at: entry.position)
      if scope.excludesTarget(header, metadata) { restrictedEntries += 1 }
      if var version = metadata.schemaVersion, let number = version.readInteger(as: Int64.self) {
        usedSchemas.insert(number)
      }
    }
    guard run.hasLate, !entries.isEmpty else { return }
    if superseded == nil { superseded = SupersededMessages(from: .earliest, scope.order, onlyLate: true) }
    superseded?.addCandidates(entries)
  }

  /// - Parameter room: the memory that is left for late entries.
  mutating func addRivals(_ entries: LogEntries, of run: SavedRun, scope: CutScope, room: inout Int) {
    superseded?.addRivals(entries)
    let kept: LogEntries = completeAndAllowed(entries, of: run, scope: scope)
    room += late?.bytes ?? 0
    late?.add(kept)
    if late?.bytes ?? 0 > room { late = nil }
    room -= late?.bytes ?? 0
  }

  mutating func endRivals() {
    if superseded?.hasRivals != true { (superseded, late) = (nil, nil) }
  }

  /// Removes incomplete and restricted messages, and keeps late values from winning their keys once they have no epoch.
  func refine(_ selected: LogEntries, of run: SavedRun, scope: CutScope) throws -> LogEntries {
    let entries: LogEntries = completeAndAllowed(selected, of: run, scope: scope)
    switch lateTreatment {
    case .moved?: return late?.reorder(entries) ?? entries
    case .omitted? where run.hasLate: return try superseded?.filter(entries) ?? entries
    default: return entries
    }
  }

  private func completeAndAllowed(_ entries: LogEntries, of run: SavedRun, scope: CutScope) -> LogEntries {
    guard run.hasChunks && !chunks.isEmpty || run.hasReplicateTo && restrictedEntries > 0 else { return entries }
    return LogEntries(
      entries.lazy.filter { entry in
        guard let (header, metadata) = Self.parse(entry) else { return true }
        return !chunks.contains(metadata, at: entry.position) && !scope.excludesTarget(header, metadata)
      })
  }

  private func isSince(_ entry: LogEntry, _ transactions: TransactionCut) -> Bool {
    guard let sinceMs else { return true }
    return Self.storedAtMs(entry) >= sinceMs || transactions.reachesStart(entry)
  }

  static func storedAtMs(_ entry: LogEntry) -> Int64 {
    entry.payload.withUnsafeReadableBytes { EntrySummary($0)?.storedAtMs ?? 0 }
  }

  private static func parse(_ entry: LogEntry) -> (EntryHeader, MessageMetadataView)? {
    guard let header = try? EntryHeader.parse(entry.payload), let metadata = try? MessageMetadataView(header.metadata)
    else { return nil }
    return (header, metadata)
  }
}
