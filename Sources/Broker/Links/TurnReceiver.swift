import Catalog
import EventLoops
import Failover
import FoundationEssentials
import LinkWire
import Topics

/// Answers a stream's request for its turn after asking the other regions, and answers their questions. Thread-safe.
final class TurnReceiver: Sendable {
  private static let timeout: TimeAmount = .seconds(3)
  /// The link to a region that has just been lost can still appear to be up.
  private static let timeoutOfLostRegion: TimeAmount = .seconds(1)

  private let context: BrokerContext
  private let peers: PeerClient
  private let topics: TopicProvider
  private let linkAdmission: LinkAdmission
  private let replication: ReplicationAccess

  init(
    context: BrokerContext, peers: PeerClient, topics: TopicProvider, linkAdmission: LinkAdmission,
    replication: ReplicationAccess
  ) {
    (self.context, self.peers, self.topics) = (context, peers, topics)
    (self.linkAdmission, self.replication) = (linkAdmission, replication)
  }

  func receive(_ message: LinkOrderTurn, from sender: LinkSender) async throws -> LinkOrderTurnReply {
    let name: TopicName = try await linkAdmission.admittedTopic(message.topic, from: sender)
    let request: TurnRequest = try TurnRequest(decoding: Array(message.body))
    guard let topic = topics.loadedTopic(name) else {
      throw BrokerError.notReady("Topic \(name) is not loaded on this broker: reopen the replication stream")
    }
    let (regions, copy): ([String], EpochMerge.Copy) = try await topic.eventLoop.submit {
      (try topic.order.regionsToAsk(about: request, from: sender.region), topic.order.copy)
    }.get()
    let answers: [OwedEntries?] = await regions.concurrentMap { [self] in
      await ask($0, about: topic, orThrough: sender.region, isLeftBehind: copy.isLeftBehind($0))
    }
    var survey: EpochMerge.Survey = EpochMerge.Survey()
    survey.answers[sender.region] = request.owed
    for (region, answer) in zip(regions, answers) {
      if let answer { survey.answers[region] = answer } else { survey.silent.append(region) }
    }
    let obstacle: String? = try await topic.eventLoop.submit { [survey] in try topic.order.obstacle(to: request, survey)
    }.get()
    if obstacle == nil { try await topic.marks.willGrant(request) }
    if obstacle == nil, let start = request.start { try await topic.epochStarts.save(start, of: request.origin) }
    return .with { if let obstacle { $0.obstacle = obstacle } }
  }

  func receive(_ message: LinkOwedEntries, from sender: LinkSender) async throws -> LinkOwedEntriesReply {
    let name: TopicName = try TopicName(message.topic)
    let plan: ReplicationPlan? = context.policies.replicationPlan(of: name)
    // A destination of one-way replication may not write here, but gets the entries that it asks about.
    if let plan, !plan.remoteClusters.contains(sender.region) {
      _ = try await linkAdmission.admittedTopic(message.topic, from: sender)
    }
    let answer: OwedEntries
    if plan == nil || !name.isPersistent {
      answer = OwedEntries(incarnation: context.configuration.incarnation)
    } else if message.hasRegion {
      let question: LinkOwedEntries = .with {
        ($0.topic, $0.destination, $0.destinationIncarnation) = (message.topic, sender.region, sender.incarnation)
      }
      answer = try await send(question, to: message.region, in: name.namespace)
    } else {
      answer = try await owed(
        of: name, to: .init(region: message.destination, incarnation: message.destinationIncarnation))
    }
    return try .with { $0.body = Data(try PolicyJSON.encode(answer)) }
  }

  /// Loads the topic, because its copy in the destination may have been lost since it was unloaded.
  func owed(of name: TopicName, to destination: OwedEntries.Origin) async throws -> OwedEntries {
    if let answer: OwedEntries = try await peers.askOwner(of: name, .owedEntries(destination: destination)) {
      return answer
    }
    guard let topic = try await topics.storedTopic(name) else {
      return OwedEntries(incarnation: context.configuration.incarnation)
    }
    let createdAtMs: Int64? =
      destination.region == topic.localCluster
      ? try await Topic.creationTime(of: topic.name, in: context.metadata) : nil
    return try await topic.eventLoop.submit {
      var owed: OwedEntries = try topic.order.owed(to: destination)
      owed.retainsFor = topic.history.first(after: .earliest) == nil ? [] : topic.usage.regionsToAsk
      owed.ageMs = createdAtMs.map { WallClock.nowMs() &- $0 }
      return owed
    }.get()
  }

  func entries(of name: TopicName, in region: String, for local: OwedEntries.Origin) async throws -> OwedEntries {
    let question: LinkOwedEntries = .with {
      ($0.topic, $0.destination, $0.destinationIncarnation) = (name.description, local.region, local.incarnation)
    }
    return try await withTimeout(Self.timeout, on: context.group.any()) { [self] in
      try await send(question, to: region, in: name.namespace)
    }
  }

  /// Nil if the region is silent. One that the carrier still reaches is only cut off from here, and is not lost.
  private func ask(_ region: String, about topic: Topic, orThrough carrier: String, isLeftBehind: Bool) async
    -> OwedEntries?
  {
    for receiver in [region, carrier] {
      let question: LinkOwedEntries = .with {
        ($0.topic, $0.destination, $0.destinationIncarnation) = (
          topic.name.description, topic.localCluster, topic.incarnation
        )
        if receiver != region { $0.region = region }
      }
      do {
        return try await withTimeout(isLeftBehind ? Self.timeoutOfLostRegion : Self.timeout, on: topic.eventLoop) {
          [self] in
          try await send(question, to: receiver, in: topic.name.namespace)
        }
      } catch {
        if isLeftBehind, error is TimeoutError { break }
      }
    }
    return nil
  }

  private func send(_ question: LinkOwedEntries, to region: String, in namespace: NamespaceName) async throws
    -> OwedEntries
  {
    guard let messenger = replication.messenger, region != context.policies.localCluster,
      context.policies.cachedCluster(region) != nil
    else { throw BrokerError.notReady("Region \(context.policies.localCluster) has no link to that region") }
    switch replication.peer(region, in: namespace, messenger) {
    case .unreachable(let reason): throw BrokerError.notReady(reason)
    case .meridian(let capabilities) where capabilities.supports(.owedEntries):
      return try OwedEntries(decoding: Array(await messenger.route(question, to: region).body))
    // Their streams do not take turns, so nothing would end a wait for them.
    case .meridian, .pulsar: return OwedEntries(incarnation: 0)
    }
  }
}
