import Statistics
import Catalog
import EventLoops
import Telemetry
import TopicLog

extension Topic {
  package static func replicatorCursorName(_ cluster: String) -> String { "\(replicatorPrefix).\(cluster)" }

  /// The cluster that a replicator's cursor belongs to; nil for any other cursor.
  package static func cluster(ofCursor name: String) -> String? {
    let prefix = "\(replicatorPrefix)."
    return name.hasPrefix(prefix) ? String(Substring(name.utf8.dropFirst(prefix.utf8.count))) : nil
  }

  package static func isReplicatorCursor(_ name: String) -> Bool { cluster(ofCursor: name) != nil }

  /// The running replicators by remote cluster.
  public var runningReplicators: [String: any TopicReplicator] {
    eventLoop.assertInEventLoop()
    return replicators.running
  }

  /// Starts the replicators that the policy names and that do not run. A cursor with a backlog stays even if
  /// no policy names it: it may be the only trace of messages that another region still needs.
  ///
  /// Throws ``BrokerError`` if one cannot be started: who loads the topic must not let it serve then, as messages that are
  /// published before the cursor exists might never be sent.
  package func startReplicators() async throws {
    await replicators.removeSettledCursors(of: self)
    try await replicators.clearSettledMarks(of: self)
    if let failure = await policyApplier.startReplicators(of: self) { throw failure }
    // Reports that were due before the replicators existed could not open a stream.
    await perform { $0.subscriptionSync.reportNow() }
    try await startQuorum()
  }

  /// Lets the replicator towards `cluster` pass over the next `count` entries that it owes. Throws ``BrokerError``.
  package func skipReplication(_ count: Int, through last: Position? = nil, to cluster: String) async throws {
    let skipped = try await onLoop { topic in
      guard let replicator = topic.runningReplicators[cluster] else {
        throw BrokerError(.subscriptionNotFound, "Topic \(topic.name) is not replicated to \(cluster)")
      }
      let promise = topic.eventLoop.makePromise(of: Int.self)
      replicator.skip(count, through: last, promise: promise)
      return promise.futureResult
    }
    _ = try await skipped.get()
  }

  /// Takes policies that an operator changed. A cluster that the new ones no longer name loses its replicator and its
  /// cursor, and with it the right to what it has not received: that is what removing it means.
  ///
  /// One change is carried out behind the other: a cluster that is taken back and named again gets a cursor that is not
  /// about to be deleted.
  package func apply(_ new: EffectivePolicies) async {
    await policyApplier.apply(new, to: self)
  }

  /// Whether the topic was deleted in all regions, and `region` has not confirmed that its copy is gone.
  package func awaitsDeletion(in region: String) -> Bool { services.deletions.cached(name)?.awaits(region) == true }

  // MARK: Inbound

  /// Stores the gaps that Meridian 0.1 reports in the properties of a PRODUCER command.
  func recordGaps(_ text: String, reasons: String, from region: String) async throws {
    guard let reported = ReplicationGaps(text: text, reasons: reasons) else {
      throw BrokerError(.badRequest, "Invalid gap records from region \(region): \(text.prefix(200))")
    }
    try await recordGaps(reported.records, from: region)
  }

  /// Stores the gaps that another region reports. They are durable when it returns.
  package func recordGaps(_ gaps: [ReplicationGap], from region: String) async throws {
    // First, because the gaps would not be new after a crash.
    if services.policies.unmarkedSeries(of: name.namespace) != nil,
      try await onLoop({ try $0.lacks(gaps, from: region) })
    {
      try await marks.save(.gap)
    }
    try await onLoop { topic in
      try topic.policies.plan.requireAccepted(region, topic.name)
      topic.noteGaps(gaps, from: region)
    }
    // Even if nothing is new: an earlier attempt may have failed to save it.
    do {
      try await progressCursor.flush()
    } catch {
      throw BrokerError(.persistence, "Failed to save the gap records of region \(region): \(error)")
    }
  }

  private func lacks(_ gaps: [ReplicationGap], from region: String) throws -> Bool {
    try policies.plan.requireAccepted(region, name)
    var known: ReplicationGaps = ReplicationGaps(properties: progressCursor.properties, region: region)
    return gaps.contains { known.add($0) }
  }

  /// Records gaps in the messages of `region`, and returns whether any was new. The caller makes them durable.
  @discardableResult
  package func noteGaps(_ gaps: [ReplicationGap], from region: String) -> Bool {
    var known = ReplicationGaps(properties: progressCursor.properties, region: region)
    var (isNew, isSkip): (Bool, Bool) = (false, false)
    for gap in gaps {
      let count: Int64 = known.count
      if known.add(gap) { (isNew, isSkip) = (true, isSkip || gap.reason == .skipped) }
      // A gap that keeps growing is logged once.
      guard known.count > count else { continue }
      logger.error(
        "replication gap: messages from another region will never arrive",
        metadata: [
          "region": "\(region)", "why": "\((gap.reason ?? .lost).rawValue)",
          "after": "\(gap.fromLedgerId):\(gap.fromEntryId)",
          "through": "\(gap.throughLedgerId):\(gap.throughEntryId)",
        ])
    }
    guard isNew else { return false }
    marks.note(.gap)
    var properties = progressCursor.properties
    known.write(into: &properties, region: region)
    if isSkip { properties[.lastSkipMs] = WallClock.nowMs() }
    progressCursor.properties = properties
    if isSkip, configuration.transactionCoordinatorEnabled,
      let last = known.records.last(where: { $0.reason == .skipped })
    {
      transactionAcknowledgements.changeDoubts { $0.noteSkip(by: region, through: last.through) }
    }
    if isSkip, configuration.transactionCoordinatorEnabled, let home = fence?.home, home.region != nil {
      transactionAcknowledgements.missedIntents(at: log.position(after: log.lastConfirmed), epoch: home.epoch)
    }
    return true
  }

  /// What other regions have told that they do not send, by region.
  package var inboundGaps: [String: ReplicationGaps] {
    let properties = progressCursor.properties
    guard !properties.isEmpty else { return [:] }
    var all: [String: ReplicationGaps] = [:]
    for region in ReplicationGaps.regions(in: properties) {
      let gaps = ReplicationGaps(properties: properties, region: region)
      if gaps.count > 0 { all[region] = gaps }
    }
    return all
  }
}
