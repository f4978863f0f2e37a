import Catalog
import EventLoops

/// What `--skip-damaged` leaves out. The first pass reads every byte to find it, so that the plan lists the whole loss and all
/// passes see the same entries. Thread-safe.
final class SkippedDamage: Sendable {
  private struct State {
    var isSurveying: Bool = true
    var manifests: Set<Int64> = []
    /// What is left of each damaged pack, by name.
    var indexes: [String: PackIndex] = [:]
    var losses: Set<String> = []
  }

  private let series: SeriesReader
  private let scope: CutScope
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(in series: SeriesReader, scope: CutScope) { (self.series, self.scope) = (series, scope) }

  var losses: [String] { state.withLockedValue { $0.losses.sorted() } }
  var isSurveying: Bool { state.withLockedValue { $0.isSurveying } }

  /// From now on, further damage is an error.
  func endSurvey() { state.withLockedValue { $0.isSurveying = false } }

  func skip(manifest number: Int64, _ error: BackupError) throws {
    guard !state.withLockedValue({ $0.manifests.contains(number) }) else { return }
    guard isSurveying else { throw error }
    state.withLockedValue { _ = $0.manifests.insert(number) }
    note("all of \(round(number))", error)
  }

  /// The index, in which damaged runs have no entries.
  func index(of pack: PackReference, in manifest: Int64) async throws -> PackIndex {
    if let index = state.withLockedValue({ $0.indexes[pack.name] }) { return index }
    guard isSurveying else { return try await series.store.index(of: pack) }
    do {
      return try await series.store.contents(of: pack).index
    } catch let error as BackupError where error.isDamage {
      let index: PackIndex = try await salvage(pack, in: manifest)
      state.withLockedValue { $0.indexes[pack.name] = index }
      return index
    }
  }

  private func salvage(_ pack: PackReference, in manifest: Int64) async throws -> PackIndex {
    var index: PackIndex
    do {
      index = try await series.store.index(of: pack)
    } catch let error as BackupError where error.isDamage {
      note("a part of \(pack.base == nil ? round(manifest) : "the base"), in any topic", error)
      return PackIndex()
    }
    for (number, run) in index.runs.enumerated() where run.entries > 0 {
      do {
        _ = try await series.store.entries(of: [run], in: pack)
      } catch let error as BackupError where error.isDamage {
        (index.runs[number].entries, index.runs[number].bytes) = (0, 0)
        // A transaction's markers decide about its messages in other topics.
        guard scope.includes(run.topic.name) || run.hasTransactions else { continue }
        let times = BackupWindow(fromMs: run.earliestMs ?? 0, throughMs: run.latestMs ?? 0)
        note(
          "\(run.entries) \(run.entries == 1 ? "entry" : "entries") of \(run.topic.name), stored from \(times)", error)
      }
    }
    return index
  }

  private func round(_ number: Int64) -> String {
    func time(_ number: Int64?) -> String? {
      number.flatMap { series.listed[$0]?.first }.map { BackupWindow.time($0.name.timeMs) }
    }
    let from: String = time(series.listed.keys.lazy.filter { $0 < number }.max()) ?? "the start"
    let through: String = time(series.listed.keys.lazy.filter { $0 >= number }.min()) ?? "the end"
    return "round \(number), saved between \(from) and \(through)"
  }

  private func note(_ loss: String, _ error: BackupError) {
    state.withLockedValue { _ = $0.losses.insert("\(loss): \(error)") }
  }
}
