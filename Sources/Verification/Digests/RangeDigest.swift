import Bytes
import Catalog
import LogModel
import PulsarWire

/// The messages in a range of one region's log, with their positions and stored bytes. A backup has the same digest.
package struct RangeDigest: Codable, Equatable, Sendable {
  package private(set) var entries: Int = 0
  /// The broker timestamp of the first entry.
  package private(set) var firstStoredAtMs: Int64?
  private var sum: Fingerprint = .init()

  package init() {}

  /// Leaves out markers and hidden entries. It must not run on a loop.
  package init(_ all: some Sequence<LogEntry>) throws {
    let hasher = FingerprintHasher()
    var head = ByteBuffer()
    for entry in all {
      let header: EntryHeader = try EntryHeader.parse(entry.payload)
      guard try MessageMetadataView(header.metadata).facts.markerType == nil else { continue }
      head.clear()
      head.writeMultipleIntegers(entry.position.ledgerID, entry.position.entryID)
      sum.add(try hasher.hash(head, entry.payload))
      firstStoredAtMs = firstStoredAtMs ?? header.brokerEntryMetadata?.brokerTimestampMs
      entries += 1
    }
  }

  package mutating func append(_ later: RangeDigest) {
    entries &+= later.entries
    firstStoredAtMs = firstStoredAtMs ?? later.firstStoredAtMs
    sum.add(later.sum)
  }
}

extension VerifySite {
  /// Nil if the region has trimmed part of the range.
  /// - Parameter stopsEarly: whether the first page with a message is enough.
  package func digest(of topic: TopicName, after: Position, through: Position, stopsEarly: Bool = false) async throws
    -> RangeDigest?
  {
    var request = DigestRequest(after: after, through: through, windows: [], regions: [], isRange: true)
    var digest = RangeDigest()
    while request.after < through, !stopsEarly || digest.entries == 0 {
      let page: DigestPage = try await digests(of: topic, request)
      if page.wasOvertaken { return nil }
      guard let part = page.range, page.next ?? .latest > request.after else {
        throw BrokerError(
          .preconditionFailed, "The region sent no valid digest of \(topic): it may run an earlier release")
      }
      digest.append(part)
      request.after = page.next ?? through
    }
    return digest
  }
}

extension DigestSource {
  func rangePage(_ request: DigestRequest) async throws -> DigestPage {
    var page = DigestPage(windows: [])
    var failure: (any Error)?
    do {
      let batch: [LogEntry] = try await entries(
        after: request.after, maxEntries: 5000, maxBytes: min(request.maxBytes, 1 << 20))
      page.range = try await hashing.runIfActive { try RangeDigest(batch.prefix { $0.position <= request.through }) }
      page.next = batch.last.flatMap { $0.position < request.through ? $0.position : nil }
    } catch {
      failure = error
    }
    page.wasOvertaken = await retentionState().trimmedThrough > request.after
    if let failure, !page.wasOvertaken { throw failure }
    return page
  }
}
