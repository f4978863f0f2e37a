import Catalog
import EventLoops
import Ownership
import Statistics
import Topics

/// Answers a ``StandbyQuestion`` for the topics of one broker. The index answers for unloaded topics, so none is loaded.
struct StandbyInspector: Sendable {
  private static let topicsAtOnce: Int = 1024
  /// The most topics that are listed for a namespace which the index does not know yet.
  private static let listingLimit: Int = 1000

  let broker: Broker

  func answer(_ question: StandbyQuestion) async -> StandbyFindings {
    switch question {
    case .survey(let candidates): await survey(candidates)
    case .hold(let standbys): await hold(for: standbys)
    case .catchUp(let standbys): await catchUp(standbys)
    }
  }

  private func survey(_ candidates: [Standby]) async -> StandbyFindings {
    var findings: StandbyFindings = objections(to: candidates)
    let wanted: [NamespaceName: [Standby]] = Dictionary(grouping: candidates, by: \.namespace)
    let (votes, local): ([NamespaceName: NamespaceVote], String) = (
      broker.context.votes.all, broker.policies.localCluster
    )
    var topics: [Topic] = []
    for case .persistent(let topic) in broker.directory.all where votes[topic.name.namespace]?.mandate.holder == local {
      topics.append(topic)
    }
    for (_, group) in Dictionary(grouping: topics, by: { $0.eventLoop.id }).sorted(by: { $0.key < $1.key }) {
      let part: StandbyFindings = await group[0].eventLoop.perform {
        var part: StandbyFindings = StandbyFindings()
        for topic in group { Self.inspect(topic, candidates: wanted[topic.name.namespace] ?? [], into: &part) }
        return part
      }
      findings.add(part)
    }
    return findings
  }

  private static func inspect(_ topic: Topic, candidates: [Standby], into findings: inout StandbyFindings) {
    for region in StandbyCopy.stalledRegions(of: topic) {
      let standby: Standby = Standby(namespace: topic.name.namespace, region: region)
      findings.stalled.insert(standby)
      findings.object(to: standby, "\(topic.name): receipts are waiting for it")
    }
    for region in StandbyCopy.slowRegions(of: topic) {
      findings.awaited = (findings.awaited ?? []).union([Standby(namespace: topic.name.namespace, region: region)])
    }
    for (region, reason) in StandbyCopy.losses(of: topic) {
      let standby: Standby = Standby(namespace: topic.name.namespace, region: region)
      findings.incomplete.insert(standby)
      findings.object(to: standby, "\(topic.name): \(reason)")
    }
    if let region = StandbyCopy.straggler(of: topic) {
      findings.lagging = (findings.lagging ?? []).union([Standby(namespace: topic.name.namespace, region: region)])
    }
    for standby in candidates where findings.obstacles[standby] == nil {
      guard let reason = StandbyCopy(of: topic, in: standby.region).obstacle else { continue }
      findings.object(to: standby, "\(topic.name): \(reason)")
    }
  }

  /// What is known without looking at a loaded topic.
  private func objections(to standbys: [Standby]) -> StandbyFindings {
    var findings: StandbyFindings = StandbyFindings()
    guard !standbys.isEmpty else { return findings }
    let incarnations: [String: UInt64] =
      (broker.replication.replicatorFactory as? any UnloadedReplicaAccount)?.remoteIncarnations ?? [:]
    for standby in standbys {
      let (namespace, region): (NamespaceName, String) = (standby.namespace, standby.region)
      if !broker.policies.sendsDirectly(namespace, to: region) {
        findings.object(to: standby, "the namespace is not replicated to it directly")
      }
      if broker.policies.pausedDestinations(of: namespace)[region] != nil {
        findings.object(to: standby, "replication is paused")
      }
      if let order = broker.policies.cachedPolicies(for: namespace)?.refill, order.purpose == .refill,
        order.region == region
      {
        findings.object(to: standby, "it is being refilled")
      }
      // The broker loads such topics by itself.
      let unknown: Int = broker.idleTopics.names(in: namespace, limit: 1) { profile in
        if let stored = profile.replicas[region] { return stored != incarnations[region] }
        return profile.hasUnknownLag || profile.destinations?.contains(region) != false
      }.total
      if unknown > 0 { findings.object(to: standby, "\(unknown) unloaded topics are not known to be replicated") }
    }
    return findings
  }

  private func hold(for standbys: [Standby]) async -> StandbyFindings {
    let reasons: [String?] = await standbys.concurrentMap(atOnce: 64) { [broker] standby in
      do {
        // The quorum may just have become synchronous.
        _ = try await broker.policies.policies(for: standby.namespace)
        await broker.policyUpdater.policiesChanged(standby.namespace)
        try await broker.leases.refresh(standby.namespace)
      } catch { return "\(error)" }
      let terms: NamespaceLease.Terms = broker.leases.lease(of: standby.namespace).terms
      let isAwaited: Bool = !terms.needsLease || terms.permit?.awaited.contains(standby.region) == true
      return isAwaited ? nil : "receipts do not wait for it yet"
    }
    var findings: StandbyFindings = StandbyFindings()
    for case (let standby, let reason?) in zip(standbys, reasons) { findings.object(to: standby, reason) }
    return findings
  }

  private func catchUp(_ standbys: [Standby]) async -> StandbyFindings {
    let wanted: [NamespaceName: [Standby]] = Dictionary(grouping: standbys, by: \.namespace)
    let holdings: [NamespaceName: BundleOwnership.Holding]? = broker.ownership?.holdings
    let listed: Set<NamespaceName> = Set(wanted.keys.filter { broker.indexer.currentListing(of: $0) != nil })
    // Before and after the index is read, because topics move between it and the directory.
    var names: Set<TopicName> = Set(wanted.keys.flatMap(broker.directory.present(in:)))
    var findings: StandbyFindings = objections(to: standbys)
    names.formUnion(wanted.keys.flatMap(broker.directory.present(in:)))
    var work: [(name: TopicName, standby: Standby)] = []
    for name in names.filter({ $0.isPersistent }).sorted() {
      for standby in wanted[name.namespace] ?? [] where findings.obstacles[standby] == nil {
        work.append((name, standby))
      }
    }
    let reasons: [String?] = await work.concurrentMap(atOnce: Self.topicsAtOnce) { await catchUp($0.name, $0.standby) }
    for case (let item, let reason?) in zip(work, reasons) {
      findings.object(to: item.standby, "\(item.name): \(reason)")
    }

    for standby in standbys where !listed.contains(standby.namespace) {
      guard await !hasOnly(names, in: standby.namespace) else { continue }
      findings.object(to: standby, "a broker is still listing the namespace's topics")
    }
    let later: [NamespaceName: BundleOwnership.Holding]? = broker.ownership?.holdings
    // A topic that has moved meanwhile may have been missed by both of its owners.
    for namespace in wanted.keys where holdings?[namespace] == later?[namespace] {
      findings.ranges[namespace] = holdings.map { $0[namespace]?.ranges ?? [] } ?? [.whole]
    }
    return findings
  }

  private func catchUp(_ name: TopicName, _ standby: Standby) async -> String? {
    guard broker.context.owns(name), !broker.policies.isBeingDeleted(name) else { return nil }
    do {
      return await StandbyCopy(of: try await broker.topics.existingTopic(name), in: standby.region).catchUp()
    } catch let error as BrokerError where error.kind == .topicNotFound {
      return nil
    } catch {
      return "\(error)"
    }
  }

  /// Whether this broker is known to own no other topics of the namespace.
  private func hasOnly(_ names: Set<TopicName>, in namespace: NamespaceName) async -> Bool {
    if let ownership = broker.ownership, ownership.holdings[namespace] == nil { return true }
    // After a failure, the next catch-up lists them again.
    guard let stored = try? await broker.catalog.storedTopics(in: namespace, after: nil, limit: Self.listingLimit)
    else { return false }
    return stored.count < Self.listingLimit && stored.allSatisfy { names.contains($0) || !broker.context.owns($0) }
  }
}
