import Broker
import Catalog
import EventLoops
import Ownership
import Telemetry

/// A broker's work for one namespace with a backup policy: its limits, and the rounds while it is the leader. Thread-safe.
final class NamespaceBackup: Sendable {
  /// Numbers of rounds.
  private struct Counts {
    var started: Int = 0
    var finished: Int = 0
    var demanded: Int = 0
  }

  private static let shortestPause: Duration = .milliseconds(20)
  private static let firstBackoff: Duration = .milliseconds(250)

  private let namespace: NamespaceName
  private let site: BackupSite
  private let counts: NIOLockedValueBox<Counts> = NIOLockedValueBox(Counts())
  private let changes: ChangeSignal
  private let markedAtMs: NIOLockedValueBox<Int64?> = NIOLockedValueBox(nil)
  private let inbound: NIOLockedValueBox<InboundWatch> = NIOLockedValueBox(InboundWatch())

  init(_ namespace: NamespaceName, at site: BackupSite) {
    (self.namespace, self.site, changes) = (namespace, site, ChangeSignal(on: site.loop))
  }

  private var isLeader: Bool { site.broker.ownership?.isLeader != false }

  /// Returns when it is cancelled.
  func run() async {
    let limits: Task<Void, Never> = Task(on: site.loop) { await self.enforceLimits() }
    defer { limits.cancel() }
    while !Task.isCancelled {
      if isLeader { await lead() }
      await pauseUnlessCancelled(for: site.settings.tick)
    }
    counts.withLockedValue { $0.finished = .max }
    changes.signal()
  }

  /// A namespace's deletion is dated by its start, because its topics can be gone before the next round.
  func policiesChanged() {
    let isMarked: Bool = site.broker.policies.cachedPolicies(for: namespace) == nil
    markedAtMs.withLockedValue { $0 = isMarked ? $0 ?? WallClock.nowMs() : nil }
  }

  /// Starts a round without waiting for the interval, and returns when it has ended or `limit` has passed.
  func demandRound(waitingAtMost limit: Duration) async {
    let number: Int = counts.withLockedValue { counts in
      counts.demanded = counts.started + 1
      return counts.demanded
    }
    changes.signal()
    _ = await changes.wait(atMost: isLeader ? limit : min(limit, site.settings.tick)) {
      counts.withLockedValue { $0.finished >= number }
    }
  }

  private func observeInbound() -> InboundWatch {
    let lagMs: [String: Int64] = site.inboundLagMs.withLockedValue { $0 }?(namespace) ?? [:]
    return inbound.withLockedValue { watch in
      watch.observe(lagMs, atMs: WallClock.nowMs())
      return watch
    }
  }

  private func enforceLimits() async {
    while !Task.isCancelled {
      // On every broker, because any can become the leader.
      _ = observeInbound()
      if let series = site.broker.policies.backupPolicy(of: namespace)?.series,
        let reason = await site.capture.enforceLimits(in: namespace)
      {
        await site.broker.logger.attempt("report a hole in the backup of \(namespace)") {
          try await site.registry.update(namespace, series: series) { $0.skipReason = $0.skipReason ?? reason }
        }
      }
      await pauseUnlessCancelled(for: site.settings.tick)
    }
  }

  private func lead() async {
    let maintenance = SeriesMaintenance(namespace: namespace, site: site)
    let task: Task<Void, Never> = Task(on: site.loop) { await maintenance.run() }
    defer { task.cancel() }
    var (writer, backoff): (SeriesWriter?, Duration) = (nil, Self.firstBackoff)
    while isLeader, !Task.isCancelled {
      let started: NIODeadline = .now()
      let isDemanded: Bool = counts.withLockedValue { counts in
        counts.started += 1
        return counts.demanded == counts.started
      }
      let pace: SeriesWriter.Pace? = await round(with: &writer, isDemanded: isDemanded)
      counts.withLockedValue { $0.finished = $0.started }
      changes.signal()
      await pauseUnlessCancelled(for: pace == nil ? site.settings.tick : Self.shortestPause)
      var rest: Duration =
        pace == .atOnce ? .zero : site.settings.interval - .nanoseconds((.now() - started).nanoseconds)
      if pace == nil || pace == .soon {
        (rest, backoff) = (min(rest, backoff), min(backoff * 2, site.settings.interval))
      } else {
        backoff = Self.firstBackoff
      }
      _ = await changes.wait(atMost: max(rest, .zero)) { counts.withLockedValue { $0.demanded > $0.started } }
    }
  }

  /// Returns nil if the round failed.
  private func round(with writer: inout SeriesWriter?, isDemanded: Bool) async -> SeriesWriter.Pace? {
    var known: SeriesRecord?
    do {
      guard let record = try await site.registry.align(namespace) else { return nil }
      known = record
      if writer?.series != record.series {
        writer = SeriesWriter(record.series, of: namespace, at: site) { self.observeInbound() }
      }
      return try await writer?.run(after: record, isDemanded: isDemanded, markedAtMs: markedAtMs.withLockedValue { $0 })
    } catch {
      if error is SeriesRegistry.Superseded || Task.isCancelled { return .soon }
      await report("\(error)", after: known)
      return nil
    }
  }

  private func report(_ problem: String, after known: SeriesRecord?) async {
    if known?.problem == nil {
      site.broker.logger.warning(
        "backup round failed; retrying", metadata: ["namespace": "\(namespace)", "reason": "\(problem)"])
    }
    guard let known else { return }
    // Without the metadata store, the status shows that no round finishes.
    _ = try? await site.registry.update(namespace, series: known.series) { record in
      guard record.head == known.head else { return }
      (record.problem, record.roundAtMs, record.backlogBytes) = (problem, WallClock.nowMs(), nil)
    }
  }
}
