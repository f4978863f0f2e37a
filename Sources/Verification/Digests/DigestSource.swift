import PulsarWire
import Bytes
import Catalog
import EventLoops
import LogModel

/// A log that can be digested.
package protocol DigestSource: Sendable {
  /// The origin of the entries without a stamp.
  var localOrigin: MessageOrigin { get }
  /// At least one entry, unless the log ends at `position`. An aborted or void message is a marker of type 0.
  func entries(after position: Position, maxEntries: Int, maxBytes: Int) async throws -> [LogEntry]
  /// Whether an undecided transaction keeps the log from being read through this position.
  func isHeldBack(through position: Position) async -> Bool
  func tableReader() async -> TableReader
  /// The keys and values of an entry in order, with nil for a deletion; nil if its keys cannot be read. Thread-safe.
  func tableUpdates(in entry: EntryHeader) -> [(key: ByteBuffer, value: ByteBuffer?)]?
  /// Whether compaction has removed some of a batch's messages. Thread-safe.
  func isCompactedBatch(_ entry: ByteBuffer, messages: Int) -> Bool
  func retentionState() async -> RetentionState
  /// The bytes that identify a schema in every region; empty if the version was removed.
  func schemaIdentity(of version: [UInt8]) async throws -> [UInt8]
}

/// One thread, so that verification uses at most one CPU of a broker for hashing, and never an event loop.
let hashing: NIOThreadPool = {
  let pool: NIOThreadPool = NIOThreadPool(numberOfThreads: 1, name: "verify")
  pool.start()
  return pool
}()

extension DigestSource {
  package func isHeldBack(through position: Position) async -> Bool { false }

  /// Reads one page, which is limited in bytes, digests and time.
  package func digestPage(_ request: DigestRequest) async throws -> DigestPage {
    try request.validate()
    // The end of the visible log would look like the end of the region's messages.
    guard await !isHeldBack(through: request.through) else {
      throw BrokerError.notReady("The topic was reloaded and is waiting for the outcome of a transaction: try again")
    }
    if request.isRange == true { return try await rangePage(request) }
    if let shard = request.table { return try await tablePage(request, shard) }
    let deadline: NIODeadline = .now() + .seconds(1)
    let maxBytes: Int = request.export == nil ? request.maxBytes : min(request.maxBytes, 1 << 20)
    var digester: PageDigester = PageDigester(request, of: self)
    var (after, wasOvertaken): (Position, Bool) = (request.after, false)
    var (count, bytes): (Int, Int) = (0, 0)
    repeat {
      try Task.checkCancellation()
      var batch: [LogEntry] = []
      do {
        batch = try await entries(after: after, maxEntries: 1000, maxBytes: min(maxBytes - bytes, 1 << 20))
      } catch {
        guard await retentionState().trimmedThrough > after else { throw error }
      }
      let trimmed: Position = await retentionState().trimmedThrough
      if trimmed > after {
        (digester, after, wasOvertaken) = (PageDigester(request, of: self), trimmed, true)
        continue
      }
      after = batch.last?.position ?? request.through
      batch.removeAll { $0.position > request.through }
      (count, bytes) = (count + batch.count, batch.reduce(bytes) { $0 + $1.payload.readableBytes })
      try await add(batch, to: digester)
    } while after < request.through && bytes < maxBytes && digester.digestCount < 1000 && .now() < deadline
    var page: DigestPage = digester.result
    (page.entriesRead, page.bytesRead, page.wasOvertaken) = (count, bytes, wasOvertaken)
    page.next = after < request.through ? after : nil
    page.retention = await retentionState()
    return page
  }

  private func add(_ batch: [LogEntry], to digester: PageDigester) async throws {
    var start: Int = 0
    while let stop = try await hashing.runIfActive({ [start] in try digester.add(batch, from: start) }) {
      let version: [UInt8] = Array(stop.schema.readableBytesView)
      try digester.define(schema: ByteBuffer(bytes: version), as: await schemaIdentity(of: version))
      start = stop.index
    }
  }
}
