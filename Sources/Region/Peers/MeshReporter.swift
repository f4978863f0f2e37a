import Broker
import Catalog
import EventLoops
import Failover
import FailoverService
import FoundationEssentials
import GeoReplication
import Ledgers
import Members
import MeshHealth
import Statistics
import Telemetry

/// Builds the status of this region and keeps those of the others, so that this broker can answer for the whole mesh.
package final class MeshReporter: MeshReporting {
  /// What one broker contributes, besides its lag.
  struct Part: Codable, Sendable {
    var survey: TopicSurvey.Result
    var book: ReportBook.Contents
    var load: RegionLoad?
    var copyChecks: [CopyCheck]?
  }

  /// How often metadata is read for what other brokers have stored.
  private static let reloadInterval: TimeAmount = .seconds(10)
  private static let manyNamespaces: Int = 50
  private static let manyTopics: Int = 1000
  private static let deployment: Deployment = Deployment(ProcessInfo.processInfo.environment[Deployment.variable])

  let arrivals: ArrivalWatch
  let load: LoadWatch
  private let broker: Broker
  private let replication: ReplicationService
  private let lag: RegionLag
  private let peers: AdminPeers
  private let logger: Logger
  private let store: ReportStore
  private let survey: TopicSurvey
  private let namespaces: NamespaceStates
  private let certificates: CertificateNameWatch
  private let exchange: ReportExchange
  private let book: NIOLockedValueBox<ReportBook>
  private let unreachable: NIOLockedValueBox<Set<String>> = NIOLockedValueBox([])
  private let troubledMembers: NIOLockedValueBox<[String]> = NIOLockedValueBox([])
  private let ledgers: LedgerOperator?
  private let unrecoverableLedgers: NIOLockedValueBox<Int> = NIOLockedValueBox(0)
  private let latest: NIOLockedValueBox<(reports: MeshReports, at: NIODeadline)?> = NIOLockedValueBox(nil)
  private let history: NIOLockedValueBox<HistoryRecorder> = NIOLockedValueBox(HistoryRecorder())

  package init(
    of broker: Broker, replication: ReplicationService, lag: RegionLag, peers: AdminPeers,
    ledgers: LedgerOperator? = nil, logger: Logger
  ) {
    self.ledgers = ledgers
    (self.broker, self.replication, self.lag, self.peers, self.logger) = (broker, replication, lag, peers, logger)
    store = ReportStore(broker.policies.metadata)
    survey = TopicSurvey(of: broker, logger: logger)
    arrivals = ArrivalWatch(of: broker)
    load = LoadWatch(of: broker)
    namespaces = NamespaceStates(of: broker)
    certificates = CertificateNameWatch(of: broker)
    book = NIOLockedValueBox(ReportBook(region: replication.region))
    exchange = ReportExchange(of: broker, book: book, logger: logger)
  }

  /// Call it before the broker starts, so that the broker announces the capability.
  package func start(in parts: Assembly, on group: any EventLoopGroup, keepsHistory: Bool) async {
    await reload()
    exchange.listen { await self.status() }
    let tasks = [
      repeating(every: self.reportInterval, on: group) { await self.report(on: group, keepsHistory: keepsHistory) },
      repeating(every: .seconds(1), on: group) {
        await self.save()
        await self.arrivals.save()
      },
      repeating(every: LoadWatch.interval, on: group) { self.load.sample() },
      repeating(every: CertificateNameWatch.interval, on: group) { await self.certificates.refresh(on: group.any()) },
      repeating(every: .milliseconds(500), on: group) { await self.survey.catchUp() },
      repeating(every: Self.reloadInterval, on: group) {
        guard self.broker.ownership != nil else { return }
        await self.reload()
        await self.loadTroubles()
      },
    ]
    parts.add("the lag reports") {
      for task in tasks { task.cancel() }
      // Shutdown does not wait for metadata; if this write fails, the last periodic record stays.
      Task(on: group.next()) { await self.save(all: true) }
    }
  }

  /// This broker's answer to another broker of the region.
  package func lagPart() async -> RegionLag.Part {
    var answer = await lag.part()
    answer.mesh = await part()
    return answer
  }

  /// Uses the reports that have already arrived, and asks no other broker.
  func policyDifferences() -> [PolicyDifference] {
    PolicyDifference.find(in: namespaces.all(others: [], surveys: []), others: contents().statuses)
  }

  /// How far this region is behind each other region of a namespace, by their last reports; -1 if that is unknown.
  func inboundLagMs(of namespace: NamespaceName) -> [String: Int64] {
    var lag: [String: Int64] = [:]
    for region in broker.policies.replicationPlan(in: namespace)?.remoteClusters ?? [] { lag[region] = -1 }
    let known: ReportBook.Contents = contents()
    for other in known.statuses {
      let rows: [NamespaceLag] = other.status.report.namespaces
      let row: NamespaceLag? = rows.first { $0.to == replication.region && $0.namespace == "\(namespace)" }
      let contact: SourceContact? = known.contacts.first { $0.origin == other.status.origin }
      if let seconds = row?.behindSeconds {
        lag[other.status.region] = Int64(exactly: (seconds * 1000 + Double(other.ageMs)).rounded()) ?? -1
      } else if let throughMs = contact?.completeThroughMs["\(namespace)"], throughMs > 0 {
        // A report has no row before the first topic, and no lag while a replicator starts.
        lag[other.status.region] = max(0, other.status.sampledAtMs &- throughMs) &+ other.ageMs
      } else if row != nil {
        lag[other.status.region] = -1
      }
    }
    return lag
  }

  private func part(isRoutine: Bool = false) async -> Part {
    let contents = contents()
    let linked = replication.channels.compactMap { channel in channel.remoteIncarnation.map { (channel.remote, $0) } }
    let context = TopicSurvey.Context(
      book: contents, linked: Dictionary(linked) { first, _ in first }, unreachable: unreachable.withLockedValue { $0 })
    return Part(
      survey: isRoutine ? await survey.runUnlessCalm(context) : await survey.run(context), book: contents,
      load: load.current, copyChecks: broker.copyChecks)
  }

  // MARK: MeshReporting

  package func reports() async -> MeshReports { await reports(isRoutine: false) }

  /// - Parameter isRoutine: nobody has asked, so the survey may be a few seconds old. The lag is always current.
  private func reports(isRoutine: Bool) async -> MeshReports {
    var reports = MeshReports(local: await status(isRoutine: isRoutine))
    reports.others = contents().statuses
    reports.awaited = replication.channels.filter { channel in
      exchange.expectsReport(over: channel)
        && !reports.others.contains {
          $0.status.region == channel.remote && $0.status.report.incarnation == channel.remoteIncarnation
        }
    }.map(\.remote)
    let witnesses: [String] = broker.policies.witnesses()
    if !witnesses.isEmpty { reports.witnesses = witnesses }
    for name in broker.policies.clusters() + witnesses {
      let record = broker.policies.cachedCluster(name)
      reports.adminUrls[name] = [record?.serviceUrl, record?.serviceUrlTls].compactMap { $0 }
    }
    let listeners = [broker.ports.listeners] + (broker.ownership?.others ?? []).map(\.listeners)
    reports.adminUrls[replication.region, default: []] += listeners.flatMap { [$0.standard] + Array($0.named.values) }
      .flatMap { [$0.webServiceURL, $0.webServiceURLTLS] }
    reports.adminUrls = reports.adminUrls.mapValues { Set($0).subtracting([""]).sorted() }
    latest.withLockedValue { $0 = (reports, .now()) }
    return reports
  }

  package func recentReports() async -> MeshReports {
    if let last = latest.withLockedValue({ $0 }), NIODeadline.now() - last.at < .seconds(2) { return last.reports }
    return await reports()
  }

  package var recorder: HistoryRecorder { history.withLockedValue { $0 } }

  package func accept(_ loss: AcceptedLoss) async throws {
    let isRunning =
      loss.origin == OriginID(region: replication.region, incarnation: replication.incarnation)
      || replication.channel(to: loss.origin.region)?.remoteIncarnation == loss.origin.incarnation
    guard !isRunning else {
      throw PolicyError(
        .conflict,
        """
        Cannot confirm the loss of messages from region \(loss.origin.region): incarnation \
        \(loss.origin.incarnation) is still running
        """
      )
    }
    try await store.save(loss)
    book.withLockedValue { $0.accept(loss) }
    logger.warning(
      "operator accepted message loss",
      metadata: ["region": "\(loss.origin.region)", "incarnation": "\(loss.origin.incarnation)"])
  }

  package func accept(_ gaps: AcceptedGaps) async throws {
    try await store.save(gaps, nowMs: WallClock.nowMs())
    try await loadAcceptedGaps()
    logger.warning("operator accepted replication gaps", metadata: ["gaps": "\(gaps.summary)"])
  }

  package func check(broker name: String) async throws -> BrokerCheck {
    guard let ownership = broker.ownership else { return await peers.check(broker.ports.listeners, of: nil) }
    guard let session = ownership.watch.map.brokers.first(where: { $0.broker == name }) else {
      throw PolicyError(.notFound, "Broker \(name) was not found in region \(replication.region)")
    }
    return await peers.check(session.listeners, of: session)
  }

  // MARK: Status

  private func status(isRoutine: Bool = false) async -> RegionStatus {
    let sampledAtMs = WallClock.nowMs()
    let (report, others, isComplete) = await lag.gather()
    let parts = others.compactMap(\.mesh)
    book.withLockedValue { book in for part in parts { book.adopt(part.book, now: .now) } }
    unreachable.withLockedValue { $0 = Set(report.links.filter { $0.state == .down }.map(\.to)) }
    let votes: [VoterReport]? = await VoteReports(broker: broker).reports()
    let backups: [BackupReport]? = BackupReport.listed(await broker.backups.statuses())
    let own = await part(isRoutine: isRoutine)
    let surveys = [own.survey] + parts.map(\.survey)

    var status = RegionStatus(report: report)
    // A link can outlast the policy that needed it. If its region is gone too, that is no fault.
    let destinations = namespaces.destinations
    status.report.links.removeAll { !$0.connected && $0.topics == 0 && !destinations.contains($0.to) }
    status.sampledAtMs = sampledAtMs
    if broker.clientGate.isClosed { status.isClosed = true }
    status.deployment = Self.deployment.text
    status.troubledMembers = troubledMembers.withLockedValue { $0.isEmpty ? nil : $0 }
    status.unrecoverableLedgers = unrecoverableLedgers.withLockedValue { $0 > 0 ? $0 : nil }
    status.isComplete = isComplete && parts.count == others.count
    (status.contacts, status.acceptedLosses) = (own.book.contacts, own.book.acceptedLosses)
    status.acceptedGaps = own.book.acceptedGaps
    status.inboundGaps = InboundGaps.uniting(surveys.flatMap { $0.inboundGaps ?? [] })
    status.removeInboundGaps(reportedBy: own.book.statuses.filter(\.isFresh).map(\.status))
    status.markAcceptedGaps(others: own.book.statuses.map(\.status))
    status.namespaces = namespaces.all(others: own.book.statuses.map(\.status), surveys: surveys)
    status.publicHosts = certificates.publicHosts(serving: status.namespaces.compactMap(\.sharedAddress))
    status.copies = namespaces.copies
    status.copyChecks = ([own] + parts).compactMap(\.copyChecks).first { !$0.isEmpty }
    status.restoring = namespaces.restoring
    // The replicators of a restored topic start when it opens.
    status.unservedCursors = surveys.flatMap(\.unservedCursors).filter {
      (try? TopicName($0.topic)).flatMap(broker.policies.restoreOrder) == nil
    }
    status.stalledConsumers = StalledConsumer.longest(of: surveys.flatMap { $0.stalledConsumers ?? [] })
    status.stuckProducers = StuckProducer.first(of: surveys.flatMap { $0.stuckProducers ?? [] })
    status.abandonedTransactions = AbandonedTransaction.listed(surveys.flatMap { $0.abandonedTransactions ?? [] })
    status.refusedReplicators = ReplicatorRefusal.listed(surveys.flatMap { $0.refusedReplicators ?? [] })
    status.missingTopics = MissingTopic.listed(surveys.flatMap { $0.missingTopics ?? [] })
    status.addSafeguards(of: surveys)
    status.votes = votes
    status.load = RegionLoad(uniting: ([own] + parts).compactMap(\.load))
    status.backups = backups
    status.missingClients = arrivals.observe(surveys)
    if parts.count == others.count, surveys.allSatisfy({ $0.blockedRelays != nil }) {
      status.blockedRelays = BlockedRelay.uniting(surveys.flatMap { $0.blockedRelays ?? [] })
    }
    for holding in surveys.flatMap(\.origins) {
      if let index = status.origins.firstIndex(where: { $0.origin == holding.origin }) {
        status.origins[index].add(holding)
      } else {
        status.origins.append(holding)
      }
    }
    exchange.update(status)
    return status
  }

  private func contents() -> ReportBook.Contents {
    let destinations: Set<String> = namespaces.destinations
    let clusters: Set<String> = Set(broker.policies.clusters() + broker.policies.witnesses())
    return book.withLockedValue { book in
      book.configure(destinations: destinations, clusters: clusters, now: .now)
      return book.contents(now: .now)
    }
  }

  // MARK: Periodic work

  /// A status costs more if it needs an answer from each broker, or describes many namespaces or loaded topics.
  private var reportInterval: TimeAmount {
    let isSmall: Bool =
      max(broker.votes.all.count, broker.policies.replicatedNamespaces().count) <= Self.manyNamespaces
      && broker.directory.count <= Self.manyTopics
    return broker.ownership == nil && isSmall ? .seconds(1) : .seconds(2)
  }

  private func repeating(
    every interval: @autoclosure @escaping @Sendable () -> TimeAmount, on group: any EventLoopGroup,
    _ body: @escaping @Sendable () async -> Void
  ) -> Task<Void, Never> {
    Task(on: group.next()) {
      var pause = interval()
      while true {
        await pauseUnlessCancelled(for: Duration(pause))
        guard !Task.isCancelled else { return }
        let start = NIODeadline.now()
        await body()
        pause = max(.milliseconds(250), interval() - (NIODeadline.now() - start))
      }
    }
  }

  private func report(on group: any EventLoopGroup, keepsHistory: Bool) async {
    if replication.channels.isEmpty, book.withLockedValue({ $0.isEmpty }), !arrivals.isWaiting {
      // A link to Apache Pulsar, or one that was never up, carries no reports but has a history.
      guard keepsHistory, replication.hasLinks, recorder.isDue(nowMs: WallClock.nowMs()) else { return }
    }
    let current: MeshReports = await reports(isRoutine: !arrivals.isWaiting)
    for channel in replication.channels { exchange.send(over: channel, on: group.next()) }
    if keepsHistory { history.withLockedValue { $0.record(current, nowMs: WallClock.nowMs()) } }
  }

  private func save(all: Bool = false) async {
    for (region, record) in book.withLockedValue({ $0.takeRecordsToSave(now: .now, all: all) }) {
      do { try await store.save(record, of: region) } catch {
        book.withLockedValue { $0.saveFailed(region) }
        logger.debug("failed to save lag report", metadata: ["region": "\(region)", "reason": "\(error)"])
      }
    }
  }

  private func reload() async {
    await logger.attempt("load lag reports", level: .debug) {
      let records = try await store.records()
      let losses = try await store.acceptedLosses()
      book.withLockedValue { book in
        for record in records { book.restore(record, now: .now) }
        for loss in losses { book.accept(loss) }
      }
      try await loadAcceptedGaps()
    }
  }

  private func loadTroubles() async {
    await logger.attempt("load the state of the members", level: .debug) {
      let sinceMs: [String: Int64] = try await RosterStore(broker.policies.metadata).readTroubles()
      troubledMembers.withLockedValue { $0 = MemberChecks.troubled(sinceMs, nowMs: WallClock.nowMs()) }
    }
    await logger.attempt("count the unrecoverable ledgers", level: .debug) {
      // One page, because every broker asks while a large repair is running.
      let count: Int = try await ledgers?.autoRecoveryStatus(countingUpTo: 1000).unrecoverableLedgers ?? 0
      unrecoverableLedgers.withLockedValue { $0 = count }
    }
  }

  private func loadAcceptedGaps() async throws {
    let records: [AcceptedGaps] = try await store.acceptedGaps()
    book.withLockedValue { book in for record in records { book.accept(record) } }
  }
}

extension ReportBook.Time {
  static var now: Self {
    Self(monotonicMs: Int64(NIODeadline.now().uptimeNanoseconds / 1_000_000), wallMs: WallClock.nowMs())
  }
}
