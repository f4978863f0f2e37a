import Catalog
import EventLoops
import MetadataStore

/// Moving bundles: by the leader because of load, and for operators.
extension BundleOwnership {
  /// The last report of each broker, by its name.
  package func loads() async throws -> [String: LoadReport] { try await tables.loads() }

  /// Moves the bundles in a range to a broker, or each to the best other one. Returns when they are there.
  package func unload(_ bundle: BundleName, to broker: String?) async throws {
    try await tables.unload([(bundle, broker)])
    let isDone = await watch.changes.wait(atMost: settings.moveTimeout) {
      watch.map.tables[bundle.namespace]?.spans.contains {
        $1.next != nil && $0.lower < bundle.range.upper && bundle.range.lower < $0.upper
      } != true
    }
    guard isDone else {
      throw BrokerError.notReady("\(bundle) is still moving: its owner has not closed all topics yet")
    }
  }

  /// Moves everything away from a broker, which gets nothing until ``undrain(_:)``. Returns when it is empty.
  package func drain(_ broker: String) async throws {
    try await watch.readSessions()
    let brokers = watch.map.brokers
    guard let session = brokers.first(where: { $0.broker == broker })?.id else { throw Self.unknown(broker) }
    try await changeRules { rules in
      if !rules.draining.contains(broker) { rules.draining.append(broker) }
      guard brokers.allSatisfy({ rules.draining.contains($0.broker) }) else { return }
      throw PolicyError(
        .conflict, "No other broker is available to take over the topics of \(broker): start or undrain one first")
    }
    try await tables.settleAll()
    guard await !watch.changes.wait(atMost: settings.moveTimeout, for: { !watch.map.isInUse(session) }) else { return }
    throw BrokerError.notReady(
      """
      Broker \(broker) still owns bundles: either it is still releasing them, or the isolation policies allow \
      no other broker to own them
      """
    )
  }

  package func undrain(_ broker: String) async throws {
    try await changeRules { rules in
      guard (rules.draining + watch.map.brokers.map(\.broker)).contains(broker) else { throw Self.unknown(broker) }
      rules.draining.removeAll { $0 == broker }
    }
  }

  package static func unknown(_ broker: String) -> PolicyError {
    PolicyError(.notFound, "Broker \(broker) not found in this region: see `meridian brokers list`")
  }

  private func changeRules(_ change: (inout PlacementRules) throws -> Void) async throws {
    try await PlacementRules.update(in: policies.metadata, change)
    try await watch.read(RegionKeys.rules)
  }

  /// The leader finds owners without waiting for a client, because replicators need one too, and evens the load out.
  func lead() async {
    var shedder = Shedder(settings)
    var lastRound: NIODeadline = .now()
    var takers: Set<BrokerSession.ID> = []
    await repeating("balance load across brokers", every: settings.sheddingInterval) {
      let map = watch.map
      let present = Set(map.brokers.filter { !map.rules.draining.contains($0.broker) }.map(\.id))
      guard isLeader else { return takers = present }
      try await tables.settleAll()
      try await tables.removeUnused()
      let spreads = settings.spreadsEvenly && !present.isSubset(of: takers)
      let sheds = settings.sheds && lastRound + TimeAmount(settings.sheddingInterval) <= .now()
      if settings.isEnabled, present.count > 1, spreads || sheds {
        var placement = tables.placement(try await loads())
        shedder.settings = settings
        let shed = sheds ? shedder.shed(&placement, now: .now()) : []
        if sheds { lastRound = .now() }
        for move in shed { logger.info("shed bundle", metadata: ["bundle": "\(move.bundle)", "to": move.broker]) }
        try await tables.unload((shed + (spreads ? Shedder.spread(&placement) : [])).map { ($0.bundle, $0.broker) })
        counts.withLockedValue { counts in
          counts.shed += shed.count
          counts.shedders += Set(shed.map { map.owner(of: $0.bundle)?.id }).count
        }
      }
      takers = present
    }
  }

  /// Every broker reports its load, and splits its own bundles: it alone knows their topics.
  func report(_ host: any TopicHost, _ measure: @Sendable () async -> LoadReport) async {
    var splitter = Splitter()
    var (traffic, nextSurvey) = ([BundleName: Traffic](), NIODeadline.now())
    while !Task.isCancelled {
      let bundles = nextSurvey <= .now() ? await byBundle(host.traffic()) : nil
      if let bundles {
        traffic = bundles.mapValues { Traffic(sum: $0.values) }
        // A broker with very many topics asks them less often: 2,000 for each second.
        nextSurvey = .now() + .microseconds(500 * Int64(Traffic(sum: traffic.values).topics))
      }
      var report = await measure()
      report.connections = host.connectionCount
      report.complete(with: traffic, settings)
      lastReport.withLockedValue { $0 = report }
      await logger.attempt("publish the load report", level: .debug) {
        guard let lease = membership.term?.lease else { return }
        try await policies.metadata.put(
          RegionKeys.loads + name, PolicyJSON.encode(report), expected: .any, lease: lease)
        guard settings.isEnabled, settings.splits, let bundles else { return }
        for (bundle, cuts) in splitter.round(bundles, settings) {
          let room = settings.maximumBundles - policies.bundles(of: bundle.namespace).ranges.count
          guard room > 0 else { continue }
          try await policies.split(bundle, at: Array(cuts.prefix(room)))
          counts.withLockedValue { $0.split += 1 }
          logger.info("split bundle", metadata: ["bundle": "\(bundle)"])
        }
      }
      let interval: Duration = settings.reportInterval
      _ = await watch.changes.wait(atMost: interval) { settings.reportInterval != interval }
    }
  }

  private func byBundle(_ topics: [(topic: TopicName, traffic: Traffic)]) async -> [BundleName: [UInt32: Traffic]] {
    var maps: [NamespaceName: BundleMap] = [:]
    var bundles: [BundleName: [UInt32: Traffic]] = [:]
    for (index, (topic, traffic)) in topics.enumerated() {
      let (map, hash) = (maps[topic.namespace] ?? policies.bundles(of: topic.namespace), topic.bundleHash)
      maps[topic.namespace] = map
      bundles[BundleName(topic.namespace, map.range(of: hash)), default: [:]][hash, default: Traffic()] += traffic
      // The loop has messages to pass on.
      if index % 256 == 255 { await pauseUnlessCancelled(for: .milliseconds(1)) }
    }
    return bundles
  }
}
