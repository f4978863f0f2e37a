import Access
import Catalog
import EventLoops
import Failover
import Statistics
import Telemetry
import TopicLog
import Topics

/// Connects the parts that relay one topic partition: its table, the local grant, the lanes and the inbox. No timer runs while
/// nothing changes. Confined to the topic's loop.
final class RelayHost: TopicRelay, OwingSender, @unchecked Sendable {
  private(set) var table: RelayTable
  private let topic: Topic
  private let service: ReplicationService
  private let lanes: RelayLanes
  private var rules: RelayRules
  private var store: RelayStore
  private var issuer: GrantIssuer
  private var inbox: RelayInbox
  private var neighbors: [RelayNeighbor] = []
  private var timer: (task: Scheduled<Void>, at: NIODeadline)?
  /// Counts the epochs of other origins' grants as they arrive, and as they become durable.
  private var epochs: (received: Int, saved: Int) = (0, 0)
  private var isSavingGrant: Bool = false
  private var isStopped: Bool = false

  init(of topic: Topic, service: ReplicationService) {
    (self.topic, self.service) = (topic, service)
    let local: OriginKey = OriginKey(region: topic.localCluster, incarnation: topic.incarnation)
    rules = RelayRules(local: local, plan: topic.policies.plan, order: topic.refillOrder)
    store = RelayStore(of: topic)
    table = store.record.table
    issuer = GrantIssuer(table.grants[local] ?? RelayGrant(origin: local))
    inbox = RelayInbox(saved: table.marks[local.region])
    lanes = RelayLanes(of: topic, service: service, saved: store.record.places)
  }

  // MARK: From the topic

  func policyChanged() {
    rules = RelayRules(local: rules.local, plan: topic.policies.plan, order: topic.refillOrder)
    neighbors = rules.neighbors.map { neighbor($0) ?? RelayNeighbor($0, of: topic, service: service) }
    // A lost origin's denials still apply to a refill after it has left the topology.
    let held: [OriginKey: OriginPosition] = topic.watermarks
    table.grants = table.grants.filter { rules.plan.relay?.contains($0.key.region) == true || held[$0.key] != nil }
    table.marks = table.marks.filter { rules.includes($0.key) || $0.key == rules.local.region }
    // At once: no entry may leave under an epoch that names a region which was just removed.
    refresh(now: .now())
    store.write(record, pin: pin)
    schedule(in: .zero)
  }

  func entriesAppended() {
    for lane in lanes.all { lane.pump() }
    schedule()
  }

  func rest() { for lane in lanes.all { lane.rest() } }

  func stop() {
    guard !isStopped else { return }
    for lane in lanes.all { lane.pump() }
    isStopped = true
    timer?.task.cancel()
    for lane in lanes.all { lane.stop() }
    store.write(record, pin: pin)
  }

  var isQuiet: Bool {
    neighbors.allSatisfy { $0.isQuiet(table) } && stats.allSatisfy { $0.state == .caughtUp }
  }

  var stats: [RelayStats] {
    lanes.all.map { lane in
      lane.stats(
        unreachable: neighbor(lane.route.destination)?.lastingProblem,
        isChecked: lane.state.permit.orderID == 0 || !lanes.needsCheck(lane, table))
    }
  }

  func holdings(for destination: OwedEntries.Origin) -> [OwedEntries.Holding] {
    zip(lanes.all, stats).filter { $1.to == destination.region }.compactMap { $0.holding($1) }
  }

  func accepts(_ origin: OriginKey, from carrier: String) -> Bool { rules.accepts(origin, from: carrier) }

  func relayOpened(_ carrier: String, of origin: OriginKey) throws(BrokerError) -> ReplicationGap? {
    schedule()
    return try inbox.relayOpened(carrier, of: origin)
  }

  func originReturned(_ origin: OriginKey) {
    inbox.originReturned(origin)
    schedule()
  }

  func receive(_ body: [UInt8], from region: String) throws -> EventLoopFuture<[UInt8]>? {
    guard let neighbor = neighbor(region) else { return nil }
    let request: RelayExchange
    do { request = try RelayExchange(decoding: body) } catch {
      throw BrokerError.badRequest("Invalid relay message: \(error)")
    }
    let now: NIODeadline = .now()
    merge(request.table)
    refresh(now: now)
    inbox.note(request.offers, from: region, orderID: request.orderID)
    var reply: RelayExchange = exchange(for: region)
    reply.acceptances = request.offers.compactMap {
      inbox.answer($0, from: region, streams(of: $0.origin), rules, now: now, nowMs: WallClock.nowMs())
    }
    neighbor.heard(request.table, answered: table)
    schedule(in: .zero)
    let encoded: [UInt8] = try reply.encoded()
    // The sender's entries follow the reply, and this region must be able to forward them even if the sender is then lost.
    return epochs.saved < epochs.received ? flush().map { encoded } : topic.eventLoop.makeSucceededFuture(encoded)
  }

  // MARK: From the replicators

  /// The epoch to send the local entries to `region` under; nil until that region has the grant.
  func epoch(for region: String) -> Int64? {
    guard rules.plan.relayNeighbors.contains(region), let neighbor = neighbor(region) else { return 0 }
    guard issuer.isSaved else { return nil }
    if neighbor.grantedEpoch == issuer.grant.epoch { return issuer.grant.epoch }
    hurry(region)
    return nil
  }

  /// Why ``epoch(for:)`` has been nil for a while.
  func grantProblem(in region: String) -> String? {
    neighbor(region).flatMap { $0.grantedEpoch == issuer.grant.epoch ? nil : $0.lastingProblem }
  }

  /// Whether `region` still lacks entries of this region that an earlier refill returned. They precede the local entries.
  func owesRestored(to region: String) -> Bool {
    lanes.lanes(to: region).contains {
      $0.route.origin == rules.local && (!$0.state.isCaughtUp || !lanes.isChecked($0))
    }
  }

  /// The epoch that marks must name to be current.
  var currentEpoch: Int64 { issuer.grant.epoch }

  /// A replicator has started, or has moved its cursor back.
  func renewGrant(rewound region: String? = nil) {
    guard !isStopped, rules.plan.relay != nil else { return }
    if let region { issuer.noteRewind(to: region) }
    issuer.renew(for: topic, plan: rules.plan, pauses: service.policies.cachedPauses, now: .now())
    schedule(in: .zero)
  }

  // MARK: Work

  func schedule(in delay: TimeAmount = RelayNeighbor.interval) { schedule(at: .now() + delay) }

  private func schedule(at deadline: NIODeadline?) {
    guard let deadline, !isStopped, timer.map({ deadline < $0.at }) ?? true else { return }
    timer?.task.cancel()
    timer = (topic.eventLoop.scheduleTask(deadline: deadline) { [weak self] () -> Void in self?.run() }, deadline)
  }

  private func neighbor(_ region: String) -> RelayNeighbor? { neighbors.first { $0.region == region } }

  private func hurry(_ region: String) {
    guard let neighbor = neighbor(region) else { return }
    neighbor.hurry()
    schedule(at: neighbor.due(table, demand: .load))
  }

  private func run() {
    timer = nil
    guard !isStopped else { return }
    let now: NIODeadline = .now()
    refresh(now: now)
    if !issuer.isSaved { saveGrant() }
    for (_, replicator) in topic.runningReplicators.sorted(by: { $0.key < $1.key }) {
      (replicator as? Replicator)?.relayChanged()
    }
    for neighbor in neighbors {
      let isAwaited: Bool = rules.inboundOrder != nil && inbox.awaited.contains(neighbor.region)
      let demand: RelayNeighbor.Demand = max(lanes.demand(on: neighbor.region, table), isAwaited ? .load : .nothing)
      guard let due = neighbor.due(table, demand: demand) else { continue }
      if due <= now { ask(neighbor, demand) } else { schedule(at: due) }
    }
    if lanes.all.contains(where: { !$0.state.isCaughtUp && ($0.state.halt == nil || $0.state.flow != .closed) }) {
      schedule()
    }
    if rules.plan.relay != nil { schedule(at: issuer.nextRepeat) }
    schedule(at: store.writeIfDue(record, pin: pin, now: now))
    // Keeps new entries in the tail cache for the open streams.
    let reading: Position? = lanes.all.filter { $0.state.flow != .closed }.map(\.state.lastRead).min()
    (topic.relayCursor.isActive, topic.relayCursor.readPosition) = (reading != nil, reading ?? .earliest)
  }

  /// Brings the local rows of the table and the lanes up to date.
  private func refresh(now: NIODeadline) {
    var isUrgent: Bool = false
    if rules.plan.relay != nil {
      issuer.renew(for: topic, plan: rules.plan, pauses: service.policies.cachedPauses, now: now)
      if issuer.isSaved, issuer.grant.isNewer(than: table.grants[rules.local]) {
        (table.grants[rules.local], isUrgent) = (issuer.grant, issuer.grant.isWaiting)
      }
    }
    lanes.update(rules, table, now: now) { [weak self] in self?.hurry($0) }
    var own: RegionMarks = RegionMarks(region: rules.local)
    if topic.configuration.transactionCoordinatorEnabled {
      (own.hasTransactions, own.resumesTransactions, own.vouch) = (true, true, topic.vouch)
    }
    let gaps: [String: ReplicationGaps] = topic.inboundGaps
    for origin in topic.watermarks.keys where !origin.isPulsar {
      own.marks[origin] = RegionMarks.Mark(
        watermark: Watermark(topic.end(of: origin).stamp), carrier: inbox.carrier(of: origin))
      for gap in gaps[origin.region]?.records ?? [] where gap.reason == .lost { own.marks[origin]?.gaps.add(gap) }
    }
    // Nothing can be restored before a local message, so the sources of a refill must regard this origin as delivered.
    if rules.inboundOrder?.purpose == .refill, topic.localCounters.messages > 0 {
      own.marks[rules.local] = RegionMarks.Mark(watermark: Watermark(position: Position(ledgerID: 1 << 62, entryID: 0)))
    }
    own.problems = stats.filter { $0.state == .blocked }.prefix(16).map {
      RegionMarks.Problem(origin: $0.origin, destination: $0.to, reason: String($0.reason.prefix(400)))
    }
    own.limits = Array(lanes.all.compactMap(\.bandwidthLimit).prefix(16))
    if table.renew(own, nowMs: WallClock.nowMs()), table.marks[rules.local.region]?.hasDispute == true {
      isUrgent = true
    }
    if isUrgent { for neighbor in neighbors { neighbor.markUrgent() } }
  }

  private func merge(_ other: RelayTable) {
    var other: RelayTable = other
    other.grants = other.grants.filter { rules.plan.relay?.contains($0.key.region) == true }
    if let earlier = other.grants[rules.local] { issuer.supersede(earlier) }
    if let earlier = other.marks[rules.local.region] { table.supersede(earlier) }
    for grant in other.grants.values where grant.isNewer(than: table.grants[grant.origin]) {
      guard let terms = grant.terms[rules.local.region], terms.incarnation == rules.local.incarnation,
        terms.gaps.count > 0, !terms.isDirect
      else { continue }
      let gaps: [ReplicationGap] = grant.gapsToRecord(
        in: rules.local.region, during: rules.order, hasEntries: topic.watermarks[grant.origin] != nil)
      if topic.noteGaps(gaps, from: grant.origin.region) { epochs.received += 1 }
    }
    if let order = rules.order, order.purpose == .refill, let target = other.marks[order.region]?.region,
      target != rules.local, topic.watermarks[target] != nil, topic.epochStarts.noteRefill(of: target)
    {
      epochs.received += 1
      _ = flush()
    }
    let news: RelayTable.News = table.merge(other, local: rules.local, includes: rules.includes)
    if news.hasEpoch { epochs.received += 1 }
    if news.isUrgent { for neighbor in neighbors { neighbor.markUrgent() } }
  }

  private func exchange(for region: String) -> RelayExchange {
    // Outside a refill, nobody needs to hear that a lane has nothing.
    let offers: [RelayOffer] = lanes.lanes(to: region).map(\.offer).filter { rules.order != nil || $0.kind == .next }
    return RelayExchange(table: table, orderID: rules.order?.id ?? 0, offers: offers)
  }

  private func ask(_ neighbor: RelayNeighbor, _ demand: RelayNeighbor.Demand) {
    let (region, request): (String, RelayExchange) = (neighbor.region, exchange(for: neighbor.region))
    let expected: [RelayRoute: Position] = lanes.places.mapValues(\.delivered.position)
    neighbor.send(request, epoch: table.grants[rules.local]?.epoch ?? 0, demand: demand) { [self] reply in
      schedule(in: .zero)
      guard !isStopped, let reply, let incarnation = reply.connection.peer?.incarnation else { return }
      let marks: RegionMarks? = reply.exchange.table.marks[region]
      merge(reply.exchange.table)
      // The marks of a topic that no longer exists must not count as delivered again.
      if marks == nil { table.marks[region]?.marks = [:] }
      inbox.note(reply.exchange.offers, from: region, orderID: marks == nil ? request.orderID : reply.exchange.orderID)
      refresh(now: .now())
      var isSettled: Bool = true
      for lane in lanes.lanes(to: region) {
        let origin: OriginKey = lane.route.origin
        let watermark: Watermark = marks?.watermark(of: origin) ?? Watermark()
        let assumed: Position = expected[lane.route] ?? .earliest
        lane.confirm(watermark, of: incarnation, expected: assumed)
        isSettled = isSettled && lane.state.isSettled(by: watermark, expected: assumed)
        if let acceptance = reply.exchange.acceptances.first(where: { $0.origin == origin }) {
          lane.open(acceptance, over: reply.link, on: reply.connection)
        }
      }
      // A broker that lacks the order may be a former owner, with a copy that has been replaced.
      let mayBeReplaced: Bool = rules.order?.topic != nil && rules.order?.region == region && marks != nil
      let lacksOrder: Bool = mayBeReplaced && reply.exchange.orderID != request.orderID
      if isSettled { lanes.checked(region, table, orderID: lacksOrder ? 0 : request.orderID) }
    }
  }

  private func streams(of origin: OriginKey) -> RelayArbiter.Streams {
    let (hasDirect, relay): (Bool, String?) = topic.streams(of: origin)
    // The receiver notices a dead connection much later than the sender.
    let isAbandoned: Bool =
      table.grants[origin]?.terms[rules.local.region]?.isDirect == false
      || rules.inboundOrder?.lostRegions.contains(origin.region) == true
    let isRelayLimited: Bool? = relay.map {
      table.problem(of: origin.region, on: [$0, rules.local.region], among: \.limits) != nil
        && service.channel(to: $0) != nil
    }
    return RelayArbiter.Streams(
      watermark: Watermark(topic.end(of: origin).stamp).position, expectsDirect: rules.expectsDirectStream(of: origin),
      hasDirect: hasDirect && !isAbandoned, relay: relay,
      isLimited: isRelayLimited ?? (table.grants[origin]?.terms[rules.local.region]?.isLimited == true))
  }

  // MARK: Saving

  private var record: RelayRecord {
    var record: RelayRecord = RelayRecord(table: table, places: lanes.places)
    if rules.plan.relay != nil { record.table.grants[rules.local] = issuer.grant }
    return record
  }

  private var pin: Position {
    lanes.pin(
      end: topic.end(of: rules.local).local,
      limit: rules.plan.relay?.maxRetainedBytes ?? RelayTopology.defaultRetainedBytes)
  }

  private func flush() -> EventLoopFuture<Void> {
    store.write(record, pin: pin)
    let (own, received): (Int64, Int) = (issuer.grant.epoch, epochs.received)
    return topic.eventLoop.makeFutureWithTask { [topic] in try await topic.relayCursor.flush() }.map { [self] in
      issuer.saved(epoch: own)
      epochs.saved = max(epochs.saved, received)
      schedule(in: .zero)
    }
  }

  private func saveGrant() {
    guard !isSavingGrant else { return }
    isSavingGrant = true
    flush().whenComplete { [self] result in
      guard case .failure(let error) = result, !isStopped else { return isSavingGrant = false }
      topic.logger.warning("failed to save the relay grant; retrying", metadata: ["reason": "\(error)"])
      topic.eventLoop.scheduleTask(in: .seconds(1)) { [self] in
        isSavingGrant = false
        schedule(in: .zero)
      }
    }
  }
}

extension ReplicationService: TopicRelayFactory {
  package func makeRelay(topic: Topic) -> any TopicRelay { RelayHost(of: topic, service: self) }
}
