import Access
import Ownership
import Catalog
import EventLoops
import LinkWire
import PulsarWire
import Telemetry
import TopicLog
import Topics

/// What replication needs of a broker besides topics that are in use.
extension Broker {
  /// Pause between two looks for topics that should be loaded.
  private static let lookInterval = Duration.seconds(5)
  /// Topics loaded at a time.
  private static let loadWidth = 128

  /// Prepares for the link messages about topics. Deletions must be known before the first stream is accepted.
  func prepareReplication() async throws {
    try await loader.deletions.load()
    linkInbox.register(LinkStreamBarrier.self) { try await self.receive($0, from: $1) }
    linkInbox.register(LinkGaps.self) { try await self.receive($0, from: $1) }
    linkInbox.register(LinkTopicUse.self) { try await self.receive($0, from: $1) }
    linkInbox.register(LinkTopicDeletion.self) { try await self.receive($0, from: $1) }
  }

  /// Loads topics that are replicated to other regions, and keeps them loaded, until cancelled: what waits in them must
  /// go out also if no client ever asks for them again.
  func keepReplicatedTopicsLoaded() async {
    while !Task.isCancelled {
      let holdings = replicatedHoldings
      // If metadata do not answer, the lag stays as unknown as it was.
      await logger.attempt("scan for replicated topics", level: .debug) { try await loadReplicatedTopics(holdings) }
      if let changes = ownership?.watch.changes {
        _ = await changes.wait(atMost: Self.lookInterval) { replicatedHoldings != holdings }
      } else {
        await pauseUnlessCancelled(for: Self.lookInterval)
      }
    }
  }

  /// Runs `measure`, and says for which hashes the replicators here answered all the while.
  package func vouching<Value>(for measure: () async -> Value) async -> (Value, [NamespaceName: [HashRange]]) {
    let before = searched.withLockedValue { $0 }
    let value = await measure()
    let after = ownership?.holdings ?? [:]
    return (value, before.filter { after[$0.key] == $0.value }.mapValues(\.ranges))
  }

  private var replicatedHoldings: [NamespaceName: BundleOwnership.Holding] {
    guard let holdings = ownership?.holdings else { return [:] }
    return policies.replicatedNamespaces().reduce(into: [:]) { $0[$1] = holdings[$1] }
  }

  private func loadReplicatedTopics(_ holdings: [NamespaceName: BundleOwnership.Holding]) async throws {
    let missing = try await replicatedTopicsNotLoaded()
    var remaining = missing.count
    replicatorFactory?.topicsLoading(remaining)

    await withTaskGroup(of: Void.self) { group in
      for (index, name) in missing.enumerated() {
        if index >= Self.loadWidth {
          await group.next()
          remaining -= 1
          replicatorFactory?.topicsLoading(remaining)
        }
        if Task.isCancelled { break }
        group.addTask { await self.loadForReplication(name) }
      }
    }
    let failed = missing.isEmpty ? [] : try await replicatedTopicsNotLoaded()
    replicatorFactory?.topicsLoading(failed.count)
    let incomplete = Set(failed.map(\.namespace))
    searched.withLockedValue { $0 = holdings.filter { !incomplete.contains($0.key) } }
  }

  private func loadForReplication(_ name: TopicName) async {
    do {
      _ = try await topic(name, createIfMissing: false)
    } catch {
      logger.debug(
        "failed to load a replicated topic", metadata: ["topic": "\(name)", "reason": "\(error)"])
    }
  }

  /// Stored topics of which some policy names another region, and that are not loaded.
  private func replicatedTopicsNotLoaded() async throws -> [TopicName] {
    var names: [TopicName] = []
    for namespace in policies.replicatedNamespaces() {
      for name in try await storedTopics(in: namespace) where owns(name) && !policies.isBeingDeleted(name) {
        guard policies.replicationPlan(of: name)?.remoteClusters.isEmpty == false else { continue }
        if directory.loaded(name) == nil { names.append(name) }
      }
    }
    return names
  }

  /// Throws unless the policies of a topic let another region's messages in.
  func requireAccepted(_ region: String, of name: TopicName, broughtBy principal: Principal) async throws {
    let plan = try await effectivePolicies(name, namespacePolicies(name.namespace)).plan
    do { try plan.requireAccepted(region, name) } catch {
      configuration.doorkeeper.audit?.record(principal, "\(Permission(.replicate, name))", .refused, "\(error)")
      throw error
    }
  }

  /// Gives a partition that another region sends the partitioned topic around it, with at least as many partitions as
  /// there: clients here would not find its messages otherwise. A Pulsar cluster does not say how many: there the topic grows
  /// with the partitions that come.
  func preparePartitions(of name: TopicName, atLeast text: String?) async throws {
    guard let partition = name.partition else { return }
    let partitions = max(text.flatMap { Int($0) } ?? 0, partition + 1)
    let whole = name.partitionedTopic
    if let present = try await partitionedMetadata(of: whole) {
      if present.partitions < partitions { try await updatePartitions(whole, to: partitions) }
      return
    }
    do {
      try await createPartitionedTopic(whole, partitions: partitions)
    } catch let error as BrokerError where error.kind == .conflict {
      // Another partition's stream was faster.
      guard try await partitionedMetadata(of: whole) != nil else { throw error }
    }
  }
}
