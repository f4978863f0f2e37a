import Broker
import Catalog
import EventLoops
import Failover
import Statistics
import TopicLog
import Topics

/// Sequences of events that random faults would rarely produce. ``History`` finds most violations.
///
/// `us` is the origin, `eu` is its neighbor, and `far` is the last region.
struct RelayDrills {
  private let mesh: TopicSimulation
  private let steps: RelayOperator
  private let us: RegionLife
  private let eu: RegionLife
  private let far: RegionLife

  init(_ mesh: TopicSimulation, _ steps: RelayOperator) {
    (self.mesh, self.steps) = (mesh, steps)
    (us, eu, far) = (mesh.regions[0], mesh.regions[1], mesh.regions[mesh.regions.count - 1])
  }

  private var stage: Stage { mesh.stage }

  /// Nil if the plot is not a drill.
  func drill(of plot: RelayPlot) -> (() throws -> Void)? {
    switch plot {
    case .barrier: { try waitAtBarrier(list: [far.name], reloading: us) }
    case .savedNotes: { try waitAtBarrier(list: [eu.name, far.name], reloading: eu) }
    case .detour: takeDetour
    case .hubOnly: trimHubOnlyMessage
    case .latePolicy: denyOnEachHop
    case .staleGrant: offerStaleGrants
    case .pin: loseOriginAfterTrimming
    case .deletedTopic: deleteTopic
    case .restoredOrigin: restoreOrigin
    case .restoredReceiver: restoreReceiver
    case .partialHolders, .standby, .chainless: { try refillFromPartialHolders(plot) }
    case .wrongSurvivor: failOverToWrongSurvivor
    case .faultsOnly, .linkDown, .upgrade, .newTopology, .residency, .newDestination, .lostOrigin, .refill: nil
    }
  }

  // MARK: Relays

  /// The last relay lacks a message for `far`, so it must hold back the next one and report why.
  private func waitAtBarrier(list: [String], reloading region: RegionLife) throws {
    let relay = mesh.regions[mesh.regions.count - 2]
    steps.cut(us, from: far)
    try steps.publish(in: us, only: list)
    try steps.wait(.milliseconds(1500))
    try steps.reload(region)
    try steps.expect(steps.publish(in: us), in: relay)
    try expectBlocked(relay)
    steps.heal()
  }

  private func expectBlocked(_ relays: RegionLife...) throws {
    try stage.run(atMost: .seconds(15)) {
      let rows = relays.flatMap { steps.inspect($0) { $0.relayStats } ?? [] }
      let isExplained = rows.contains {
        $0.origin == us.name && $0.state == .blocked && !$0.reason.isEmpty && !$0.reason.contains("link")
      }
      return isExplained ? nil : "R6: \(relays[0].name) does not report why it holds messages back"
    }
  }

  /// Relays are enabled over a trimmed log. Messages go around a failed link within five seconds, and then return to it.
  private func takeDetour() throws {
    try steps.setRelays(nil, in: mesh.regions)
    try requireTrimmed(steps.publish(in: us), in: eu)
    try steps.setRelays(mesh.shape.relay, in: mesh.regions)
    try steps.wait(.seconds(1))
    steps.cut(us, from: far, isSilent: true)
    try steps.expect(steps.publish(in: us), in: far, within: .milliseconds(4750))
    steps.cut(us, from: far)
    try steps.publish(in: us)
    try steps.settle()
    steps.heal()
    try SteadyState(mesh, steps).check(from: us)
  }

  private func requireTrimmed(_ record: History.Record, in region: RegionLife) throws {
    guard try steps.trim(record, in: region) else { throw Violation("\(region.name) does not trim \(record)") }
  }

  /// A message must not bypass the hub, and a trimmed message for the hub alone must not block a spoke.
  private func trimHubOnlyMessage() throws {
    try steps.publish(in: us, only: [far.name]) { $0.regions = [] }
    try requireTrimmed(steps.publish(in: us, only: [eu.name]), in: eu)
    try steps.reload(eu)
    try steps.expect(steps.publish(in: us), in: far)
  }

  /// The residency rule of the origin, of a relay and of the destination each suffices to keep a message out.
  private func denyOnEachHop() throws {
    let lastRelay = mesh.regions.filter { mesh.shape.relay?.isLinked($0.name, far.name) == true }
    for region in [us] + lastRelay + [far] {
      try steps.expect(steps.publish(in: us), in: far)
      try whileDenied(by: region) { try steps.wait(.milliseconds(1500)) }
    }
  }

  /// `us` publishes a message right after `region` has denied `far`. The message must stay out until `body` returns.
  private func whileDenied(by region: RegionLife, _ body: () throws -> Void) throws {
    try steps.change("deny \(far.name)", in: [region]) { [far] in $0.residencyDeny = [far.name] }
    let record = try steps.publish(in: us) { ($0.denied, $0.gaps) = ([far.name], [far.name]) }
    try steps.expect(record, in: eu)
    try body()
    (record.denied, record.gaps) = ([], [])
    try steps.change("allow \(far.name)", in: [region]) { $0.residencyDeny = [] }
    try steps.expect(record, in: far)
  }

  /// A grant from before a denial must not cover later entries, whether the relay or the origin ran the previous release.
  private func offerStaleGrants() throws {
    steps.cut(us, from: far)
    try steps.downgrade(eu)
    try whileDenied(by: us) {
      steps.cut(us, from: eu)
      steps.beginUpgrade(eu)
      try expectBlocked(eu)
      steps.heal()
    }
    try steps.warmUp()
    try steps.downgrade(us)
    try whileDenied(by: us) { try expectBlocked(eu) }
    steps.beginUpgrade(us)
    try steps.finishChanges()
  }

  private func loseOriginAfterTrimming() throws {
    steps.cut(far, from: us, eu)
    let record = try steps.publish(in: us)
    try steps.trim(record, in: eu)
    us.lose()
    try steps.reload(eu)
    steps.heal()
    try steps.expect(record, in: far)
  }

  /// A relay must not bring back a deleted message that has left its origin's replication backlog.
  private func deleteTopic() throws {
    mesh.history.allowsGapRecords = true
    far.application?.machine.crash()
    let confirmed: Position? = steps.inspect(us) { $0.log.cursors["pulsar.repl." + far.name]?.markDelete }
    for record in mesh.history.records where record.origin === us {
      if let confirmed, confirmed < record.position(in: us) ?? .earliest {
        record.unconfirmedAtDeletion.insert(far.number)
      }
    }
    try far.operateAndWait("delete the topic") { try await $0.deleter.deleteTopic(RelayOperator.topic, force: true) }
    far.application = Application(far)
    try steps.expect(steps.publish(in: us), in: far)
    try deleteIdleTopic()
  }

  /// The regions delete their copies one after the other, and no stream or relay brings one back.
  private func deleteIdleTopic() throws {
    let name: TopicName = try TopicName("\(RelayOperator.topic.namespace)/short-lived")
    try us.operateAndWait("create an idle topic") { broker in
      if try await !broker.catalog.exists(name) { try await broker.creator.createTopic(name) }
    }
    try steps.wait()
    for region in mesh.regions {
      try region.operateAndWait("delete the idle topic") { broker in
        if try await broker.catalog.exists(name) { try await broker.deleter.deleteTopic(name, force: true) }
      }
      try steps.wait(.seconds(1))
    }
    for region in mesh.regions {
      try region.operateAndWait("find the idle topic deleted") { broker in
        if try await broker.catalog.exists(name) { throw Violation("\(name) has come back") }
      }
    }
  }

  // MARK: Restored regions

  /// The origin reuses positions. No relay may append one history to the other.
  private func restoreOrigin() throws {
    steps.cut(far, from: us, eu)
    let backup = try RegionBackup(us)
    for _ in 0..<2 { try steps.expect(steps.publish(in: us) { $0.regions = [us.name, eu.name] }, in: eu) }
    try backup.restore {
      steps.heal()
      steps.cut(eu, from: us, far)
    }
    let new = try steps.publish(in: us) { $0.regions = [us.name, far.name] }
    try steps.expect(new, in: far)
    steps.heal()
    steps.cut(us, from: eu)
    try steps.wait(.seconds(6))
    try expectBlocked(eu, far)
    let cursor = steps.inspect(us) { $0.log.cursors["pulsar.repl." + eu.name]?.markDelete }
    if cursor ?? .earliest >= new.position(in: us) ?? .latest {
      throw Violation("R1: the cursor towards \(eu.name) has passed \(new), which is not stored there")
    }
  }

  /// A region loses relayed messages, gets them again, and publishes its own at their former positions.
  private func restoreReceiver() throws {
    let backup = try RegionBackup(far)
    for _ in 0..<3 { try steps.publish(in: us) }
    try steps.settle()
    try steps.wait(.seconds(1))
    try backup.restore { for other in mesh.regions where other !== far { steps.cut(far, from: other) } }
    try steps.publish(in: far)
    steps.heal()
  }

  // MARK: Refills and failovers

  /// Each survivor has every other message of `us`.
  private func refillFromPartialHolders(_ plot: RelayPlot) throws {
    let holders = stage.dice.percent(50) ? [eu, far, eu, far] : [far, eu, far, eu]
    if plot == .chainless {
      try PreviousRelease.send(as: us, oneMessageToEachOf: holders)
    } else {
      for holder in holders { try steps.publish(in: us, only: [holder.name]) }
      try steps.settle()
    }
    for region in [eu, far] where plot == .standby {
      try steps.change("stop replicating", in: [region]) { ($0.relay, $0.replicationClusters) = (nil, [region.name]) }
    }
    steps.beginRefill(rebuilding: us, relay: plot == .standby ? nil : mesh.shape.relay)
    try steps.wait(.seconds(1))
    stage.after(.zero) { mesh.regions.last?.application?.publish(.plain) }
    try steps.finishRefill(of: us.name)
    try steps.checkRefill(of: us)
    try steps.change("replicate everywhere", in: mesh.regions) { [us] in
      ($0.relay, $0.replicationClusters) = (us.shape.relay, us.shape.regions)
    }
  }

  /// With a quorum of two and no relays, the last message is only in `far` when `eu` takes over.
  private func failOverToWrongSurvivor() throws {
    try steps.change("set a quorum", in: mesh.regions) {
      ($0.relay, $0.replicationQuorum) = (nil, ReplicationQuorum(regions: 2, maxLagMs: 0))
    }
    try stage.run(atMost: .seconds(20)) {
      us.topic?.quorumStats?.isInForce == true ? nil : "the quorum is not in force"
    }
    steps.cut(us, from: eu)
    let record = try steps.publish(in: us)
    us.lose()
    for region in mesh.regions { region.application?.machine.crash() }
    var isActive = false
    mesh.history.onMetadataChange = { key, region in
      guard key == PolicyKey.namespaces + "sim/plain", region.read(NamespacePolicies.self, key)?.home?.region == eu.name
      else { return }
      isActive = true
      if !record.isStored(in: eu.name) { stage.fail("R12: \(eu.name) becomes active without \(record)") }
    }
    let machine = Machine("eu-operator", in: eu.name, eu.internet)
    machine.persist { [us, eu, far] in
      let sites = [us, eu, far].map { ($0.name, RemoteSite(region: $0, caller: machine) as any FailoverSite) }
      var (options, cluster) = (FailoverCoordinator.Options(), ClusterData())
      cluster.brokerServiceUrl = "pulsar://\(eu.shape.hosts(of: eu.name, port: 6650))"
      (options.isForced, options.address) = (true, BrokerAddress(cluster))
      _ = try await FailoverCoordinator(RelayOperator.topic.namespace, sites: Dictionary(uniqueKeysWithValues: sites))
        .run(to: eu.name, options)
    }
    try stage.run(atMost: .seconds(60)) { isActive ? nil : "the forced failover does not finish" }
  }
}
