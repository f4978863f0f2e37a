/// Appends the entries of a half to entry logs, unless they are in one already, and notes where they are.
struct FlushPass {
  let storage: BookieStorage
  let appender: EntryLogAppender
  let batch: LocationIndex.Batch
  /// Bytes of each ledger that came into each log.
  private(set) var added: [UInt32: [Int64: Int64]] = [:]
  /// Bytes of each ledger in each log that were written over.
  private(set) var garbage: [UInt32: [Int64: Int64]] = [:]
  /// Entries that were added again.
  private(set) var replaced: [(ledgerID: Int64, entryIDs: [Int64])] = []
  /// The last entry of each ledger.
  var last: [(ledgerID: Int64, entryID: Int64)] = []
  /// Whether any entry had to be written.
  private(set) var hasWritten: Bool = false
  /// The part of each log in which the entries are that bypassed the journal.
  private(set) var bypassed: [UInt32: Range<Int>] = [:]

  /// The segment that was looked at last: the entries of one come together.
  private var known: (segment: UInt32, places: EntryPlaces.Table?)?
  private var pacing = FlushPacing()

  init(storage: BookieStorage, appender: EntryLogAppender, batch: LocationIndex.Batch) {
    self.storage = storage
    self.appender = appender
    self.batch = batch
  }

  /// Appends the entries of one ledger, in runs.
  mutating func append(
    _ items: [WriteCacheHalf.Item], of id: Int64, from half: WriteCacheHalf, flushedThrough: Int64
  ) throws(BookieError) {
    let again = items.prefix { $0.entryID <= flushedThrough }.map(\.entryID)
    if !again.isEmpty {
      for (log, bytes) in try storage.index.displace(again, ledgerID: id, batch) {
        garbage[log, default: [:]][id, default: 0] += bytes
      }
      storage.readCache.remove(ledgerID: id)
      replaced.append((id, again))
    }
    var run: LocationRun?
    for item in items {
      let logID: UInt32
      let offset: UInt64
      if let place = bypassPlace(of: item, in: half) {
        (logID, offset) = place
      } else {
        (logID, offset) = try write(item, of: id, from: half)
      }
      let isAgain = item.entryID <= flushedThrough
      if isAgain || run?.isContinued(by: item.entryID, logID: logID, offset: offset) == false { close(&run, id) }
      if run == nil { run = LocationRun(logID: logID, offset: offset) }
      // In place: a copy of the run for each entry would cost more than the entry.
      run?.append(LocationRun.Item(entryID: item.entryID, size: Int(item.location.length)))
      // Alone in its run: it may lie between entries of older runs, which no run may span.
      if isAgain { close(&run, id) }
    }
    close(&run, id)
  }

  /// Where an entry is that bypassed the journal; nil if it has not.
  private mutating func bypassPlace(of item: WriteCacheHalf.Item, in half: WriteCacheHalf) -> (UInt32, UInt64)? {
    if known?.segment != item.segment { known = (item.segment, half.places(ofSegment: item.segment)) }
    guard let places = known?.places, let offset = places.offset(of: item.location) else { return nil }
    let record: Range<Int> = Int(offset)..<Int(offset) + LocationRun.recordOverhead + Int(item.location.length)
    let hull: Range<Int> = bypassed[places.logID] ?? record
    bypassed[places.logID] = min(hull.lowerBound, record.lowerBound)..<max(hull.upperBound, record.upperBound)
    return (places.logID, offset)
  }

  /// Appends an entry to a log, and returns where it is.
  private mutating func write(
    _ item: WriteCacheHalf.Item, of id: Int64, from half: WriteCacheHalf
  ) throws(BookieError) -> (UInt32, UInt64) {
    let writer: EntryLogWriter = try appender.writer()
    let offset: UInt64 = writer.offset
    hasWritten = true
    try half.write(item, ledgerID: id, to: writer)
    let endsPiece = pacing.wrote(Int(item.location.length)) { [storage] in
      storage.state.withLockedValue { $0.cache.active.byteCount + $0.waiting.byteCount }
    }
    if endsPiece, storage.isTakingAdds { try writer.writeOut() }
    return (writer.logID, offset)
  }

  private mutating func close(_ open: inout LocationRun?, _ id: Int64) {
    guard let run = open else { return }
    open = nil
    storage.index.put(run, ledgerID: id, batch)
    added[run.logID, default: [:]][id, default: 0] += Int64(run.byteCount)
  }
}
