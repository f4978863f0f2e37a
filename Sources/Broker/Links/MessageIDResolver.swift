import Access
import Catalog
import LinkWire
import Subscriptions
import Telemetry
import TopicLog
import Topics

/// Finds the local position for a message id, which may carry an epoch or come from another region. Thread-safe.
final class MessageIDResolver: Sendable {
  struct ResolvedID: Sendable {
    /// Every message that follows the id in its own region is at or after this position.
    var position: Position
    /// Whether the position is that of the same message.
    var isExact: Bool
  }

  private let context: BrokerContext
  private let resolver: PolicyResolver
  private let replication: ReplicationAccess
  private let peers: PeerClient
  private let topics: TopicProvider
  private let linkAdmission: LinkAdmission

  init(
    context: BrokerContext, resolver: PolicyResolver, replication: ReplicationAccess, peers: PeerClient,
    topics: TopicProvider, linkAdmission: LinkAdmission
  ) {
    (self.context, self.resolver, self.replication) = (context, resolver, replication)
    (self.peers, self.topics, self.linkAdmission) = (peers, topics, linkAdmission)
  }

  /// Returns nil if no region is known to have issued the id.
  func resolve(_ id: Position, in topic: Topic, ids: ClientMessageIDs? = nil) async throws -> ResolvedID? {
    try await resolve(id, in: topic, shownAs: numbering(of: topic), ids: ids)
  }

  private func numbering(of topic: Topic) async throws -> MessageNumbering {
    try await topic.messageNumbering(under: resolver.home(of: topic.name.namespace))
  }

  private func resolve(_ id: Position, in topic: Topic, shownAs numbering: MessageNumbering, ids: ClientMessageIDs?)
    async throws -> ResolvedID?
  {
    if let start = numbering.start(at: id) { return ResolvedID(position: start.position, isExact: start.isExact) }
    let stored = ClientMessageIDs.stored(id)
    guard await mayHaveForeignIDs(topic) || ids?.epoch ?? 0 > 0, ClientMessageIDs.isMessage(id) else {
      return ResolvedID(position: id, isExact: true)
    }
    if ids?.isAmbiguous(id) == true { return nil }
    let (isForeign, issuer, regions) = await topic.perform {
      (IDTranslation($0).isForeign(id), IDTranslation($0).issuer(of: id), $0.policies.plan.remoteClusters.sorted())
    }
    guard isForeign else { return ResolvedID(position: stored, isExact: true) }
    var place = await askReadPosition(stored, of: topic.name, in: issuer.map { [$0.region] } ?? regions)
    if place == nil, let issuer { place = try await IDTranslation(topic).knownReadPosition(at: stored, of: issuer) }
    guard let place else { return nil }
    let found = try await IDTranslation(topic).position(
      of: place, hasPulsarPeer: regions.contains { replication.messenger?.peer($0) == .pulsar })
    return ResolvedID(position: found.position, isExact: found.isExact)
  }

  /// For a seek, which is refused if the id is unknown.
  func requireResolved(_ id: Position, in topic: Topic, ids: ClientMessageIDs? = nil) async throws -> ResolvedID {
    guard let resolved = try await resolve(id, in: topic, ids: ids) else { throw foreignID(id, topic) }
    return resolved
  }

  /// For a call that needs exactly this message.
  func requireLocal(_ id: Position, in topic: Topic) async throws -> Position {
    guard await mayHaveForeignIDs(topic), ClientMessageIDs.isMessage(id) else { return id }
    if let start = try await numbering(of: topic).start(at: id), start.isExact { return start.position }
    if await topic.perform({ IDTranslation($0).isForeign(id) }) { throw foreignID(id, topic) }
    return ClientMessageIDs.stored(id)
  }

  private func mayHaveForeignIDs(_ topic: Topic) async -> Bool {
    if resolver.homeEpoch(of: topic.name.namespace) > 0 { return true }
    return await topic.perform { !$0.policies.plan.remoteClusters.isEmpty || !$0.watermarks.isEmpty }
  }

  private func foreignID(_ id: Position, _ topic: Topic) -> BrokerError {
    BrokerError(
      .preconditionFailed,
      "Message id \(id) of \(topic.name) was not issued by region \(context.configuration.clusterName): "
        + "use an id from this region, or a time")
  }

  private func askReadPosition(_ position: Position, of name: TopicName, in regions: [String]) async -> ReadPosition? {
    var message = LinkReadPosition()
    (message.topic, message.ledgerID, message.entryID) = (name.description, position.ledgerID, position.entryID)
    for region in regions {
      // A region that is down or runs an earlier release causes repeats, not an error.
      guard let reply = try? await replication.messenger?.route(message, to: region), !reply.unread.isEmpty else {
        continue
      }
      return ReadPosition(unread: reply.unread.map(\.mark), entry: reply.hasEntry ? reply.entry.mark : nil)
    }
    return nil
  }

  func receive(_ message: LinkReadPosition, from sender: LinkSender) async throws -> LinkReadPositionReply {
    let name = try await linkAdmission.admittedTopic(message.topic, from: sender)
    let place = try await readPosition(at: Position(ledgerID: message.ledgerID, entryID: message.entryID), of: name)
    var reply = LinkReadPositionReply()
    reply.unread = place.unread.map { LinkOriginMark(mark: $0) }
    if let entry = place.entry { reply.entry = LinkOriginMark(mark: entry) }
    return reply
  }

  func readPosition(at position: Position, of name: TopicName) async throws -> ReadPosition {
    if let place: ReadPosition = try await peers.askOwner(of: name, .readPosition(at: position)) { return place }
    return try await topics.storedTopic(name).map(IDTranslation.init)?.readPosition(at: position) ?? ReadPosition()
  }

  /// Replaces a reader's start id with a local position. A reader with an unknown id starts at the oldest message.
  func prepareIDs(for spec: inout SubscribeSpec, on loaded: LoadedTopic) async throws -> ConsumerIDs {
    let home: NamespaceHome = resolver.home(of: loaded.name.namespace)
    let current = ClientMessageIDs(epoch: Int64(home.idEpoch))
    var ids = ConsumerIDs(numbering: MessageNumbering(current), namespaceEpoch: current.epoch)
    ids.mayDiscard = spec.isDurable && (spec.type == .exclusive || spec.type == .failover)
    if ids.mayDiscard { spec.options.idEpoch = home.epoch }
    guard case .persistent(let topic) = loaded else { return ids }
    ids.numbering = try await topic.messageNumbering(under: home)
    spec.options.isInSeries = ids.numbering.isShared
    guard !spec.isDurable, let id = spec.start?.position, ClientMessageIDs.isMessage(id) else { return ids }

    spec.options.resumes = true
    let start: ResolvedID =
      try await resolve(id, in: topic, shownAs: ids.numbering, ids: current)
      ?? ResolvedID(position: .earliest, isExact: false)
    if start.position == id, current.epoch == 0 { return ids }
    spec.start?.position = start.position
    if start.isExact { ids.alias = (start.position, id) }
    if ids.numbering.isShared {
      let isRaised: Bool = await IDTranslation(topic).idsFall(
        below: id, from: start.position, in: ids.numbering, for: spec.options)
      context.logger.debug(
        "resolved a start ID",
        metadata: ["topic": "\(topic.name)", "id": "\(id)", "position": "\(start.position)", "raised": "\(isRaised)"])
      guard isRaised else { return ids }
    }
    guard let raised = current.continuing(after: id, at: start.position) else {
      throw BrokerError(
        .notAllowed, "Message ids cannot continue after \(id): create a new reader that starts at a time")
    }
    ids.numbering = MessageNumbering(raised)
    return ids
  }
}

extension LinkOriginMark {
  fileprivate init(mark: ReadPosition.Mark) {
    self.init()
    (region, incarnation) = (mark.region, mark.incarnation)
    (ledgerID, entryID) = (mark.position.ledgerID, mark.position.entryID)
  }

  fileprivate var mark: ReadPosition.Mark {
    .init(OriginKey(region: region, incarnation: incarnation), Position(ledgerID: ledgerID, entryID: entryID))
  }
}
