import Catalog
import EventLoops
import FoundationEssentials
import LinkWire
import Statistics
import Subscriptions
import Topics

/// Passes other regions' gaps, barriers, relay offers and subscription reports to their topics. Thread-safe.
final class TopicLinkReceiver: Sendable {
  /// Twice what a broker sends at most.
  private static let maximumReports: Int = 512

  private let context: BrokerContext
  private let peers: PeerClient
  private let topics: TopicProvider
  private let linkAdmission: LinkAdmission
  private let creator: TopicCreator

  init(
    context: BrokerContext, peers: PeerClient, topics: TopicProvider, linkAdmission: LinkAdmission,
    creator: TopicCreator
  ) {
    (self.context, self.peers) = (context, peers)
    (self.topics, self.linkAdmission, self.creator) = (topics, linkAdmission, creator)
  }

  /// Stores the gaps that another region reports. They are durable when it returns.
  func receive(_ message: LinkGaps, from sender: LinkSender) async throws -> LinkDone {
    let name = try await linkAdmission.admittedTopic(message.topic, from: sender)
    guard message.gaps.count <= ReplicationGaps.maximumRecords else {
      throw BrokerError.badRequest(
        "Too many gaps in one message: \(message.gaps.count), expected at most \(ReplicationGaps.maximumRecords)")
    }
    let gaps = message.gaps.map {
      var gap: ReplicationGap = ReplicationGap(
        fromLedgerId: $0.fromLedgerID, fromEntryId: $0.fromEntryID, throughLedgerId: $0.throughLedgerID,
        throughEntryId: $0.throughEntryID, recordedAtMs: $0.recordedAtMs, reason: .init(rawValue: $0.reason))
      if $0.byBacklogLimit { gap.byBacklogLimit = true }
      return gap
    }
    guard let topic = topics.loadedTopic(name) else {
      throw BrokerError.notReady("Topic \(name) is not loaded on this broker: reopen the replication stream")
    }
    try await topic.recordGaps(gaps, from: sender.region)
    return LinkDone()
  }

  /// Replies when the sender has stored the entries that the topic has for it now.
  func receive(_ message: LinkStreamBarrier, from sender: LinkSender) async throws -> LinkDone {
    let name = try await linkAdmission.admittedTopic(message.topic, from: sender)
    guard let topic = topics.loadedTopic(name) else {
      throw BrokerError.notReady("Topic \(name) is not loaded on this broker: reopen the replication stream")
    }
    try await topic.awaitReplication(to: sender.region)
    return LinkDone()
  }

  /// Passes a neighbor's table and offers to the topic's relay.
  func receive(_ message: LinkRelay, from sender: LinkSender) async throws -> LinkRelayReply {
    let name: TopicName = try await linkAdmission.admittedTopic(message.topic, from: sender)
    var reply: LinkRelayReply = LinkRelayReply()
    reply.outcome = .disabled
    guard let namespace = context.policies.cachedPolicies(for: name.namespace),
      namespace.relay != nil || namespace.refill?.covers(name) == true
    else { return reply }
    guard let topic = try await relayTopic(name, for: message, from: sender.region) else {
      reply.outcome = message.loads ? .absent : .notLoaded
      return reply
    }
    // A former owner would describe the copy that the refill has deleted, and the source would send nothing.
    if let order = namespace.refill, order.topic != nil, order.covers(name), order.region != sender.region,
      try await !topic.log.confirmOwnership()
    {
      throw BrokerError.notReady("Topic \(name) is not served by this broker: look it up again")
    }
    let answer: EventLoopFuture<[UInt8]>? = try await topic.eventLoop.submit {
      guard topic.state != .closed else { throw BrokerError.notReady("Topic \(name) is being unloaded") }
      return try topic.relay?.receive(Array(message.body), from: sender.region)
    }.get()
    if let answer {
      reply.body = .init(try await answer.get())
      reply.outcome = .answered
    }
    return reply
  }

  private func relayTopic(_ name: TopicName, for message: LinkRelay, from region: String) async throws -> Topic? {
    if let topic = topics.loadedTopic(name) {
      if topic.awaitsDeletion(in: region) { try await linkAdmission.requireNoPendingDeletion(of: name, in: region) }
      return topic
    }
    guard context.owns(name) else {
      throw BrokerError.notReady("Topic \(name) is not served by this broker: look it up again")
    }
    guard message.loads else { return nil }
    try await linkAdmission.requireNoPendingDeletion(of: name, in: region)
    guard message.creates else { return try await topics.storedTopic(name) }
    try await creator.prepareForPeer(name, atLeast: String(message.partitions))
    guard case .persistent(let topic) = try await topics.sessionTopic(name, createIfMissing: true, isReplicator: true)
    else {
      return nil
    }
    return topic
  }

  /// Applies what another region reports of a topic's replicated subscriptions.
  func receive(_ message: LinkSubscriptions, from sender: LinkSender) async throws -> LinkSubscriptionsReply {
    let name = try await linkAdmission.admittedTopic(message.topic, from: sender)
    guard message.reports.count <= Self.maximumReports else {
      throw BrokerError.badRequest(
        "Too many subscription reports in one message: \(message.reports.count), expected at most \(Self.maximumReports)"
      )
    }
    if sender.relayedFor != nil {
      let replies: RelayedReports = try await apply(
        RelayedReports(items: message.reports, loadID: message.loadID), to: name, from: sender.region)
      return .with { ($0.replies, $0.loadID) = (replies.items, replies.loadID) }
    }
    let reports: [SubscriptionReport] = try Self.decode(reports: message.reports)
    guard let topic = topics.loadedTopic(name) else {
      throw BrokerError.notReady("Topic \(name) is not loaded on this broker: reopen the replication stream")
    }
    var reply = LinkSubscriptionsReply()
    reply.replies = try await topic.subscriptionSync.receive(reports, from: sender.region).map { .init($0.encoded) }
    return reply
  }

  /// Relayed reports have no stream, so they arrive at any broker, and the topic may be unloaded. They never create it.
  func apply(_ relayed: RelayedReports, to name: TopicName, from region: String) async throws -> RelayedReports {
    if let replies: RelayedReports = try await peers.askOwner(
      of: name, .relayedReports(region: region, reports: relayed))
    {
      return replies
    }
    let reports: [SubscriptionReport] = try Self.decode(reports: relayed.items)
    try await linkAdmission.requireNoPendingDeletion(of: name, in: region)
    guard let topic = try await topics.storedTopic(name) else {
      let replies: [SubscriptionReply] = reports.map { report in
        if case .deleted = report.content { return .applied(backlogEntries: 0, excluded: [:]) }
        return .refused("the topic does not exist in \(context.configuration.clusterName) yet")
      }
      return RelayedReports(items: replies.map { Data($0.encoded) }, loadID: 0)
    }
    let loadID: Int64 = await topic.perform { $0.subscriptionSync.exchange(loadID: relayed.loadID, with: region) }
    return RelayedReports(
      items: try await topic.subscriptionSync.receive(reports, from: region).map { Data($0.encoded) }, loadID: loadID)
  }

  private static func decode(reports: [Data]) throws -> [SubscriptionReport] {
    do { return try reports.map { try SubscriptionReport(decoding: $0) } } catch {
      throw BrokerError.badRequest("Invalid subscription report: \(error)")
    }
  }
}
