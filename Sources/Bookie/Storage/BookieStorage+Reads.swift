import BookieWire
import EventLoops
import Bytes
import Telemetry

extension BookieStorage {
  /// Where an entry was found.
  private enum Lookup {
    case found(ByteBuffer)
    /// There is no such entry, or nothing may be said.
    case missing(BookieReturnCode)
    /// Only an entry log can tell.
    case onDisk(entryID: Int64)
  }

  /// How an answer may ask the disk.
  enum DiskUse {
    /// Not at all: on an event loop.
    case none
    /// On the threads for reads.
    case ordinary
    /// At once: for fencing and recovery.
    case urgent
  }

  /// The answer to a read or batch read; nil if a disk must be asked and may not.
  func answer(_ request: BookieRequest, _ disk: DiskUse) -> BookieResponse? {
    switch request {
    case .read(let read):
      if read.flags.contains(.durable),
        state.withLockedValue({ $0.cache.isRefusedRepeat(ledgerID: read.ledgerID, entryID: read.entryID) })
      {
        return request.failure(.ioError)
      }
      let start = environment.now()
      guard let result = entry(read.ledgerID, read.entryID, disk) else { return nil }
      var bytes: Int64 = 0
      if case .success(let entry) = result { bytes = Int64(entry.readableBytes) }
      count(1, bytes: bytes, since: start)
      var response = ReadResponse(
        requestID: read.requestID, code: .ok, ledgerID: read.ledgerID, entryID: read.entryID)
      switch result {
      case .success(let entry): response.entry = entry
      case .failure(let refusal): response.code = refusal.code
      }
      return .read(response)
    case .batchRead(let read):
      return batch(read, disk)
    case .add(let add): return confirmation(of: add, disk)
    case .auth: return nil
    }
  }

  /// Whether the entry is stored already, byte for byte; nil if a disk must be asked and may not.
  private func confirmation(of add: AddRequest, _ disk: DiskUse) -> BookieResponse? {
    guard let result = entry(add.ledgerID, add.entryID, disk) else { return nil }
    var isHere = false
    if case .success(let stored) = result { isHere = stored == add.entry.joined() }
    // An entry that came twice and was refused twice is still taken for stored by those who read.
    if journals[journal(of: add.ledgerID)].statistics.refusedEntries > 0 { isHere = false }
    let code = state.withLockedValue { state -> BookieReturnCode in
      if isHere, state.table[add.ledgerID]?.key == add.masterKey { return .ok }
      state.statistics.refusedAdds += 1
      return .readOnly
    }
    return .add(AddResponse(requestID: add.requestID, code: code, ledgerID: add.ledgerID, entryID: add.entryID))
  }

  private struct Refusal: Error {
    var code: BookieReturnCode
  }

  /// A prefix of the entries asked for, within the limits; the first one always, if it can be read.
  private func batch(_ read: BatchReadRequest, _ disk: DiskUse) -> BookieResponse? {
    var response = BatchReadResponse(
      requestID: read.requestID, code: .ok, ledgerID: read.ledgerID, startEntryID: read.startEntryID)
    guard read.startEntryID >= 0 else {
      response.code = .badRequest
      return .batchRead(response)
    }
    let start = environment.now()
    var batch = BatchFilling(read, limit: configuration.maximumBatchReadSize)
    filling: while !batch.isFull {
      if fillFromMemory(&batch) { continue }
      switch entry(read.ledgerID, batch.next, disk) {
      case nil: return nil
      case .success(let entry): batch.take(batch.next, entry)
      case .failure(let refusal):
        if batch.entries.isEmpty { response.code = refusal.code }
        break filling
      }
    }
    response.entries = batch.entries
    // Between the entries of a lane lie those of the others.
    if read.flags.stride == 1, batch.next > read.startEntryID {
      readCache.passed(read.startEntryID..<batch.next, of: read.ledgerID)
    }
    count(max(1, batch.entries.count), bytes: batch.bytes, since: start)
    return .batchRead(response)
  }

  private func count(_ entries: Int, bytes: Int64, since start: NIODeadline) {
    let spent = (environment.now() - start).nanoseconds
    state.withLockedValue { state in
      state.statistics.entryReadLatency.record(nanoseconds: spent, times: entries)
      state.statistics.reads += Int64(entries)
      state.statistics.readBytes += bytes
    }
  }

  /// Takes the next entries from one of the caches. Returns whether that has got the batch any further.
  private func fillFromMemory(_ batch: inout BatchFilling) -> Bool {
    let before = batch.entries.count
    // The table and the write cache have the last word: what was read may have been deleted, or written anew, since.
    let end = state.withLockedValue { state -> Int64 in
      guard let ledger = state.table[batch.ledgerID], !ledger.isDeleted else { return 0 }
      defer { state.statistics.writeCacheHits += Int64(batch.entries.count - before) }
      return state.cache.fill(&batch)
    }
    if batch.next < end, batch.entries.count == before {
      readCache.fill(&batch, before: end)
      state.withLockedValue { $0.statistics.readCacheHits += Int64(batch.entries.count - before) }
    }
    return batch.isFull || batch.entries.count > before
  }

  /// One entry; nil if that needs the disk, which may not be asked.
  private func entry(_ ledgerID: Int64, _ entryID: Int64, _ disk: DiskUse) -> Result<ByteBuffer, Refusal>? {
    switch lookUp(ledgerID, entryID) {
    case .found(let entry): return .success(entry)
    case .missing(let code): return .failure(Refusal(code: code))
    case .onDisk(let entryID):
      guard disk != .none else { return nil }
      do {
        if let entry = try load(ledgerID, entryID, disk) { return .success(entry) }
        // The ledger may have been deleted, or the entry replaced in the cache, while the disk was read.
        switch lookUp(ledgerID, entryID) {
        case .found(let entry): return .success(entry)
        case .missing(let code): return .failure(Refusal(code: code))
        case .onDisk: return .failure(Refusal(code: negative(.noEntry, ledgerID)))
        }
      } catch {
        logger.error("failed to read entry; returning an I/O error to the client", metadata: ["error": "\(error)"])
        state.withLockedValue { $0.statistics.damagedReads += 1 }
        if !environmentFailed(error) { report(ledgerID, [entryID], log: nil) }
        return .failure(Refusal(code: .ioError))
      }
    }
  }

  /// Whether the reason is one that may pass, and not the entry's own damage.
  private func environmentFailed(_ error: any Error) -> Bool {
    guard let error = error as? BookieError, case .damaged = error else { return true }
    return false
  }

  private func lookUp(_ ledgerID: Int64, _ entryID: Int64) -> Lookup {
    guard ledgerID >= 0, entryID >= ReadRequest.lastEntry else { return .missing(.badRequest) }
    let lookup = state.withLockedValue { state -> Lookup in
      let isInLimbo = state.table.isInLimbo(ledgerID)
      let negative: (BookieReturnCode) -> Lookup = { .missing(isInLimbo ? .unknownLedgerState : $0) }
      guard let ledger = state.table[ledgerID] else { return negative(.noLedger) }
      guard !ledger.isDeleted else { return .missing(.noLedger) }
      let wanted =
        entryID == ReadRequest.lastEntry
        ? state.cache.lastEntry(of: ledgerID, ledger.lastEntry, flushed: ledger.lastFlushed) : entryID
      guard wanted >= 0 else { return negative(.noEntry) }
      if let entry = state.cache.entry(ledgerID: ledgerID, entryID: wanted) {
        state.statistics.writeCacheHits += 1
        return .found(entry)
      }
      return wanted > ledger.lastFlushed ? negative(.noEntry) : .onDisk(entryID: wanted)
    }
    guard case .onDisk(let wanted) = lookup else { return lookup }
    guard let entry = readCache.entry(ledgerID: ledgerID, entryID: wanted) else { return lookup }
    state.withLockedValue { $0.statistics.readCacheHits += 1 }
    return .found(entry)
  }

  private func negative(_ code: BookieReturnCode, _ ledgerID: Int64) -> BookieReturnCode {
    state.withLockedValue { $0.table.isInLimbo(ledgerID) } ? .unknownLedgerState : code
  }

  /// Reads an entry and those behind it from its entry log. Nil if the index knows no such entry.
  private func load(_ ledgerID: Int64, _ entryID: Int64, _ disk: DiskUse) throws(BookieError) -> ByteBuffer? {

    let start = environment.now()
    var run = try index.run(ledgerID: ledgerID, entryID: entryID)
    let spent = (environment.now() - start).nanoseconds
    state.withLockedValue { state in
      state.statistics.cacheMisses += 1
      state.statistics.indexReadLatency.record(nanoseconds: spent)
    }
    if let run, disk == .ordinary, entryID == run.first { prefetch(behind: run, ledgerID: ledgerID) }
    while true {
      guard let found = run else { return nil }
      do throws(BookieError) {
        return try load(ledgerID, entryID, from: found, disk)
      } catch {
        // Compaction may have moved it, and removed the log, since the index was asked.
        run = try index.run(ledgerID: ledgerID, entryID: entryID)
        guard run != found else { throw error }
      }
    }
  }

  private func load(
    _ ledgerID: Int64, _ entryID: Int64, from run: LocationRun, _ disk: DiskUse
  ) throws(BookieError) -> ByteBuffer? {
    guard let (first, offset) = run.find(entryID) else { return nil }
    var end = first + 1
    var bytes = run.items[first].size
    // A journal's write waits for the read that its disk is busy with.
    let limit: Int = Int(Double(configuration.readAheadBytes) * (isTakingAdds ? configuration.readShareBesideAdds : 1))
    while end < run.items.count, bytes + run.items[end].size <= limit {
      bytes += run.items[end].size
      end += 1
    }
    let items = run.items[first..<end]
    // What is urgent does not wait for an ordinary read.
    guard environment.hasThreads, disk != .urgent else { return try read(items, ledgerID, run.logID, offset, bytes) }
    while true {
      if let ticket = flights.board(ledgerID, entryID...run.items[end - 1].entryID) {
        defer { flights.land(ticket) }
        return try read(items, ledgerID, run.logID, offset, bytes)
      }
      if let entry = readCache.entry(ledgerID: ledgerID, entryID: entryID) { return entry }
    }
  }

  /// Has the disk fetch the runs that follow a short one. Ledgers that took turns in bypassing the journal are spread over a
  /// log, and one read after the other would leave the disk idle in between.
  private func prefetch(behind run: LocationRun, ledgerID: Int64) {
    var room: Int = 2 * configuration.readAheadBytes
    guard run.byteCount >= Self.leastPrefetch, run.byteCount < room / 2, run.last < .max else { return }
    var previous: LocationRun? = run
    // Whoever reads these runs is told what is wrong with them.
    try? index.forEachRun(ledgerID: ledgerID, from: run.last + 1) { next throws(BookieError) in
      room -= max(next.byteCount, configuration.readAheadBytes / 4)
      guard room >= 0 else { return false }
      // While they follow each other in the log, the system reads on by itself.
      previous = previous?.isAdjacent(to: next) == true ? next : nil
      if previous == nil { try logs.reader(next.logID).prefetch(next) }
      return true
    }
  }

  /// Runs that are shorter come from the write cache of a ledger with little traffic.
  private static let leastPrefetch: Int = 16 * 1024

  /// Reads consecutive records into the read cache. Returns the first entry.
  private func read(
    _ items: ArraySlice<LocationRun.Item>, _ ledgerID: Int64, _ logID: UInt32, _ offset: UInt64, _ bytes: Int
  ) throws(BookieError) -> ByteBuffer? {
    let reader = try logs.reader(logID)
    reader.readsOn(!isTakingAdds)
    let start = environment.now()
    defer {
      let spent = (environment.now() - start).nanoseconds
      let count = Int64(items.count)
      let bytes = Int64(bytes)
      state.withLockedValue { state in
        state.statistics.readAheadLatency.record(nanoseconds: spent)
        state.statistics.readAheadEntries += count
        state.statistics.readAheadBytes += bytes
      }
    }
    do {
      let entries = try reader.entries(items, ledgerID: ledgerID, at: offset)
      readCache.insert(ledgerID: ledgerID, entryIDs: items.map(\.entryID), entries: entries)
      return entries.first
    } catch {
      // Damage in what was read ahead must not hide an entry that is whole.
      guard items.count > 1 else { throw error }
      return try reader.entries(items.prefix(1), ledgerID: ledgerID, at: offset).first
    }
  }
}
