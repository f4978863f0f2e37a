import Bytes
import EventLoops
import LogModel
import PulsarWire

/// Reads a topic as a `readCompacted` consumer does: at least one entry after a position, unless the topic ends there.
package typealias TableReader = @Sendable (_ after: Position, _ maxBytes: Int) async throws -> [LogEntry]

extension DigestSource {
  /// Reads one page of rows, which is limited in bytes, rows and time.
  func tablePage(_ request: DigestRequest, _ shard: TableShard) async throws -> DigestPage {
    let deadline: NIODeadline = .now() + .seconds(1)
    let read: TableReader = await tableReader()
    var page: DigestPage = DigestPage(windows: request.windows)
    var (after, rows): (Position, [TableRow]) = (request.after, [])
    while after < request.through {
      try Task.checkCancellation()
      let batch: [LogEntry] = try await read(after, min(request.maxBytes - page.bytesRead, 256 << 10))
        .filter { $0.position <= request.through }
      let part: TableDigester.Part = try await hashing.runIfActive {
        try TableDigester(request, shard, of: self).digest(batch)
      }
      rows += part.rows
      after = part.last ?? request.through
      page.bytesRead += batch.reduce(0) { $0 + $1.payload.readableBytes }
      guard page.bytesRead < request.maxBytes, rows.count < TableDigester.pageRows, .now() < deadline else { break }
    }
    (page.rows, page.next) = (TableRow.encode(rows), after < request.through ? after : nil)
    return page
  }
}

/// Turns entries into rows. Not thread-safe.
private struct TableDigester {
  typealias Part = (rows: [TableRow], last: Position?)

  static let pageRows: Int = 10_000

  private let request: DigestRequest
  private let shard: TableShard
  private let log: any DigestSource
  private let local: MessageOrigin
  private let hasher: FingerprintHasher = FingerprintHasher()

  init(_ request: DigestRequest, _ shard: TableShard, of log: any DigestSource) {
    (self.request, self.shard, self.log, local) = (request, shard, log, log.localOrigin)
  }

  /// Stops after the entry that fills a page.
  func digest(_ entries: [LogEntry]) throws -> Part {
    var part: Part = ([], nil)
    for entry in entries where part.rows.count < Self.pageRows {
      try add(entry, to: &part.rows)
      part.last = entry.position
    }
    return part
  }

  private func add(_ entry: LogEntry, to rows: inout [TableRow]) throws {
    let header: EntryHeader = try EntryHeader.parse(entry.payload)
    let metadata: MessageMetadataView = try MessageMetadataView(header.metadata)
    let place: EntryPlace = EntryPlace(header, at: entry.position)
    let origin: MessageOrigin? =
      header.brokerEntryMetadata?.origin.map { MessageOrigin(region: $0.region, incarnation: $0.incarnation) }
      ?? (metadata.facts.isReplicated ? nil : local)
    let isForAll: Bool =
      metadata.replicateTo.map { list in request.regions.allSatisfy { $0 == origin?.region || list.contains($0) } }
      ?? true
    let window: Int? = request.windows.firstIndex { isForAll && $0.origin == origin && place.position <= $0.through }
    // Compaction keeps every entry whose keys cannot be read, so each counts as a key of its own.
    let updates: [(key: ByteBuffer, value: ByteBuffer?)] =
      log.tableUpdates(in: header) ?? [(header.payload, header.payload)]
    for update in updates {
      let key: UInt64 = try hasher.hash(update.key, ByteBuffer()).prefix
      guard shard.contains(key) else { continue }
      let value: UInt64 = try update.value.map { try hasher.hash($0, ByteBuffer()).prefix | 1 } ?? 0
      rows.append(TableRow(key: key, value: value, window: Int16(window ?? -1), place: place))
    }
  }
}
