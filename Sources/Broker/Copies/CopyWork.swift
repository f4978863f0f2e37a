import Access
import Catalog
import EventLoops
import Failover
import Ownership
import TopicLog
import Topics

/// One step of an audit for a page of this region's topics. The names are on the wire: keep them.
package struct CopyWork: Codable, Sendable {
  enum Job: Codable, Sendable {
    case summarize
    case compare(copies: [CopySummary], record: CopyRecord)
    case openStreams
    /// Finds what the peer lacks of restored topics.
    case deliver
  }

  struct Result: Codable, Sendable {
    let topic: TopicName
    var summary: CopySummary?
    var shortfall: Shortfall?
    var needsStreams: Bool = false
    /// Whether only a thorough look can decide.
    var isUnsure: Bool = false
    var problem: String?

    var isClean: Bool { shortfall == nil && !needsStreams && !isUnsure && problem == nil }
  }

  private static let topicsAtOnce: Int = 25

  let job: Job
  let topics: [TopicName]
  let peer: String
  let incarnation: UInt64
  /// Whether to read the first messages of backlogs, and to load a topic that was not closed.
  let isThorough: Bool

  /// Each broker answers for its topics, and this one also for those without an owner.
  func run(around broker: Broker) async throws -> [Result] {
    guard !topics.isEmpty else { return [] }
    // The lookup assigns an owner.
    for name in topics where isThorough { _ = try await broker.ownership?.remoteOwner(of: name) }
    let parts: [[Result]] = try await (broker.ownership?.others ?? []).concurrentMap {
      try await broker.peers.ask($0, .copies(work: self))
    }
    let answered: Set<TopicName> = Set(parts.joined().map(\.topic))
    return await (parts.joined() + run(on: topics.filter { !answered.contains($0) }, broker)).sorted {
      $0.topic < $1.topic
    }
  }

  func answer(by broker: Broker) async -> [Result] { await run(on: topics.filter(broker.context.owns), broker) }

  private func run(on names: [TopicName], _ broker: Broker) async -> [Result] {
    await names.concurrentMap(atOnce: Self.topicsAtOnce) { name in
      do { return try await run(on: name, broker) } catch {
        return Result(topic: name, problem: "\(name): \("\(error)".prefix(200))")
      }
    }
  }

  private func run(on name: TopicName, _ broker: Broker) async throws -> Result {
    var result = Result(topic: name)
    if case .deliver = job, broker.policies.replicationPlan(of: name)?.remoteClusters.contains(peer) == true {
      try await TopicRestore(broker.topics.existingTopic(name)).requireDelivered(to: peer)
    }
    guard let policies = broker.resolver.cachedEffectivePolicies(of: name), !name.isSystemTopic,
      !broker.policies.isBeingDeleted(name),
      broker.policies.restoreOrder(of: name) == nil, broker.context.loader.deletions.cached(name)?.awaits(peer) != true
    else { return result }
    switch job {
    case .summarize:
      guard policies.plan.remoteClusters.contains(peer), var copy = try await read(name, policies, broker) else {
        break
      }
      if isThorough, broker.resolver.home(of: name.namespace).isActive(broker.policies.localCluster) {
        try await copy.readBacklogs()
      }
      copy.noteRestore(atMs: broker.policies.cachedPolicies(for: name.namespace)?.copyRecord?.restoredAtMs)
      result.summary = copy.summary
    case .compare(let copies, let record):
      guard let theirs = copies.first(where: { $0.topic == name }) else { break }
      return try await compare(with: theirs, record, policies, broker)
    case .deliver: break
    case .openStreams:
      guard try await broker.topics.loadIfExists(name), let topic = broker.topics.loadedTopic(name) else { break }
      await AuditedCopy.openStreams(of: topic, to: peer)
    }
    return result
  }

  private func compare(with theirs: CopySummary, _ record: CopyRecord, _ policies: EffectivePolicies, _ broker: Broker)
    async throws -> Result
  {
    let name: TopicName = theirs.topic
    var own: AuditedCopy? = try await read(name, policies, broker)
    for case let entry? in [theirs.received, record.shortfalls[peer]?.listed.first { $0.topic == name }?.last]
    where isThorough { try await own?.identify(entry) }
    var rules = CopyRules(own?.summary, against: theirs, of: peer, record)
    let active: String? = broker.resolver.home(of: name.namespace).region
    (rules.isStandby, rules.areAllActive) = (active == peer, active == nil)
    rules.ownHistory = own?.watermarks ?? [:]
    rules.createdAtMs = own?.createdAtMs
    rules.hasRetention = policies.retentionTimeMinutes != 0
    var result = Result(
      topic: name, shortfall: rules.loss { own?.presence(of: $0) ?? .missing }, needsStreams: rules.needsStreams,
      isUnsure: !theirs.isExact && record.isInDoubt)
    // Health already reports a deletion in the active region, as a gap.
    if result.shortfall?.kind == .deleted || result.shortfall?.kind == .rolledBack && !record.isRestored,
      try await broker.context.metadata.get(LocalDeletions.key(name)) != nil
    {
      result.shortfall = nil
    }
    if result.shortfall == nil, rules.lacksSubscribedTopic { result.needsStreams = true }
    for subscription in rules.exposedSubscriptions where result.shortfall == nil {
      let hasDiscarded: Bool? = try await own?.hasDiscarded(subscription)
      if hasDiscarded == nil { result.isUnsure = true }
      if hasDiscarded == true { result.shortfall = Shortfall(.discarded, in: name) }
    }
    result.shortfall = result.shortfall ?? rules.disorder
    if result.shortfall == nil, rules.mayLackKeys { result.shortfall = Shortfall(.keys, in: name) }
    return result
  }

  /// Nil if the topic does not exist.
  private func read(_ name: TopicName, _ policies: EffectivePolicies, _ broker: Broker) async throws -> AuditedCopy? {
    let other = OriginKey(region: peer, incarnation: incarnation)
    if let topic = broker.topics.loadedTopic(name) { return try await AuditedCopy.read(topic, for: other) }
    guard let log = try await StoredLog.read(name: name.storagePath, metadata: broker.context.metadata) else {
      return nil
    }
    let local = OriginKey(region: broker.policies.localCluster, incarnation: broker.configuration.incarnation)
    let copy = AuditedCopy(name, closed: log, policies, of: local, for: other) {
      try await broker.context.loader.readStored($0, of: name, on: broker.context.group.any())
    }
    guard isThorough, !copy.summary.isExact else { return copy }
    guard try await broker.topics.loadIfExists(name) else { return nil }
    return try await AuditedCopy.read(broker.topics.existingTopic(name), for: other)
  }
}
