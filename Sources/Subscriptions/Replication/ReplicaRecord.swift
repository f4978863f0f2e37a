import Access
import Protobuf
import TopicLog

/// What a replicated subscription saves with its cursor.
///
/// The cursor itself holds the acknowledgements after its mark-delete position. Those before it are translated to origin
/// positions here, because their entries are going to be trimmed.
struct ReplicaRecord: Hashable, Sendable {
  /// Where the subscription is in the part of the compacted view that precedes its anchor. The numbers are stored.
  enum ViewStage: UInt32, Sendable {
    /// It did not start there.
    case outside = 0
    case reading = 1
    case passed = 2
    /// Its consumer reads the log, so its start has moved to the anchor.
    case skipped = 3
  }

  /// Of each origin. Consuming in order makes one span, and one more for each gap or expiry.
  static let maximumSpans: Int = 4096
  /// Of each reporter's early acknowledgements.
  static let maximumEarlyBytes: Int = 192 << 10

  var generation: SubscriptionGeneration
  /// The messages before the subscription's start, which are never reported as acknowledged. Nil until it is resolved.
  private(set) var start: OriginVector?
  /// The mark-delete position at which this region's cursor started.
  private(set) var anchor: Position
  /// The messages up to the anchor. Nil until it is resolved.
  private(set) var excluded: OriginVector?
  /// `acknowledged` covers the local log up to here. The entries after it must not be trimmed.
  private(set) var translated: Position
  private(set) var acknowledged: MessageSet = MessageSet()
  /// By reporter, acknowledgements that are not applied yet, mostly because their entries have not arrived.
  private(set) var early: [String: MessageSet] = [:]
  var viewStage: ViewStage = .outside
  /// The horizon of the last compacted view that a consumer has read in this region.
  var viewHorizon: Position?
  /// The epoch of the last forced failover after which a `readCompacted` consumer attached in this region; 0 if there is none.
  var tableTakeover: UInt32 = 0
  /// Whether a report has left holes since a `readCompacted` consumer last attached, and may have come through a third region.
  /// That region can omit a value that it has compacted away, so the consumer would get it without its replacement.
  var mayHaveRelayedHoles: Bool = false
  var consumerKind: ConsumerKind = ConsumerKind()
  var table: TableHistory = TableHistory()
  /// Where the span of the next local entry starts.
  private var lastLocal: Position
  /// Local positions after `translated` that the cursor passed without an acknowledgement.
  private(set) var expired: SpanSet = SpanSet()
  /// Whether the cursor has ever passed a message that another region's copy may still need.
  private(set) var hasPassedUnacknowledged: Bool = false
  /// An unresolved start is not later than this.
  private var startLimit: OriginVector?

  /// - Parameter start: nil if the start is the anchor.
  init(_ generation: SubscriptionGeneration, start: OriginVector? = nil, anchor: Position) {
    (self.generation, self.start, self.anchor, translated, lastLocal) = (generation, start, anchor, anchor, anchor)
    // Regions order origins differently, so some entries before the start lie after the anchor.
    if let start { addEarly(MessageSet(through: start), from: generation.region) }
  }

  /// The record after a seek in this region.
  /// - Parameter isEarliest: whether the seek must not move a region forward that still has older messages to deliver, as when
  ///     it went as far back as this region's log allows.
  func reset(to anchor: Position, isEarliest: Bool, local: OriginKey, nowMs: Int64, failoverEpoch: Int? = nil)
    -> ReplicaRecord
  {
    var next = ReplicaRecord(
      generation.reset(in: local.region, nowMs: nowMs, failoverEpoch: failoverEpoch), anchor: anchor)
    let startedLate = excluded?.contains { $0.key != local && $0.value > start?[$0.key] ?? .earliest } != false
    let hasGaps = acknowledged.entries.values.contains { $0.spans.count > 1 }
    if isEarliest, hasPassedUnacknowledged || startedLate || hasGaps { next.startLimit = start ?? [:] }
    return next
  }

  /// Moves the anchor forward within the generation. The messages that it passes are excluded, and never reported as acknowledged.
  mutating func exclude(through last: Position) {
    if start == nil { startLimit = startLimit ?? [:] }
    (anchor, translated, lastLocal) = (last, last, last)
    excluded = nil
    expired.remove(through: last)
    hasPassedUnacknowledged = true
    if viewStage == .reading { viewStage = .passed }
  }

  /// This record with what outlasts the generation of `old`.
  func following(_ old: ReplicaRecord) -> ReplicaRecord {
    var next = self
    next.hasPassedUnacknowledged = old.hasPassedUnacknowledged
    (next.tableTakeover, next.consumerKind) = (old.tableTakeover, old.consumerKind)
    return next
  }

  /// - Parameter inView: the messages before the subscription's place in the compacted view, if it has one.
  mutating func resolve(anchor vector: OriginVector, inView: OriginVector? = nil) {
    let own: OriginVector = vector.lowered(to: inView ?? vector)
    (start, excluded, startLimit) = (start ?? own.lowered(to: startLimit ?? own), vector, nil)
    if inView != nil { viewStage = .reading }
  }

  /// Adds acknowledgements of entries before the anchor. Returns those that count.
  mutating func acknowledge(inView set: MessageSet) -> MessageSet {
    var added: MessageSet = set
    added.remove(through: start ?? [:])
    acknowledged.formUnion(added)
    acknowledged.keepNewest(spans: Self.maximumSpans)
    return added
  }

  /// Adds reported acknowledgements of some origins' entries before the anchor. Returns those that are new.
  mutating func acknowledge(beforeAnchor set: MessageSet, of isIncluded: (OriginKey) -> Bool) -> MessageSet {
    var added: MessageSet = MessageSet()
    for (origin, end) in excluded ?? [:] where isIncluded(origin) {
      for span in set.entries[origin]?.overlapping(.earliest, end) ?? [] {
        added.insert(origin, after: span.after, through: min(span.last, end))
      }
    }
    guard !added.isEmpty else { return added }
    _ = added.remove(acknowledged)
    return acknowledge(inView: added)
  }

  /// The rest of the view stays unread.
  mutating func leaveView(movesStart: Bool) {
    viewStage = movesStart ? .skipped : .passed
    if movesStart { skipView(through: excluded ?? [:]) } else { hasPassedUnacknowledged = true }
  }

  /// Moves the start past a view that the subscription's consumer does not read. Returns whether the start has moved.
  @discardableResult
  mutating func skipView(through vector: OriginVector) -> Bool {
    let old: OriginVector? = start
    start = start?.merging(vector, uniquingKeysWith: max)
    return start != old
  }

  /// The cursor passes entries that have expired, were evicted, or may be void only in this region.
  mutating func expire(after: Position, through last: Position) {
    expired.insert(after: after, through: last)
    hasPassedUnacknowledged = true
  }

  /// Moves `translated` over entries that expired; returns whether there were any.
  mutating func skipExpired() -> Bool {
    guard let span = expired.spans.first, span.after <= translated else { return false }
    expired.removeFirst(1)
    (translated, lastLocal) = (max(translated, span.last), max(translated, span.last))
    return true
  }

  /// Translates the runs that follow `translated`, up to `last` or the next expired entry. Returns what is new.
  mutating func translate(_ runs: [OriginRun], through last: Position, local: OriginKey, branchLedger: Int64 = 0)
    -> MessageSet
  {
    assert(start != nil, "messages before the start must not count as acknowledged")
    let end = min(last, expired.spans.first?.after ?? .latest)
    var added = MessageSet()
    for run in runs.compactMap({ $0.clipped(after: translated, through: end) }) {
      var after = run.spanStart
      if run.isNative(to: local) {
        // Before a log's first entry, other regions may hold entries of a deleted topic of the same name.
        if lastLocal > .earliest, lastLocal.ledgerID >= min(branchLedger, run.first.ledgerID) { after = lastLocal }
        lastLocal = run.last
      }
      if run.origin.isPulsar, acknowledged.entries[run.origin] != nil {
        forgetReused([run.origin: run.originFirst.preceding])
      }
      added.insert(run.origin, after: after, through: run.originLast)
    }
    translated = max(translated, end)
    added.remove(through: start ?? [:])
    acknowledged.formUnion(added)
    acknowledged.keepNewest(spans: Self.maximumSpans)
    return added
  }

  /// A rebuilt Pulsar cluster uses its positions again, and has no incarnation to tell them apart.
  mutating func forgetReused(_ watermarks: OriginVector) {
    for (origin, watermark) in watermarks where origin.isPulsar {
      guard let last = acknowledged.entries[origin]?.last ?? excluded?[origin], last > watermark else { continue }
      acknowledged.remove(through: [origin: last])
      start?[origin] = nil
      excluded?[origin] = nil
      for reporter in early.keys { removeEarly(of: reporter, through: [origin: .latest]) }
    }
  }

  /// Returns false, and keeps nothing of the set, if it does not fit.
  @discardableResult
  mutating func addEarly(_ set: MessageSet, from reporter: String) -> Bool {
    guard !set.isEmpty else { return true }
    var all = early[reporter] ?? MessageSet()
    all.formUnion(set)
    // Pulsar's entries have no chain, so their spans would add up without end in a region that Pulsar does not send to.
    all.keepNewest(spans: Self.maximumSpans) { $0.isPulsar }
    guard all.estimatedBytes <= Self.maximumEarlyBytes, all.ends.count <= MessageSet.maximumOrigins else {
      return false
    }
    early[reporter] = all
    return true
  }

  mutating func removeEarly(of reporter: String, through watermarks: OriginVector) {
    early[reporter]?.remove(through: watermarks)
    if early[reporter]?.isEmpty == true { early[reporter] = nil }
  }
}

extension ReplicaRecord {
  /// What is saved with a cursor that is about to be created. Its first position becomes the anchor.
  static func initial(_ generation: SubscriptionGeneration, start: OriginVector?, hasPassedUnacknowledged: Bool = false)
    -> CursorReplication
  {
    var coded = CodedRecord()
    (coded.generation, coded.hasPassedUnacknowledged) = (generation.coded, hasPassedUnacknowledged)
    if let start { coded.start = MessageSet(through: start).coded }
    return CursorReplication(record: coded.encoded)
  }

  var saved: CursorReplication {
    var coded = CodedRecord()
    (coded.generation, coded.anchor) = (generation.coded, CodedPosition(anchor))
    if let start { coded.start = MessageSet(through: start).coded }
    if let excluded { coded.excluded = MessageSet(through: excluded).coded }
    (coded.translated, coded.lastLocal) = (CodedPosition(translated), CodedPosition(lastLocal))
    (coded.expired, coded.acknowledged) = (expired.bounds, acknowledged.coded)
    (coded.hasPassedUnacknowledged, coded.mayHaveRelayedHoles) = (hasPassedUnacknowledged, mayHaveRelayedHoles)
    (coded.viewStage, coded.tableTakeover) = (viewStage.rawValue, tableTakeover)
    (coded.isTable, coded.kindSinceMs) = (consumerKind.isTable, consumerKind.sinceMs)
    if let table: CodedTableHistory = table.coded { coded.table = table }
    if let viewHorizon { coded.viewHorizon = CodedPosition(viewHorizon) }
    if let startLimit { coded.startLimit = MessageSet(through: startLimit).coded }
    coded.early = early.sorted { $0.key < $1.key }.map { reporter, set in
      .with { ($0.reporter, $0.messages) = (reporter, set.coded) }
    }
    return CursorReplication(record: coded.encoded, pin: translated)
  }

  init(_ saved: CursorReplication, markDelete: Position) throws {
    let coded = try CodedRecord(serializedBytes: saved.record)
    self.init(
      try SubscriptionGeneration(coded.generation), start: coded.hasStart ? try MessageSet(coded.start).ends : nil,
      anchor: coded.hasAnchor ? coded.anchor.position : markDelete)
    (hasPassedUnacknowledged, tableTakeover) = (coded.hasPassedUnacknowledged, coded.tableTakeover)
    consumerKind = ConsumerKind(isTable: coded.isTable, sinceMs: coded.kindSinceMs)
    guard coded.hasAnchor else { return }
    if coded.hasExcluded { resolve(anchor: try MessageSet(coded.excluded).ends) }
    (translated, lastLocal) = (coded.translated.position, coded.lastLocal.position)
    (expired, acknowledged, early) = (try SpanSet(bounds: coded.expired), try MessageSet(coded.acknowledged), [:])
    (viewStage, mayHaveRelayedHoles) = (ViewStage(rawValue: coded.viewStage) ?? .passed, coded.mayHaveRelayedHoles)
    if coded.hasTable { table = try TableHistory(coded.table) }
    if coded.hasViewHorizon { viewHorizon = coded.viewHorizon.position }
    if coded.hasStartLimit { startLimit = try MessageSet(coded.startLimit).ends }
    for part in coded.early { early[part.reporter] = try MessageSet(part.messages) }
  }
}

extension TopicCursor {
  /// Nil unless it is the cursor of a replicated subscription with a readable record.
  package var generationEpoch: Int64? {
    replication.flatMap { try? ReplicaRecord($0, markDelete: markDelete) }?.generation.epoch
  }
}
