import Bytes
import EventLoops
import Ledgers

/// Reads a log's entries from the tail cache or through ``ColdReads``, and evicts both caches. Confined to the log's loop.
final class LogReader: @unchecked Sendable {
  private unowned let log: TopicLog
  private let cacheBudget: EntryCacheBudget
  private var cache: TailCache = TailCache()
  private(set) lazy var coldReads: ColdReads = ColdReads(log: log)
  private var shared: SharedEntries = SharedEntries()
  private var isEvictionScheduled: Bool = false
  private(set) var cacheHits: Int64 = 0
  private(set) var cacheMisses: Int64 = 0

  init(log: TopicLog) {
    self.log = log
    cacheBudget = log.cacheBudget
  }

  deinit { cacheBudget.release(cache.bytes) }

  var cachedBytes: Int { cache.bytes + coldReads.bytes }

  /// Drops what is cached of ledgers that were trimmed.
  func forget(_ ids: [Int64]) {
    coldReads.forget(ids)
    cacheBudget.release(log.chain.firstPosition.map { cache.evict(before: $0) } ?? cache.evictAll())
  }

  /// - Parameter readAhead: whether to fetch and cache more than was asked for.
  func read(
    from: Position, maxEntries: Int, maxBytes: Int, readAhead: Bool,
    completion: @escaping (Result<LogEntries, TopicLogError>) -> Void
  ) {
    log.eventLoop.assertInEventLoop()
    if let endReason = log.endReason {
      return later { completion(.failure(endReason)) }
    }
    guard let start = log.chain.first(atOrAfter: from), let segment = log.chain.segment(start.ledgerID) else {
      return later { completion(.success([])) }
    }
    var cached = cache.read(from: start, maxEntries: maxEntries, maxBytes: maxBytes)
    if cached.isEmpty, let held: SharedEntry = shared[start] { cached = [held.entry] }
    if !cached.isEmpty {
      cacheHits += 1
      log.activity.read(cached, isCached: true, now: .now())
      return later { completion(.success(cached)) }
    }
    cacheMisses += 1
    coldReads.read(
      from: start, entries: segment.entries, maxEntries: max(1, maxEntries), maxBytes: max(0, maxBytes),
      readAhead: readAhead
    ) { [log] result in
      defer { withExtendedLifetime(log) {} }
      switch result {
      case .success(let entries):
        self.log.activity.read(entries, isCached: false, now: .now())
        self.later { completion(.success(entries)) }
      case .failure(let error):
        if self.log.chain.contains(start) {
          // The log may have been released by the next turn.
          self.later { [name = log.name] in completion(.failure(.readFailed(topic: name, reason: "\(error)"))) }
        } else {
          // Trimmed meanwhile: go on with what is left.
          self.read(
            from: start, maxEntries: maxEntries, maxBytes: maxBytes, readAhead: readAhead, completion: completion)
        }
      }
    }
  }

  func share(_ entry: LogEntry, chargedTo memory: MemoryBudget.Share) -> SharedEntry {
    scheduleEviction()
    return shared.share(entry, chargedTo: memory)
  }

  private func later(_ call: @escaping () -> Void) {
    log.eventLoop.assumeIsolated().execute(call)
  }

  // MARK: The cache

  func scheduleEviction() {
    guard !isEvictionScheduled else { return }
    isEvictionScheduled = true
    let interval = max(TimeAmount.milliseconds(20), TimeAmount(log.configuration.cacheEvictionTime / 4))
    log.eventLoop.scheduleTask(deadline: .shared(within: interval)) { [weak log] in log?.reader.evict() }
  }

  private func evict() {
    isEvictionScheduled = false
    let now = NIODeadline.now()
    let deadline = now - TimeAmount(log.configuration.cacheEvictionTime)
    var freed = cache.evict(olderThan: deadline)
    freed += cache.evict(before: slowestReader())
    cacheBudget.release(freed)
    coldReads.evict(unusedSince: deadline)
    shared.sweep()
    if !cache.isEmpty || coldReads.holdsEntries || !shared.isEmpty { scheduleEviction() }
  }

  /// Every active cursor is at or behind this position.
  private func slowestReader() -> Position {
    var slowest = Position.latest
    for cursor in log.cursors.values where cursor.isActive {
      slowest = min(slowest, max(cursor.readPosition, cursor.markDelete))
    }
    return slowest
  }

  func dropCaches() {
    cacheBudget.release(cache.evictAll())
    coldReads.close()
  }

  func cacheTail(_ run: EntryRun, at position: Position, length: Int64, now: NIODeadline) {
    guard log.cursors.values.contains(where: \.isActive), reserveCache(run.byteCount) else {
      // The cache has no gaps: without this run nothing before it is of use to who reads on.
      return cacheBudget.release(cache.evictAll())
    }
    cache.append(run, at: position, cumulativeLength: length, now: now)
    scheduleEviction()
  }

  private func reserveCache(_ size: Int) -> Bool {
    if cacheBudget.reserve(size) { return true }
    log.activity.evicted(now: .now())
    cacheBudget.release(cache.evict(atLeast: size))
    return cacheBudget.reserve(size)
  }
}
