import Bytes
import MetadataStore
import ObjectStore
import TopicLog

/// What a sweep did.
package struct SweepReport: Hashable, Sendable {
  package var deletedObjects: Int = 0
  package var abortedUploads: Int = 0
  /// Objects and uploads that no topic references, but that were kept because no record shows them to be obsolete.
  package var unexplained: Int = 0
  /// The keys of the first ten of those, for the log.
  package var unexplainedKeys: [String] = []

  package init() {}
}

/// One pass over a region's objects and unfinished uploads. It deletes only on the evidence of a topic's record: after a
/// loss of metadata, an unreferenced object may be the only copy of its messages.
struct OrphanSweep {
  /// A versioned bucket returns empty pages where it has only delete markers.
  private static let idlePages: Int = 10_000

  private let objects: any ObjectStore
  private let keys: ObjectKeys
  private let metadata: any MetadataStore
  private let olderThanMs: Int64
  /// An object that has been old enough for less than this is new to this sweep or the one before.
  private let recentMs: Int64
  private var report: SweepReport = SweepReport()
  /// A listing has a topic's keys next to each other.
  private var latest: (topic: Name, copies: OffloadedCopies?)?

  init(objects: any ObjectStore, keys: ObjectKeys, metadata: any MetadataStore, olderThanMs: Int64, intervalMs: Int64) {
    (self.objects, self.keys, self.metadata, self.olderThanMs) = (objects, keys, metadata, olderThanMs)
    recentMs = max(60_000, 2 * intervalMs)
  }

  mutating func run() async throws -> SweepReport {
    var next: String?
    var listsUploads: Bool = false
    var budget: ListingBudget = ListingBudget(idlePages: Self.idlePages)
    repeat {
      let page: ObjectPage<UnfinishedUpload> = try await objects.listUploads(prefix: keys.prefix, page: next)
      latest = nil
      if !page.items.isEmpty { listsUploads = true }
      for item in page.items where item.startedMs < olderThanMs { try await sweep(item) }
      next = page.next
      if next != nil { try budget.spend(lastKey: page.items.last?.upload.key, in: objects.name) }
    } while next != nil
    budget = ListingBudget(idlePages: Self.idlePages)
    repeat {
      let page: ObjectPage<StoredObject> = try await objects.list(prefix: keys.prefix, page: next)
      latest = nil
      for item in page.items where item.modifiedMs < olderThanMs {
        if !listsUploads { try await sweepUploads(of: item) }
        try await sweep(item)
      }
      next = page.next
      if next != nil { try budget.spend(lastKey: page.items.last?.key, in: objects.name) }
    } while next != nil
    return report
  }

  /// MinIO lists unfinished uploads only for an exact key. That costs a request, so it is asked only about an object that
  /// is about to be deleted, or is recent: a former owner begins its upload at about the same time as the new one.
  private mutating func sweepUploads(of item: StoredObject) async throws {
    let found: OffloadedCopies.State? = try await state(of: item.key, writtenMs: item.modifiedMs)
    let isRecent: Bool = item.modifiedMs >= olderThanMs - recentMs
    guard found == .obsolete || (found == .verified && isRecent) else { return }
    let uploads: [UnfinishedUpload] = try await LedgerObject.unfinishedUploads(of: item.key, in: objects)
    for upload in uploads where upload.startedMs < olderThanMs { try await sweep(upload) }
  }

  private mutating func sweep(_ item: UnfinishedUpload) async throws {
    switch try await state(of: item.upload.key, writtenMs: item.startedMs) {
    case .uploading, nil: break
    case .unknown: keep(item.upload.key)
    case .verified, .obsolete:
      try await objects.abort(item.upload)
      report.abortedUploads += 1
    }
  }

  private mutating func sweep(_ item: StoredObject) async throws {
    switch try await state(of: item.key, writtenMs: item.modifiedMs) {
    case .uploading, .verified, nil: break
    case .unknown: keep(item.key)
    case .obsolete:
      try await objects.delete(item.key)
      report.deletedObjects += 1
    }
  }

  private mutating func keep(_ key: String) {
    report.unexplained += 1
    if report.unexplainedKeys.count < 10 { report.unexplainedKeys.append(key) }
  }

  /// Returns nil if the topic's name is too long to be in the key, so that its record cannot be found.
  private mutating func state(of key: String, writtenMs: Int64) async throws -> OffloadedCopies.State? {
    try Task.checkCancellation()
    guard let parsed = keys.parse(key) else { return .unknown }
    guard let topic = parsed.topic else { return nil }
    if latest?.topic != Name(topic) {
      do {
        let copies = try await OffloadedCopies.read(of: topic, in: metadata)
        latest = (Name(topic), copies)
      } catch is TopicLogError {
        // A record that cannot be decoded is no evidence, and must not stop the sweep of other topics.
        latest = (Name(topic), nil)
      }
    }
    return latest?.copies?.state(ledgerID: parsed.ledgerID, token: parsed.token, writtenMs: writtenMs) ?? .unknown
  }
}
