import Catalog
import EventLoops
import Failover
import FoundationEssentials
import LinkWire
import Topics

/// Answers a ``CopyCall``. Only a region that may replicate into the namespace may ask about it.
struct CopyResponder: Sendable {
  private static let maximumBytes: Int = 4 << 20
  private static let mostUrgent: Int = 1000

  let broker: Broker

  private var lineage: RegionLineage { broker.context.lineage }

  func receive(_ message: LinkCopies, from sender: LinkSender) async throws -> LinkCopies {
    guard message.body.count <= Self.maximumBytes else {
      throw BrokerError.badRequest("Invalid audit call: expected at most 4 MiB")
    }
    let call: CopyCall = try PolicyJSON.decode(CopyCall.self, from: Array(message.body), what: "audit call")
    var reply: LinkCopies = message
    reply.body = Data(try PolicyJSON.encode(await answer(call, about: message.namespace, from: sender)))
    return reply
  }

  private func answer(_ call: CopyCall, about text: String, from sender: LinkSender) async throws -> any Encodable {
    func admitted(_ topics: [TopicName] = [], atMost limit: Int = 0) throws -> NamespaceName {
      guard let namespace = try? NamespaceName(text), topics.count <= limit,
        topics.allSatisfy({ $0.namespace == namespace && $0.isPersistent })
      else {
        throw BrokerError.badRequest("Invalid audit call: expected a namespace and at most \(limit) of its topics")
      }
      try broker.linkAdmission.requireReplicator(sender, into: namespace)
      return namespace
    }
    switch call {
    case .restore(let news): return try await SharedRestore(admitted(), in: broker).receive(news, from: sender.region)
    case .renew(let seen): return try await renew(seen, for: sender)
    case .standing(let seen):
      do { return try await standing(in: admitted(), seen, for: sender.region) } catch {
        guard broker.policies.cachedCluster(sender.region) != nil,
          (error as? BrokerError)?.kind == .unauthorized || (error as? PolicyError)?.code == .namespaceNotFound
        else { throw error }
        return CopyCall.Refusal(refusingIncarnation: broker.configuration.incarnation)
      }
    case .compare(let copies, let isThorough):
      let namespace: NamespaceName = try admitted(copies.map(\.topic), atMost: CopyPass.pageSize)
      let record: CopyRecord = try await broker.policies.policies(for: namespace).copyRecord ?? CopyRecord()
      return try await CopyWork(
        job: .compare(copies: copies, record: record), topics: copies.map(\.topic), peer: sender.region,
        incarnation: sender.incarnation, isThorough: isThorough
      ).run(around: broker).filter { !$0.isClean }
    case .conclude(let found, let isWhole, let repaired, let revision):
      var isCurrent: Bool = false
      try await broker.policies.updateCopy(of: admitted(found.listed.map(\.topic), atMost: Shortfalls.mostListed)) {
        isCurrent = $0.revision == revision
        if isCurrent { $0.conclude(found, isWhole: isWhole, repaired: Set(repaired), by: sender.region) }
      }
      return isCurrent
    }
  }

  private func renew(_ seen: Lineage.Mark?, for sender: LinkSender) async throws -> CopyCall.Renewal {
    let peer: String = sender.region
    guard sender.relayedFor == nil, broker.policies.cachedCluster(peer) != nil else {
      throw BrokerError(
        .notAllowed, "Region \(peer) is not joined with \(broker.policies.localCluster): run `meridian join`")
    }
    try await lineage.check(seen, seenBy: peer)
    let urgent: [NamespaceName] = broker.policies.namespaces().filter {
      broker.policies.cachedPolicies(for: $0).map { $0.refill == nil && $0.copyRecord?.isUrgent(for: peer) == true }
        == true
    }
    return try await CopyCall.Renewal(
      mark: lineage.advance(), seen: lineage.mark(of: peer), urgent: Array(urgent.prefix(Self.mostUrgent)))
  }

  private func standing(in namespace: NamespaceName, _ seen: Lineage.Mark?, for peer: String) async throws
    -> CopyCall.Standing
  {
    try await lineage.check(seen, seenBy: peer)
    let policies: NamespacePolicies = try await broker.policies.policies(for: namespace)
    let record: CopyRecord = policies.copyRecord ?? CopyRecord()
    return CopyCall.Standing(
      incarnation: broker.configuration.incarnation, seen: try await lineage.mark(of: peer), revision: record.revision,
      isRestored: record.isRestored, restoredAtMs: record.restoredAtMs, isUrgent: record.isUrgent(for: peer),
      needsResult: record.awaits.contains(peer) || record.shortfalls[peer] != nil,
      listed: record.shortfalls[peer]?.listed.map(\.topic) ?? [], isRefilling: policies.refill != nil,
      sendsBack: broker.resolver.destinations(of: namespace).contains(peer),
      uptimeMs: (.now() - broker.context.startedAt).nanoseconds / 1_000_000)
  }
}

extension CopyResponder: RestoreInquiry {
  func isRestored(_ region: String, in namespace: NamespaceName) async throws -> Bool {
    do { return try await CopyCall.standing(of: region, in: namespace, from: broker).isRestored } catch is CopyCall
      .Unsupported
    { return false }
  }

  func wasRestored(_ region: String, in namespace: NamespaceName, sinceMs: Int64, orRestartedWithin seconds: Double?)
    async throws -> Bool
  {
    do {
      let askedAt: NIODeadline = .now()
      let standing: CopyCall.Standing = try await CopyCall.standing(of: region, in: namespace, from: broker)
      // Only durations are compared, because the regions' clocks can differ.
      let waited: Double = Double((.now() - askedAt).nanoseconds) / 1e9
      if let seconds, let uptimeMs = standing.uptimeMs, Double(uptimeMs) / 1000 <= seconds + waited { return true }
      return standing.isRestored || standing.restoredAtMs ?? .min >= sinceMs
    } catch is CopyCall.Unsupported { return false }
  }

  func noteUnknown(_ entry: Shortfall.Entry, of topic: TopicName, _ sign: SignOfLoss, heldBy region: String)
    async throws
  {
    _ = try await isRestored(region, in: topic.namespace)
    // The audit's own rules, which it could no longer apply once a new entry has replaced this one.
    let isUndeleted: Bool =
      try await sign == .restart ? broker.context.metadata.get(LocalDeletions.key(topic)) == nil : false
    var createdAtMs: Int64?
    if isUndeleted { createdAtMs = try await Topic.creationTime(of: topic, in: broker.context.metadata) }
    try await broker.policies.updateCopy(of: topic.namespace) { [createdAtMs] in
      let refilledAtMs: Int64 = $0.lastRefillMs(of: topic, createdAtMs: createdAtMs) ?? .min
      guard sign == .hole || $0.isRestored || isUndeleted && entry.storedAtMs > refilledAtMs else { return }
      $0.add(Shortfall(.rolledBack, in: topic, last: entry), heldBy: region)
    }
  }
}
