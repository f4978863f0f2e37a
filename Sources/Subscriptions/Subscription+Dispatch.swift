import Bytes
import Compaction
import EventLoops
import Telemetry
import TopicLog

/// Reading entries and handing them out. One round delivers at most `maxEntriesPerRound` entries, calls each sink once,
/// and leaves the loop to others before the next.
extension Subscription {
  func dispatch() {
    eventLoop.assertInEventLoop()
    guard !isDispatching else {
      needsAnotherRound = true
      return
    }
    guard state == .open, !consumers.isEmpty, limitTimer == nil, !awaitsTurn, transactions?.holdsDispatch != true else {
      return
    }
    isDispatching = true
    needsAnotherRound = false
    askSinks()
    if let compacted { followActiveConsumer(compacted) }
    var budget = configuration.maxEntriesPerRound
    if usesShared {
      if !shared.delayed.isEmpty { _ = shared.releaseDue(wallClockMs()) }
      readReplays()
      deliverShared(&budget)
      refillDelayed()
      setDelayTimer()
    } else {
      deliverToActive(&budget)
    }
    readMore()
    flushOutgoing()
    settleReadAhead()
    isDispatching = false
    if limits.isOverdrawn { return waitForLimits() }
    if needsAnotherRound || (budget <= 0 && !readAhead.isEmpty) { scheduleRound() }
    if isTerminated { checkEndOfTopic() }
  }

  func scheduleRound() {
    guard !isRoundScheduled else { return }
    isRoundScheduled = true
    eventLoop.execute { [weak self] in
      self?.isRoundScheduled = false
      self?.dispatch()
    }
  }

  /// Goes on when the dispatch rates allow it.
  private func waitForLimits() {
    let wait: TimeAmount = limits.ownWait(now: .now())
    guard wait == .zero else {
      limitTimer = eventLoop.scheduleTask(in: wait) { [weak self] in
        self?.limitTimer = nil
        self?.waitForLimits()
      }
      return
    }
    guard limits.mustWaitForTopic(now: .now()) else { return scheduleRound() }
    awaitsTurn = true
    limits.topic?.enqueue(self)
  }

  /// The topic's rate allows it to deliver.
  func takeTurn() {
    awaitsTurn = false
    dispatch()
  }

  /// The dispatch rates are others than before.
  package func limitsChanged() {
    limitTimer?.cancel()
    limitTimer = nil
    // Later: whoever changes them may be in the middle of something.
    scheduleRound()
  }

  private func askSinks() {
    for consumer in consumers {
      let isWritable = consumer.sink.isWritable
      if usesShared {
        shared.setWritable(consumer.key, isWritable)
      } else {
        single.setWritable(consumer.key, isWritable)
      }
    }
  }

  // MARK: Delivering

  private func deliverToActive(_ budget: inout Int) {
    guard let key = single.activeConsumer, let consumer = roster[key], single.demand > 0 else { return }
    if let compacted = activeCompacted { return deliver(compacted, to: consumer, budget: &budget) }
    let (entries, isLimited) = (readAhead.waiting, limits.isActive)
    let filter: KeyHashFilter? = consumer.options.keyFilter
    let most = min(entries.count, budget)
    consumer.outgoing.entries.reserveCapacity(min(most, single.demand))
    var taken = 0
    while taken < most, !isLimited || !limits.isOverdrawn {
      if let offer = wanted(taken, of: entries, needsKey: filter != nil), filter?.contains(offer.facts.keyHash) != false
      {
        guard case .deliver = single.offer(messages: offer.messages) else { break }
        hand(taken, of: entries, offer, redeliveryCount: 0, to: consumer)
      }
      taken += 1
    }
    readAhead.removeFirst(taken)
    budget -= taken
  }

  private func deliverShared(_ budget: inout Int) {
    // Entries that are read again come first: later ones must not take their permits meanwhile.
    guard !replays.isReading, !readAhead.isEmpty, memory?.isWaiting != true || shared.replay.isEmpty else { return }
    let (entries, nowMs, needsKey) = (readAhead.waiting, wallClockMs(), shared.kind == .keyShared)
    var taken = 0
    offering: while taken < min(entries.count, budget), !limits.isOverdrawn {
      if let offer = wanted(taken, of: entries, needsKey: needsKey) {
        switch shared.offer(EntryDescription(taken, of: entries, offer.facts, messages: offer.messages), nowMs: nowMs) {
        case .hold: break offering
        case .drop, .setAside: break
        case .deliver(let key, let redeliveryCount):
          if let consumer = roster[key] {
            hand(taken, of: entries, offer, redeliveryCount: redeliveryCount, to: consumer)
          }
        }
      }
      taken += 1
    }
    readAhead.removeFirst(taken)
    budget -= taken
  }

  private func deliverReplays(_ answers: [ReplayReads.Answer]) {
    for answer in answers {
      let (found, vanished) = answer.split()
      for position in vanished { shared.vanished(position) }
      for index in found.indices {
        let position = found.label(at: index).position
        // What the rate does not allow now stays among those that are to be read again.
        guard !limits.isOverdrawn, shared.replay.item(at: position) != nil else { continue }
        guard let offer = wanted(index, of: found, needsKey: false) else {
          shared.vanished(position)
          continue
        }
        let description = EntryDescription(index, of: found, offer.facts, messages: offer.messages)
        if case .deliver(let key, let redeliveryCount) = shared.offerReplay(description), let consumer = roster[key] {
          repeatedBefore = max(repeatedBefore, position.advanced(by: 1))
          hand(index, of: found, offer, redeliveryCount: redeliveryCount, to: consumer)
        }
      }
    }
  }

  /// An entry that a consumer must get.
  private struct Offer {
    let facts: EntryFacts
    /// Those of its messages that are not acknowledged.
    let messages: Int
    let isPartlyAcknowledged: Bool
  }

  /// Nil for an entry that is acknowledged or that is none of the consumers' business.
  @inline(__always)
  private func wanted(_ index: Int, of entries: LogEntries, needsKey: Bool) -> Offer? {
    let position = entries.label(at: index).position
    if let replica, replica.hasEarlyAcknowledgements { replica.applyEarly(to: entries[index]) }
    if cursor.isAcknowledged(position) { return nil }
    let facts = EntryFacts(index, of: entries, needsKey: needsKey)
    if facts.isMarker {
      if replica?.pass(entries[index]) != false { passMarker(at: position) }
      return nil
    }
    if facts.mayBeCompacted, !skipCompactedOut(of: entries[index], messages: facts.messages) { return nil }
    if let transactions, transactions.pending.isPending(position) {
      return transactions.deliverable(index, of: entries, messages: facts.messages).map {
        Offer(facts: facts, messages: $0.setBits, isPartlyAcknowledged: true)
      }
    }
    guard let remaining = cursor.remainingBatchBits(position) else {
      return Offer(facts: facts, messages: facts.messages, isPartlyAcknowledged: false)
    }
    // Another region's transaction can leave bits set beyond the batch.
    return Offer(facts: facts, messages: max(1, min(remaining.setBits, facts.messages)), isPartlyAcknowledged: true)
  }

  private func passMarker(at position: Position) {
    _ = cursor.acknowledge(position)
    // Other regions keep an aborted message until it is reported, and no consumer's acknowledgement may follow.
    guard log.hidesEntries, let reporter: SubscriptionReporter = replica?.reporter else { return }
    if position > cursor.markDelete { reporter.changed(blockOf: position) }
    reporter.changed()
  }

  @inline(__always)
  private func hand(
    _ index: Int, of entries: LogEntries, _ offer: Offer, redeliveryCount: UInt32, to consumer: SubscriptionConsumer
  ) {
    if consumer.outgoing.isEmpty { touched.append(consumer) }
    readAhead.delivered(messages: offer.messages)
    if offer.facts.isChunk { watch(chunk: entries[index], offer.facts) }
    if limits.isActive {
      limits.take(messages: offer.messages, bytes: entries.size(at: index) - offer.facts.brokerMetadataLength)
    }
    if offer.isPartlyAcknowledged {
      let position = entries.label(at: index).position
      consumer.outgoing.ackSets[position] =
        transactions?.deliverable(index, of: entries, messages: offer.facts.messages)
        ?? cursor.remainingBatchBits(position)
    }
    // An entry of a compacted view is not the log's entry of that position.
    if entries.size(at: index) >= SharedEntry.smallest, compacted == nil, let large = log.share(entries[index]) {
      return consumer.outgoing.append(large, offer.facts, messages: offer.messages, redeliveryCount: redeliveryCount)
    }
    consumer.outgoing.append(
      index, of: entries, offer.facts, messages: offer.messages, redeliveryCount: redeliveryCount)
  }

  private func flushOutgoing() {
    replica?.savePasses()
    guard !touched.isEmpty else { return }
    let now = NIODeadline.now()
    let nowMs = wallClockMs()
    let round = touched
    touched = []
    counters.lastConsumedMs = nowMs
    for consumer in round where !consumer.outgoing.isEmpty {
      let batch = consumer.outgoing
      consumer.outgoing = Deliveries()
      if let visibility = log.visibility, !passesAudit(batch, to: consumer, by: visibility) { continue }
      counters.out.record(messages: batch.messages, bytes: batch.bytes, now: now)
      consumer.counters.sent(
        messages: batch.messages, bytes: batch.bytes, entries: batch.entries.count, now: now, nowMs: nowMs)
      if batch.chunks > 0 {
        counters.chunks.record(messages: batch.chunks, bytes: 0, now: now)
        consumer.counters.chunks.record(messages: batch.chunks, bytes: 0, now: now)
      }
      consumer.sink.deliver(batch)
    }
  }

  /// Checks R18 where messages leave. After a violation nothing is sent, because a consumer would get the rest with a gap.
  private func passesAudit(_ batch: Deliveries, to consumer: SubscriptionConsumer, by visibility: any EntryVisibility)
    -> Bool
  {
    let readsCompacted: Bool = consumer.options.wantsCompacted
    for index in batch.entries.indices {
      let position: Position = batch.entries.label(at: index).position
      let violation: String? = batch.entries.withBytes(at: index) {
        visibility.violation(delivering: $0, at: position, readsCompacted: readsCompacted)
      }
      if let violation { log.fence(violating: .committedDelivery, violation) }
    }
    return !log.hasViolatedInvariant
  }

  // MARK: Reading

  private func readMore() {
    let demand = usesShared ? shared.demand : single.demand
    guard demand > 0, !isRetryScheduled, !usesShared || shared.mayReadAhead else { return }
    let memory: ReadAccount? = memory
    guard
      let request = readAhead.request(
        demand: demand, lastVisible: log.lastVisible, allowance: memory?.allowance ?? .max)
    else { return }
    let bytes: Int =
      activeCompacted != nil
      ? request.maxBytes
      : log.expectedBytes(from: request.from, maxEntries: request.maxEntries, maxBytes: request.maxBytes)
    guard memory?.reserve(bytes, for: self) != false else {
      _ = readAhead.failed(request)
      return
    }
    if let compacted = activeCompacted {
      let horizon: Position = compacted.compaction.view.horizon
      return compacted.reader.read(from: request.from, maxEntries: request.maxEntries, maxBytes: request.maxBytes) {
        [weak self] result in
        defer { memory?.release(bytes) }
        guard let self, request.epoch == readAhead.epoch else { return }
        let latest: Position = compacted.compaction.view.horizon
        if request.from <= latest { replica?.readView(through: latest, nowMs: wallClockMs()) }
        received(result, for: request)
        if case .success(let entries) = result, entries.isEmpty { reachedEnd(ofViewAt: horizon) }
      }
    }
    log.readVisible(
      from: request.from, maxEntries: request.maxEntries, maxBytes: request.maxBytes,
      readAhead: memory?.isTight == true ? false : nil
    ) {
      [weak self] result in
      self?.received(result, for: request)
      memory?.release(bytes)
    }
  }

  /// Counts the entries that wait, and drops those of a stalled subscription. They are read again when it continues.
  private func settleReadAhead() {
    guard let memory else { return }
    if !readAhead.isEmpty, memory.isTight, (usesShared ? shared.demand : single.demand) <= 0 { dropReadAhead() }
    memory.keep(readAhead.bufferedBytes)
    guard !readAhead.isEmpty, !isReadAheadWatched else { return }
    isReadAheadWatched = true
    eventLoop.scheduleTask(in: .seconds(1)) { [weak self, before = readAhead.frontier] in
      guard let self else { return }
      isReadAheadWatched = false
      let isStalled: Bool = readAhead.frontier == before && (!awaitsTurn || memory.isTight)
      if !readAhead.isEmpty, !readAhead.isReading, isStalled { dropReadAhead() }
      settleReadAhead()
    }
  }

  private func dropReadAhead() {
    readAhead.rewind(to: readAhead.frontier)
    cursor.readPosition = readAhead.next
  }

  private func received(_ result: Result<LogEntries, TopicLogError>, for request: ReadAhead.Request) {
    switch result {
    case .success(let entries):
      guard readAhead.received(entries, for: request) else { return }
      retryDelay = .milliseconds(100)
      if !entries.isEmpty { readFailure = nil }
      cursor.readPosition = readAhead.next
      if !entries.isEmpty { dispatch() }
      if !readAhead.isEmpty { settleReadAhead() }
    case .failure(let error):
      if readAhead.failed(request) { retry(after: error) }
    }
  }

  private func readReplays() {
    guard !replays.isReading, !isRetryScheduled, !shared.replay.isEmpty else { return }
    let demand = shared.demand
    guard demand > 0 else { return }
    let wanted = min(configuration.dispatcherMaxReadBatchSize, readAhead.entries(forMessages: demand))
    var positions = shared.deliverableReplays(max: wanted)
    guard let first = positions.first else { return }
    let memory: ReadAccount? = memory
    let entryBytes: Int = max(1, log.expectedBytes(from: first, maxEntries: 1, maxBytes: 1))
    positions = Array(positions.prefix(max(1, (memory?.allowance ?? .max) / entryBytes)))
    guard memory?.reserve(positions.count * entryBytes, for: self) != false else { return }
    let runs = replays.begin(positions)
    let epoch = replays.epoch
    for (index, run) in runs.enumerated() {
      log.readVisible(
        from: run.first, maxEntries: run.count, maxBytes: configuration.dispatcherMaxReadSizeBytes
      ) { [weak self] result in
        self?.receivedReplay(result, run: run, index: index, epoch: epoch)
        memory?.release(run.count * entryBytes)
      }
    }
  }

  private func receivedReplay(
    _ result: Result<LogEntries, TopicLogError>, run: ReplayReads.Run, index: Int, epoch: UInt64
  ) {
    let answers = replays.received(try? result.get(), run: run, index: index, epoch: epoch)
    if case .failure(let error) = result, epoch == replays.epoch { retry(after: error) }
    guard let answers, state == .open, transactions?.holdsDispatch != true else { return }
    askSinks()
    let wasDispatching = isDispatching
    isDispatching = true
    deliverReplays(answers)
    if !wasDispatching { flushOutgoing() }
    isDispatching = wasDispatching
    dispatch()
  }

  /// Reads again after a while: clients wait, nothing is skipped.
  private func retry(after error: TopicLogError) {
    guard error.allowsAnotherRead, !isRetryScheduled, state != .closed else { return }
    isRetryScheduled = true
    let nowMs: Int64 = WallClock.nowMs()
    let firstMs: Int64? = readFailure.flatMap { nowMs - $0.lastMs < 60_000 ? $0.firstMs : nil }
    readFailure = (firstMs ?? nowMs, nowMs, "\(error)")
    logger.warning(
      "failed to read entries for subscription; retrying in \(retryDelay)",
      metadata: [
        "topic": "\(topic)", "subscription": "\(name)", "error": "\(error)",
      ])
    eventLoop.scheduleTask(in: retryDelay) { [weak self] in
      self?.isRetryScheduled = false
      self?.dispatch()
    }
    retryDelay = min(retryDelay * 2, .seconds(10))
  }

  func checkEndOfTopic() {
    guard isTerminated, state == .open, cursor.backlogEntries == 0 else { return }
    if compacted?.start != nil, activeConsumer?.options.wantsCompacted == true { return }
    for consumer in consumers where !consumer.knowsEndOfTopic {
      consumer.knowsEndOfTopic = true
      consumer.sink.reachedEndOfTopic()
    }
  }
}

extension TopicLogError {
  /// Whether a read that failed with this error may succeed later.
  var allowsAnotherRead: Bool {
    switch self {
    case .closed, .fenced, .deleted, .appendUndecided, .invariantViolated: false
    case .terminated, .noWritableLedger, .readFailed, .metadata, .cursor, .noSuchCursor: true
    }
  }
}

extension [Int64] {
  /// The number of bits that are set: the messages of a batch that remain.
  var setBits: Int { reduce(0) { $0 + $1.nonzeroBitCount } }
}
