import EventLoops
import Ledgers

/// The ledgers of the region that wait for repair. They are counted during a scrape, and by the auditor only.
struct RepairMetrics: Sendable {
  /// Bounds the load that a scrape puts on the metadata store after a large bookie is lost.
  private static let maximumCount: Int = 10_000

  private let status: Question<AutoRecoveryStatus>

  init(_ ledgers: LedgerClient, on loop: any EventLoop) {
    status = Question(on: loop, limit: .seconds(2)) {
      try await LedgerOperator(client: ledgers).autoRecoveryStatus(countingUpTo: Self.maximumCount)
    }
  }

  /// The values are NaN if the metadata store does not answer in time.
  func samples() async -> [MetricSample] {
    let known: AutoRecoveryStatus? = try? await status.answer().get()
    let values: KeyValuePairs<String, Int?> = [
      "under_replicated_ledgers": known?.underReplicatedLedgers, "unrecoverable_ledgers": known?.unrecoverableLedgers,
      "recovery_enabled": known.map { $0.isEnabled ? 1 : 0 },
    ]
    return values.map { name, value in MetricSample("auditor_meridian_\(name)", value.map { Double($0) } ?? .nan) }
  }
}
