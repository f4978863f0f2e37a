import Compaction
import EventLoops
import Subscriptions
import Telemetry
import TopicLog

extension Topic {
  /// How long maintenance waits for entries. A store that hangs fails a read only after minutes.
  static let maintenanceReadSeconds: Int64 = 5

  func startMaintenance() {
    eventLoop.assertInEventLoop()
    let nowMs = WallClock.nowMs()
    maintenance.ran(.trim, atMs: nowMs)
    maintenance.ran(.expiry, atMs: nowMs)
    maintenance.ran(.backlogAge, atMs: nowMs)
    progress.startSnapshotInterval(nowMs: nowMs)
    // Spread over the second: a broker has thousands of topics.
    look(inMs: Chance.number(in: 0...MaintenanceSchedule.tickMs - 1))
  }

  /// Something is about to change: a topic that sleeps looks again after a tick.
  package func wakeMaintenance() {
    guard maintenance.isAsleep else { return }
    // Rates count from here, not from when it fell asleep.
    sampleRates(nowMs: WallClock.nowMs())
    look(inMs: MaintenanceSchedule.tickMs)
  }

  private func look(inMs delay: Int64?) {
    guard let delay, state != .closed else { return maintenance.setTimer(nil, delayMs: delay) }
    let timer: Scheduled<Void> = eventLoop.scheduleTask(in: .milliseconds(delay)) { [weak self] in
      guard let self else { return }
      let nowMs = WallClock.nowMs()
      maintain(nowMs: nowMs)
      look(inMs: pauseMs(nowMs: nowMs))
    }
    maintenance.setTimer(timer, delayMs: delay)
  }

  /// How long nothing is due unless somebody uses the topic; nil for ever.
  private func pauseMs(nowMs: Int64) -> Int64? {
    guard state == .open, traffic.rates.messagesPerSecond == 0, backlog.blockingPolicy == nil, !isRoleContested else {
      return MaintenanceSchedule.tickMs
    }
    var pause: Int64?
    func due(_ lastMs: Int64, everyMs interval: Int64) {
      pause = min(pause ?? .max, max(MaintenanceSchedule.tickMs, interval - max(0, nowMs - lastMs)))
    }
    if progress.entriesSinceSnapshot > 0 {
      let isMuch = progress.entriesSinceSnapshot >= configuration.brokerDeduplicationEntriesInterval
      due(progress.lastSnapshotMs, everyMs: isMuch ? 0 : policies.deduplicationSnapshotMs)
    }
    if log.holdsLedgers {
      due(maintenance.lastMs(.trim), everyMs: configuration.retentionCheckInterval.milliseconds)
      if policies.messageTTLSeconds > 0 {
        due(maintenance.lastMs(.expiry), everyMs: configuration.messageExpiryCheckInterval.milliseconds)
      }
      if !policies.backlogQuotas.isEmpty {
        due(nowMs, everyMs: backlogSize > 0 ? 0 : configuration.backlogQuotaCheckInterval.milliseconds)
      }
    }
    if awaitsCompaction {
      due(compaction?.lastCheckMs ?? 0, everyMs: configuration.compaction.monitorInterval.milliseconds)
    }
    if policies.subscriptionExpirationMinutes > 0 {
      due(maintenance.lastMs(.idleSubscriptions), everyMs: Self.idlenessCheckMs)
    }
    if !hasProducers, subscriptions.isEmpty || policies.deletesCaughtUp {
      if policies.deletesCaughtUp { return MaintenanceSchedule.tickMs }
      if replicators.all.contains(where: { !$0.isResting }) {
        due(max(lastUseMs, traffic.lastPublishMs), everyMs: policies.inactiveMs)
      }
      if policies.givesUp(idleSinceMs: 0, nowMs: .max) {
        due(max(lastUseMs, maintenance.lastMs(.inactiveDeletion)), everyMs: policies.inactiveMs)
      }
    }
    return pause
  }

  private func maintain(nowMs: Int64) {
    guard state == .open else { return }
    sampleRates(nowMs: nowMs)
    if progress.isSnapshotDue(
      entries: configuration.brokerDeduplicationEntriesInterval,
      intervalMs: policies.deduplicationSnapshotMs, nowMs: nowMs)
    {
      takeSnapshot(nowMs: nowMs)
    }
    if maintenance.takeTurn(.trim, everyMs: configuration.retentionCheckInterval.milliseconds, nowMs: nowMs) {
      trim()
      log.offloadSoon()
    }
    if policies.messageTTLSeconds > 0,
      maintenance.takeTurn(.expiry, everyMs: configuration.messageExpiryCheckInterval.milliseconds, nowMs: nowMs)
    {
      expire(nowMs: nowMs)
    }
    checkBacklogQuotas(nowMs: nowMs)
    checkCompaction(nowMs: nowMs)
    checkHolders(nowMs: nowMs)
    checkIdleSubscriptions(nowMs: nowMs)
    checkInactivity(nowMs: nowMs)
  }

  private func sampleRates(nowMs: Int64) {
    traffic.sampleRates(nowMs: nowMs)
    let rates: SampledRates = traffic.rates
    dispatchLimiter?.published(messages: rates.messagesPerSecond, bytes: rates.bytesPerSecond)
    for subscription in subscriptions.values {
      subscription.limits.own?.published(messages: rates.messagesPerSecond, bytes: rates.bytesPerSecond)
    }
    for producer in producers.values { producer.rates.sample(producer.counters, nowMs: nowMs) }
    inbound.sampleRates(nowMs: nowMs)
  }

  // MARK: Snapshot

  /// Saves what the log taught, together with how far in the log that is.
  private func takeSnapshot(nowMs: Int64) {
    progress.beginSnapshot()
    progress.markSaved()
    progress.startSnapshotInterval(nowMs: nowMs)
    let position = progress.position
    let bytes = progress.encode()
    let crowdedOut = progress.takeCrowdedOut()
    if crowdedOut > 0 {
      logger.warning(
        """
        too many producers to fit in the deduplication snapshot; duplicates from inactive producers may not \
        be detected when they reconnect
        """,
        metadata: ["producers": "\(crowdedOut)"])
    }
    Task(on: eventLoop) { [self] in
      do {
        try await progressCursor.setMarkDelete(position, attachment: bytes)
      } catch {
        logger.warning("failed to save the deduplication snapshot", metadata: ["reason": "\(error)"])
      }
      await perform { $0.progress.endSnapshot() }
    }
  }

  /// Saves it before the topic is closed; returns when it is durable.
  func saveSnapshot() async throws {
    let (position, bytes, isNew) = try await onLoop { topic in
      (topic.progress.position, topic.progress.encode(), topic.progress.entriesSinceSnapshot > 0)
    }
    guard isNew, position > .earliest else { return }
    try await progressCursor.setMarkDelete(position, attachment: bytes)
  }

  // MARK: Trimming and expiry

  private func trim() {
    maintenance.begin(.trim)
    Task(on: eventLoop) { [self] in
      do {
        try await log.trim()
      } catch {
        logger.warning("failed to trim the topic's old ledgers", metadata: ["reason": "\(error)"])
      }
      await perform { $0.maintenance.end(.trim) }
    }
  }

  private func expire(nowMs: Int64) {
    expire(before: nowMs - Int64(min(policies.messageTTLSeconds, Int(Int32.max))) * 1000)
  }

  /// Expiry is for durable subscriptions: a reader reads what there is, and what another region has not received does not expire (ARCHITECTURE.md, R8).
  func expire(before cutoffMs: Int64) {
    guard !maintenance.isRunning(.expiry) else { return }
    maintenance.begin(.expiry)
    let all = durableSubscriptions
    Task(on: eventLoop) { [self] in
      await expireMessages(of: all, before: cutoffMs)
      await perform { $0.maintenance.end(.expiry) }
    }
  }

  /// Logs failures. All subscriptions search the same ledger, so after one has failed, the rest expire only whole ledgers.
  func expireMessages(of subscriptions: [Subscription], before cutoffMs: Int64) async {
    var isReadable: Bool = true
    for subscription in subscriptions {
      do {
        if isReadable {
          _ = try await withTimeout(.seconds(Self.maintenanceReadSeconds), on: eventLoop) {
            try await subscription.expireMessages(storedBeforeMs: cutoffMs)
          }
        } else {
          try await subscription.expireLedgers(closedBeforeMs: cutoffMs)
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
    let isOpen: Bool = await perform { $0.state == .open }
    logger.log(level: isOpen ? .warning : .debug, "failed to \(action)", metadata: ["reason": "\(error)"])
  }
}

extension Duration {
  /// In whole milliseconds.
  package var milliseconds: Int64 {
    let (seconds, attoseconds) = components
    return seconds * 1000 + attoseconds / 1_000_000_000_000_000
  }
}
