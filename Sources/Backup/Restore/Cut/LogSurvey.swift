import Bytes
import LogModel
import TopicLog

/// Where an index was found, relative to the time that is restored.
struct RoundPlace: Sendable {
  let manifest: Int64
  /// Whether the base was still being copied, so that nothing earlier may be known of a topic.
  let isDuringBase: Bool
  /// Whether the round ended well before that time, whatever a broker's clock has stamped on its entries.
  let isPast: Bool
  /// Whether an earlier round has covered that time, so that these entries were confirmed after it, whatever their stamps say.
  let isFuture: Bool
}

/// What the indexes say about one topic or partition at one time.
struct LogSurvey: Sendable {
  /// By how much the brokers' clocks may differ. Cursors are at least this old, so an acknowledged input has its output.
  static let skewMs: Int64 = 5000

  private struct Snapshot {
    let state: SavedTopicState
    let place: RoundPlace

    /// A base's packs are read before those of the rounds that ran concurrently.
    func isNewer(than other: Snapshot?) -> Bool {
      other.map { ($0.place.manifest, $0.state.atMs) <= (place.manifest, state.atMs) } ?? true
    }
  }

  private let atMs: Int64
  private var settled: Snapshot?
  private var current: Snapshot?
  private var next: Snapshot?
  private var laterSubscriptions: [Name: SavedSubscription] = [:]
  /// Those that may have preceded the time, by subscription and by their own time.
  private var resets: [Name: [Int64: CursorReset]] = [:]
  private var trimmedWithoutView: Position = .earliest
  private var withdrawals: Set<SavedTopicState.Withdrawal> = []
  private var reached: Position = .earliest
  private var skipped: [Range<Position>] = []
  private(set) var schemas: SchemaSurvey = .init()
  /// The first one that has a state of this log.
  private(set) var firstManifest: Int64?
  /// The first run that may have an entry after the cut.
  private(set) var tail: (after: Position, manifest: Int64)?
  /// The cut ends here at the latest.
  private(set) var limit: Position = .latest
  /// Of the runs up to the cut, including entries that were trimmed by then.
  private(set) var bytes: Int64 = 0

  init(atMs: Int64) { self.atMs = atMs }

  mutating func add(_ state: SavedTopicState, at place: RoundPlace) {
    let snapshot = Snapshot(state: state, place: place)
    let isEarlier: Bool = state.atMs <= atMs || place.isPast || place.isDuringBase && current == nil
    firstManifest = min(firstManifest ?? .max, place.manifest)
    withdrawals.formUnion(state.withdrawn)
    if let saved = state.schemas { schemas.add(saved, of: place.manifest, isEarlier: isEarlier) }
    for saved in state.subscriptions where isEarlier || !place.isFuture && saved.createdAtMs ?? .min <= atMs {
      for reset in CursorReset.all(of: saved, in: state) where resets[Name(saved.name)]?[reset.atMs] == nil {
        resets[Name(saved.name), default: [:]][reset.atMs] = reset
      }
    }
    guard isEarlier else {
      next = next ?? snapshot
      for saved in state.subscriptions where laterSubscriptions[Name(saved.name)] == nil {
        laterSubscriptions[Name(saved.name)] = saved
      }
      return
    }
    if snapshot.isNewer(than: current) { current = snapshot }
    let isSettled: Bool = state.atMs <= atMs - Self.skewMs || place.isPast || place.isDuringBase && settled == nil
    if isSettled, snapshot.isNewer(than: settled) { settled = snapshot }
    if !state.isCompacted { trimmedWithoutView = max(trimmedWithoutView, state.trimmedThrough) }
  }

  mutating func add(_ run: SavedRun, at place: RoundPlace) {
    guard run.through > reached else { return }
    if run.after > reached { skipped.append(reached..<run.after) }
    if place.isPast { (tail, limit) = (nil, .latest) } else if place.isFuture { limit = min(limit, reached) }
    if tail == nil { bytes += Int64(run.bytes) }
    if let known = tail {
      tail = (known.after, min(known.manifest, place.manifest))
    } else if !place.isPast, place.isFuture || run.latestMs ?? .min > atMs {
      tail = (reached, place.manifest)
    }
    reached = run.through
  }

  /// The last state up to the time, or else the first one.
  var state: SavedTopicState? { (current ?? next)?.state }
  var wasCreated: Bool { current != nil || next?.state.createdAtMs ?? .min <= atMs }
  var isCompacted: Bool { state?.isCompacted == true }
  var isTerminated: Bool { current?.state.terminatedAt != nil }

  /// As old as the cursors, which would otherwise lack messages that they have not acknowledged.
  var trimmedThrough: Position { isCompacted ? trimmedWithoutView : settled?.state.trimmedThrough ?? .earliest }

  /// The position after which the backup lacks entries.
  var gap: Position? { gaps.first?.lowerBound }

  /// The backup lacks the entries after each lower bound and through its upper bound.
  var gaps: [Range<Position>] {
    guard let end: Position = current?.state.savedThrough, reached < end else { return skipped }
    return skipped + [reached..<end]
  }

  var withdrawn: WithdrawnMessages? {
    var properties: [String: Int64] = [:]
    for (number, part) in withdrawals.enumerated() {
      WithdrawnMessages.write(
        after: part.after, through: part.through, epoch: number, trimmedThrough: .earliest, into: &properties)
    }
    return WithdrawnMessages(properties: properties, trimmedThrough: .earliest)
  }

  var cursors: [Name: CursorCut] {
    let viewThrough: Position? = isCompacted ? state?.trimmedThrough : nil
    var cursors: [Name: CursorCut] = laterSubscriptions.mapValues {
      CursorCut(new: $0, viewThrough: viewThrough, exists: $0.createdAtMs ?? .min <= atMs)
    }
    guard let current: SavedTopicState = current?.state else { return applyingResets(to: cursors) }
    let older: [Name: SavedSubscription] = Dictionary(
      (settled?.state.subscriptions ?? []).map { (Name($0.name), $0) }, uniquingKeysWith: { $1 })
    for saved in current.subscriptions {
      let name = Name(saved.name)
      guard let settled, var old = older[name] else {
        cursors[name] = CursorCut(new: saved, viewThrough: viewThrough, exists: true)
        continue
      }
      old.attachment = saved.attachment
      // The older cursor would skip the messages that a reset was meant to deliver again.
      let isRewound: Bool = saved.acknowledgedThrough < old.acknowledgedThrough
      cursors[name] = isRewound ? CursorCut(saved, atMs: current.atMs) : CursorCut(old, atMs: settled.state.atMs)
    }
    cursors = applyingResets(to: cursors)
    // An earlier release's reset shows only in the position. It may have preceded the time, unless a round in between has covered it.
    guard let next, !next.place.isFuture else { return cursors }
    for saved in next.state.subscriptions where saved.createdAtMs ?? .min <= atMs {
      let name = Name(saved.name)
      guard let cursor: CursorCut = cursors[name], saved.acknowledgedThrough < cursor.through else { continue }
      var rewound: SavedSubscription = saved
      (rewound.acknowledged, rewound.batches, rewound.attachment) = ([], [], cursor.saved.attachment)
      cursors[name] = CursorCut(rewound, atMs: next.state.atMs)
    }
    return cursors
  }

  private func applyingResets(to saved: [Name: CursorCut]) -> [Name: CursorCut] {
    var cursors: [Name: CursorCut] = saved
    for (name, known) in resets { cursors[name]?.rewind(by: Array(known.values)) }
    return cursors
  }
}
