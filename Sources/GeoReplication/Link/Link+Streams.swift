import Access
import Topics
import Statistics
import Schemas
import Catalog
import Bytes
import EventLoops
import PulsarClient
import PulsarWire

extension Link {
  private var producerName: String { "pulsar.repl.\(region)-->\(remote)" }

  /// Finds the remote broker that owns a topic and connects to it. Call it on `loop`; the result is on `loop`.
  /// In a Pulsar cluster, it also creates the partitioned topic of a partition.
  ///
  /// - Parameter last: the connection of the topic's last stream. A lookup takes a round trip, so that broker is tried first, unless it
  ///     is one of several and the stream has ended by itself: then the topic has probably moved.
  func owner(
    of topic: TopicName, last: PulsarConnection? = nil, on loop: any EventLoop
  ) -> EventLoopFuture<PulsarConnection> {
    let found: EventLoopFuture<PulsarConnection> = owner(of: topic, last: last, on: loop, roundsLeft: 15)
    guard topic.partition != nil || !configuration.createsRemoteTopics, remoteIncarnation == nil,
      configuration.linkProtocol == .automatic
    else { return found }
    return found.flatMap { [self] connection in
      loop.makeFutureWithTask {
        try await self.pulsarMirror.prepareStream(of: topic, self)
        return connection
      }
    }
  }

  /// While the owner does not answer, the topic is looked up again about once per second: its region is about to move it.
  private func owner(
    of topic: TopicName, last: PulsarConnection?, on loop: any EventLoop, roundsLeft: Int
  ) -> EventLoopFuture<PulsarConnection> {
    loop.assertInEventLoop()
    do throws(LinkError) {
      let (endpoint, connections) = try entrance(on: loop)
      let known = last.flatMap {
        $0.address == endpoint.target.address || !$0.isActive && connections.hasReached($0.address) ? $0.address : nil
      }
      let seed = endpoint.answeringHost ?? endpoint.target.address
      return connect(to: known ?? seed, endpoint, connections)
        .flatMap { [self] first in
          if first.peer != nil, known != nil { return loop.makeSucceededFuture(first) }
          return lookUp(topic, at: first, isAuthoritative: false, endpoint, connections, attemptsLeft: 8)
        }
        .flatMapError { [self] error in
          guard error is SlowBroker, roundsLeft > 0 else { return loop.makeFailedFuture(error) }
          return owner(of: topic, last: nil, on: loop, roundsLeft: roundsLeft - 1)
        }
    } catch {
      return loop.makeFailedFuture(error)
    }
  }

  /// The connection to a broker is still being made.
  private struct SlowBroker: Error, CustomStringConvertible {
    let address: ServiceAddress
    var description: String { "no answer from broker \(address)" }
  }

  private func connect(
    to address: ServiceAddress, _ endpoint: Endpoint, _ connections: LinkConnections
  ) -> EventLoopFuture<PulsarConnection> {
    let limit = TimeAmount.seconds(1) + .nanoseconds(3 * status.pathRoundTrip.nanoseconds)
    return connections.connection(to: address, options: endpoint.options, within: limit).flatMapThrowing {
      guard let connection = $0 else { throw SlowBroker(address: address) }
      try self.verify(connection)
      return connection
    }
  }

  private func lookUp(
    _ topic: TopicName, at connection: PulsarConnection, isAuthoritative: Bool, _ endpoint: Endpoint,
    _ connections: LinkConnections, attemptsLeft: Int
  ) -> EventLoopFuture<PulsarConnection> {
    var lookup = ProtoCommandLookupTopic()
    lookup.topic = topic.description
    lookup.requestID = connection.makeID()
    lookup.authoritative = isAuthoritative
    if let listener = endpoint.target.listener { lookup.advertisedListenerName = listener }
    let loop = connection.eventLoop
    return connection.request(
      ProtoBaseCommand(lookup), id: lookup.requestID, timeout: configuration.requestTimeout
    ).flatMap { [self] answer in
      let response = answer.lookupTopicResponse
      let url = endpoint.target.address.isTLS ? response.brokerServiceURLTls : response.brokerServiceURL
      switch response.response {
      case .failed: return loop.makeFailedFuture(PulsarClientError.broker(response.error, response.message))

      case .connect, .redirect:
        let address: ServiceAddress
        do throws(PulsarClientError) {
          let named = try ServiceAddress(url)
          address = response.proxyThroughServiceURL ? endpoint.target.address.leading(to: named) : named
        } catch {
          let security = endpoint.target.address.isTLS ? "TLS " : ""
          return loop.makeFailedFuture(
            LinkError("the lookup returned no \(security)address for the owner of the topic"))
        }
        let owner = connect(to: address, endpoint, connections)
        if response.response == .connect { return owner }
        guard attemptsLeft > 0 else {
          return loop.makeFailedFuture(LinkError("the lookup was redirected too many times"))
        }
        return owner.flatMap { next in
          self.lookUp(
            topic, at: next, isAuthoritative: response.authoritative, endpoint, connections,
            attemptsLeft: attemptsLeft - 1)
        }
      }
    }
  }

  /// Opens a stream as producer `producerID` on a connection.
  ///
  /// - Parameters:
  ///   - epoch: of the stream.
  ///   - partitions: of the partitioned topic that `topic` is a partition of; 0 if it is none.
  ///   - gaps: the gap records, for a region that does not support them as a link message.
  ///   - onlyExisting: whether the remote must not make the topic.
  ///   - origin: whose entries the stream relays; nil for those of this region.
  ///   - onAnswer: gets the election term that the remote has promised and its vouch, before the result is known.
  /// - Returns: the position up to which the remote has everything; `nil` if it has nothing or does not say.
  func openStream(
    of topic: TopicName, partitions: Int, gaps: ReplicationGaps? = nil, onlyExisting: Bool = false,
    isCompacted: Bool = false, restored: String? = nil, isRefilled: Bool = false, restoreOrder: String? = nil,
    origin: OriginKey? = nil,
    producerID: UInt64,
    epoch: UInt64, on connection: PulsarConnection, onAnswer: (@Sendable (Int64, Vouch) -> Void)? = nil
  ) -> EventLoopFuture<OriginStamp?> {
    var command = ProtoCommandProducer()
    command.topic = topic.description
    command.producerID = producerID
    command.requestID = connection.makeID()
    command.producerName = producerName
    command.userProvidedProducerName = true
    if connection.peer != nil {
      command.meridianStream.region = region
      command.meridianStream.incarnation = incarnation
      command.meridianStream.epoch = epoch
      if let origin {
        command.meridianStream.originRegion = origin.region
        command.meridianStream.originIncarnation = origin.incarnation
      }
      var properties: [(String, String)] = []
      if onlyExisting { properties.append((ReplicatorStreamProperty.onlyExisting, "true")) }
      if let restored { properties.append((ReplicatorStreamProperty.restored, restored)) }
      if isRefilled { properties.append((ReplicatorStreamProperty.refilled, "true")) }
      if let restoreOrder { properties.append((ReplicatorStreamProperty.restoreOrder, restoreOrder)) }
      if isCompacted { properties.append((ReplicatorStreamProperty.compacted, "true")) }
      if partitions > 0 { properties.append((ReplicatorStreamProperty.partitions, String(partitions))) }
      if let gaps, gaps.count > 0 {
        properties.append((ReplicatorStreamProperty.gaps, gaps.text))
        properties.append((ReplicatorStreamProperty.gapReasons, gaps.reasons))
      }
      command.metadata = properties.map { key, value in
        var pair = ProtoKeyValue()
        pair.key = key
        pair.value = value
        return pair
      }
    }
    return connection.request(
      ProtoBaseCommand(command), id: command.requestID, timeout: configuration.requestTimeout
    ).map { answer in
      let success = answer.producerSuccess
      onAnswer?(success.meridianPromised, Vouch(rawValue: success.meridianVouch))
      return success.hasMeridianResume ? OriginStamp(success.meridianResume) : nil
    }
  }

  /// Registers the schema that has `version` in this region, and returns its version in the remote region.
  func registerSchema(_ version: ByteBuffer, of topic: Topic, on connection: PulsarConnection) -> EventLoopFuture<
    ByteBuffer
  > {
    let (bytes, loop): ([UInt8], any EventLoop) = (Array(version.readableBytesView), topic.eventLoop)
    let sendsHistory: Bool = connection.linkCapabilities.supports(.schemas)
    return loop.makeFutureWithTask { [remote, sendsHistory] in
      if sendsHistory { try await topic.sendSchemas(to: remote) }
      return try await topic.schema(version: bytes)
    }
    .flatMap { [self] schema -> EventLoopFuture<ByteBuffer> in
      if let schema { return register(schema, of: topic.name, on: connection) }
      guard sendsHistory else {
        return loop.makeFailedFuture(LinkError("the message's schema was deleted in this region"))
      }
      // These regions share their numbers. Waiting for a definition that is gone would block every later message.
      logger.warning(
        "replicating messages whose schema this region no longer has",
        metadata: ["topic": "\(topic.name)", "version": "\(Self.number(of: bytes))", "to": "\(remote)"])
      return loop.makeSucceededFuture(version)
    }
    .flatMapError {
      loop.makeFailedFuture(LinkError("failed to register schema version \(Self.number(of: bytes)): \($0)"))
    }
  }

  private static func number(of version: [UInt8]) -> String {
    guard version.count == 8 else { return version.map { String($0, radix: 16) }.joined() }
    return String(version.reduce(Int64(0)) { $0 << 8 | Int64($1) })
  }

  /// Registers a schema of a topic with the remote.
  ///
  /// - Returns: the version that it has there.
  func register(
    _ schema: SchemaDefinition, of topic: TopicName, on connection: PulsarConnection
  ) -> EventLoopFuture<ByteBuffer> {
    var command = ProtoCommandGetOrCreateSchema()
    command.requestID = connection.makeID()
    command.topic = topic.description
    // By this name, Pulsar 5 exempts replicators from `isAllowAutoUpdateSchema`.
    command.producerName = producerName
    command.schema.name = topic.partitionedTopic.localName
    command.schema.type = schema.type
    command.schema.schemaData = .init(schema.data)
    command.schema.properties = schema.properties.sorted { $0.key < $1.key }.map { key, value in
      var pair = ProtoKeyValue()
      pair.key = key
      pair.value = value
      return pair
    }
    return connection.request(
      ProtoBaseCommand(command), id: command.requestID, timeout: configuration.requestTimeout
    ).flatMapThrowing { answer in
      let response = answer.getOrCreateSchemaResponse
      guard !response.hasErrorCode else {
        throw PulsarClientError.broker(response.errorCode, response.errorMessage)
      }
      return ByteBuffer(bytes: response.schemaVersion)
    }
  }
}
