import Catalog
import EventLoops
import Failover
import LinkWire
import Telemetry

/// Keeps comparing this region's topics with their copies in other regions, and collects the marks of their lineages.
/// Only the leader does, with separate tasks for each region, so that a silent one delays no other. Thread-safe.
package final class CopyAudit: Sendable {
  private static let markInterval: Duration = .seconds(5)
  /// A small mesh has two passes within the minute of R19.
  private static let rest: Duration = .seconds(20)
  /// 50 topics per second, for all destinations together.
  private static let pace: Duration = .milliseconds(20)

  private let broker: Broker
  private let loop: any EventLoop
  /// The namespaces by destination. Voters that get none are listed too.
  private let plan: NIOLockedValueBox<[String: [NamespaceName]]> = NIOLockedValueBox([:])

  /// Before the broker starts, so that it announces the capability.
  package init(of broker: Broker, on loop: any EventLoop) {
    (self.broker, self.loop) = (broker, loop)
    let responder = CopyResponder(broker: broker)
    broker.linkInbox.register(LinkCopies.self) { try await responder.receive($0, from: $1) }
    broker.context.loader.setRestoreInquiry(responder)
  }

  /// Until the task is cancelled.
  package func run() async {
    let restores = Task(on: loop) { [broker] in await SharedRestore.follow(in: broker) }
    defer { restores.cancel() }
    var tasks: [String: [Task<Void, Never>]] = [:]
    var planned: (policies: UInt64, votes: Int, leads: Bool)?
    for second in 0... {
      let leads: Bool = !Task.isCancelled && broker.ownership?.isLeader != false
      let basis: (policies: UInt64, votes: Int, leads: Bool) = (broker.policies.revision, broker.votes.all.count, leads)
      if planned.map({ $0 != basis }) ?? true {
        planned = basis
        follow(leads ? makePlan() : [:], &tasks)
      }
      guard !Task.isCancelled else { return }
      // Any broker can become the elector, whose messages carry the marks.
      if !leads, !broker.votes.isEmpty, second.isMultiple(of: 5) {
        await broker.logger.attempt("load the marks of other regions", level: .debug) {
          try await broker.context.lineage.loadMarks()
        }
      }
      await pauseUnlessCancelled(for: .seconds(1))
    }
  }

  private func makePlan() -> [String: [NamespaceName]] {
    var next: [String: [NamespaceName]] = [:]
    for region in broker.votes.all.values.flatMap(\.mandate.policy.regions) where region != broker.policies.localCluster
    { next[region] = [] }
    var byTopics: [NamespaceName: Set<String>] = [:]
    for (topic, _) in broker.policies.allTopicPolicies() {
      byTopics[topic.namespace, default: []].formUnion(broker.policies.replicationPlan(of: topic)?.remoteClusters ?? [])
    }
    for namespace in broker.policies.replicatedNamespaces() {
      for region in broker.resolver.destinations(of: namespace).union(byTopics[namespace] ?? []) {
        next[region, default: []].append(namespace)
      }
    }
    return next
  }

  private func follow(_ next: [String: [NamespaceName]], _ tasks: inout [String: [Task<Void, Never>]]) {
    plan.withLockedValue { $0 = next }
    for region in tasks.keys.sorted() where next[region] == nil {
      for task in tasks.removeValue(forKey: region) ?? [] { task.cancel() }
      broker.context.copyChecks.withLockedValue { $0[region] = nil }
    }
    for region in next.keys.sorted() where tasks[region] == nil {
      let (wishes, wish) = AsyncStream.makeStream(of: [NamespaceName].self, bufferingPolicy: .bufferingNewest(1))
      tasks[region] = [
        Task(on: loop) { await self.sweep(region) }, Task(on: loop) { await self.renewMarks(of: region, wish) },
        Task(on: loop) { for await urgent in wishes { await self.hurry(urgent, in: region) } },
      ]
    }
  }

  private func namespaces(of region: String) -> [NamespaceName] { plan.withLockedValue { $0[region] ?? [] } }

  private func sweep(_ region: String) async {
    var check = CopyCheck(to: region)
    while !Task.isCancelled {
      let (begunMs, all): (Int64, [NamespaceName]) = (WallClock.nowMs(), namespaces(of: region))
      func publish() {
        let isListed: Bool = !Task.isCancelled && all.first.map { !broker.isPulsar(region, in: $0) } == true
        broker.context.copyChecks.withLockedValue { $0[region] = isListed ? check : nil }
      }
      publish()
      check.problem = nil
      var gone: [NamespaceName] = []
      for namespace in all where !Task.isCancelled {
        var pass = CopyPass(of: namespace, in: region, by: broker)
        pass.pace = Self.pace * plan.withLockedValue { $0.count }
        guard let problem = await pass.run() else { continue }
        if pass.isCopyGone, gone.count < Shortfalls.mostListed {
          gone.append(namespace)
        } else {
          check.problem = check.problem ?? "\(namespace): \(problem)"
        }
      }
      check.refused = gone.isEmpty ? nil : gone
      if check.problem == nil { check.checkedAtMs = begunMs }
      publish()
      await pauseUnlessCancelled(for: check.problem == nil && gone.isEmpty ? Self.rest : Self.markInterval)
    }
  }

  private func hurry(_ urgent: [NamespaceName], in region: String) async {
    let shared: Set<NamespaceName> = Set(namespaces(of: region))
    let problems: [String?] = await urgent.filter(shared.contains).concurrentMap(atOnce: 4) { [broker] namespace in
      var pass = CopyPass(of: namespace, in: region, by: broker)
      return await pass.run()
    }
    if problems.contains(where: { $0 != nil }) { await pauseUnlessCancelled(for: Self.rest) }
  }

  private func renewMarks(of region: String, _ wish: AsyncStream<[NamespaceName]>.Continuation) async {
    let lineage: RegionLineage = broker.context.lineage
    while !Task.isCancelled {
      let all: [NamespaceName] = namespaces(of: region)
      guard all.isEmpty || all.contains(where: { !broker.replication.needsRelays(to: region, in: $0) }),
        case .meridian(let capabilities)? = broker.replication.messenger?.peer(region), capabilities.supports(.copies)
      else {
        await pauseUnlessCancelled(for: .seconds(1))
        continue
      }
      await broker.logger.attempt("renew the mark of \(region)", level: .debug) {
        try await lineage.renewMark(of: region) { seen in
          let renewal: CopyCall.Renewal = try await CopyCall.renew(seen: seen).send(
            to: region, about: nil, from: broker)
          try await lineage.check(renewal.seen, seenBy: region)
          wish.yield(renewal.urgent)
          return renewal.mark
        }
      }
      await pauseUnlessCancelled(for: Self.markInterval)
    }
  }
}

extension Broker {
  /// Empty unless this broker is the leader.
  package var copyChecks: [CopyCheck] { context.copyChecks.withLockedValue { $0.values.sorted { $0.to < $1.to } } }

  func isPulsar(_ region: String, in namespace: NamespaceName) -> Bool {
    replication.messenger.map { replication.peer(region, in: namespace, $0) } == .pulsar
  }
}
