import EventLoops
import Telemetry

/// Writes the large runs of a group straight to an entry log, so that the journal need only say where they are. Belongs to
/// the journal's thread.
///
/// The log is synced before the journal's record is written. A whole record therefore proves that its entries were durable:
/// if they cannot be read later, that is damage and no torn write.
struct JournalBypass {
  /// What was written for a group.
  struct Outcome {
    /// Bytes that went to the log.
    var bytes: Int = 0
    /// To be published when the journal's record is synced.
    var places: [(places: EntryPlaces, table: EntryPlaces.Table)] = []
  }

  /// Entries of one ledger that follow each other in one append.
  private struct Stretch {
    var append: Int
    var entries: Range<Int>
  }

  /// Time after a failure in which everything goes through the journal.
  static let rest: TimeAmount = .seconds(10)

  private let logs: BypassLogs
  private let directory: String
  private let environment: StorageEnvironment
  private let sizeLimit: Int
  private let logger: Logger
  private var policy: BypassPolicy
  private var writer: EntryLogWriter?
  /// The last record that may name the writer's log.
  private var lastSequence: UInt64 = 0
  private var isAnnounced: Bool = false
  private var restsUntil: NIODeadline = .distantPast

  init(logs: BypassLogs, directory: String, configuration: BookieConfiguration, logger: Logger) {
    self.logs = logs
    self.directory = directory
    self.logger = logger
    environment = configuration.environment
    sizeLimit = configuration.entryLogSizeLimit
    policy = BypassPolicy(threshold: configuration.journalBypassThreshold)
  }

  /// Makes the large runs of `group` durable, and puts their locations in their place. After a failure the group is as it was.
  /// - Parameter sequence: the record that the group will be.
  mutating func divert(_ group: inout [JournalAppend], sequence: UInt64) -> Outcome {
    guard group.contains(where: { $0.offer != nil }), environment.now() >= restsUntil else { return Outcome() }
    let (stretches, bytes) = Self.survey(group)
    let chosen: [Int64] = policy.choose(bytes)
    guard !chosen.isEmpty else { return Outcome() }
    do throws(BookieError) {
      let log: EntryLogWriter = try currentLog()
      lastSequence = sequence
      let start: UInt64 = log.offset
      let offsets: [[UInt64?]] = try Self.write(chosen.flatMap { stretches[$0] ?? [] }, of: group, to: log)
      try log.sync()
      var outcome: Outcome = Outcome(bytes: Int(log.offset - start))
      for index in group.indices where !offsets[index].isEmpty {
        guard let offer = group[index].offer, let segment = group[index].segment else { continue }
        let (rest, table) = Self.split(segment, offer, offsets: offsets[index], logID: log.logID)
        group[index].segment = rest
        outcome.places.append((offer.places, table))
      }
      return outcome
    } catch {
      // Nobody was answered, and the journal takes these bytes instead. The file is not trusted with more.
      logger.warning(
        "failed to write entries to an entry log; writing them to the journal", metadata: ["error": "\(error)"])
      retire()
      pause()
      return Outcome()
    }
  }

  /// Leaves everything to the journal for a while: a full disk must not fill up with entries that are refused.
  mutating func pause() { restsUntil = environment.now() + Self.rest }

  /// - Parameter sequence: the next record. A refused one may have had its number, but names nothing.
  mutating func seal(before sequence: UInt64) {
    lastSequence = min(lastSequence, sequence - 1)
    close(isPlanned: true)
  }

  /// The journal ends.
  /// - Parameter isPlanned: whether the log gets its trailer.
  mutating func close(isPlanned: Bool) {
    // The trailer only lets a rebuild of the index count what is missing.
    if isPlanned { try? writer?.finish() }
    retire()
  }

  private mutating func currentLog() throws(BookieError) -> EntryLogWriter {
    if !isAnnounced { try Cookie.setBypassed(true, in: directory, files: environment.files) }
    isAnnounced = true
    if let writer {
      guard writer.offset >= UInt64(sizeLimit) else { return writer }
      try writer.finish()
      retire()
    }
    let next: EntryLogWriter = try logs.logs.create()
    writer = next
    return next
  }

  private mutating func retire() {
    if let writer { logs.hold(writer.logID, through: lastSequence) }
    writer = nil
  }

  /// Where each ledger's offered entries are in the group, and their bytes.
  private static func survey(_ group: [JournalAppend]) -> ([Int64: [Stretch]], [Int64: Int]) {
    var stretches: [Int64: [Stretch]] = [:]
    var bytes: [Int64: Int] = [:]
    for index in group.indices {
      guard let entries = group[index].offer?.entries else { continue }
      var start: Int = 0
      while start < entries.count {
        let ledgerID: Int64 = entries[start].ledgerID
        var (end, size): (Int, Int) = (start, 0)
        while end < entries.count, entries[end].ledgerID == ledgerID {
          size += Int(entries[end].location.length)
          end += 1
        }
        stretches[ledgerID, default: []].append(Stretch(append: index, entries: start..<end))
        bytes[ledgerID, default: 0] += size
        start = end
      }
    }
    return (stretches, bytes)
  }

  /// Returns, for each append of which something was written, where each of its offered entries is in the log.
  private static func write(
    _ stretches: [Stretch], of group: [JournalAppend], to log: EntryLogWriter
  ) throws(BookieError) -> [[UInt64?]] {
    var offsets: [[UInt64?]] = Array(repeating: [], count: group.count)
    for stretch in stretches {
      guard let entries = group[stretch.append].offer?.entries, let segment = group[stretch.append].segment else {
        continue
      }
      if offsets[stretch.append].isEmpty { offsets[stretch.append] = Array(repeating: nil, count: entries.count) }
      for index in stretch.entries {
        offsets[stretch.append][index] = log.offset
        try segment.write(entries[index].location, ledgerID: entries[index].ledgerID, to: log)
      }
    }
    return offsets
  }

  /// What of a batch is left for the journal, and where the other entries are.
  private static func split(
    _ segment: EntrySegment, _ offer: BypassOffer, offsets: [UInt64?], logID: UInt32
  ) -> (EntrySegment, EntryPlaces.Table) {
    var rest: EntrySegment = EntrySegment(capacity: 256)
    var table: EntryPlaces.Table = EntryPlaces.Table(logID: logID, offsets: [])
    table.offsets.reserveCapacity(offsets.count)
    var ledgerID: Int64 = 0
    var run: LocationRun = LocationRun(logID: logID, offset: 0)
    for (entry, offset) in zip(offer.entries, offsets) {
      guard let offset else {
        _ = rest.append(segment.bytes(at: entry.location))
        continue
      }
      if entry.ledgerID != ledgerID || !run.isContinued(by: entry.entryID, logID: logID, offset: offset) {
        if !run.items.isEmpty { rest.append(run, ledgerID: ledgerID) }
        (ledgerID, run) = (entry.ledgerID, LocationRun(logID: logID, offset: offset))
      }
      run.append(LocationRun.Item(entryID: entry.entryID, size: Int(entry.location.length)))
      table.offsets.append((entry.location.offset, offset))
    }
    if !run.items.isEmpty { rest.append(run, ledgerID: ledgerID) }
    for (ledgerID, key) in offer.keys { rest.append(.ledger, ledgerID: ledgerID, key: key) }
    return (rest, table)
  }
}
