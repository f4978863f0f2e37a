import Catalog
import Compaction
import EventLoops
import Subscriptions
import Telemetry
import TopicLog

/// The part of a topic that runs its periodic jobs. Synchronous members are used on the topic's loop.
///
/// An active topic checks once per second. An idle topic sets a timer only while a snapshot, trimming or expiry is
/// pending.
///
/// Message TTL expires whole ledgers by their closing times. It then searches the rest of the backlog, without reading
/// offloaded ledgers that were created after the cutoff and without holding back trimming.
package struct TopicMaintenance: Sendable {
  struct State {
    fileprivate var schedule: MaintenanceSchedule = MaintenanceSchedule()
  }

  private let topic: Topic
  private var state: State {
    get { topic.maintenanceState }
    @inline(__always) nonmutating _modify { yield &topic.maintenanceState }
  }

  init(_ topic: Topic) { self.topic = topic }

  /// Asked with every append.
  var isAsleep: Bool { topic.maintenanceState.schedule.isAsleep }
  var schedule: MaintenanceSchedule { state.schedule }

  // MARK: Jobs

  /// Runs a job in a task, unless it is running.
  func run(_ job: MaintenanceSchedule.Job, _ work: @escaping @Sendable () async -> Void) {
    guard !schedule.isRunning(job) else { return }
    begin(job)
    Task(on: topic.eventLoop) {
      await work()
      await topic.perform { $0.maintenance.end(job) }
    }
  }

  func takeTurn(_ job: MaintenanceSchedule.Job, everyMs interval: Int64, nowMs: Int64) -> Bool {
    state.schedule.takeTurn(job, everyMs: interval, nowMs: nowMs)
  }

  func begin(_ job: MaintenanceSchedule.Job) { state.schedule.begin(job) }

  func end(_ job: MaintenanceSchedule.Job) { state.schedule.end(job) }

  func ran(_ job: MaintenanceSchedule.Job, atMs nowMs: Int64) { state.schedule.ran(job, atMs: nowMs) }

  package func makeDue(_ job: MaintenanceSchedule.Job) { state.schedule.makeDue(job) }

  func hurry(from old: EffectivePolicies, to new: EffectivePolicies) { state.schedule.hurry(from: old, to: new) }

  // MARK: Timer

  /// How long maintenance waits for entries. A store that hangs fails a read only after minutes.
  static let readSeconds: Int64 = 5

  func start() {
    topic.eventLoop.assertInEventLoop()
    let nowMs = WallClock.nowMs()
    ran(.trim, atMs: nowMs)
    ran(.expiry, atMs: nowMs)
    ran(.backlogAge, atMs: nowMs)
    topic.snapshots.startInterval(nowMs: nowMs)
    // Loading closes the last ledger, and an earlier owner may have left an upload.
    topic.log.offloadSoon()
    // Spread over the second: a broker has thousands of topics.
    look(inMs: Chance.number(in: 0...MaintenanceSchedule.tickMs - 1))
  }

  func stop() { state.schedule.cancelTimer() }

  /// Something is about to change: a topic that sleeps looks again after a tick.
  package func wake() {
    guard isAsleep else { return }
    // Rates count from here, not from when it fell asleep.
    sampleRates(nowMs: WallClock.nowMs())
    look(inMs: MaintenanceSchedule.tickMs)
  }

  private func look(inMs delay: Int64?) {
    guard let delay, topic.state != .closed else { return state.schedule.setTimer(nil, delayMs: delay) }
    let timer: Scheduled<Void> = topic.eventLoop.scheduleTask(in: .milliseconds(delay)) { [weak topic] in
      topic?.maintenance.tick(nowMs: WallClock.nowMs())
    }
    state.schedule.setTimer(timer, delayMs: delay)
  }

  private func tick(nowMs: Int64) {
    maintain(nowMs: nowMs)
    look(inMs: pauseMs(nowMs: nowMs))
  }

  /// How long nothing is due unless somebody uses the topic; nil for ever.
  private func pauseMs(nowMs: Int64) -> Int64? {
    guard topic.state == .open, topic.writer.rates.messagesPerSecond == 0, topic.backlog.blockingPolicy == nil,
      !isRoleContested
    else {
      return MaintenanceSchedule.tickMs
    }
    var pause: Int64?
    func due(_ lastMs: Int64, everyMs interval: Int64) {
      pause = min(pause ?? .max, max(MaintenanceSchedule.tickMs, interval - max(0, nowMs - lastMs)))
    }
    if topic.snapshots.unsavedEntries > 0 {
      let isMuch = topic.snapshots.unsavedEntries >= topic.configuration.brokerDeduplicationEntriesInterval
      due(topic.snapshots.intervalStartMs, everyMs: isMuch ? 0 : topic.policies.deduplicationSnapshotMs)
    }
    if topic.log.holdsLedgers {
      due(schedule.lastMs(.trim), everyMs: topic.configuration.retentionCheckInterval.milliseconds)
      if topic.policies.messageTTLSeconds > 0 {
        due(schedule.lastMs(.expiry), everyMs: topic.configuration.messageExpiryCheckInterval.milliseconds)
      }
      if !topic.policies.backlogQuotas.isEmpty {
        due(nowMs, everyMs: topic.backlog.size > 0 ? 0 : topic.configuration.backlogQuotaCheckInterval.milliseconds)
      }
    }
    if topic.compactor.isAwaited {
      due(
        topic.compactor.current?.lastCheckMs ?? 0, everyMs: topic.configuration.compaction.monitorInterval.milliseconds)
    }
    if topic.policies.subscriptionExpirationMinutes > 0 {
      due(schedule.lastMs(.idleSubscriptions), everyMs: Self.idlenessCheckMs)
    }
    if !topic.producers.hasClients, topic.subscriptions.isEmpty || topic.policies.deletesCaughtUp {
      if topic.policies.deletesCaughtUp { return MaintenanceSchedule.tickMs }
      if topic.replicators.all.contains(where: { !$0.isResting }) {
        due(max(topic.usage.lastUseMs, topic.writer.lastPublishMs), everyMs: topic.policies.inactiveMs)
      }
      if topic.policies.givesUp(idleSinceMs: 0, nowMs: .max) {
        due(max(topic.usage.lastUseMs, schedule.lastMs(.inactiveDeletion)), everyMs: topic.policies.inactiveMs)
      }
    }
    return pause
  }

  private func maintain(nowMs: Int64) {
    guard topic.state == .open else { return }
    sampleRates(nowMs: nowMs)
    topic.snapshots.takeIfDue(nowMs: nowMs)
    if takeTurn(.trim, everyMs: topic.configuration.retentionCheckInterval.milliseconds, nowMs: nowMs) {
      trim()
      topic.log.offloadSoon()
    }
    if topic.policies.messageTTLSeconds > 0,
      takeTurn(.expiry, everyMs: topic.configuration.messageExpiryCheckInterval.milliseconds, nowMs: nowMs)
    {
      expire(nowMs: nowMs)
    }
    topic.backlog.checkQuotas(nowMs: nowMs)
    topic.compactor.check(nowMs: nowMs)
    checkHolders(nowMs: nowMs)
    checkIdleSubscriptions(nowMs: nowMs)
    topic.usage.checkInactivity(nowMs: nowMs)
  }

  private func sampleRates(nowMs: Int64) {
    topic.writer.sampleRates(nowMs: nowMs)
    topic.subscriptions.follow(topic.writer.rates)
    topic.producers.sampleRates(nowMs: nowMs)
    topic.inbound.sampleRates(nowMs: nowMs)
  }

  // MARK: Trimming and expiry

  private func trim() {
    run(.trim) {
      do {
        try await topic.log.trim()
      } catch {
        topic.logger.warning("failed to trim the topic's old ledgers", metadata: ["reason": "\(error)"])
      }
    }
  }

  /// Deletes the closed ledgers that no subscription, replicator or compaction needs, whatever the retention is.
  package func truncate() async throws {
    try await topic.onLoop { try TopicRestore($0).requireFinished() }
    // The log is kept from the last snapshot on.
    try await topic.snapshots.save()
    try await topic.marks.save(.truncation)
    try await topic.log.truncate()
  }

  package func trim() async throws {
    try await topic.snapshots.save()
    try await topic.log.trim()
  }

  private func expire(nowMs: Int64) {
    expire(before: nowMs - Int64(min(topic.policies.messageTTLSeconds, Int(Int32.max))) * 1000)
  }

  /// Expiry is for durable subscriptions: a reader reads what there is, and what another region has not received does not expire (ARCHITECTURE.md, R8).
  func expire(before cutoffMs: Int64, isEviction: Bool = false) {
    let all = topic.subscriptions.durable
    run(.expiry) { await expireMessages(of: all, before: cutoffMs, isEviction: isEviction) }
  }

  /// Logs failures. All subscriptions search the same ledger, so after one has failed, the rest expire only whole ledgers.
  private func expireMessages(of all: [Subscription], before cutoffMs: Int64, isEviction: Bool) async {
    var isReadable: Bool = true
    for subscription in all {
      var entries: Int64 = 0
      defer {
        if isEviction, entries > 0 { topic.logger.evicted(entries, of: subscription, quota: BacklogQuota.messageAge) }
      }
      do {
        entries = try await subscription.expireLedgers(closedBeforeMs: cutoffMs)
        guard isReadable else { continue }
        entries += try await withTimeout(.seconds(Self.readSeconds), on: topic.eventLoop) {
          try await subscription.expireMessages(storedBeforeMs: cutoffMs)
        }
      } catch SubscriptionError.fenced, SubscriptionError.closed {
        // It is being reset, or is gone.
      } catch {
        isReadable = false
        await reportFailure(to: "expire messages", error)
      }
    }
  }

  /// A failure is expected if the topic was closed meanwhile.
  func reportFailure(to action: String, _ error: any Error) async {
    let isOpen: Bool = await topic.perform { $0.state == .open }
    topic.logger.log(level: isOpen ? .warning : .debug, "failed to \(action)", metadata: ["reason": "\(error)"])
  }

  // MARK: Holders of exclusive roles

  /// How often holders are asked while somebody waits for their role.
  private static let holderCheckMs: Int64 = 2000

  /// Whether somebody waits for a role that another has.
  private var isRoleContested: Bool {
    topic.admission.waitingCount > 0
      || topic.subscriptions.values.contains { $0.type == .failover && $0.consumers.count > 1 }
  }

  /// Asks the holders of roles for which others wait. A dead one's session ends, and with it the role.
  private func checkHolders(nowMs: Int64) {
    guard takeTurn(.roleHolders, everyMs: Self.holderCheckMs, nowMs: nowMs) else { return }
    var probes: [@Sendable () async -> Bool] = []
    if topic.admission.waitingCount > 0 {
      for producer in topic.producers.values where producer.kind == .client && !producer.isWaiting {
        probes.append(producer.port.probe)
      }
    }
    for subscription in topic.subscriptions.values
    where subscription.type == .failover && subscription.consumers.count > 1 {
      if let active = subscription.activeConsumer { probes.append(active.sink.probe) }
    }
    guard !probes.isEmpty else { return }
    let all = probes
    run(.roleHolders) {
      await withTaskGroup(of: Void.self) { group in
        for probe in all {
          group.addTask { _ = await probe() }
        }
      }
    }
  }

  // MARK: Idle subscriptions

  static let idlenessCheckMs: Int64 = 30_000

  /// Deletes subscriptions that have had no consumer for as long as the policy allows. It is written down since when, so
  /// that a restart does not begin anew.
  func checkIdleSubscriptions(nowMs: Int64) {
    guard topic.policies.subscriptionExpirationMinutes > 0,
      takeTurn(.idleSubscriptions, everyMs: Self.idlenessCheckMs, nowMs: nowMs)
    else { return }
    for subscription in expiredSubscriptions(nowMs: nowMs) { expire(subscription) }
  }

  /// Takes note of which subscriptions have no consumer; returns those that have had none for too long.
  func expiredSubscriptions(nowMs: Int64) -> [Subscription] {
    let limitMs = Int64(topic.policies.subscriptionExpirationMinutes) * 60_000
    guard limitMs > 0 else { return [] }
    var expired: [Subscription] = []
    for subscription in topic.subscriptions.durable where !subscription.isClosed {
      // Other regions may count on this copy, even while this broker does not replicate it.
      guard !topic.policies.requestsReplication(subscription.cursor.properties) else { continue }
      let since = subscription.cursor.properties[.idleSinceMs]
      if !subscription.consumers.isEmpty {
        subscription.noteUse()
      } else if let since, since <= nowMs {
        if since <= nowMs - limitMs { expired.append(subscription) }
      } else {
        subscription.cursor.properties[.idleSinceMs] = nowMs
      }
    }
    return expired
  }

  private func expire(_ subscription: Subscription) {
    Task(on: topic.eventLoop) {
      do {
        try await topic.subscriptions.delete(subscription.name, force: false)
        topic.logger.info(
          "deleted an expired subscription", metadata: ["subscription": "\(subscription.name)"])
      } catch {
        topic.logger.debug(
          "skipped deletion of an expired subscription",
          metadata: ["subscription": "\(subscription.name)", "reason": "\(error)"])
      }
    }
  }

  // MARK: Visits

  /// Does the maintenance of a topic that was loaded for nothing else, and returns whether it is to be deleted as inactive.
  /// The caller lifts the log's `trimFloor` afterwards.
  package func visit(idleSinceMs: Int64, including slow: Set<IdleTopic.SlowWork>) async -> Bool {
    await topic.perform { topic in
      begin(.visit)
      // As in a loaded topic, acknowledged data stays for one interval: somebody may still come for it.
      let intervalMs: Int64 = topic.configuration.retentionCheckInterval.milliseconds
      if !MaintenanceSchedule.isDue(idleSinceMs, everyMs: intervalMs, nowMs: WallClock.nowMs()) {
        topic.log.trimFloor = .earliest
      }
    }
    await lookAfter(including: slow)
    return await topic.perform { topic in
      let nowMs: Int64 = WallClock.nowMs()
      end(.visit)
      topic.usage.noteVisit(idleSinceMs: idleSinceMs, nowMs: nowMs)
      guard topic.usage.isForsaken(nowMs: nowMs) else { return false }
      topic.log.trimFloor = nil
      return true
    }
  }

  /// Does at once what a topic does from time to time, for one that was loaded for nothing else.
  private func lookAfter(including slow: Set<IdleTopic.SlowWork>) async {
    let nowMs: Int64 = WallClock.nowMs()
    await step("delete expired subscriptions") {
      for expired in try await topic.onLoop({ $0.maintenance.expiredSubscriptions(nowMs: nowMs) }) {
        try await topic.subscriptions.delete(expired.name, force: false)
      }
    }
    let (policies, subscriptions) = await topic.perform { ($0.policies, $0.subscriptions.durable) }
    if let limitMs = policies.oldestBacklogMs {
      let isEviction: Bool = limitMs / 1000 != policies.messageTTLSeconds
      await expireMessages(of: subscriptions, before: nowMs - limitMs, isEviction: isEviction)
    }
    if let quota = policies.backlogQuotas[BacklogQuota.destinationStorage], quota.evicts, quota.limitSize >= 0 {
      await step("evict backlog") { try await topic.backlog.evict(keeping: quota.limitSize) }
    }
    if slow.contains(.compaction) { await topic.compactor.compactIfDue() }
    await step("trim the topic's old ledgers") {
      // What all have acknowledged is deleted once that is saved.
      try await topic.snapshots.save()
      for subscription in subscriptions { try await subscription.cursor.flush() }
      try await topic.log.trim()
    }
    if slow.contains(.offload) { await topic.log.offloadDue() }
  }

  /// A step that fails does not prevent the next ones.
  private func step(_ action: String, _ body: () async throws -> Void) async {
    do { try await body() } catch { await reportFailure(to: action, error) }
  }
}

extension Duration {
  /// In whole milliseconds.
  package var milliseconds: Int64 {
    let (seconds, attoseconds) = components
    return seconds * 1000 + attoseconds / 1_000_000_000_000_000
  }
}

extension Subscription {
  /// There is a consumer: however short it stays, the time without one begins anew.
  func noteUse() {
    guard cursor.properties[.idleSinceMs] != nil else { return }
    cursor.properties[.idleSinceMs] = nil
  }
}
