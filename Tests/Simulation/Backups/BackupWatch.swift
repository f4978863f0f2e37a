import Backup
import Catalog
import EventLoops
import Region
import Statistics

/// Enables the backup of one namespace in one life of a region, and collects what its status promises.
final class BackupWatch: @unchecked Sendable {
  /// A status with a window, and the bucket as it was at that moment.
  struct Promise {
    let status: BackupStatus
    let window: ClosedRange<Int64>
    let atMs: Int64
    let objects: Vault.Objects

    func includes(_ timeMs: Int64) -> Bool {
      window.contains(timeMs) && !status.holes.contains { $0.fromMs < timeMs && timeMs < $0.untilMs ?? .max }
    }
  }

  let chronicle: Chronicle
  private(set) var promises: [Promise] = []
  private let policy: BackupPolicy
  private var latest: BackupStatus?
  private var isEnabled: Bool = false
  private var nextCall: NIODeadline

  init(_ chronicle: Chronicle, _ policy: BackupPolicy, from start: NIODeadline) {
    (self.chronicle, self.policy, nextCall) = (chronicle, policy, start)
  }

  var region: RegionLife { chronicle.region }
  var name: String { "the backup of \(chronicle.namespace) in \(region.name)" }
  var hasNamespace: Bool { region.metadata.records[PolicyKey.namespaces + "\(chronicle.namespace)"] != nil }
  private var stage: Stage { region.stage }

  /// Nil once the status says that everything before a time is saved.
  func delay(behind timeMs: Int64) -> String? {
    if let latest, let end = latest.windowEndMs, max(end, latest.unchangedThroughMs ?? end) >= timeMs { return nil }
    return "R22: \(name) does not reach \(Stage.show(timeMs)): \(latest.map { "\($0)" } ?? "no status")"
  }

  func look() {
    chronicle.look()
    let host: BrokerHost = stage.network.pick(region.brokers)
    guard stage.now >= nextCall, hasNamespace, let service = host.core?.backups else { return }
    nextCall = stage.now + .milliseconds(750)
    host.machine?.run { [self] in
      await stage.logger("operator").attempt("attend to \(name)") {
        if !isEnabled { _ = try await service.enable(policy, in: chronicle.namespace) }
        isEnabled = true
        let before: Vault.Objects = region.vault.objects
        let status: BackupStatus? = try await service.status(of: chronicle.namespace)
        if let status { record(status, before: before) }
      }
    }
  }

  private func record(_ status: BackupStatus, before: Vault.Objects) {
    latest = status
    if let damage = status.damage { stage.fail("R22: \(name) reports damage: \(damage)") }
    guard let start = status.windowStartMs, let end = status.windowEndMs, start <= end else { return }
    stage.note("BACKUP \(name): \(Stage.show(start)) to \(Stage.show(end)) \(status.holes) \(status.problem ?? "")")
    // Objects can expire while the status is on its way.
    let objects: Vault.Objects = before.merging(region.vault.objects) { $1 }
    let promise = Promise(status: status, window: start...end, atMs: stage.nowMs, objects: objects)
    if let last = promises.last { compare(promise, with: last) }
    promises.append(promise)
  }

  private func compare(_ promise: Promise, with last: Promise) {
    guard promise.status.series == last.status.series else {
      if chronicle.skewMs < 60_000 { stage.fail("R22: \(name) starts a new series without a cause") }
      return
    }
    for (key, old) in last.objects {
      guard let new = promise.objects[key] else {
        if key.contains("/packs/") { stage.tally.note(backup: .expiry) }
        continue
      }
      if new.bytes != old.bytes { stage.fail("R22: \(name) has overwritten \(key)") }
    }
    if promise.status.holes.count > last.status.holes.count { stage.tally.note("backup hole") }
    let start: Int64 = promise.window.lowerBound
    if last.status.holes.isEmpty, promise.status.holes.isEmpty, start > last.window.lowerBound,
      start - chronicle.skewMs > promise.atMs - policy.keepMs
    {
      stage.fail("R22: \(name) has expired the times before \(Stage.show(start)) too early")
    }
  }
}
