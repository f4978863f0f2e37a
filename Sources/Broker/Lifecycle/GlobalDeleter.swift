import Access
import Catalog
import EventLoops
import LinkWire
import Ownership
import Telemetry
import Topics

/// Records a deletion in all regions and carries it out in this one. ``GlobalDeletionCourier`` notifies the others.
/// Thread-safe.
package final class GlobalDeleter: Sendable {
  private let context: BrokerContext
  private let resolver: PolicyResolver
  private let replication: ReplicationAccess
  private let peers: PeerClient
  private let catalog: TopicCatalog
  private let topics: TopicProvider
  private let linkAdmission: LinkAdmission
  private let deleter: TopicDeleter
  private let deletions: Deletions<TopicName> = Deletions()

  init(
    context: BrokerContext, resolver: PolicyResolver, replication: ReplicationAccess, peers: PeerClient,
    catalog: TopicCatalog, topics: TopicProvider, linkAdmission: LinkAdmission, deleter: TopicDeleter
  ) {
    (self.context, self.resolver) = (context, resolver)
    (self.replication, self.peers, self.catalog) = (replication, peers, catalog)
    (self.topics, self.linkAdmission, self.deleter) = (topics, linkAdmission, deleter)
  }

  var protection: ProtectionSurvey {
    ProtectionSurvey(context: context, replication: replication, linkAdmission: linkAdmission)
  }

  private var courier: GlobalDeletionCourier {
    GlobalDeletionCourier(context: context, replication: replication, deleter: self)
  }

  /// Goes on with deletions that a crash or a failure cut short, until cancelled.
  func keepDeleting() async {
    await withTaskGroup(of: Void.self) { group in
      group.addTask { await self.courier.run() }
      group.addTask { await self.deleter.localDeletions.run() }
      if context.ownership != nil { group.addTask { await self.followGlobalDeletions() } }
      await deleter.finishMarkedDeletions()
    }
  }

  private func followGlobalDeletions() async {
    while !Task.isCancelled {
      await context.logger.attempt("watch topic deletions", level: .debug) {
        try await context.loader.deletions.follow()
      }
      await pauseUnlessCancelled(for: .seconds(1))
    }
  }

  /// Deletes a topic here and in every region that it is replicated to. Regions that do not answer are told later.
  ///
  /// Without `force`, clients and subscriptions in this region are reasons to refuse. If the topic was deleted in this way
  /// recently, it returns the state of that deletion.
  package func deleteInAllRegions(_ name: TopicName, isPartitioned: Bool, force: Bool) async throws
    -> GlobalDeletionProgress
  {
    guard name.isPersistent else {
      throw BrokerError(
        .notAllowed, "Cannot delete \(name) in all regions: delete a non-persistent topic in each region")
    }
    guard name.partition == nil else {
      throw BrokerError.badRequest(
        "Cannot delete the partition \(name) in all regions: delete the partitioned topic \(name.partitionedTopic)")
    }
    _ = try await resolver.namespacePolicies(name.namespace)
    let parts = try await parts(of: name)
    let id: GlobalDeletion.ID
    if parts.isEmpty {
      guard let last = try await context.loader.deletions.refresh(name)?.all.last else {
        throw BrokerError.topicNotFound(name)
      }
      id = last.id
    } else {
      guard isPartitioned == (parts != [name]) else {
        throw BrokerError(.topicNotFound, "Topic \(name) is \(isPartitioned ? "not " : "")a partitioned topic")
      }
      try await protection.requireUnprotected(name, to: "delete topic \(name)")
      id = try await recordDeletion(of: name, parts, force: force)
    }
    do { try await finishDeletions(of: name) } catch let error as BrokerError where error.kind == .notReady {
      throw BrokerError.notReady("The deletion of \(name) is recorded, and continues by itself. \(error.message)")
    }
    return try await courier.deliverNow(id, of: name)
  }

  private func recordDeletion(of name: TopicName, _ parts: [TopicName], force: Bool) async throws -> GlobalDeletion.ID {
    var targets = targets(of: name)
    try context.policies.requireNoRestore(of: name)
    var senders: Set<String> = []
    // Only the report needs them: a topic that cannot be loaded is deleted all the same.
    await context.logger.attempt("find the regions that replicate \(name) to this region", level: .debug) {
      senders = try await sendingRegions(of: parts)
    }
    for region in senders.subtracting(targets.map(\.region)).sorted() {
      targets.append(.init(region, isListedByNamespace: false, outcome: .notReplicated))
    }
    var reserved: [TopicName] = []
    do {
      for part in parts where !force {
        try await deleter.reserve(part, ignoringReplication: true)
        reserved.append(part)
      }
      let id = GlobalDeletion.ID(
        origin: context.configuration.clusterName, number: Chance.number(in: 1...(1 << 53) - 1))
      let createdAtMs = try await creationTime(of: parts)
      let deletion = GlobalDeletion(
        id: id, deletedAtMs: WallClock.nowMs(), knownCreationMs: createdAtMs, targets: targets)
      try await context.loader.deletions.update(name) { try $0.add(deletion) }
      return id
    } catch {
      await deleter.release(reserved)
      throw error
    }
  }

  func receive(_ message: LinkTopicDeletion, from sender: LinkSender) async throws -> LinkTopicDeletionReply {
    let outcome = try await accept(message, from: sender)
    var reply = LinkTopicDeletionReply()
    switch outcome {
    case .deleted: reply.outcome = .deleted
    case .recreated: reply.outcome = .recreated
    case .notReplicated, .unsupported: reply.outcome = .notReplicated
    case .protected: (reply.outcome, reply.isProtected) = (.notReplicated, true)
    }
    return reply
  }

  private func accept(_ message: LinkTopicDeletion, from sender: LinkSender) async throws -> GlobalDeletion.Outcome {
    let nowMs = WallClock.nowMs()
    let name: TopicName
    do {
      name = try await linkAdmission.admittedTopic(message.topic, from: sender)
    } catch let error as BrokerError where error.kind == .namespaceNotFound {
      return .deleted
    } catch let error as BrokerError where error.kind == .notAllowed {
      return .notReplicated
    } catch let error as BrokerError where error.kind == .unauthorized && sender.principal.peerRegion != nil {
      // The namespace is not shared with that peer. Retrying would delete the topic after a later join.
      return .notReplicated
    }
    guard name.partition == nil, (1...255).contains(message.origin.utf8.count), message.ageMs >= 0 else {
      throw BrokerError.badRequest(
        "Invalid deletion of \(name): expected a topic (not a partition), an origin region and an age")
    }
    let id = GlobalDeletion.ID(origin: message.origin, number: Int64(bitPattern: message.id))
    func audit(_ outcome: AuditLog.Outcome, _ result: String) {
      let detail = "deletion in all regions, origin \(id.origin.shown), delivered by \(sender.region): \(result)"
      context.configuration.doorkeeper.audit?.record(sender.principal, "delete \(name)", outcome, detail)
    }
    if try await context.loader.deletions.refresh(name)?[id] == nil {
      if try await context.policies.isProtected(name.namespace) {
        audit(.refused, "the namespace is protected")
        return .protected
      }
      let denied: Set<String> = context.policies.replicationPlan(of: name)?.residencyDenied ?? []
      if denied.contains(sender.region) || denied.contains(id.origin) {
        audit(.refused, "a residency rule denies that region")
        return .notReplicated
      }
      var targets = targets(of: name)
      let relay: RelayTopology? = context.policies.replicationPlan(of: name)?.relay.flatMap {
        $0.contains(sender.region) ? $0 : nil
      }
      if !targets.contains(where: { $0.region == sender.region }) {
        // With one-way replication, only the topic itself shows that the sender feeds it.
        let parts = try await parts(of: name)
        // A relay that has not deleted its copy yet could still create the topic here.
        if parts.isEmpty, relay == nil { return .deleted }
        let feeders: Set<String> = try await sendingRegions(of: parts)
        guard parts.isEmpty || feeders.contains(sender.region) || relay != nil && feeders.contains(id.origin) else {
          audit(.refused, "the topic is not replicated with that region")
          return .notReplicated
        }
      }
      let unlisted: Set<String> = Set(message.regions).subtracting(
        targets.map(\.region) + [context.policies.localCluster])
      targets += unlisted.sorted().filter { relay?.contains($0) == true }.map { .init($0, isListedByNamespace: false) }
      let deletion = GlobalDeletion(
        id: id, deletedAtMs: nowMs - min(message.ageMs, nowMs),
        targets: targets.filter { $0.region != sender.region && $0.region != id.origin })
      let isCovered = deletion.covers(createdAtMs: try await creationTime(of: parts(of: name)))
      try await context.loader.deletions.update(name) { try $0.add(deletion) }
      audit(
        .allowed, isCovered ? "the topic is deleted" : "the topic was created later and is kept")
    }
    try await finishDeletions(of: name)
    guard let outcome = try await context.loader.deletions.refresh(name)?[id]?.local else {
      throw BrokerError.notReady("The deletion of \(name) has not finished: try again")
    }
    return outcome
  }

  /// Carries out the recorded deletions of a topic in this region. Only the leader does, one at a time: a second, slower
  /// broker might remove a topic that was created again.
  func finishDeletions(of name: TopicName) async throws {
    if let ownership = context.ownership, !ownership.isLeader {
      guard let leader = ownership.watch.map.leader else {
        throw BrokerError.notReady(
          "The region's brokers are electing a leader; the new leader will finish the deletion")
      }
      _ = try await peers.ask(leader, .finishGlobalDeletions(name: name)) as Bool
      return
    }
    try await finishDeletionsAsLeader(of: name)
  }

  func finishDeletionsAsLeader(of name: TopicName) async throws {
    while try await context.loader.deletions.refresh(name)?.nextLocal != nil {
      try await deletions.run(name, on: context.group.next()) { [self] in
        let check = deleter.leadershipCheck()
        guard let deletion = try await context.loader.deletions.refresh(name)?.nextLocal else { return }
        let outcome = try await carryOut(deletion, of: name, check)
        try await context.loader.deletions.update(name) {
          $0.finishLocally(deletion.id, outcome, nowMs: WallClock.nowMs())
        }
        context.logger.info(
          outcome == .deleted
            ? "deleted a topic in all regions" : "keeping a topic that was re-created after the deletion request",
          metadata: ["topic": "\(name)", "origin": "\(deletion.id.origin.shown)"])
      }
    }
  }

  private func carryOut(_ deletion: GlobalDeletion, of name: TopicName, _ check: () throws -> Void) async throws
    -> GlobalDeletion.Outcome
  {
    guard context.policies.cachedPolicies(for: name.namespace) != nil else { return .deleted }
    try check()
    if try await context.policies.isMarked(.partitionedTopic(name)) {
      try await deleter.finish(.partitionedTopic(name))
    }
    let parts = try await parts(of: name)
    guard deletion.covers(createdAtMs: try await creationTime(of: parts)) else { return .recreated }
    if parts == [name] { try await deleter.awaitBackup(of: name) }
    try check()
    // Grants and the schema go first, because clients can create the topic again at once. Policies go last, because
    // they may be what keeps its messages out of other regions.
    let isOrigin = deletion.id.origin == context.configuration.clusterName
    try await context.policies.revokeGrants(onDeleted: name, isEverywhere: isOrigin)
    try check()
    if parts.isEmpty || parts == [name] {
      try await context.schemas.remove(name)
      try check()
      try await removeCopy(of: name)
    } else {
      try await context.policies.mark(.partitionedTopic(name))
      try await deleter.finish(.partitionedTopic(name))
    }
    try check()
    try await removePolicies(of: name, isOrigin: isOrigin)
    return .deleted
  }

  /// Removes a topic without partitions at its owner, if a recorded deletion still calls for that.
  func removeCopy(of name: TopicName) async throws {
    if try await peers.passOn(.removeCopy, for: name) { return }
    guard let deletion = try await context.loader.deletions.refresh(name)?.nextLocal,
      deletion.covers(createdAtMs: try await creationTime(of: [name]))
    else { return }
    try await deleter.removeTopic(name)
  }

  /// Only the origin removes what is shared between regions, and that removal reaches the others by itself. A removal by a
  /// region that learns of the deletion late would also erase the policies of a new topic of the same name.
  private func removePolicies(of name: TopicName, isOrigin: Bool) async throws {
    if isOrigin {
      try await context.policies.clearTopicPolicies(name)
    } else {
      try await context.policies.deleteTopicPolicies(name, keepingGlobal: true)
    }
  }

  private func targets(of name: TopicName) -> [GlobalDeletion.Target] {
    let listed = context.policies.cachedPolicies(for: name.namespace)?.replicationClusters ?? []
    let regions = context.policies.replicationPlan(of: name)?.remoteClusters ?? []
    return regions.sorted().map { .init($0, isListedByNamespace: listed.contains($0)) }
  }

  /// The partitions of a topic, or the topic itself; empty if it does not exist.
  private func parts(of name: TopicName) async throws -> [TopicName] {
    if let whole = try await context.policies.partitions(of: name) {
      return (0..<whole.partitions).map { name.partition($0) }
    }
    return try await catalog.exists(name) ? [name] : []
  }

  /// A partitioned topic is as old as its oldest partition.
  private func creationTime(of parts: [TopicName]) async throws -> Int64? {
    var times: [Int64] = []
    for part in parts {
      if let time = try await Topic.creationTime(of: part, in: context.metadata) { times.append(time) }
    }
    return times.min()
  }

  private func sendingRegions(of parts: [TopicName]) async throws -> Set<String> {
    var regions: Set<String> = []
    for part in parts { regions.formUnion(try await sendingRegions(of: part)) }
    return regions
  }

  func sendingRegions(of name: TopicName) async throws -> [String] {
    if let regions: [String] = try await peers.askOwner(of: name, .sendingRegions) { return regions }
    return try await topics.storedTopic(name)?.perform { $0.usage.sendingRegions } ?? []
  }
}
