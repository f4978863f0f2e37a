import Broker
import Catalog
import EventLoops
import Telemetry

/// The leader's expiry and daily check of a namespace's series. They run concurrently with the rounds.
struct SeriesMaintenance: Sendable {
  let namespace: NamespaceName
  let site: BackupSite

  /// Both read every manifest of the window.
  private static let timeLimit: TimeAmount = .hours(6)

  func run() async {
    var lastRun: NIODeadline?
    while !Task.isCancelled {
      await pauseUnlessCancelled(for: site.settings.interval)
      guard let policy = site.broker.policies.backupPolicy(of: namespace), !Task.isCancelled else { continue }
      if let lastRun, .now() - lastRun < .milliseconds(min(policy.keepMs / 8, site.settings.idleMs)) { continue }
      await site.broker.logger.attempt("maintain the backup of \(namespace)", level: .debug) {
        try await withTimeout(Self.timeLimit, on: site.loop) { try await maintain(policy) }
      }
      lastRun = .now()
    }
  }

  private func maintain(_ policy: BackupPolicy) async throws {
    guard let record = try await site.registry.align(namespace), record.series == policy.series, let head = record.head
    else { return }
    let store: SeriesStore = try await site.open(policy)
    if record.damage != nil || abs(WallClock.nowMs() - record.checkedAtMs) >= site.settings.checkMs {
      try await check(store, head: head)
    }
    guard record.progress.coverage.bases.count > 1 || record.firstKept > 1 else { return }
    var problem: String?
    do {
      let expiry = SeriesExpiry(try await SeriesReader(store, head: head), keepMs: policy.keepMs)
      // The reported window shrinks before its objects go.
      try await site.registry.update(namespace, series: store.id) { $0.expire(before: expiry.firstKept) }
      try await expiry.run()
    } catch {
      try Task.checkCancellation()
      problem = "\(error)"
    }
    guard problem != record.expiryProblem else { return }
    try await site.registry.update(namespace, series: store.id) { $0.expiryProblem = problem }
  }

  private func check(_ store: SeriesStore, head: ManifestName) async throws {
    var found: BackupError?
    do {
      try await SeriesSample.check(store, head: head)
    } catch let error as BackupError {
      site.broker.logger.error("backup is damaged", metadata: ["namespace": "\(namespace)", "reason": "\(error)"])
      found = error
    }
    try await site.registry.update(namespace, series: store.id) { record in
      record.checkedAtMs = WallClock.nowMs()
      if let found {
        if record.damage == nil { record.note(found) }
      } else if let damage = record.damage, damage.isAlwaysFound, damage.manifest < head.number {
        record.damage = nil
      }
    }
  }
}
