import Catalog
import EventLoops
import LinkWire
import Telemetry
import Topics

/// Deletes an inactive topic only after every region that it is replicated to has said that it does not need it. Thread-safe.
///
/// A region with a retention policy needs every partition, including empty ones. For an unloaded copy, the question is
/// repeated at intervals that double.
final class InactiveTopicDeleter: Sendable {
  /// A question to a silent region keeps its slot until it times out, so no tenant may take all slots.
  static let questionLimits: FairSlots.Limits = FairSlots.Limits(total: 128, tenant: 64)

  private let context: BrokerContext
  private let idleTopics: IdleTopics
  private let resolver: PolicyResolver
  private let replication: ReplicationAccess
  private let peers: PeerClient
  private let topics: TopicProvider
  private let linkAdmission: LinkAdmission
  private let deleter: TopicDeleter
  /// Limits the questions to other regions about inactive topics, which share a connection with the heartbeats.
  private let questions: FairLimit = FairLimit(InactiveTopicDeleter.questionLimits)

  init(
    context: BrokerContext, idleTopics: IdleTopics, resolver: PolicyResolver, replication: ReplicationAccess,
    peers: PeerClient, topics: TopicProvider, linkAdmission: LinkAdmission, deleter: TopicDeleter
  ) {
    (self.context, self.idleTopics) = (context, idleTopics)
    (self.resolver, self.replication, self.peers) = (resolver, replication, peers)
    (self.topics, self.linkAdmission, self.deleter) = (topics, linkAdmission, deleter)
  }

  /// Starts the deletion, on the topic's loop.
  func topicBecameInactive(_ loaded: LoadedTopic) {
    Task(on: loaded.eventLoop) { [self] in
      if case .persistent(let topic) = loaded { return await deleteInactive(topic) }
      await context.logger.attempt("delete \(loaded.name)", level: .debug) {
        try await deleter.deleteTopic(loaded.name, .forsaken)
      }
    }
  }

  func deleteInactive(_ topic: Topic) async {
    do {
      try await deleteIfUnneeded(topic)
    } catch {
      context.logger.debug(
        "skipped deletion of an inactive topic", metadata: ["topic": "\(topic.name)", "reason": "\(error)"])
    }
    await topic.perform { $0.usage.inactiveDeletionEnded() }
  }

  private func deleteIfUnneeded(_ topic: Topic) async throws {
    let regions = await topic.perform { $0.usage.regionsToAsk }
    if let messenger = replication.messenger, !regions.isEmpty {
      let owner: SlotOwner = SlotOwner(path: topic.name.namespace.description)
      try await questions.withSlot(for: owner) { (_: FairLimit.Slot) async throws -> Void in
        let waiting = try await requireUnneeded(topic.name, in: regions, isRelease: false, messenger)
        try await requireStillInactive(topic, regions)
        for region in waiting { try await topic.usage.allowDeletion(in: region) }
        _ = try await requireUnneeded(topic.name, in: waiting, isRelease: true, messenger)
      }
      try await requireStillInactive(topic, regions)
    }
    guard topics.loadedTopic(topic.name) === topic else { return }
    try await deleter.deleteTopic(topic.name, .forsaken)
    context.logger.info("deleted an inactive topic", metadata: ["topic": "\(topic.name)"])
  }

  /// The answers say nothing about messages that were published, or regions that were added, while they were on their way.
  private func requireStillInactive(_ topic: Topic, _ asked: [String]) async throws {
    guard await topic.perform({ $0.usage.isForsaken(nowMs: WallClock.nowMs()) && $0.usage.regionsToAsk == asked })
    else {
      throw BrokerError(.preconditionFailed, "Topic \(topic.name) is in use again")
    }
  }

  /// Throws if a region needs the topic or cannot be asked. Returns the regions that want a release.
  private func requireUnneeded(
    _ name: TopicName, in regions: [String], isRelease: Bool, _ messenger: any LinkMessenger
  ) async throws -> [String] {
    var message = LinkTopicUse()
    (message.topic, message.release) = (name.description, isRelease)
    var waiting: [String] = []
    // Apache Pulsar cannot be asked. It shows its use by keeping its own stream open.
    for region in regions where messenger.peer(region) != .pulsar {
      let reply = try await messenger.route(message, to: region)
      if reply.needed {
        throw BrokerError(.replicated, "The topic is still in use in region \(region): \(reply.reason.shown)")
      }
      if reply.wantsRelease { waiting.append(region) }
    }
    return waiting
  }

  func receive(_ message: LinkTopicUse, from sender: LinkSender) async throws -> LinkTopicUseReply {
    let name = try await linkAdmission.admittedTopic(message.topic, from: sender)
    let use = try await use(of: name, askedBy: sender.region, isRelease: message.release)
    var reply = LinkTopicUseReply()
    (reply.needed, reply.wantsRelease) = (use.need != nil, use.wantsRelease)
    if let need = use.need { reply.reason = need }
    return reply
  }

  func use(of name: TopicName, askedBy region: String, isRelease: Bool) async throws -> TopicUse {
    if let use: TopicUse = try await peers.askOwner(of: name, .use(region: region, isRelease: isRelease)) { return use }
    // A region that asks again and again must not load the topic each time.
    if idleTopics[name]?.profile.subscriptions ?? 0 > 0,
      resolver.cachedEffectivePolicies(of: name)?.deletesCaughtUp == false
    {
      return TopicUse(need: "the topic has subscriptions")
    }
    return try await topics.storedTopic(name)?.usage.use(askedBy: region, isRelease: isRelease) ?? TopicUse()
  }
}
