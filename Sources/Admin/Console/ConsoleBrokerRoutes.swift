import Broker
import Catalog
import EventLoops
import GeoReplication
import Ownership
import Statistics

/// The console's list of the region's brokers.
struct ConsoleBrokerRoutes: Sendable {
  private enum State: String, Encodable { case serving, draining, drained, stopping, unknown }

  private struct Row: Encodable {
    var name: String
    var state: State = .serving
    var problem: String?
    var isLeader: Bool
    var bundles: Int
    var failureDomain: String?
    var addresses: [String]
    var listeners: [String: [String]]
    var status: BrokerSelfReport?
  }

  private struct Answer: Encodable {
    var region: String
    var asOfMs: Int64
    var brokers: [Row]
  }

  private let services: AdminServices
  private let load: PolledSource<LoadReport>
  private let links: PolledSource<[LinkLag]?>

  init(services: AdminServices) {
    self.services = services
    load = PolledSource(on: services.loop, timeout: .seconds(1), maximumAge: .seconds(30)) {
      await Self.measure(services)
    }
    links = PolledSource(on: services.loop, timeout: .seconds(1)) { await services.sources.brokerLinks?() }
  }

  func register(_ routes: inout RouteBuilder) {
    let list: PolledSource<Answer> = PolledSource(on: services.loop, timeout: .seconds(10)) { await gather() }
    routes.get("\(ConsoleRoutes.base)/brokers", needs: .observe) { _ in try .json(await list.value().get()) }
    guard services.ownership != nil else { return }
    routes.get(PeerPaths.status, needs: .observe) { _ in try .json(await ownReport()) }
  }

  private func gather() async -> Answer {
    var bundles: [String?: Int] = [:]
    for owner in services.owners { bundles[owner.broker, default: 0] += 1 }
    let own: String = services.brokerID()
    let others: [BrokerSession?] = (services.ownership?.others ?? []).filter { $0.broker != own }
    let rows: [Row] = await ([nil] + others).concurrentMap { [bundles] other in
      await row(of: other, bundles: bundles[other?.broker ?? own] ?? 0)
    }
    return Answer(region: services.localCluster, asOfMs: WallClock.nowMs(), brokers: rows.sorted { $0.name < $1.name })
  }

  /// - Parameter other: nil for this broker, which has a row even if it has lost its session.
  private func row(of other: BrokerSession?, bundles: Int) async -> Row {
    let name: String = other?.broker ?? services.brokerID()
    let map: RegionMap? = services.ownership?.watch.map
    let listeners: BrokerListeners? = other?.listeners ?? services.sources.member?.ports.listeners
    var row: Row = Row(
      name: name, isLeader: map == nil || map?.leader?.broker == name, bundles: bundles,
      failureDomain: map?.rules.domain(of: name), addresses: listeners.map { Self.urls($0.standard) } ?? [],
      listeners: listeners?.named.mapValues(Self.urls) ?? [:])
    if map?.rules.draining.contains(name) == true { row.state = bundles > 0 ? .draining : .drained }
    if map?.brokers.contains(where: { $0.broker == name && $0.isLeaving }) == true { row.state = .stopping }
    do {
      row.status = try await report(of: other)
    } catch {
      (row.state, row.problem) = (.unknown, (error as? BrokerError)?.message ?? "\(error)")
    }
    return row
  }

  private func report(of other: BrokerSession?) async throws -> BrokerSelfReport {
    guard let other else { return try await ownReport() }
    guard let forward = services.sources.linkInspection?.forward else {
      throw AdminFailure(503, "This broker has no client for other brokers")
    }
    let body: [UInt8] = try await forward(other, "GET", PeerPaths.status, [:], .seconds(2))
    return try PolicyJSON.decode(BrokerSelfReport.self, from: body, what: "status of broker \(other.broker)")
  }

  /// Figures that are not available in time are omitted.
  private func ownReport() async throws -> BrokerSelfReport {
    try await services.sources.health()
    let pendingLinks: EventLoopFuture<[LinkLag]?> = links.value()
    let load: LoadReport? = try? await load.value().get()
    let links: [LinkLag]? = try? await pendingLinks.get()
    let broker: Broker? = services.sources.member
    return BrokerSelfReport(
      version: services.initialConfiguration.version,
      uptimeSeconds: max(0, WallClock.nowMs() - services.startedAtMs) / 1000,
      connections: broker?.sessions.connectionCount,
      cacheBytes: broker?.statistics.cachedBytes, load: load.flatMap { BrokerSelfReport.Load($0) },
      busiestBundles: BrokerSelfReport.Bundle.busiest(of: load?.bundles ?? [:]),
      links: links?.map { BrokerSelfReport.Link($0) })
  }

  /// A standalone region balances nothing, so it measures its load only on request.
  private static func measure(_ services: AdminServices) async -> LoadReport {
    if let ownership: BundleOwnership = services.ownership { return ownership.lastReport.withLockedValue { $0 } }
    var report: LoadReport = await services.sources.load()
    var (maps, bundles): ([NamespaceName: BundleMap], [BundleName: Traffic]) = ([:], [:])
    for (topic, traffic) in await services.sources.member?.handover.traffic() ?? [] {
      let map: BundleMap = maps[topic.namespace] ?? services.policies.bundles(of: topic.namespace)
      maps[topic.namespace] = map
      bundles[BundleName(topic.namespace, map.range(of: topic.bundleHash)), default: Traffic()] += traffic
    }
    report.total = Traffic(sum: bundles.values)
    for (name, traffic) in bundles { report.bundles[name.description] = traffic }
    return report
  }

  private static func urls(_ address: BrokerAddress) -> [String] {
    [address.serviceURL, address.serviceURLTLS, address.webServiceURL, address.webServiceURLTLS].filter { !$0.isEmpty }
  }
}
