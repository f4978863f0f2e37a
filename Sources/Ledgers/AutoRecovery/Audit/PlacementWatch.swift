import EventLoops
import MetadataStore

/// Checks placement whenever a bookie arrives or moves, and publishes the coverage, by which health reports a pending check.
/// It runs beside the auditor's other checks, which can take hours.
final class PlacementWatch: Sendable {
  private let client: LedgerClient
  private let coverage: NIOLockedValueBox<PlacementCoverage>

  init(client: LedgerClient, moveDelayMs: Int64) {
    self.client = client
    coverage = NIOLockedValueBox(PlacementCoverage(moveDelayMs: moveDelayMs))
  }

  /// When the last completed check began.
  var lastCheckMs: Int64? { coverage.withLockedValue { $0.lastCheck?.startMs } }

  /// Runs `scan`, and records what it has covered.
  func check(_ scan: () async throws -> Void) async throws {
    try await client.directory.refresh()
    let check = PlacementCoverage.Check(startMs: UnderReplicationStore.nowMs(), stays: client.directory.stays)
    try await scan()
    coverage.withLockedValue { if check.startMs >= $0.lastCheck?.startMs ?? 0 { $0.lastCheck = check } }
  }

  /// Runs `scan` whenever a check is due, until the lease expires.
  func keepChecking(under lease: MetadataLease, every interval: Duration, _ scan: () async throws -> Void) async throws
  {
    while !lease.isExpired {
      try await pause(for: interval)
      let stays: [String: BookiePlace.Stay] = client.directory.stays
      guard coverage.withLockedValue({ $0.isDue(stays, nowMs: UnderReplicationStore.nowMs()) }) else { continue }
      if try await client.marks.disabledSinceMs() == nil { try await check(scan) }
    }
  }

  /// Publishes each change of the coverage, until the lease expires.
  func keepPublishing(under lease: MetadataLease, every interval: Duration) async throws {
    var published: [String: BookiePlace]?
    while !lease.isExpired {
      let stays: [String: BookiePlace.Stay] = client.directory.stays
      let covered: [String: BookiePlace] = coverage.withLockedValue { $0.covered(stays) }
      if covered != published { try await client.marks.setPlacementCoverage(covered, lease: lease) }
      published = covered
      try await pause(for: interval)
    }
  }
}
