import Glibc

/// One journal file that is being written.
///
/// The space ahead of the records is written with zeros beforehand, or is that of an old journal file: a sync then changes no
/// file system metadata, which makes it about twice as fast, and a full disk shows before a record is begun. Whoever comes
/// while the file grows waits for that, so it grows by little where records are small.
struct JournalFile {
  let firstSequence: UInt64
  let logID: UInt64
  let path: String
  private(set) var offset = JournalFormat.headerSize
  private let file: any StorageFile
  private var allocated: Int
  private let growth: ClosedRange<Int>

  /// The file grows by enough for so many records like the present one.
  private static let recordsAhead = 64
  /// From this size on, writing zeros first costs a record more than it saves its sync.
  private static let largeRecord = 512 << 10
  /// Pages that are never written take no memory, and no add waits for them to be cleared.
  private nonisolated(unsafe) static let zeros: UnsafeRawBufferPointer = {
    let count = 1 << 20
    let start = mmap(nil, count, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
    precondition(start != MAP_FAILED, "out of memory")
    return UnsafeRawBufferPointer(start: start, count: count)
  }()
  /// The name of a file that is being prepared.
  static let nextName = "next.free"

  /// Creates the file for records from `firstSequence` on, out of `recycled` if there is one.
  ///
  /// It gets its name only when its header and its space are on the device: a file with the name of a journal has begun, and
  /// what fails before leaves none.
  /// - Parameters:
  ///   - replaces: whether there is a file of its name which is known to hold no record.
  ///   - growth: bytes by which it grows at once, unless a record needs more.
  init(
    directory: String, firstSequence: UInt64, recycled: String?, replaces: Bool = false, growth: ClosedRange<Int>,
    mode: StorageFileMode, environment: StorageEnvironment
  ) throws(BookieError) {
    let files = environment.files
    self.firstSequence = firstSequence
    path = directory + "/" + JournalFormat.fileName(first: firstSequence)
    logID = environment.random()
    self.growth = growth
    let step = JournalFormat.aligned(max(growth.lowerBound, JournalFormat.alignment))
    let prepared = recycled ?? directory + "/" + Self.nextName
    // Only what this format wrote can be told from what will be written over it.
    if let recycled, try !Self.isJournal(recycled, files) { try files.remove(recycled) }
    file = try files.open(prepared, mode)
    allocated = try file.size() / JournalFormat.alignment * JournalFormat.alignment
    let block = AlignedBuffer(capacity: JournalFormat.headerSize)
    block.zero(0..<JournalFormat.headerSize)
    JournalFormat.header(logID: logID, first: firstSequence).withUnsafeBytes { block.bytes.copyMemory(from: $0) }
    try file.write(UnsafeRawBufferPointer(rebasing: block.bytes[0..<JournalFormat.headerSize]), at: 0)
    if allocated < JournalFormat.headerSize + step {
      allocated = max(allocated, JournalFormat.headerSize)
      do throws(BookieError) {
        try extend(to: allocated + step)
      } catch {
        // Records that find no room are refused when they come.
        guard error.isOutOfSpace else { throw error }
      }
    }
    try file.syncAll()
    try files.rename(prepared, to: path, replaces: replaces)
    do throws(BookieError) {
      try files.syncDirectory(directory)
    } catch {
      // Whoever tries again finds everything as it was.
      if !replaces { try? files.rename(path, to: prepared) }
      throw error
    }
    guard allocated > offset else { return }
    // The file has begun, and the mark only helps to notice its loss.
    try? NewestFileMark(firstSequence: firstSequence, logID: logID).write(in: directory, files)
  }

  /// Whether the file was written by this version of the format.
  private static func isJournal(_ path: String, _ files: any StorageFiles) throws(BookieError) -> Bool {
    let block = AlignedBuffer(capacity: JournalFormat.headerSize)
    let count = try files.open(path, .read).read(into: block.bytes, at: 0)
    return JournalFormat.parseHeader(UnsafeRawBufferPointer(rebasing: block.bytes[0..<count])) != nil
  }

  /// Whether a record of `size` bytes still fits below `limit`.
  func fits(_ size: Int, limit: Int) -> Bool {
    offset == JournalFormat.headerSize || offset + size <= limit
  }

  /// Whether a record of `size` bytes would have to wait for the file to grow. A block always remains after the last record,
  /// so that a file without one is known to have been cut.
  func lacksRoom(for size: Int) -> Bool { offset + size >= allocated }

  /// Makes sure that there is space for a record of `size` bytes. Nothing is lost if there is not.
  mutating func reserve(_ size: Int) throws(BookieError) {
    guard lacksRoom(for: size) else { return }
    let step = min(max(Self.recordsAhead * size, growth.lowerBound), growth.upperBound)
    let goal = max(offset + size + JournalFormat.alignment, allocated + JournalFormat.aligned(step))
    guard size >= Self.largeRecord, file.allocate(allocated..<goal) else { return try extend(to: goal) }
    allocated = goal
    try file.syncAll()
  }

  /// Writes a sealed record of a whole number of blocks. It takes effect with `sync`; until then it is written over by the
  /// next one.
  func write(_ record: UnsafeRawBufferPointer) throws(BookieError) {
    try file.write(record, at: offset)
  }

  /// Returns when the record of `size` bytes that was written is on the device.
  mutating func sync(_ size: Int) throws(BookieError) {
    try file.sync()
    offset += size
  }

  private mutating func extend(to goal: Int) throws(BookieError) {
    let before: Int = allocated
    while allocated < goal {
      let count = min(Self.zeros.count, goal - allocated)
      do throws(BookieError) {
        try file.write(UnsafeRawBufferPointer(rebasing: Self.zeros[0..<count]), at: allocated)
      } catch {
        // Smaller records will use what was added.
        if allocated > before { try file.syncAll() }
        throw error
      }
      allocated += count
    }
    try file.syncAll()
  }
}

/// Memory at an address that direct I/O accepts.
final class AlignedBuffer {
  let bytes: UnsafeMutableRawBufferPointer

  init(capacity: Int) {
    bytes = .allocate(byteCount: JournalFormat.aligned(capacity), alignment: JournalFormat.alignment)
  }

  deinit { bytes.deallocate() }

  func zero(_ range: Range<Int>) {
    guard !range.isEmpty else { return }
    UnsafeMutableRawBufferPointer(rebasing: bytes[range]).initializeMemory(as: UInt8.self, repeating: 0)
  }
}
