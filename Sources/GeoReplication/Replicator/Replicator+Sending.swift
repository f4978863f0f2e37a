import Topics
import Bytes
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
    guard let stream else { return }
    if !startRead(on: stream) { stream.share.withdraw() }
    if stream.mode != .watermark { topic.advanceMarkers(stored: state.acknowledged, in: link.remote) }
  }

  /// A replicator is stopped a moment after its region was removed from the policy, and sends nothing in between (R3).
  private var isPermitted: Bool { topic.policies.plan.remoteClusters.contains(link.remote) }

  /// The epoch that entries are sent under; nil while the remote region lacks the grant that it would relay them by.
  private var grantEpoch: Int64? { relay.map { $0.epoch(for: link.remote) } ?? 0 }

  /// Returns false if the stream has no use for the link's budget at the moment.
  private func startRead(on stream: ReplicatorStream) -> Bool {
    guard state.stage.flow == .sending else { return false }
    let log = topic.log
    guard state.lastRead < log.lastConfirmed,
      let first = log.firstPosition(atOrAfter: log.position(after: state.lastRead))
    else {
      figures.limiter = .none
      finishSkipping(isAtEnd: true)
      return false
    }
    let contradiction = state.contradiction(firstUnread: first)
    guard contradiction.isEmpty else {
      logger.error("replication is stuck", metadata: ["reason": "\(state.reason)"])
      perform(contradiction)
      return false
    }
    guard stream.pausedAfter != state.lastRead else { return false }
    guard stream.writer.hasRoom() || link.budget.keepsQueueShort else {
      figures.limiter = .connection
      return false
    }
    guard !state.isReading, isPermitted, grantEpoch != nil else { return false }
    let entries = throttle.entries(
      atMost: configuration.maxReadEntries, of: topic.policies, on: eventLoop
    ) { [weak self] in self?.pump() }
    let paced: Int? =
      relay == nil ? .max : refillThrottle.reserve(for: topic, on: link) { [weak self] in self?.pump() }
    guard entries > 0, let paced else {
      figures.limiter = entries > 0 ? .refillRate : .dispatchRate
      return false
    }
    figures.limiter = .window
    guard let next = state.nextRead(firstUnread: first, head: log.lastConfirmed) else { return false }
    guard let allowed = stream.writer.allowance(backlog: unsentBytes(from: first)) else {
      state.readEnded()
      return false
    }
    guard
      let reserved = stream.share.reserve(
        backlog: Int(log.sizeInBytes(from: first)), weight: topic.policies.replicationWeight)
    else {
      state.readEnded()
      return true
    }
    figures.limiter = .source
    // Entries that are read ahead would leave the cache before a waiting stream's next turn.
    let readAhead = entries > 1 && !stream.share.hasWaited && stream.writer.pacer?.hasWaited != true
    log.read(
      for: stream.writer, from: next.from, maxEntries: entries, maxBytes: min(next.maxBytes, reserved, paced, allowed),
      readAhead: readAhead
    ) {
      [weak self] result in
      guard let self, self.stream === stream, state.epoch == stream.epoch else { return }
      state.readEnded()
      switch result {
      case .failure(let error): fail(stream.epoch, "failed to read the local log: \(error)")
      case .success(let entries):
        guard upholds(audit.read(after: state.lastRead, requested: first, first: entries.first?.position)) else {
          return
        }
        if stream.share.admits(entries: entries.count, bytes: entries.byteCount) { send(entries, on: stream) }
        pump()
      }
    }
    return true
  }

  /// An estimate that leaves out the entries of other regions, which use no bandwidth.
  private func unsentBytes(from first: Position) -> Int {
    guard let lag = state.figures(head: head, now: .now()) else { return Int(topic.log.sizeInBytes(from: first)) }
    return max(0, Int(clamping: lag.bytes) - state.inFlightBytes)
  }

  /// Sends or skips entries in order; one flush for all. Stops at one that has to wait or cannot be sent: what is behind
  /// it is read again.
  private func send(_ entries: LogEntries, on stream: ReplicatorStream) {
    let now = NIODeadline.now()
    guard state.stage.flow == .sending, isPermitted, let grantEpoch else { return stream.share.sent(0, now: now) }
    stream.grantEpoch = grantEpoch
    let inFlightBefore = state.inFlightBytes
    var outcome = Outcome.done
    // The cursor moves once over all of them, not at every one.
    var skipped: Position?
    if let first = entries.first { chain.reading(from: first.position) }
    var index: Int = 0
    while index < entries.count {
      let entry: LogEntry = entries[index]
      index += 1
      switch decide(filter.judge(entry), entry) {
      case .skip(let facts):
        audit.filtered(facts.position)
        noteSkipped(entry, facts)
        if state.skip(facts) { skipped = facts.position }
      case .blocked(let reason): outcome = .blocked(reason)
      case .send where pauseWatch.isPaused: (stream.pausedAfter, outcome) = (state.lastRead, .waiting)
      case .send(let facts, let header, let metadata): outcome = send(facts, header, metadata, on: stream, now: now)
      }
      guard case .done = outcome, state.skipOrder?.left != 0 else { break }
      if state.skipOrder == nil, !pauseWatch.isPaused {
        index = extendRun(with: entries, from: index, on: stream, &skipped, now: now)
      }
    }
    stream.share.sent(state.inFlightBytes - inFlightBefore, now: now)
    refillThrottle.sent(state.inFlightBytes - inFlightBefore, of: topic, on: link)
    stream.writer.flush()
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
    with entries: LogEntries, from start: Int, on stream: ReplicatorStream, _ skipped: inout Position?, now: NIODeadline
  ) -> Int {
    let (writer, hasGaps): (LinkStreamWriter, Bool) = (stream.writer, state.remote.gaps.count > 0)
    var sent: (messages: Int, bytes: Int) = (0, 0)
    defer { throttle.sent(messages: sent.messages, bytes: sent.bytes) }
    var stamp: OriginStamp = OriginStamp(region: "", incarnation: 0, ledgerID: 0, entryID: 0)
    (stamp.hasChain, stamp.grantEpoch) = (true, stream.grantEpoch)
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
        let previous: Position = state.lastSent
        (stamp.ledgerID, stamp.entryID, stamp.storedAtMs) = (position.ledgerID, position.entryID, facts.storedAtMs)
        (stamp.previousLedgerID, stamp.previousEntryID) = (previous.ledgerID, previous.entryID)
        guard let entry = OrdinaryEntry(bytes, summary), writer.canExtendRun(with: entry, stamped: stamp),
          !hasGaps || !state.remote.gaps.isSkipped(position),
          previous == position.predecessor
            || chain.missing(between: previous, and: position, gaps: state.remote.gaps) == nil
        else { return false }
        (facts.bytes, facts.messages) = (entry.size, entry.messages)
        guard state.send(facts, now: now) != nil, upholds(audit.sending(position, isLocal: true)) else { return false }
        writer.extendRun(with: entry, stamped: stamp)
        sent = (sent.messages + facts.messages, sent.bytes + facts.bytes)
        return true
      }
      // A violation has stopped the stream.
      if !isDone { return state.stage.flow == .sending ? index : entries.count }
    }
    return entries.count
  }

  /// Skips consecutive entries of other regions in one step.
  private func skipForeign(through last: ReplicatorState.EntryFacts?, _ skipped: inout Position?) {
    guard let last else { return }
    audit.filtered(last.position)
    chain.skip(last, lastSent: state.lastSent) { [] }
    if state.skip(last) { skipped = last.position }
  }

  private func send(
    _ facts: ReplicatorState.EntryFacts, _ header: EntryHeader, _ metadata: MessageMetadataView,
    on stream: ReplicatorStream, now: NIODeadline
  ) -> Outcome {
    var schemaVersion: ByteBuffer?
    if let version = metadata.schemaVersion, version.readableBytes > 0 {
      guard let mapped = schemaVersions[version] else {
        state.waitForSchema(now: now)
        registerSchema(version, on: stream)
        return .waiting
      }
      schemaVersion = mapped
      stream.writer.map(schemaVersion: version, to: mapped)
    }
    let position = facts.position
    let property =
      stream.mode == .watermark ? nil : (SourcePositions.property, "\(position.ledgerID):\(position.entryID)")
    let parts: MetadataRewriter.Parts
    do {
      parts = try stream.writer.prepare(header, schemaVersion: schemaVersion, property: property)
    } catch {
      return .blocked("entry \(position) cannot be sent: \(error)")
    }
    guard let previous = state.send(facts, now: now) else { return .waiting }
    let isLocal = header.brokerEntryMetadata?.origin == nil && !metadata.isReplicated
    guard upholds(audit.sending(position, isLocal: isLocal)) else { return .waiting }
    throttle.sent(messages: facts.messages, bytes: facts.bytes)
    var origin: OriginStamp?
    if stream.mode == .watermark {
      // An empty region means the stream's own region.
      origin = OriginStamp(
        region: "", incarnation: 0, ledgerID: position.ledgerID, entryID: position.entryID,
        previousLedgerID: previous.ledgerID, previousEntryID: previous.entryID, storedAtMs: facts.storedAtMs)
      origin?.hasChain = true
      origin?.grantEpoch = stream.grantEpoch
      origin?.missing = chain.missing(
        between: previous, and: position, gaps: state.remote.gaps, isFirst: facts.localMessages == facts.messages)
    }
    stream.writer.write(
      parts, sequenceID: metadata.sequenceID, messages: facts.messages, isChunk: metadata.isChunk,
      isOpaque: metadata.facts.isOpaque, origin: origin)
    return .done
  }

  /// Asks the remote for its version of a schema; nothing is sent before it has answered.
  private func registerSchema(_ version: ByteBuffer, on stream: ReplicatorStream) {
    link.registerSchema(version, of: topic, on: stream.connection).whenComplete { [weak self] result in
      guard let self, self.stream === stream else { return }
      switch result {
      case .success(let mapped):
        schemaVersions[version] = mapped
        perform(state.schemaReady(epoch: stream.epoch, now: .now()))
      case .failure(let error): fail(stream.epoch, "\(error)")
      }
    }
  }
}
