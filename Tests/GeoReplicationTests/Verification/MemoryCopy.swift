import Bytes
import Catalog
import EventLoops
import PulsarWire
import TopicLog

@testable import Verification

/// A region's log in memory, which a test can damage in ways that a broker would refuse.
final class MemoryCopy: VerifySite, DigestSource, @unchecked Sendable {
  var state: TopicCopy
  /// The index of an entry is its entry ID.
  var log: [ByteBuffer] = []
  /// The trimmed entries that the compacted view keeps.
  var view: [Int] = []
  /// The index of the first message of an undecided transaction.
  var firstUndecided: Int?
  var schemas: [[UInt8]: String] = [:]
  var beforePage: (MemoryCopy, DigestRequest) throws -> Void = { _, _ in }
  var beforeSurvey: (MemoryCopy) throws -> Void = { _ in }
  private(set) var entriesRead = 0
  private(set) var bytesAnswered = 0
  private var marks: [MessageOrigin: Position] = [:]
  private let incarnation: UInt64

  init(_ region: String, _ incarnation: UInt64, to destinations: [String]) {
    self.incarnation = incarnation
    state = TopicCopy(origin: MessageOrigin(region: region, incarnation: incarnation), plan: nil)
    (state.exists, state.hasNamespace) = (true, true)
    state.table = .init(isCompacted: false, horizon: .earliest)
    for name in destinations { state.destinations[name] = .init() }
  }

  var localOrigin: MessageOrigin { state.origin }

  func position(_ index: Int) -> Position { Position(ledgerID: Int64(incarnation) * 100, entryID: Int64(index)) }

  /// Each entry is stored at the time of its index, plus one.
  func publish(_ count: Int, payload: ByteBuffer? = nil, _ change: (inout MessageMetadata) -> Void = { _ in }) {
    for index in log.count..<log.count + count {
      var metadata = MessageMetadata(producerName: "p", sequenceID: UInt64(index), publishTimeMs: 1)
      change(&metadata)
      let payload = payload ?? ByteBuffer(string: "message \(index)")
      var entry = ByteBuffer()
      BrokerEntryMetadataView(brokerTimestampMs: Int64(index + 1)).encode(into: &entry)
      EntryEncoder.encode(metadata, payload: payload, into: &entry)
      entry.writeImmutableBuffer(payload)
      log.append(entry)
    }
    marks[localOrigin] = position(log.count - 1)
  }

  func receive(
    _ indices: some Sequence<Int>, from source: MemoryCopy, schema: [UInt8]? = nil, property: (String, String)? = nil
  ) throws {
    for index in indices {
      let (region, at) = (source.localOrigin.region, source.position(index))
      let stamp = OriginStamp(
        region: region, incarnation: source.incarnation, ledgerID: at.ledgerID, entryID: at.entryID,
        storedAtMs: Int64(index + 1))
      let parts = try MetadataRewriter.rewrite(
        entry: source.log[index], replicatedFrom: region, schemaVersion: schema.map { ByteBuffer(bytes: $0) },
        appendingProperty: property)
      var entry = ByteBuffer()
      BrokerEntryMetadataView(brokerTimestampMs: 1 << 40, origin: stamp).encode(into: &entry)
      entry.writeImmutableBuffer(parts.header)
      entry.writeImmutableBuffer(parts.payload)
      log.append(entry)
      marks[source.localOrigin] = max(at, marks[source.localOrigin] ?? at)
    }
  }

  func damage(_ index: Int) { log[index].setInteger(UInt8(ascii: "!"), at: log[index].writerIndex - 1) }

  /// Leaves what readers get of an aborted or void message, or with another type, of a transaction's record.
  func hide(_ index: Int, as type: Int32 = 0) throws {
    var entry = log[index].subslice(0..<(try EntryHeader.parse(log[index]).producerBytesOffset))
    var metadata = MessageMetadata(producerName: "", sequenceID: 0, publishTimeMs: 0)
    metadata.markerType = type
    EntryEncoder.encode(metadata, payload: ByteBuffer(), into: &entry)
    log[index] = entry
  }

  func isHeldBack(through end: Position) async -> Bool { firstUndecided.map { position($0) <= end } ?? false }

  func trim(_ count: Int) {
    (state.retention.trimmedThrough, state.retention.isExhausted) = (position(count - 1), true)
  }

  func copy(of topic: TopicName) throws -> TopicCopy {
    try beforeSurvey(self)
    (state.end, state.entries) = (log.isEmpty ? .earliest : position(log.count - 1), log.count)
    state.storedEnd = firstUndecided == nil ? nil : state.end
    if let firstUndecided { state.end = position(firstUndecided - 1) }
    state.watermarks = marks.map { .init($0, $1) }
    return state
  }

  func digests(of topic: TopicName, _ request: DigestRequest) async throws -> DigestPage {
    try beforePage(self, request)
    let page = try await digestPage(request)
    entriesRead += page.entriesRead
    guard request.bucket == nil else { return page }
    let json = try PolicyJSON.encode(page)
    bytesAnswered += json.count
    return try PolicyJSON.decode(DigestPage.self, from: json, what: "page")
  }

  func entries(after: Position, maxEntries: Int, maxBytes: Int) -> [LogEntry] {
    var (entries, bytes) = ([LogEntry](), 0)
    for index in log.indices.dropFirst(Int(max(after, state.retention.trimmedThrough).entryID + 1)) {
      guard entries.count < maxEntries, bytes < maxBytes, index < firstUndecided ?? .max else { break }
      entries.append(LogEntry(position: position(index), payload: log[index], cumulativeLength: 0))
      bytes += log[index].readableBytes
    }
    return entries
  }

  func compact(_ count: Int, keeping kept: [Int]) {
    trim(count)
    (view, state.table) = (kept, .init(isCompacted: true, horizon: position(count - 1)))
  }

  func tableReader() -> TableReader {
    { [self] after, maxBytes in
      view.map { LogEntry(position: position($0), payload: log[$0], cumulativeLength: 0) }.filter {
        $0.position > after
      }
        + entries(after: after, maxEntries: 1000, maxBytes: maxBytes)
    }
  }

  func tableUpdates(in entry: EntryHeader) -> [(key: ByteBuffer, value: ByteBuffer?)]? {
    guard let key = try? MessageMetadataView(entry.metadata).keyBytes else { return [] }
    return [(key, entry.payloadRange.isEmpty ? nil : entry.payload)]
  }

  func isCompactedBatch(_ entry: ByteBuffer, messages: Int) -> Bool { false }
  func retentionState() -> RetentionState { state.retention }
  func schemaIdentity(of version: [UInt8]) -> [UInt8] { Array((schemas[version] ?? "").utf8) }
}

extension VerifyReport {
  /// Each difference as `region kind count`.
  var findings: [String] { differences.map { "\($0.region) \($0.kind) \($0.messages)" }.sorted() }
}
