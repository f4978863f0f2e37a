import BookieWire
import Bytes
import Telemetry

/// Reads the journal from the mark on, at start.
///
/// It flushes only if the entries do not fit into the write cache. New records go to a new file, and the old files stay
/// until their entries are flushed.
struct JournalReplay {
  /// What the journal held.
  struct Outcome: Equatable {
    /// The last record found; the mark's if there was none.
    var lastSequence: UInt64
    /// Records found behind the mark.
    var records = 0
    /// Whether records were lost that had been synced.
    var isDamaged = false
    /// First sequences of the journal files there are, complete or not.
    var files: [UInt64] = []
  }

  private let directory: String
  private let mark: JournalMark
  private let environment: StorageEnvironment
  private let logger: Logger

  init(directory: String, mark: JournalMark, environment: StorageEnvironment = .real, logger: Logger) {
    self.directory = directory
    self.mark = mark
    self.environment = environment
    self.logger = logger
  }

  /// Calls `visit` with the payload of each record after the mark, in order, and `damaged` at once when records turn out to be
  /// lost. What was read is on the device when this returns, as if it had been synced before.
  func run(
    damaged: () -> Void, _ visit: (_ payload: ByteBuffer, _ sequence: UInt64) throws(BookieError) -> Void
  ) throws(BookieError) -> Outcome {
    var outcome = Outcome(lastSequence: mark.sequence)
    let names: [String] = try environment.files.list(directory)
    outcome.files = names.compactMap { JournalFormat.firstSequence(fileName: $0) }
    var pass = Pass(expected: mark.sequence + 1, newest: NewestFileMark.all(among: names))
    for (position, first) in outcome.files.enumerated() {
      if position + 1 < outcome.files.count && outcome.files[position + 1] <= mark.sequence + 1 { continue }
      let path = directory + "/" + JournalFormat.fileName(first: first)
      if first > pass.expected { report(&pass, path, "an earlier journal file is missing", damaged) }
      pass.expected = max(pass.expected, first)
      try scan(path, first: first, &pass, damaged, visit)
    }
    if let newest = pass.newest.map(\.firstSequence).max(), newest > outcome.files.last ?? 0 {
      let path: String = directory + "/" + JournalFormat.fileName(first: newest)
      guard try !environment.files.exists(path) else {
        throw .damaged(path: path, "the file is not listed in its directory")
      }
      pass.expected = max(pass.expected, newest)
      lost(
        &pass, directory,
        outcome.files.isEmpty ? "the journal files are missing" : "the newest journal file is missing", damaged)
    } else if outcome.files.isEmpty && mark.sequence > 0 {
      // From the first record on there always is a file.
      lost(&pass, directory, "the journal files are missing", damaged)
    }
    outcome.records = pass.records
    outcome.isDamaged = pass.isDamaged
    outcome.lastSequence = max(outcome.lastSequence, pass.expected - 1)
    return outcome
  }

  /// What is known on the way through the files.
  private struct Pass {
    var expected: UInt64
    let newest: [NewestFileMark]
    var records = 0
    var isDamaged = false
  }

  private func scan(
    _ path: String, first: UInt64, _ pass: inout Pass, _ damaged: () -> Void,
    _ visit: (ByteBuffer, UInt64) throws(BookieError) -> Void
  ) throws(BookieError) {
    let file = try environment.files.open(path, .readDirect)
    let size = try file.size()
    guard let header = try Self.header(of: file) else {
      // A file gets its name when its header is on the disk.
      return lost(&pass, path, "checksum mismatch in the file header", damaged)
    }
    guard header.first == first else {
      return lost(&pass, path, "the file header belongs to a different journal file", damaged)
    }
    let useMark = mark.file == first && mark.offset >= UInt64(JournalFormat.headerSize)
    var records = JournalRecords(
      file, logID: header.logID, offset: useMark ? Int(clamping: mark.offset) : JournalFormat.headerSize, size: size,
      expected: useMark ? mark.sequence + 1 : first, depth: environment.hasThreads ? 2 : 0)
    while true {
      switch try records.next() {
      case .record(let payload, let sequence):
        pass.expected = max(pass.expected, sequence + 1)
        guard sequence > mark.sequence else { continue }
        pass.records += 1
        try visit(payload, sequence)
      case .damaged(let offset):
        report(
          &pass, path, "checksum mismatch in the record at offset \(offset), which is followed by valid records",
          damaged)
      case .damagedTail(let offset):
        // The number of a record that was synced is not given twice.
        pass.expected += 1
        report(
          &pass, path, "checksum mismatch in the last record (offset \(offset)), although it was fully written", damaged
        )
      case .end(let offset):
        if offset + JournalFormat.alignment > size, !pass.isDamaged,
          pass.newest.contains(.init(firstSequence: first, logID: header.logID))
        {
          lost(&pass, path, "the file was cut off at offset \(size)", damaged)
        }
        logger.debug("reached the end of the journal file", metadata: ["path": "\(path)", "offset": "\(offset)"])
        // The last record may have been written and never synced. From now on it counts.
        return try file.sync()
      }
    }
  }

  private static func header(of file: any StorageFile) throws(BookieError) -> (logID: UInt64, first: UInt64)? {
    let block = AlignedBuffer(capacity: JournalFormat.headerSize)
    let count = try file.read(into: block.bytes, at: 0)
    return JournalFormat.parseHeader(UnsafeRawBufferPointer(rebasing: block.bytes[0..<count]))
  }

  /// Nothing of a file can be read. One record at least is counted as lost with it: the journal then goes on in a file with
  /// another name, and behind a gap, so that the next start comes to the same verdict if nobody has written this one down yet.
  private func lost(_ pass: inout Pass, _ path: String, _ what: String, _ damaged: () -> Void) {
    pass.expected += 1
    report(&pass, path, what, damaged)
  }

  private func report(_ pass: inout Pass, _ path: String, _ what: String, _ damaged: () -> Void) {
    pass.isDamaged = true
    logger.critical(
      "journal is damaged; all ledgers are fenced, and missing entries are reported as unknown until the repair "
        + "completes",
      metadata: ["path": "\(path)", "damage": "\(what)"])
    damaged()
  }
}
