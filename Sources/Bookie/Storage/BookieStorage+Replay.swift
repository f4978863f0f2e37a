import BookieWire
import Bytes
import EventLoops
import Telemetry

extension BookieStorage {
  /// Reads the journals from the marks on into the table and the write cache, and lets each of them go on behind what it held.
  ///
  /// A crash leaves no more behind the marks than the write cache had room for: it is served from memory at once and flushed
  /// afterwards, and the files stay until then. If there is more, the disk takes it meanwhile. Blocks.
  func replayJournals(from marks: [JournalMark], _ flusher: Flusher) throws(BookieError) {
    var room = ReplayRoom(storage: self, flusher: flusher, reached: marks)
    var isInLimbo = false
    // Once: a ledger that turns up later is in limbo from the beginning.
    let damaged = {
      if !isInLimbo { self.enterLimbo() }
      isInLimbo = true
    }
    for (position, journal) in journals.enumerated() {
      let replay = JournalReplay(
        directory: journal.directory, mark: marks[position], environment: environment, logger: logger)
      var named: [UInt32: UInt64] = [:]
      let outcome = try replay.run(damaged: damaged) { payload, sequence throws(BookieError) in
        for (ledgerID, run) in self.replay(payload) {
          named[run.logID] = sequence
          if try !self.replay(run, ledgerID: ledgerID) { damaged() }
        }
        room.reached[position] = JournalMark(sequence: sequence)
        try room.make()
      }
      room.reached[position] = JournalMark(sequence: outcome.lastSequence)
      for (logID, sequence) in named { journal.bypassLogs?.hold(logID, through: sequence) }
      let spare = journal.directory + "/" + Journal.spareName
      journal.replayed(outcome, spare: try environment.files.exists(spare) ? spare : nil)
      guard outcome.records > 0 || outcome.isDamaged else { continue }
      logger.info(
        "journal replayed",
        metadata: [
          "directory": "\(journal.directory)", "records": "\(outcome.records)", "damaged": "\(outcome.isDamaged)",
        ])
    }
  }

  /// Records were lost. This is in the index with the first mark that moves past them.
  private func enterLimbo() {
    state.withLockedValue { $0.table.enterLimbo(through: Int64.max) }
  }

  /// Reads entries that bypassed the journal into the write cache. Returns false if some of them are lost.
  private func replay(_ run: LocationRun, ledgerID: Int64) throws(BookieError) -> Bool {
    let (isDeleted, isInLimbo) = state.withLockedValue {
      ($0.table[ledgerID]?.isDeleted == true, $0.table.limbo == .through(.max))
    }
    guard !isDeleted else { return true }
    let reading: RunReading = try RunReading(run, ledgerID: ledgerID, storage: self, isLastChance: true)
    for piece in reading.whole {
      var segment: EntrySegment = EntrySegment(capacity: 0)
      let entries = zip(piece.run.items, piece.entries).map { item, entry in
        (ledgerID: ledgerID, entryID: item.entryID, location: segment.append(EntryBytes(head: entry)).location)
      }
      state.withLockedValue { state in
        if state.table.replayEntry(ledgerID, entryID: piece.run.last) { state.cache.insert(segment, entries) }
      }
    }
    guard let lost = reading.damaged.first else { return true }
    // After a rebuild of the index, old records name logs that were rightly removed.
    guard !isInLimbo else { return false }
    logger.critical(
      "acknowledged entries are damaged in an entry log; all ledgers are fenced, and missing entries are reported as "
        + "unknown until the repair completes",
      metadata: [
        "log": "\(logs.path(run.logID) ?? EntryLogFormat.fileName(run.logID))", "entry": "\(ledgerID):\(lost.first)",
      ])
    return false
  }

  /// Puts the items of one record back into memory. The cache keeps the record's own bytes.
  /// - Returns: the runs that it names in entry logs.
  private func replay(_ record: ByteBuffer) -> [(ledgerID: Int64, run: LocationRun)] {
    var located: [(ledgerID: Int64, run: LocationRun)] = []
    let segment = EntrySegment(items: record)
    var entries: [(ledgerID: Int64, entryID: Int64, location: EntrySegment.Location)] = []
    state.withLockedValue { state in
      record.withUnsafeReadableBytes { bytes in
        var items = JournalItems(bytes, 0..<bytes.count)
        while let (kind, range) = items.next() {
          switch kind {
          case .entry:
            guard range.count >= 16 else { continue }
            let ledgerID = bytes.bigEndian(at: range.lowerBound, as: Int64.self)
            let entryID = bytes.bigEndian(at: range.lowerBound + 8, as: Int64.self)
            guard state.table.replayEntry(ledgerID, entryID: entryID) else { continue }
            let location = EntrySegment.Location(
              offset: UInt32(range.lowerBound), length: UInt32(range.count), payload: -1)
            entries.append((ledgerID, entryID, location))
          case .ledger, .fence:
            var item = ByteBuffer(bytes: UnsafeRawBufferPointer(rebasing: bytes[range]))
            guard let ledgerID = item.readInteger(as: Int64.self), let key = LedgerMasterKey(reading: &item) else {
              continue
            }
            state.table.replayLedger(ledgerID, key: key, isFenced: kind == .fence)
          case .located:
            guard range.count >= 8,
              let run = LocationRun(encoded: UnsafeRawBufferPointer(rebasing: bytes[range.dropFirst(8)]))
            else { continue }
            located.append((bytes.bigEndian(at: range.lowerBound, as: Int64.self), run))
          case .void: continue
          }
        }
      }
      if !entries.isEmpty { state.cache.insert(segment, entries) }
    }
    return located
  }
}

/// Makes room in the write cache while journals are replayed.
private struct ReplayRoom {
  let storage: BookieStorage
  let flusher: Flusher
  /// What of each journal is in memory or flushed.
  var reached: [JournalMark]
  private var retry: NIODeadline?

  init(storage: BookieStorage, flusher: Flusher, reached: [JournalMark]) {
    self.storage = storage
    self.flusher = flusher
    self.reached = reached
  }

  /// If one half is full, the other one takes what comes, once it is flushed. A disk without space for that refuses nothing
  /// that was acknowledged: the cache holds what it cannot take, and the flush is tried again when the bookie serves.
  mutating func make() throws(BookieError) {
    let (isFull, isBusy) = storage.state.withLockedValue { ($0.cache.isActiveFull, $0.job != nil) }
    guard isFull else { return }
    if isBusy {
      if let retry, storage.environment.now() < retry { return }
      retry = flusher.flush()
      guard retry == nil else {
        if storage.state.withLockedValue({ $0.tracker.isOutOfSpace }) { return }
        throw flusher.lastFailure ?? .configuration("Failed to flush the replayed journal entries; see the log.")
      }
    }
    storage.state.withLockedValue { _ = storage.beginFlush(&$0, synced: reached) }
  }
}
