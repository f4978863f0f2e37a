import Catalog
import EventLoops
import LinkWire
import MetadataStore
import Schemas
import Telemetry

/// Keeps sending schema histories until every destination has them. Only the region's leader sends. Thread-safe.
///
/// It stores no progress: it offers everything again after a start, after an outage and at long intervals.
final class SchemaCourier: Sendable {
  private static let fullInterval: Duration = .seconds(600)
  private static let deletionMemoryMs: Int64 = 86_400_000

  private let context: BrokerContext
  private let replication: ReplicationAccess
  private let exchange: SchemaExchange
  private let backlogs: NIOLockedValueBox<[String: SchemaBacklog]> = NIOLockedValueBox([:])

  init(context: BrokerContext, replication: ReplicationAccess, exchange: SchemaExchange) {
    (self.context, self.replication, self.exchange) = (context, replication, exchange)
  }

  private var isLeader: Bool { context.ownership?.isLeader != false }

  /// Runs until it is cancelled.
  func run() async {
    guard replication.messenger != nil else { return }
    let changes: AsyncStream<PolicyChange> = context.policies.changes()
    await withTaskGroup(of: Void.self) { group in
      for region in newRegions() { group.addTask { await self.serve(region) } }
      group.addTask { await self.watchVersions() }
      group.addTask { await self.repeatEverything() }
      for await change in changes {
        switch change {
        case .namespace(let namespace): update { $0.add(namespace) }
        case .topicPolicies(let topic): update { $0.add(topic) }
        case .tenant(let tenant): add(context.policies.namespaces().filter { $0.tenant == tenant })
        case .cluster: for region in newRegions() { group.addTask { await self.serve(region) } }
        case .partitionedTopic: continue
        }
      }
      group.cancelAll()
    }
  }

  private func newRegions() -> [String] {
    let all: [String] = context.policies.clusters().filter { $0 != context.policies.localCluster }
    return backlogs.withLockedValue { known in
      let new: [String] = all.filter { known[$0] == nil }
      for region in new { known[region] = SchemaBacklog() }
      return new
    }
  }

  private func update(_ change: (inout SchemaBacklog) -> Void) {
    backlogs.withLockedValue { for index in $0.values.indices { change(&$0.values[index]) } }
  }

  private func add(_ namespaces: [NamespaceName]) { update { for namespace in namespaces { $0.add(namespace) } } }

  private func watchVersions() async {
    while !Task.isCancelled {
      await context.logger.attempt("watch schema changes", level: .debug) {
        let events: AsyncStream<MetadataEvent> = try await context.metadata.watch(prefix: SchemaStore.root)
        add(context.policies.namespaces())
        for await event in events where event.kind == .put {
          if let topic = SchemaStore.topic(at: event.key) { update { $0.add(topic) } }
        }
      }
      await pauseUnlessCancelled(for: .seconds(1))
    }
  }

  private func repeatEverything() async {
    while !Task.isCancelled {
      await pauseUnlessCancelled(for: Self.fullInterval)
      guard isLeader, !Task.isCancelled else { continue }
      add(context.policies.namespaces())
      await context.logger.attempt("forget the schemas of deleted topics", level: .debug) {
        try await context.schemas.forgetTopics(deletedBeforeMs: WallClock.nowMs() - Self.deletionMemoryMs)
      }
    }
  }

  private func serve(_ region: String) async {
    var (needsAll, usesLink): (Bool, Bool) = (true, false)
    while !Task.isCancelled {
      await pauseUnlessCancelled(for: .seconds(1))
      guard isLeader, context.policies.cachedCluster(region) != nil, !Task.isCancelled else {
        (needsAll, usesLink) = (true, false)
        continue
      }
      // The region may come back without its data.
      if usesLink, case .unreachable? = replication.messenger?.peer(region) { (needsAll, usesLink) = (true, false) }
      let all: [NamespaceName] = needsAll ? context.policies.namespaces() : []
      needsAll = false
      let due: [(key: NamespaceName, value: SchemaBacklog.Work)] = backlogs.withLockedValue {
        for namespace in all { $0[region]?.add(namespace) }
        return $0[region]?.takeDue(at: .now()) ?? []
      }
      for (namespace, work) in due {
        let outcome: SchemaExchange.Outcome? = await send(work, of: namespace, to: region)
        if outcome == .sent, !replication.needsRelays(to: region, in: namespace) { usesLink = true }
        guard outcome == nil || outcome == .incomplete else { continue }
        backlogs.withLockedValue { $0[region]?.retry(work, of: namespace, isRefused: outcome != nil, now: .now()) }
      }
    }
  }

  /// Nil if the region did not answer.
  private func send(_ work: SchemaBacklog.Work, of namespace: NamespaceName, to region: String) async
    -> SchemaExchange.Outcome?
  {
    do {
      guard let topics = work.topics else { return try await exchange.send(namespace, to: region, isNeeded: false) }
      let replicated: [TopicName] = topics.filter { exchange.destinations(of: $0).contains(region) }.sorted()
      return try await exchange.send(replicated, in: namespace, to: region, isNeeded: false)
    } catch {
      context.logger.debug(
        "failed to replicate schemas", metadata: ["namespace": "\(namespace)", "region": region, "reason": "\(error)"])
      return nil
    }
  }
}
