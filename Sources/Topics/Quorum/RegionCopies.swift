import Statistics
import TopicLog

/// Which remote regions store which of a topic's local entries.
struct RegionCopies: Sendable {
  enum Fate: Sendable {
    case safe, waiting
    /// Too few regions can still get the entry.
    case lost
  }

  private struct Copy: Sendable {
    let region: String
    var passed: Position = .earliest
    var watermark: Position = .earliest
    var start: Position
    var gaps: [ReplicationGap] = []
    var hasReported: Bool = false

    func stores(_ position: Position) -> Bool {
      position <= watermark && position > start && !gaps.contains { $0.contains(position) }
    }
  }

  private var copies: [Copy] = []
  /// Where replicators began that left out entries which were not safe yet. A later watermark does not cover those.
  private(set) var starts: [String: Position]

  init(starts: [String: Position] = [:]) { self.starts = starts }

  /// The number of remote regions.
  var count: Int { copies.count }

  mutating func setRegions(_ regions: Set<String>) {
    copies = regions.sorted().map { region in
      copies.first { $0.region == region } ?? Copy(region: region, start: starts[region] ?? .earliest)
    }
  }

  /// - Parameter settled: nothing up to this position will be asked about again.
  mutating func update(_ progress: ReplicatorProgress, settled: Position) {
    guard let index = copies.firstIndex(where: { $0.region == progress.region }) else { return }
    if !copies[index].hasReported, progress.watermark == nil, progress.passed > max(settled, copies[index].start) {
      copies[index].start = progress.passed
      starts[progress.region] = progress.passed
    }
    if !starts.isEmpty { starts = starts.filter { $0.value > settled } }
    copies[index].hasReported = true
    copies[index].passed = progress.passed
    copies[index].watermark = progress.watermark ?? .earliest
    // A replicator keeps only its latest gaps, so earlier ones stay here for as long as they matter.
    func matters(_ gap: ReplicationGap) -> Bool {
      Position(ledgerID: gap.throughLedgerId, entryID: gap.throughEntryId) > settled
    }
    if !copies[index].gaps.isEmpty { copies[index].gaps.removeAll { !matters($0) } }
    for gap in progress.gaps where matters(gap) && !copies[index].gaps.contains(gap) { copies[index].gaps.append(gap) }
  }

  /// The remote regions that an entry with this `replicate_to` goes to; nil for all.
  func audience(of replicateTo: [String]?) -> [String]? {
    guard let replicateTo, !replicateTo.isEmpty else { return nil }
    return copies.map(\.region).filter(replicateTo.contains)
  }

  /// - Parameter regions: the quorum, including the local region.
  func fate(of position: Position, audience: [String]?, regions: Int) -> Fate {
    let needed = min(regions - 1, audience?.count ?? .max)
    var (stored, waiting) = (0, 0)
    for copy in copies where audience?.contains(copy.region) != false {
      if position > copy.passed {
        waiting += 1
      } else if copy.stores(position) {
        stored += 1
      }
    }
    if stored >= needed { return .safe }
    // A topic that has too few regions may get them back.
    return stored + waiting >= needed || copies.count < regions - 1 ? .waiting : .lost
  }

  /// Whether enough cursors for a quorum of `regions` have reached `position`.
  func havePassed(_ position: Position, regions: Int) -> Bool {
    copies.count(where: { $0.passed >= position }) >= regions - 1
  }

  /// The regions that are still to get an entry.
  func awaited(for position: Position, audience: [String]?) -> [String] {
    copies.filter { $0.passed < position && audience?.contains($0.region) != false }.map(\.region)
  }
}
