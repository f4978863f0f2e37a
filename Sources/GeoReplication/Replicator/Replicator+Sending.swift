import Compaction
import Topics
import EventLoops
import PulsarWire
import Telemetry
import TopicLog

extension Replicator {
  /// What happened to an entry that was read.
  private enum Outcome {
    /// It was sent or skipped.
    case done
    /// It is read again when the stream can continue.
    case waiting
    /// It cannot be sent, and the stream fails.
    case blocked(String)
  }

  /// Reads on, if entries wait and the window, the link's budget and the connection have room.
  func pump() {
    eventLoop.assertInEventLoop()
    refreshPause()
    let isHeld: Bool = reviewTransactionHold()
    guard let stream else { return }
    if isHeld || !startRead(on: stream) { stream.withdraw() }
    if stream.mode != .watermark { topic.subscriptionSync.advanceMarkers(stored: state.acknowledged, in: link.remote) }
  }

  /// A replicator is stopped a moment after its region was removed from the policy, and sends nothing in between (R3).
  private var isPermitted: Bool { topic.policies.plan.remoteClusters.contains(link.remote) }

  /// The epoch that entries are sent under; nil while the remote region lacks the grant that it would relay them by.
  private var grantEpoch: Int64? { relay.map { $0.epoch(for: link.remote) } ?? 0 }

  /// Returns false if the stream has no use for the link's budget at the moment.
  private func startRead(on stream: OutboundStream) -> Bool {
    guard state.stage.flow == .sending else { return false }
    let log = topic.log
    if let end = unreadViewEnd, !enterView(through: end, on: stream), self.stream !== stream { return false }
    if unreadViewEnd != nil, awaitsViewTransferRecord() { return false }
    guard state.lastRead < log.lastConfirmed, let first = topic.history.first(after: state.lastRead) else {
      figures.limiter = .none
      finishSkipping(isAtEnd: true)
      return false
    }
    let contradiction = state.contradiction(firstUnread: first)
    guard contradiction.isEmpty else {
      logger.error("replication is stuck", metadata: ["reason": "\(state.reason)"])
      topic.marks.note(.restore)
      perform(contradiction)
      return false
    }
    guard pausedAfter != state.lastRead, !state.isReading, isPermitted, grantEpoch != nil else { return false }
    guard !awaitsWithdrawal(on: stream) else { return false }
    let window: Int = state.nextRead(firstUnread: first, head: log.lastConfirmed)?.maxBytes ?? 0
    switch stream.reserve(from: first, window: window, unsentBytes: unsentBytes) {
    case .limited(let limiter):
      figures.limiter = limiter
      state.readEnded()
      return false
    case .queued:
      figures.limiter = .window
      state.readEnded()
    case .granted(let size):
      figures.limiter = .source
      read(from: first, size, on: stream)
    }
    return true
  }

  private func read(from first: Position, _ size: OutboundStream.Reservation, on stream: OutboundStream) {
    let viewEnd: Position? = unreadViewEnd
    stream.read(from: first, size) { [self] result in
      guard self.stream === stream, state.epoch == stream.epoch else { return }
      state.readEnded()
      switch result {
      case .failure(let error): fail(stream.epoch, "failed to read the local log: \(error)")
      case .success(let entries):
        // The view was deleted during the read.
        guard viewEnd == nil || topic.history.viewThrough != nil else { return pump() }
        let found: Position? = viewEnd == nil ? entries.first?.position : nil
        if let violation = audit.read(after: state.lastRead, requested: first, first: found) {
          return stop(violating: violation)
        }
        if let viewEnd, entries.isEmpty { passView(through: viewEnd) }
        if stream.admits(entries) { send(entries, on: stream) }
        pump()
      }
    }
  }

  /// An estimate that leaves out the entries of other regions, which use no bandwidth.
  private var unsentBytes: Int? {
    state.figures(head: head, now: .now()).map { max(0, Int(clamping: $0.bytes) - state.inFlightBytes) }
  }

  /// Sends or skips entries in order; one flush for all. Stops at one that has to wait or cannot be sent: what is behind
  /// it is read again.
  private func send(_ entries: LogEntries, on stream: OutboundStream) {
    let now = NIODeadline.now()
    guard state.stage.flow == .sending, isPermitted, let grantEpoch else { return stream.flush(now: now) }
    var outcome = Outcome.done
    // The cursor moves once over all of them, not at every one.
    var skipped: Position?
    if let first = entries.first { chain.reading(from: first.position, entryBefore: topic.log.position(before:)) }
    var index: Int = 0
    while index < entries.count {
      let entry: LogEntry = entries[index]
      index += 1
      switch decide(filter.judge(entry), entry) {
      case .skip(let facts):
        audit.passed(facts.position)
        noteSkipped(entry, facts)
        if state.skip(facts) { skipped = facts.position }
      case .blocked(let reason): outcome = .blocked(reason)
      case .held: outcome = .waiting
      case .send where pauseWatch.isPaused: (pausedAfter, outcome) = (state.lastRead, .waiting)
      case .send(let facts, let header, let metadata):
        outcome = send(facts, header, metadata, on: stream, under: grantEpoch, now: now)
      }
      guard case .done = outcome, state.skipOrder?.left != 0 else { break }
      if state.skipOrder == nil, !pauseWatch.isPaused {
        index = extendRun(with: entries, from: index, on: stream, under: grantEpoch, &skipped, now: now)
      }
    }
    stream.flush(now: now)
    // The gap of skipped entries is saved in the same record as the cursor that moves over them.
    if let skipped { moveCursor(to: skipped) }
    if let last = entries.last { cursor.readPosition = max(cursor.readPosition, last.position) }
    if case .blocked(let reason) = outcome { return fail(stream.epoch, reason) }
    finishSkipping(isAtEnd: false)
    if skipped != nil { topic.replicatorAdvanced() }
  }

  /// Handles the usual entries without decoding their headers: skips those of other regions, and adds local ones to the
  /// open frame. Returns the index of the first entry that needs more than that.
  private func extendRun(
    with entries: LogEntries, from start: Int, on stream: OutboundStream, under grantEpoch: Int64,
    _ skipped: inout Position?, now: NIODeadline
  ) -> Int {
    let hasGaps: Bool = state.remote.gaps.count > 0
    let hasWithdrawn: Bool = topic.log.withdrawn != nil
    var stamp: OriginStamp = OriginStamp(region: "", incarnation: 0, ledgerID: 0, entryID: 0)
    (stamp.hasChain, stamp.grantEpoch) = (true, grantEpoch)
    var foreign: ReplicatorState.EntryFacts?
    defer { skipForeign(through: foreign, &skipped) }
    for index in start..<entries.count {
      let position: Position = entries.label(at: index).position
      let isDone: Bool = entries.withBytes(at: index) { bytes in
        guard let summary = EntrySummary(bytes) else { return false }
        var facts: ReplicatorState.EntryFacts = ReplicatorState.EntryFacts(
          position: position, bytes: 0, messages: 0, storedAtMs: summary.storedAtMs,
          localMessages: summary.localMessages, localBytes: summary.localBytes)
        if summary.hasOrigin {
          foreign = facts
          return true
        }
        if foreign != nil { skipForeign(through: foreign.take(), &skipped) }
        guard !hasWithdrawn || topic.log.withdrawn?.covers(position) != true else { return false }
        let previous: Position = state.lastSent
        (stamp.ledgerID, stamp.entryID, stamp.storedAtMs) = (position.ledgerID, position.entryID, facts.storedAtMs)
        (stamp.previousLedgerID, stamp.previousEntryID) = (previous.ledgerID, previous.entryID)
        (stamp.publishEpoch, stamp.isRestored) = (summary.localEpoch, summary.isRestored)
        guard let entry = OrdinaryEntry(bytes, summary), stream.canExtendRun(with: entry, stamped: stamp),
          !hasGaps || !state.remote.gaps.isSkipped(position),
          previous == position.predecessor
            || chain.missing(
              between: previous, and: position, gaps: state.remote.gaps,
              mayBranch: mayBranch(between: previous, and: position)) == nil
        else { return false }
        (facts.bytes, facts.messages) = (entry.size, entry.messages)
        guard state.send(facts, now: now) != nil else { return false }
        audit.passed(position)
        let sent: OutboundEntry = OutboundEntry(
          position: position, messages: facts.messages, bytes: facts.bytes, isPermitted: true)
        return stream.extendRun(with: entry, stamped: stamp, as: sent)
      }
      // A violation has stopped the stream.
      if !isDone { return state.stage.flow == .sending ? index : entries.count }
    }
    return entries.count
  }

  /// Skips consecutive entries of other regions in one step.
  private func skipForeign(through last: ReplicatorState.EntryFacts?, _ skipped: inout Position?) {
    guard let last else { return }
    audit.passed(last.position)
    chain.skip(last, lastSent: state.lastSent) { [] }
    if state.skip(last) { skipped = last.position }
  }

  private func send(
    _ facts: ReplicatorState.EntryFacts, _ header: EntryHeader, _ metadata: MessageMetadataView,
    on stream: OutboundStream, under grantEpoch: Int64, now: NIODeadline
  ) -> Outcome {
    let position = facts.position
    let property =
      stream.mode == .watermark ? nil : (SourcePositions.property, "\(position.ledgerID):\(position.entryID)")
    let parts: MetadataRewriter.Parts?
    do {
      parts = try stream.prepare(header, metadata, at: position, property: property)
    } catch {
      return .blocked("entry \(position) cannot be sent: \(error)")
    }
    guard let parts, let previous = state.send(facts, now: now) else { return .waiting }
    let isLocal = header.brokerEntryMetadata?.origin == nil && !metadata.isReplicated
    audit.passed(position)
    var origin: OriginStamp?
    if stream.mode == .watermark {
      // An empty region means the stream's own region.
      origin = OriginStamp(
        region: "", incarnation: 0, ledgerID: position.ledgerID, entryID: position.entryID,
        previousLedgerID: previous.ledgerID, previousEntryID: previous.entryID, storedAtMs: facts.storedAtMs)
      origin?.hasChain = true
      origin?.grantEpoch = grantEpoch
      origin?.publishEpoch = header.brokerEntryMetadata?.localEpoch ?? 0
      origin?.fillsHole = header.brokerEntryMetadata?.fillsHole == true
      origin?.isRestored = header.brokerEntryMetadata?.isRestored == true
      origin?.missing = chain.missing(
        between: previous, and: position, gaps: state.remote.gaps,
        isFirst: facts.localMessages == UInt64(clamping: facts.messages) + (transactions?.sent.leadingMessages ?? 0),
        mayBranch: mayBranch(between: previous, and: position))
    }
    let sent: OutboundEntry = OutboundEntry(
      position: position, messages: facts.messages, bytes: facts.bytes, isPermitted: isLocal)
    let transaction: TransactionID? = facts.keepsTransaction ? header.brokerEntryMetadata?.transaction : nil
    guard stream.write(parts, metadata, stamped: origin, as: sent, in: transaction) else { return .waiting }
    return .done
  }
}
