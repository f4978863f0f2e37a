import Statistics
import Topics
import Catalog
import EventLoops
import LinkWire
import PulsarClient
import Telemetry
import TopicLog
import Transport

/// A region's outgoing replication: a link to every remote region that a namespace names, and a replicator for every
/// topic partition and region.
///
/// Give it to the broker as its replicator factory, before the broker starts. Its methods can be called from anywhere.
public final class ReplicationService: TopicReplicatorFactory {
  /// The local region.
  public let region: String
  /// Which life of the region this is.
  public let incarnation: UInt64
  let policies: PolicyStore
  let configuration: ReplicationConfiguration
  let group: any EventLoopGroup
  let logger: Logger
  let compressors: LinkCompressors
  let router: RequestRouter = RequestRouter()
  let backlogLimiter: BacklogLimiter
  let canaries: LinkCanaries
  let parked: ParkedLag = ParkedLag()
  package let bandwidth: BandwidthLimiter
  private let policyFeeds: PolicyFeeds = PolicyFeeds()

  private static let manyTopics: Int = 1000
  private static let longestReportGap: TimeAmount = .milliseconds(2500)

  private struct State {
    var links: [String: Link] = [:]
    var traffic: [String: TrafficMeter] = [:]
    /// The other voters of automatic failover.
    var kept: Set<String> = []
    /// What the last scan of the namespaces read.
    var needs: [NamespaceName: LinkNeeds] = [:]
    var follower: Task<Void, Never>?
    var sampler: Task<Void, Never>?
    var limiter: Task<Void, Never>?
    /// `nil` until the broker has looked for the first time.
    var loadingTopics: Int?
    var unloaded: (@Sendable () -> UnloadedReplicas)?
    var isStopped = false
    var lastReport: NIODeadline?
    /// The regions whose replicators a report has ticked in place of the next tick.
    var tickedEarly: Set<String> = []
    var relayPlans: (revision: UInt64, plans: [NamespaceName: ReplicationPlan])?
  }

  private let state = NIOLockedValueBox(State())

  /// The service of region `region`; it connects after ``start()``.
  ///
  /// - Parameters:
  ///   - incarnation: of this life of the region; the same number that the broker was given.
  ///   - group: the loops of the broker: links connect on the loops that topics live on.
  public init(
    region: String, incarnation: UInt64, policies: PolicyStore, configuration: ReplicationConfiguration,
    group: any EventLoopGroup, logger: Logger
  ) {
    self.region = region
    self.incarnation = incarnation
    self.policies = policies
    self.configuration = configuration
    compressors = LinkCompressors(configuration.compression)
    self.group = group
    self.logger = logger
    bandwidth = BandwidthLimiter(policies: policies, group: group)
    canaries = LinkCanaries(policies: policies)
    backlogLimiter = BacklogLimiter(policies: policies, logger: logger)
  }

  /// Connects the links that the policies ask for, and follows the policies from now on.
  public func start() async throws { start(isLeader: { true }) }

  /// - Parameter isLeader: whether this broker does the work that only one broker of the region needs to do.
  package func start(isLeader: @escaping @Sendable () -> Bool) {
    let changes = policies.changes()
    bandwidth.reload()
    linkNamedRegions()
    let follower = Task(on: group.next()) { [weak self] in
      for await change in changes {
        guard let self else { return }
        switch change {
        case .cluster(let name):
          self.bandwidth.changed(change)
          self.state.withLockedValue { $0.links[name] }?.recordChanged()
        case .namespace(let name):
          self.bandwidth.changed(change)
          // A failover changes every namespace, so each change must not read all of them.
          let needs: LinkNeeds? = LinkNeeds(of: name, in: self.policies, region: self.region)
          if needs == nil || needs != self.state.withLockedValue({ $0.needs[name] }) { self.linkNamedRegions() }
        case .tenant: self.linkNamedRegions()
        case .topicPolicies, .partitionedTopic: break
        }
        for link in self.state.withLockedValue({ Array($0.links.values) }) { link.pulsarMirror.changed(change, link) }
      }
    }
    let sampler = Task(on: group.next()) { [weak self] in
      while !Task.isCancelled {
        await pauseUnlessCancelled(for: .seconds(1))
        guard let self, !Task.isCancelled else { return }
        // A link to a region that has left is closed once its last replicator has stopped.
        let remotes = self.state.withLockedValue { Array($0.links.keys) }
        if remotes.contains(where: { self.policies.cachedCluster($0) == nil }) { self.linkNamedRegions() }
        self.canaries.startSenders(of: self, isLeader: isLeader)
        _ = await self.collect(isTick: true)
        for link in self.state.withLockedValue({ Array($0.links.values) }) {
          link.policyTeller.tick(link, self.policies)
          link.pulsarMirror.tick(link, isLeader: isLeader())
        }
      }
    }
    let limiter: Task<Void, Never> = enforceBacklogLimits()
    state.withLockedValue { state in
      state.limiter = limiter
      state.follower = follower
      state.sampler = sampler
    }
  }

  /// Closes every link. Replicators are the topics' to stop.
  public func shutdown() async {
    let (links, follower, sampler) = state.withLockedValue { state in
      state.isStopped = true
      return (Array(state.links.values), state.follower, state.sampler)
    }
    follower?.cancel()
    sampler?.cancel()
    bandwidth.stop()
    canaries.stop()
    state.withLockedValue { $0.limiter }?.cancel()
    for link in links { await link.stop() }
  }

  /// How far every remote region is behind this one, and what the links are doing.
  public func lag() async -> LagReport {
    let (links, namespaces, nowMs) = await collect(isTick: false)
    state.withLockedValue { $0.lastReport = .now() }
    return LagReport(
      region: region, incarnation: incarnation, asOfMs: nowMs, links: links,
      namespaces: backlogLimiter.annotate(namespaces))
  }

  /// When the certificates that other regions are shown stop being valid.
  public var certificateEnds: [CertificateEnd] {
    state.withLockedValue { Array($0.links.values) }.compactMap(\.certificateEnd)
  }

  /// Reads the links' files again if they changed, and says whether any did. Blocks.
  public func reloadCertificates() throws -> Bool {
    let links = state.withLockedValue { Array($0.links.values) }
    return try links.map { Result(catching: $0.reloadCertificates) }.map { try $0.get() }.contains(true)
  }

  /// What the links are doing.
  public func links() async -> [LinkLag] { await collect(isTick: false).links }

  /// Nothing was sent yet.
  public var cursorProperties: [String: Int64] { ReplicatorRecord.initialProperties }

  /// A replicator of `topic` towards `remoteCluster`; on the topic's loop.
  public func makeReplicator(topic: Topic, remoteCluster: String, cursor: TopicCursor) -> any TopicReplicator {
    Replicator(
      topic: topic, link: link(to: remoteCluster), cursor: cursor, configuration: configuration, logger: logger)
  }

  /// So many topics with something to replicate are not loaded yet: what waits in them is not known.
  public func topicsLoading(_ count: Int) {
    state.withLockedValue { $0.loadingTopics = count }
  }

  /// What waited in these topics counts at their new owners.
  public func topicsLeft(where hasLeft: (TopicName) -> Bool) {
    for link in state.withLockedValue({ Array($0.links.values) }) { link.forgetAbsent(where: hasLeft) }
  }

  /// What a report made now would count for one topic; nil: unknown. On the topic's loop.
  package func lag(of topic: Topic, to remote: String) -> (messages: UInt64, seconds: Double)? {
    guard let replicator = topic.runningReplicators[remote] as? Replicator else { return nil }
    guard let lag = replicator.state.figures(head: replicator.head, now: .now()), lag.isAgeKnown else { return nil }
    return (lag.messages, lag.seconds)
  }

  // MARK: Links

  /// The channels of the links that are up, ordered by region.
  package var channels: [LinkChannel] {
    state.withLockedValue { Array($0.links.values) }.compactMap(\.channel).sorted { $0.remote < $1.remote }
  }

  package var hasLinks: Bool { state.withLockedValue { !$0.links.isEmpty } }

  /// The channel to a region; nil if there is no link to it, or the link is down.
  package func channel(to remote: String) -> LinkChannel? { state.withLockedValue { $0.links[remote] }?.channel }

  /// The bytes that this broker has sent since it started, ordered by region.
  package var traffic: [LinkTraffic] {
    state.withLockedValue { $0.traffic }.map { $1.report(to: $0) }.sorted { $0.to < $1.to }
  }

  var allLinks: [Link] { state.withLockedValue { Array($0.links.values) } }

  func existingLink(to remote: String) -> Link? { state.withLockedValue { $0.links[remote] } }

  func link(to remote: String) -> Link {
    let (link, isNew) = state.withLockedValue { state in
      if let link = state.links[remote] { return (link, false) }
      let traffic: TrafficMeter = state.traffic[remote] ?? TrafficMeter()
      state.traffic[remote] = traffic
      let link = Link(
        remote: remote, region: region, incarnation: incarnation, policies: policies, configuration: configuration,
        feeds: policyFeeds, compressors: compressors, on: group.next(), logger: logger,
        pacer: bandwidth.pacer(to: remote), traffic: traffic)
      state.links[remote] = link
      return (link, !state.isStopped)
    }
    if isNew { link.start() }
    return link
  }

  /// A link for every region that shares a namespace with this one; links that nobody needs any more are closed.
  private func linkNamedRegions() {
    var named: Set<String> = canaries.destinations
    named.formUnion(state.withLockedValue { $0.kept }.filter { policies.cachedCluster($0) != nil })
    var needs: [NamespaceName: LinkNeeds] = [:]
    for namespace in policies.namespaces() {
      guard let own = LinkNeeds(of: namespace, in: policies, region: region) else { continue }
      needs[namespace] = own
      named.formUnion(own.regions)
    }
    named.formUnion(unloaded.settled.map(\.region))
    named.formUnion(parked.regions.filter { policies.cachedCluster($0) != nil })
    for remote in named.sorted() { _ = link(to: remote) }
    let idle = state.withLockedValue { state in
      state.needs = needs
      let idle = state.links.filter { !named.contains($0.key) && $0.value.replicators.isEmpty }
      for remote in idle.keys { state.links[remote] = nil }
      return idle.values.map { $0 }
    }
    for link in idle { Task(on: link.eventLoop) { await link.stop() } }
  }

  // MARK: Figures

  var allReplicators: [Replicator] { state.withLockedValue { Array($0.links.values) }.flatMap(\.replicators) }

  var unloaded: UnloadedReplicas {
    let (source, loading) = state.withLockedValue { ($0.unloaded, $0.loadingTopics) }
    return source?() ?? UnloadedReplicas(unknown: loading)
  }

  /// The plans of all replicated namespaces; empty if none has relays.
  private func relayPlans() -> [NamespaceName: ReplicationPlan] {
    let revision: UInt64 = policies.revision
    if let cached = state.withLockedValue({ $0.relayPlans }), cached.revision == revision { return cached.plans }
    var plans: [NamespaceName: ReplicationPlan] = [:]
    let relayed: [NamespaceName] = policies.namespaces().filter { policies.cachedPolicies(for: $0)?.relay != nil }
    if !relayed.isEmpty {
      for name in Set(relayed + policies.replicatedNamespaces()) { plans[name] = policies.replicationPlan(in: name) }
    }
    state.withLockedValue { $0.relayPlans = (revision, plans) }
    return plans
  }

  private func collect(isTick: Bool) async -> (links: [LinkLag], namespaces: [NamespaceLag], nowMs: Int64) {
    // Before the samples: a topic that is being loaded has its replicator before it leaves these counts.
    let unloaded: UnloadedReplicas = unloaded
    let settled: [String: [UnloadedReplicas.Group]] = Dictionary(grouping: unloaded.settled, by: \.region)
    // A topic's own policy may be the only one that lists a region.
    for remote in parked.regions.union(settled.keys).sorted() where policies.cachedCluster(remote) != nil {
      _ = link(to: remote)
    }
    // A link to or from a witness carries only votes, so it has no lag.
    let links = state.withLockedValue { $0.links }.filter { !policies.isWitness($0.key) && !policies.isWitness(region) }
    let unknown: Set<NamespaceName> =
      unloaded.unknown == nil ? Set(policies.replicatedNamespaces()) : unloaded.unknownNamespaces
    let plans: [NamespaceName: ReplicationPlan] = relayPlans()
    let down: Set<String> = Set(links.mapValues(\.status).filter { !$1.isUp && ($1.wasUp || !$1.reason.isEmpty) }.keys)
    var reports: [LinkLag] = []
    var namespaces: [NamespaceLag] = []
    for (remote, link) in links.sorted(by: { $0.key < $1.key }) {
      // Before the samples: a link that comes up meanwhile may lead to a rebuilt region.
      let status = link.status
      if isTick { link.budget.observe(roundTrip: status.pathRoundTrip) }
      if isTick, await tickWithoutSamples(link) { continue }
      let samples = await samples(of: link, isTick: isTick)
      let nowMs = WallClock.nowMs()
      var rest: SettledTopics = SettledTopics(settled[remote] ?? [], current: link.remoteIncarnation)
      let loading: Int? = unloaded.unknown.map { $0 + rest.outdated }
      let used: Set<NamespaceName> =
        plans.isEmpty ? [] : Set(samples.map(\.topic.namespace) + (settled[remote] ?? []).map(\.namespace))
      let paths: PlannedPaths = PlannedPaths(from: region, to: remote, plans: plans, used: used, down: down)
      var report = link.journal.withLockedValue { journal in
        LagAccount.link(
          to: remote, samples, status: status, loading: loading, journal: &journal, nowMs: nowMs, paths: paths)
      }
      // The budget can shrink below the bytes that are in flight already.
      report.windowBytes = min(report.windowBytes, max(link.budget.size, report.inFlightBytes))
      report.wire = link.traffic.recentRate()
      if configuration.linkProtocol == .automatic, status.wasUp, link.remoteIncarnation == nil {
        report.isPulsar = true
      }
      report.topics += rest.current
      report.addPauses(from: policies)
      report.warnings = link.pulsarMirror.warnings
      report.canary = canaries.status(of: link, isIndirect: paths.isIndirect)
      reports.append(report)
      let loaded: [NamespaceLag] = LagAccount.namespaces(to: remote, samples)
      for name in unknown
      where policies.replicationPlan(in: name)?.remoteClusters.contains(remote) == true
        || rest.contains(name.description) || loaded.contains(where: { $0.namespace == name.description })
      {
        rest.markUnknown(name.description)
      }
      let relayed: [String: [ReplicatorSample]] = Dictionary(
        grouping: samples.filter { !$0.via.isEmpty }, by: \.topic.namespace.description)
      namespaces += rest.adding(to: loaded, remote: remote).map {
        var lag: NamespaceLag = paths.annotate($0, samples: relayed[$0.namespace] ?? [])
        lag.targetSeconds = (try? NamespaceName(lag.namespace)).flatMap { policies.cachedPolicies(for: $0)?.lagTarget }
          .map { Double($0) / 1000 }
        return lag
      }
    }
    return (reports, namespaces, WallClock.nowMs())
  }

  private func samples(of link: Link, isTick: Bool) async -> [ReplicatorSample] {
    let census = link.census(now: .now()) { parked.sums(to: link.remote) }
    // Reaching thousands of replicators costs more than ticking them, so one visit does both.
    let ticks: Bool =
      isTick
      || census.replicators.count > Self.manyTopics
        && state.withLockedValue { $0.tickedEarly.insert(link.remote).inserted }
    let byLoop = Dictionary(grouping: census.replicators) { $0.eventLoop.id }
    var list: SampleList = SampleList()
    for (_, group) in byLoop.sorted(by: { $0.key < $1.key }) {
      list = await group[0].eventLoop.perform { [list] in
        let now = NIODeadline.now()
        let nowMs = WallClock.nowMs()
        return group.reduce(into: list) { list, replicator in
          if ticks { replicator.tick(now: now, nowMs: nowMs) }
          list.add(replicator.sample(now: now))
        }
      }
    }
    // A topic that has been closed meanwhile may have left its backlog unknown.
    let unknown: [ReplicatorSample] = link.absentTopics(now: .now()).filter { $0.lag == nil }
    let names: Set<TopicName> = Set(unknown.map(\.topic))
    var known: [ReplicatorSample] = list.samples + census.absent
    for index in known.indices where names.contains(known[index].topic) { known[index].topics -= 1 }
    return known.filter { $0.topics > 0 } + unknown + ParkedLag.samples(of: census.rest, on: link)
  }

  /// A tick takes samples only for the link's history, and so does every report. With many topics, those of the reports do.
  /// Returns whether the replicators' watchdogs have run.
  private func tickWithoutSamples(_ link: Link) async -> Bool {
    if state.withLockedValue({ $0.tickedEarly.remove(link.remote) }) != nil { return true }
    guard let last = state.withLockedValue({ $0.lastReport }), .now() - last < Self.longestReportGap else {
      return false
    }
    let replicators: [Replicator] = link.replicators
    guard replicators.count > Self.manyTopics else { return false }
    for (_, group) in Dictionary(grouping: replicators, by: { $0.eventLoop.id }).sorted(by: { $0.key < $1.key }) {
      await group[0].eventLoop.perform {
        let (now, nowMs): (NIODeadline, Int64) = (.now(), WallClock.nowMs())
        for replicator in group { replicator.tick(now: now, nowMs: nowMs) }
      }
    }
    return true
  }
}

extension ReplicationService: LinkKeeper {
  package func keepLinks(to regions: Set<String>) {
    let isRunning: Bool = state.withLockedValue { state in
      state.kept = regions
      return state.follower != nil && !state.isStopped
    }
    if isRunning { linkNamedRegions() }
  }
}

extension ReplicationService: PulsarPolicyReconciler {
  package func reconcilePolicies(with feed: any PulsarPolicyFeed) {
    policyFeeds.add(feed)
    guard let link = state.withLockedValue({ $0.links[feed.cluster] }) else { return }
    link.pulsarMirror.request([.policies(feed.namespace)], link)
  }
}

extension ReplicationService: UnloadedReplicaAccount {
  package func countUnloadedTopics(with source: @escaping @Sendable () -> UnloadedReplicas) {
    state.withLockedValue { $0.unloaded = source }
  }

  package func topicSettled(_ name: TopicName) {
    for link in state.withLockedValue({ Array($0.links.values) }) { link.forgetAbsent(name) }
  }

  package var remoteIncarnations: [String: UInt64] {
    state.withLockedValue { $0.links }.compactMapValues(\.remoteIncarnation)
  }
}
