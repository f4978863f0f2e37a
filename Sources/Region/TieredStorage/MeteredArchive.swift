import Admin
import EventLoops
import Ledgers
import TopicLog

/// What a broker has done in tiered storage since it started.
struct OffloadCounts: Sendable {
  var ledgers: Int = 0
  var uploadedBytes: Int64 = 0
  var readBytes: Int = 0
  var deletions: Int = 0
  var orphans: Int = 0
  var failures: [String: Int] = ["upload": 0, "read": 0, "delete": 0, "sweep": 0]
  var ineffectivePolicies: Int = 0

  func samples(cluster: String, cachedBytes: Int) -> [MetricSample] {
    let labels: [MetricSample.Label] = [.init("cluster", cluster)]
    func counter(_ name: String, _ value: some BinaryInteger, _ more: [MetricSample.Label] = []) -> MetricSample {
      MetricSample("meridian_offload_\(name)_total", Double(value), labels: labels + more, kind: .counter)
    }
    let totals: [MetricSample] = [
      counter("ledgers", ledgers), counter("written_bytes", uploadedBytes), counter("read_bytes", readBytes),
      counter("deleted_ledgers", deletions), counter("deleted_orphans", orphans),
      MetricSample("meridian_offload_cache_bytes", Double(cachedBytes), labels: labels),
      MetricSample("meridian_offload_ineffective_policies", Double(ineffectivePolicies), labels: labels),
    ]
    return totals + failures.sorted { $0.key < $1.key }.map { counter("errors", $1, [.init("operation", $0)]) }
  }
}

/// Counts the work and the failures of an archive.
struct MeteredArchive: LedgerArchive {
  let archive: any LedgerArchive
  let counts: NIOLockedValueBox<OffloadCounts>

  var store: String { archive.store }

  func upload(_ ledger: ArchivedLedger, from source: @escaping @Sendable (Int64) async throws -> LedgerEntries)
    async throws
  {
    try await countingFailure(of: "upload") { try await archive.upload(ledger, from: source) }
    counts.withLockedValue {
      $0.ledgers += 1
      $0.uploadedBytes += ledger.size
    }
  }

  func read(_ ledger: ArchivedLedger, from first: Int64, maxEntries: Int, maxBytes: Int) async throws -> LedgerEntries {
    let entries: LedgerEntries = try await countingFailure(of: "read") {
      try await archive.read(ledger, from: first, maxEntries: maxEntries, maxBytes: maxBytes)
    }
    let size: Int = entries.reduce(0) { $0 + $1.payload.readableBytes }
    counts.withLockedValue { $0.readBytes += size }
    return entries
  }

  func delete(_ ledger: ArchivedLedger) async throws {
    try await countingFailure(of: "delete") { try await archive.delete(ledger) }
    counts.withLockedValue { $0.deletions += 1 }
  }

  func measure(_ ledger: ArchivedLedger) async throws -> ArchivedLedger? { try await archive.measure(ledger) }

  private func countingFailure<Value>(of operation: String, _ body: () async throws -> Value) async throws -> Value {
    do {
      return try await body()
    } catch {
      if !(error is CancellationError) { counts.withLockedValue { $0.failures[operation, default: 0] += 1 } }
      throw error
    }
  }
}
