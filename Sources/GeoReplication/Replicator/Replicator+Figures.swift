import Compaction
import Statistics
import EventLoops
import TopicLog

extension Replicator {
  /// The less comes between two notes, the fewer entries may have been stored before or after the clock was set.
  func noteClock() {
    state.noteClock(now: .now(), nowMs: WallClock.nowMs(), head: topic.log.lastConfirmed)
  }

  /// A clock that was ahead shows longest in the last entry: the true time may have passed the timestamps of older ones.
  func lookAtNewest() {
    let last: Position = topic.log.lastConfirmed
    guard state.acknowledged < last, last > topic.log.trimmedThrough else { return }
    topic.history.read(from: last, maxEntries: 1, maxBytes: 1, readAhead: false) { [weak self] result in
      guard let self, let entry = try? result.get().first, let before = EntryFilter.countersBefore(entry) else {
        return
      }
      self.state.noteNewest(position: entry.position, storedAtMs: before.storedAtMs)
    }
  }

  /// Nil unless the age is an upper bound too.
  func reportedLag(now: NIODeadline) -> LagState.Figures? { lag(now: now).flatMap { $0.isAgeKnown ? $0 : nil } }

  /// What the admin API reports, under Pulsar's names.
  func stats() -> ReplicatorStats {
    eventLoop.assertInEventLoop()
    var stats = ReplicatorStats()
    let rates = figures.sentMessages.rates(now: .now())
    stats.msgRateOut = rates.messages
    stats.msgThroughputOut = rates.bytes
    stats.msgOutCount = figures.sentMessages.totalMessages
    stats.bytesOutCount = figures.sentMessages.totalBytes
    stats.replicationBacklog =
      cursor.backlogEntries + topic.history.viewBacklog(from: state.acknowledged.successor).entries
    stats.pause = obstructingPause
    let isOpen = state.stage.flow != nil
    stats.connected = isOpen || isResting || following.isIndirect && !sample(now: .now()).isBlocked
    let lag = self.lag(now: .now())
    if state.remote.gaps.count > 0 { stats.gaps = state.remote.gaps.records }
    stats.replicationDelayInSeconds = lag.map { Int64($0.seconds.rounded(.up)) } ?? 0
    if isOpen, let stream {
      stats.outboundConnection = stream.connection.address.description
      stats.outboundConnectedSince = ISO8601.string(ms: stream.openedAtMs)
    }
    return stats
  }

  /// What the lag report is made of.
  func sample(now: NIODeadline) -> ReplicatorSample {
    eventLoop.assertInEventLoop()
    let head = head
    if let before = figures.enteredBefore {
      figures.entered.record(
        messages: Int(clamping: head.localMessages - min(before.messages, head.localMessages)),
        bytes: Int(clamping: head.localBytes - min(before.bytes, head.localBytes)), now: now)
    }
    figures.enteredBefore = (head.localMessages, head.localBytes)
    let sent = figures.sent.rates(now: now)
    let entered = figures.entered.rates(now: now)
    let isBlocked =
      state.stage.purpose != nil && (state.isStuck || state.refusals >= configuration.failuresUntilBlocked)
    var sample = ReplicatorSample(
      topic: topic.name, phase: state.stage.reportedPhase(isLinkUp: link.status.isUp), reason: state.reason,
      lag: reportedLag(now: now),
      inFlightBytes: state.inFlightBytes, windowBytes: state.window.size, limiter: figures.limiter,
      isBlocked: isBlocked, resent: state.resumes, gaps: state.remote.gaps, sentMessagesPerSecond: sent.messages,
      sentBytesPerSecond: sent.bytes, enteredMessagesPerSecond: entered.messages,
      enteredBytesPerSecond: entered.bytes)
    sample.isAgeUnknown = sample.lag == nil && lag(now: now) != nil
    if let obstacle = stream?.turn?.obstacle { sample.reason = obstacle }
    describePath(in: &sample, now: now)
    if let (reason, isFault) = transactionObstacle,
      sample.reason.isEmpty || following.isIndirect && following.contradicted == nil
    {
      (sample.reason, sample.limiter, sample.isBlocked) = (reason, .connection, isFault)
    }
    if stream?.stall.isSilent == true, sample.reason.isEmpty {
      sample.reason = "\(link.remote) does not confirm messages; check its disks and bookies with `meridian doctor`"
      sample.limiter = .connection
    }
    describePause(in: &sample)
    if let stream, figures.limiter != .none { sample.bandwidthLimit = stream.bandwidthLimit }
    // A fault or a pause takes precedence.
    if !sample.reason.isEmpty { sample.bandwidthLimit = nil }
    return sample
  }
}
