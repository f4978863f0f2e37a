import Bytes
import TopicLog

/// Decides which messages one pass keeps. It merges a view with the part of the log that follows it.
///
/// The pass first *scans* that part of the log and numbers its messages from 1, remembering the winning number of each key.
/// It then *rewrites* the view and the same part of the log. The view's keys need no memory: its messages all have the
/// number 0, and lose against any scanned message unless ``compare(base:)`` finds otherwise.
struct CompactionPass: Sendable {
  private enum Fate {
    case kept, keptUntilExpiry, removed
  }

  private let baseHorizon: Position
  private let maxKeys: Int
  private let retainsNullKey: Bool
  private let order: CompactionOrder
  private let tombstonesExpireThrough: Position
  private var precedences: NumberedValues<Precedence> = NumberedValues()
  /// Whether a scanned message can lose against an earlier one.
  private var hasLosers: Bool = false
  /// Nil if all regions keep the same value of each key anyway.
  private var concurrent: ConcurrentWrites?
  private var table: KeyTable = KeyTable()
  private var scanned: UInt32 = 0
  private var rewritten: UInt32 = 0
  private var removedMessages: Int64 = 0
  /// A resumed pass must end where it ended before, however many keys that takes.
  private let isResumed: Bool
  /// The output so far, without the segments written since the pass began.
  private(set) var draft: CompactionState.Draft

  init(_ run: CompactionState.Run, _ configuration: CompactionConfiguration, hasSeveralOrigins: Bool = false) {
    concurrent = hasSeveralOrigins && run.order == .log ? ConcurrentWrites() : nil
    baseHorizon = run.base.horizon
    maxKeys = configuration.maxKeysPerPass
    retainsNullKey = configuration.retainsNullKey
    (order, tombstonesExpireThrough) = (run.order, run.tombstonesExpireThrough)
    isResumed = run.draft != nil
    draft = run.draft ?? CompactionState.Draft(view: CompactedView(horizon: run.target), rewrittenThrough: .earliest)
  }

  /// The last position of the pass. Scanning moves it back when the table is full.
  var end: Position { draft.view.horizon }

  /// Takes the log's entries in order. A view with chunks is scanned before them.
  @_optimize(speed)
  mutating func scan(_ entries: LogEntries) {
    for entry in entries where entry.position <= end {
      let isInBase: Bool = entry.position <= baseHorizon
      let precedence: Precedence = Precedence(entry, order)
      let stamp: ConcurrentWrites.Stamp? = concurrent == nil ? nil : ConcurrentWrites.Stamp(entry)
      switch EntryContents(entry.payload) {
      case .chunk(let key, let message, isLast: true):
        if !isInBase { note(key.map(digest), precedence, stamp, isTombstone: false) }
        table.set(isInBase ? 0 : scanned, for: digest(chunked: message))
      case .single(let key, let isTombstone, _) where !isInBase:
        note(key.map(digest), precedence, stamp, isTombstone: isTombstone)
      case .batch(let batch) where !isInBase:
        for message in batch.messages {
          note(
            message.isCompactedOut ? nil : digest(message, in: batch), precedence.of(eventTimeMs: message.eventTimeMs),
            stamp, isTombstone: message.isTombstone)
        }
      default: break
      }
      if entry.position <= draft.rewrittenThrough { rewritten = scanned }
      if !isResumed, !isInBase, isFull { draft.view.horizon = entry.position }
    }
  }

  /// A precedence takes the memory of about three keys.
  private var isFull: Bool {
    table.count + 3 * max(0, precedences.count - 1) + (concurrent?.size ?? 0) >= maxKeys || scanned >= 1 << 31
  }

  /// Whether the scan must be followed by ``compare(base:)``.
  var needsBaseComparison: Bool { hasLosers || concurrent != nil }

  /// Takes the view's entries, and notes which of their messages win against the scanned ones.
  mutating func compare(base entries: LogEntries) {
    for entry in entries where entry.position <= baseHorizon {
      EntryContents(entry.payload).forEachKeyedMessage(Precedence(entry, order)) { message in
        let key: KeyTable.Digest = digest(message.key)
        guard message.isComplete, let rival: UInt32 = table.value(for: key), rival > 0 else { return }
        if !precedences[rival].replaces(message.precedence) {
          table.set(0, for: key)
        } else if concurrent != nil, !message.isTombstone {
          concurrent?.compare(ConcurrentWrites.Stamp(entry), of: key, winner: rival)
        }
      }
    }
  }

  /// Takes the entries after `draft.rewrittenThrough` in order, and returns what remains of them.
  @_optimize(speed)
  mutating func rewrite(_ entries: LogEntries) throws -> LogEntries {
    var kept: LogEntries = []
    for entry in entries where entry.position <= end {
      if let payload: ByteBuffer = try rewrite(entry) {
        kept.append(LogEntry(position: entry.position, payload: payload, cumulativeLength: 0))
      }
      draft.rewrittenThrough = entry.position
    }
    return kept
  }

  /// The messages removed since the last call.
  mutating func takeRemovedMessages() -> Int64 {
    defer { removedMessages = 0 }
    return removedMessages
  }

  private mutating func rewrite(_ entry: LogEntry) throws -> ByteBuffer? {
    var last: CompactedView.LastMessage = CompactedView.LastMessage(position: entry.position)
    var payload: ByteBuffer = entry.payload
    switch EntryContents(entry.payload) {
    case .marker: return nil
    case .opaque(let batchSize):
      draft.view.hasOpaqueEntries = true
      if let batchSize, batchSize > 0 { (last.batchIndex, last.batchSize) = (batchSize - 1, batchSize) }
    case .single(let key, let isTombstone, let batchSize):
      let fate: Fate = judgeNext(key.map(digest), isTombstone: isTombstone, at: entry.position)
      guard fate == .kept else { return fate == .removed ? nil : payload }
      if let batchSize { (last.batchIndex, last.batchSize) = (batchSize - 1, batchSize) }
    case .chunk(let key, _, isLast: true):
      guard judgeNext(key.map(digest), isTombstone: false, at: entry.position) == .kept else { return nil }
      draft.view.hasChunks = true
    case .chunk(let key, let message, isLast: false):
      // A chunk shares the fate of its message's last chunk, and stays until that has been seen.
      let number: UInt32? = table.value(for: digest(chunked: message))
      guard number.map({ stays(key.map(digest), number: $0) }) ?? true else { return nil }
      draft.view.hasChunks = true
      return payload
    case .batch(let batch):
      var kept: [Int] = []
      var highest: Int?
      var present: Int = 0
      for (index, message) in batch.messages.enumerated() {
        guard !message.isCompactedOut else {
          _ = nextNumber(at: entry.position)
          continue
        }
        present += 1
        let fate: Fate = judgeNext(digest(message, in: batch), isTombstone: message.isTombstone, at: entry.position)
        if fate != .removed { kept.append(index) }
        if fate == .kept { highest = index }
      }
      guard !kept.isEmpty else { return nil }
      if kept.count < present { payload = try batch.entry(keeping: kept) }
      guard let highest else { return payload }
      (last.batchIndex, last.batchSize) = (Int32(highest), Int32(batch.messages.count))
    }
    draft.view.lastMessage = last
    return payload
  }

  private mutating func note(
    _ key: KeyTable.Digest?, _ precedence: Precedence, _ stamp: ConcurrentWrites.Stamp?, isTombstone: Bool
  ) {
    scanned += 1
    guard let key else { return }
    if precedence.canLose, let rival: UInt32 = table.value(for: key), !precedence.replaces(precedences[rival]) {
      return
    }
    if let stamp {
      concurrent?.note(stamp, isTombstone: isTombstone, number: scanned, of: key, replacing: table.value(for: key))
    }
    table.set(scanned, for: key)
    precedences.append(precedence, of: scanned)
    hasLosers = hasLosers || precedence.canLose
  }

  private mutating func nextNumber(at position: Position) -> UInt32 {
    guard position > baseHorizon else { return 0 }
    rewritten += 1
    return rewritten
  }

  private mutating func judgeNext(_ key: KeyTable.Digest?, isTombstone: Bool, at position: Position) -> Fate {
    // An earlier opaque entry may hold a value of this key, which would come back without the tombstone.
    let isDeletion: Bool = isTombstone && key != nil && !draft.view.hasOpaqueEntries
    let number: UInt32 = nextNumber(at: position)
    let wins: Bool = stays(key, number: number)
    if wins, !isDeletion { return .kept }
    // A tombstone of the view was counted when it entered it.
    if number > 0 || !isDeletion { removedMessages += 1 }
    guard wins, position > tombstonesExpireThrough else { return .removed }
    draft.view.hasTombstones = true
    return .keptUntilExpiry
  }

  private func stays(_ key: KeyTable.Digest?, number: UInt32) -> Bool {
    guard let key else { return retainsNullKey }
    guard let winner: UInt32 = table.value(for: key), winner != number else { return true }
    return concurrent?.keeps(number, of: key, winner: winner) == true
  }

  private func digest(_ key: ByteBuffer) -> KeyTable.Digest { key.withUnsafeReadableBytes { table.digest($0) } }

  private func digest(_ message: Batch.Message, in batch: Batch) -> KeyTable.Digest? {
    guard let key: Range<Int> = message.key else { return nil }
    return batch.payload.withUnsafeReadableBytes { table.digest(UnsafeRawBufferPointer(rebasing: $0[key])) }
  }

  private func digest(chunked message: [UInt8]) -> KeyTable.Digest {
    message.withUnsafeBytes { table.digest($0, .chunkedMessage) }
  }
}
