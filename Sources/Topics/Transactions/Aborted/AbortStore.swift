import Catalog
import EventLoops
import MetadataStore
import PulsarWire

/// Keeps a topic's ``AbortSegment``s in the metadata store.
///
/// Only an adoption takes an abort back, and a segment is deleted only when it has expired or a later key has its ranges. So whatever is listed
/// is true and complete, even after a crash between two writes, and while a former owner of the topic still writes.
package struct AbortStore: Sendable {
  package static let root: String = "/topic-aborts/"
  private static let page: Int = 2

  private let metadata: any MetadataStore
  private let prefix: String

  init(of topic: TopicName, in metadata: any MetadataStore) {
    (self.metadata, prefix) = (metadata, "\(Self.root)\(topic.storagePath)/")
  }

  /// A name that follows the number `newest`. With the time in it, numbers are not used again after a restore.
  static func name(after newest: UInt64) -> AbortSegment.Name {
    AbortSegment.Name(
      number: max(newest + 1, UInt64(clamping: WallClock.nowMs())), token: UInt64(Chance.number(in: 0...Int64.max)))
  }

  private func key(_ name: AbortSegment.Name) -> String {
    let number: String = String(name.number, radix: 16)
    return prefix + String(repeating: "0", count: 16 - number.count) + number + "-" + String(name.token, radix: 16)
  }

  func put(_ segment: AbortSegment) async throws { try await metadata.put(key(segment.name), segment.encode()) }

  func delete(_ name: AbortSegment.Name) async throws { try await metadata.delete(key(name)) }

  func load() async throws -> SealedAborts {
    var (segments, last): ([AbortSegment], String?) = ([], nil)
    while true {
      let records: [MetadataRecord] = try await metadata.list(prefix: prefix, after: last, limit: Self.page)
      for record in records {
        guard let segment: AbortSegment = AbortSegment(decoding: record.value) else {
          throw BrokerError(.persistence, "The record \(record.key) is damaged or was written by a newer version")
        }
        segments.append(segment)
      }
      guard records.count == Self.page else { return SealedAborts(segments) }
      last = records.last?.key
    }
  }

  /// Rewrites the segments that list any of these transactions.
  func remove(_ ids: [TransactionID], from sealed: SealedAborts) async throws -> SealedAborts {
    let listed: [TransactionID] = ids.filter(sealed.contains)
    guard !listed.isEmpty else { return sealed }
    for segment in sealed.segments {
      let rest: AbortSegment = segment.removing(listed)
      if rest.count < segment.count { try await put(rest) }
    }
    return try await load()
  }

  func deleteAll() async throws {
    for key in try await metadata.keys(prefix: prefix) { try await metadata.delete(key) }
  }
}
