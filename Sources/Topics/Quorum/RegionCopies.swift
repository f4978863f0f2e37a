import Election
import Statistics
import TopicLog

/// Which remote regions store which of a topic's local entries.
struct RegionCopies: Sendable {
  enum Fate: Sendable {
    case safe, waiting
    /// Too few regions can still get the entry.
    case lost
  }

  /// What the local failover record means for transactional entries.
  struct Standing: Equatable, Sendable {
    var epoch: Int = 0
    var isActive: Bool = true
    /// Of the failover in progress.
    var target: String?
  }

  private struct Tally {
    var regions: Int = 0
    var stored: Int = 0
    var waiting: Int = 0
  }

  private struct Copy: Sendable {
    let region: String
    var passed: Position = .earliest
    var watermark: Position = .earliest
    var start: Position
    var gaps: [ReplicationGap] = []
    var hasReported: Bool = false
    var promised: Term?
    var role: QuorumFence.Role = .counted
    var vouched: VouchedRange = VouchedRange()

    func isAwaited(for position: Position) -> Bool { position > passed || role == .uncounted }

    func stores(_ position: Position) -> Bool {
      position <= watermark && position > start && !gaps.contains { $0.contains(position) }
    }

    func canVouch(for position: Position, in epoch: Int) -> Bool {
      position > vouched.after && vouched.epoch <= epoch && (position <= vouched.through || !vouched.isUnsupported)
        && !vouched.gaps.contains { $0.contains(position) }
    }
  }

  private var copies: [Copy] = []
  /// Where replicators began that left out entries which were not safe yet. A later watermark does not cover those.
  private(set) var starts: [String: Position]
  /// Nil unless the namespace needs a lease. The last reports are judged again when it changes.
  var fence: QuorumFence? {
    didSet { for index in copies.indices { assignRole(at: index) } }
  }

  var standing: Standing = Standing()

  init(starts: [String: Position] = [:]) { self.starts = starts }

  /// The number of remote regions.
  var count: Int { copies.count }

  mutating func setRegions(_ regions: Set<String>) {
    copies = regions.sorted().map { region in
      copies.first { $0.region == region } ?? Copy(region: region, start: starts[region] ?? .earliest)
    }
    for index in copies.indices { assignRole(at: index) }
  }

  private mutating func assignRole(at index: Int) {
    copies[index].role = fence?.role(of: copies[index].region, promised: copies[index].promised) ?? .counted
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
    copies[index].vouched = progress.vouched
    copies[index].watermark = progress.watermark ?? .earliest
    if copies[index].promised != progress.promised {
      copies[index].promised = progress.promised
      assignRole(at: index)
    }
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

  /// - Parameters:
  ///   - regions: the quorum, including the local region.
  ///   - needsVouch: whether the entry belongs to a transaction, so that storing it is not enough.
  func fate(of position: Position, audience: [String]?, regions: Int, needsVouch: Bool = false) -> Fate {
    guard !needsVouch || standing.isActive else { return .lost }
    let needsOwnVouch: Bool = needsVouch && !hasTargetVouched(for: position)
    var needed: Int = min(regions - 1, audience?.count ?? .max)
    var (standbys, outsiders, hasExcluded): (Tally, Tally, Bool) = (Tally(), Tally(), false)
    func add(_ copy: borrowing Copy, to tally: inout Tally) {
      tally.regions += 1
      guard !needsVouch || copy.canVouch(for: position, in: standing.epoch) else { return }
      if copy.isAwaited(for: position) {
        tally.waiting += 1
      } else if copy.stores(position) {
        if needsOwnVouch, position > copy.vouched.through { tally.waiting += 1 } else { tally.stored += 1 }
      }
    }
    for copy in copies where audience?.contains(copy.region) != false {
      switch copy.role {
      case .counted, .uncounted: add(copy, to: &standbys)
      case .outsider: add(copy, to: &outsiders)
      case .excluded: hasExcluded = true
      }
    }
    if hasExcluded { needed = min(needed, standbys.regions + outsiders.regions) }
    // A takeover collects from voters only, so other regions fill only the places that no standby can.
    let spare: Int = max(0, needed - standbys.regions)
    if standbys.stored + min(outsiders.stored, spare) >= needed { return .safe }
    let possible: Int = standbys.stored + standbys.waiting + min(outsiders.stored + outsiders.waiting, spare)
    // A topic that has too few regions may get them back.
    return possible >= needed || copies.count < regions - 1 ? .waiting : .lost
  }

  /// The target of a failover judges by what it has. Once it has the entry, it no longer matters when others got it.
  private func hasTargetVouched(for position: Position) -> Bool {
    guard let target = standing.target, let copy = copies.first(where: { $0.region == target }) else { return false }
    return copy.canVouch(for: position, in: standing.epoch) && position <= copy.vouched.through && copy.stores(position)
  }

  /// Whether enough cursors for a quorum of `regions` have reached `position`.
  func havePassed(_ position: Position, regions: Int) -> Bool {
    copies.count(where: { $0.passed >= position }) >= regions - 1
  }

  /// The regions that are still to get an entry, or to vouch for it.
  func awaited(for position: Position, audience: [String]?, needsVouch: Bool = false) -> [String] {
    copies.filter {
      $0.role != .excluded && ($0.isAwaited(for: position) || needsVouch && position > $0.vouched.through)
        && audience?.contains($0.region) != false
    }.map(\.region)
  }
}
