import Catalog

/// What an operator wants restored.
package struct RestoreRequest: Sendable {
  /// A series ID or its beginning.
  package var series: String?
  /// By default the time of an unfinished restore, or else the last time at which the topic or namespace existed.
  package var atMs: Int64?
  /// By default each topic starts where it was trimmed.
  package var sinceMs: Int64?
  /// Full or local names. Empty for the whole namespace.
  package var topics: [String] = []
  /// By default the namespace that was backed up.
  package var into: NamespaceName?
  package var ignoresAllowedClusters: Bool = false
  package var withGrants: Bool = false
  /// Whether to leave out messages whose own region list excludes the target, instead of refusing.
  package var omitsRestricted: Bool = false
  /// Whether to restore what each topic has of a time outside the window.
  package var isPartial: Bool = false
  /// Whether to leave out what missing and damaged objects contained, instead of failing.
  package var skipsDamaged: Bool = false

  package init() {}

  /// Of several series, it chooses that of the active region, and otherwise refuses to guess.
  func chooseSeries(in bucket: BackupBucket) async throws -> (series: SeriesReader, warning: String?) {
    var all: [SeriesReader] = []
    let failures: [String] = try await bucket.forEachSeries(startingWith: series) { all.append($0) }
    if let failure: String = failures.first {
      throw BackupError(.invalid, failure + (all.isEmpty ? "" : "; to restore another series, choose it with --series"))
    }
    // A time must not choose between namespaces: the window of an idle one ends early.
    let isMixed: Bool = Set(all.map(\.head.series.namespace)).count > 1
    let usable: [SeriesReader] = all.filter { reader in
      isMixed || (atMs.map { reader.coverage.base(for: $0) != nil } ?? !reader.coverage.bases.isEmpty)
    }
    for choice in [all, usable] where choice.count == 1 { return (choice[0], nil) }
    if !isMixed, let active = try await SeriesChoice.ofActiveRegion(among: usable, at: atMs) {
      return (active, SeriesChoice.warning(about: active, among: usable))
    }
    let choices: [String] = (usable.isEmpty ? all : usable).map {
      "\($0.store.id) (\($0.head.series.namespace) in \($0.head.series.region), \(Self.windows(of: $0.coverage)))"
    }
    let problem: String =
      usable.isEmpty ? "no series whose window includes that time" : "\(usable.count) series; choose one with --series"
    throw BackupError(.invalid, "\(bucket.name) has \(problem): \(choices.joined(separator: ", "))")
  }

  /// The newest base that has everything which is asked for, or else the one that has most of it.
  func chooseBase(for timeMs: Int64, in coverage: SeriesCoverage) throws -> SavedBase {
    if let sinceMs, sinceMs > timeMs {
      throw BackupError(
        .invalid, "--since \(BackupWindow.time(sinceMs)) is after the time to restore, \(BackupWindow.time(timeMs))")
    }
    var usable: [SavedBase] = coverage.bases.filter { coverage.window(of: $0)?.contains(timeMs) == true }
    let earlier: SavedBase? = coverage.bases.last { $0.completedAtMs <= timeMs }
    if usable.isEmpty, isPartial, let earlier { usable = [earlier] }
    if let base = usable.last(where: { $0.completedAtMs <= sinceMs ?? .max }) ?? usable.first { return base }
    throw BackupError(
      .invalid,
      "\(BackupWindow.time(timeMs)) is outside the backup's window (\(Self.windows(of: coverage)))"
        + (earlier == nil ? "" : ": omit --at for its end, or add --partial to restore what each topic has"))
  }

  func topicNames(in namespace: NamespaceName) throws -> Set<TopicName> {
    try Set(
      topics.map { text in
        let name = try TopicName(text.utf8.contains(UInt8(ascii: "/")) ? text : "\(namespace)/\(text)")
        guard name.namespace == namespace, name.isPersistent, name.partition == nil else {
          throw BackupError(
            .invalid, "invalid topic \"\(text)\": expected a persistent topic of \(namespace), without a partition")
        }
        return name
      })
  }

  private static func windows(of coverage: SeriesCoverage) -> String {
    guard !coverage.windows.isEmpty else { return "nothing is restorable yet" }
    return coverage.windows.map(\.description).joined(separator: " and ")
  }
}
