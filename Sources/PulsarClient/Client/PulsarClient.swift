import EventLoops
import PulsarWire
import Telemetry
import Transport

/// A client of a Pulsar-compatible region: makes producers, consumers and readers, which share its connections.
///
/// ```swift
/// let client = try PulsarClient(serviceURL: "pulsar://localhost:6650")
/// let producer = try await client.producer(topic: "demo/orders/created")
/// try await producer.send(Message("hello"))
/// let consumer = try await client.consumer(topic: "demo/orders/created", subscription: "billing")
/// let message = try await consumer.receive()
/// consumer.acknowledge(message)
/// await client.close()
/// ```
public final class PulsarClient: Sendable {
  /// How it connects.
  public let configuration: ClientConfiguration
  var serviceAddress: ServiceAddress { regions.withLockedValue { $0.current } }
  private let regions: NIOLockedValueBox<RegionList>
  let group: any EventLoopGroup
  let logger: Logger
  let coordinators: CoordinatorConnections = CoordinatorConnections()
  private let pool: ConnectionPool
  private let ids = NIOLockedValueBox<UInt64>(0)
  private let closers = NIOLockedValueBox<[UInt64: @Sendable () async -> Void]>([:])

  /// A client for the region at `serviceURL`; nothing is connected yet.
  ///
  /// - Throws: ``PulsarClientError`` if the URL or the certificates cannot be used.
  public convenience init(
    serviceURL: String, configuration: ClientConfiguration = ClientConfiguration(),
    group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton,
    logger: Logger = Logger(label: "pulsar-client", factory: { _ in SwiftLogNoOpLogHandler() })
  ) throws {
    try self.init(regions: [serviceURL], configuration: configuration, group: group, logger: logger)
  }

  /// A client for several regions that replicate to each other, given by one service URL each.
  ///
  /// It starts with the first, and changes to the next when a region has been unreachable for
  /// ``ClientConfiguration/regionFailoverDelay``. All regions must accept the same credentials.
  /// - Throws: ``PulsarClientError`` if the URLs or the certificates cannot be used.
  public init(
    regions: [String], configuration: ClientConfiguration = ClientConfiguration(),
    group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton,
    logger: Logger = Logger(label: "pulsar-client", factory: { _ in SwiftLogNoOpLogHandler() })
  ) throws {
    self.configuration = configuration
    self.group = group
    self.logger = logger
    self.regions = NIOLockedValueBox(try RegionList(regions, delay: configuration.regionFailoverDelay))
    var options = ConnectionOptions()
    options.connectionTimeout = configuration.connectionTimeout
    options.keepAliveInterval = configuration.keepAliveInterval
    options.authentication = configuration.authentication
    options.authenticationSupplier = configuration.authenticationSupplier
    if let tls = configuration.tls {
      do {
        options.tls = try TLSContext(tls, role: .client)
      } catch {
        throw PulsarClientError.invalidConfiguration("\(error)")
      }
    }
    pool = ConnectionPool(options: options, connectionsPerBroker: configuration.connectionsPerBroker, logger: logger)
  }

  /// A client that connects with `options` instead of the connection settings of `configuration`.
  package init(
    address: ServiceAddress, options: ConnectionOptions, configuration: ClientConfiguration, group: any EventLoopGroup
  ) throws {
    (self.configuration, self.group) = (configuration, group)
    logger = Logger(label: "pulsar-client", factory: { _ in SwiftLogNoOpLogHandler() })
    regions = NIOLockedValueBox(try RegionList([address.description], delay: configuration.regionFailoverDelay))
    pool = ConnectionPool(options: options, connectionsPerBroker: 1, logger: logger)
  }

  /// How many partitions a topic has; 0 if it is not partitioned.
  public func partitions(of topic: String) async throws -> Int {
    let topic = Self.fullName(topic)
    return try await retrying("getting the partitions of \(topic)") { loop in
      self.ask(self.serviceAddress, on: loop) { connection in
        var request = ProtoCommandPartitionedTopicMetadata()
        request.topic = topic
        request.requestID = connection.makeID()
        return connection.request(ProtoBaseCommand(request), id: request.requestID)
      }.flatMapThrowing { answer in
        let response = answer.partitionMetadataResponse
        guard response.response == .success else {
          throw PulsarClientError.broker(response.error, response.message)
        }
        return try Self.partitionCount(response.partitions, of: topic)
      }
    }
  }

  /// Producers and consumers allocate memory for each partition, so a faulty broker's count could exhaust it.
  static func partitionCount(_ reported: UInt32, of topic: String) throws -> Int {
    guard reported <= 1_000_000 else {
      throw PulsarClientError.corrupt("the broker reports \(reported) partitions of \(topic); the limit is 1000000")
    }
    return Int(reported)
  }

  /// Closes every producer, consumer and reader, and the connections.
  public func close() async {
    let closers = self.closers.withLockedValue { closers in
      defer { closers.removeAll() }
      return Array(closers.values)
    }
    await withTaskGroup(of: Void.self) { group in
      for close in closers { group.addTask { await close() } }
    }
    await pool.close()
  }

  // MARK: - For producers and consumers

  func makeID() -> UInt64 {
    ids.withLockedValue { id in
      id += 1
      return id
    }
  }

  func onClose(_ id: UInt64, _ close: @escaping @Sendable () async -> Void) {
    closers.withLockedValue { $0[id] = close }
  }

  func forget(_ id: UInt64) {
    closers.withLockedValue { _ = $0.removeValue(forKey: id) }
  }

  /// A connection, on `loop`, to the broker that owns the topic.
  /// - Parameter migrated: the region from TOPIC_MIGRATED. If it fails, the client's own regions may know of a later failover.
  func connectionToOwner(
    of topic: String, migratedTo migrated: ServiceAddress?, on loop: any EventLoop, slot: Int
  ) -> EventLoopFuture<PulsarConnection> {
    lookUp(topic, at: migrated ?? serviceAddress, authoritative: false, on: loop, redirects: 20).flatMapError { error in
      guard migrated != nil, (error as? PulsarClientError)?.isRetryable == true else {
        return loop.makeFailedFuture(error)
      }
      return self.lookUp(topic, at: self.serviceAddress, authoritative: false, on: loop, redirects: 20)
    }.flatMap { owner in
      self.pool.connection(to: owner, on: loop, slot: slot)
    }
  }

  /// Sends a lookup request, and records whether the region answered.
  private func ask(
    _ address: ServiceAddress, on loop: any EventLoop,
    _ request: @escaping @Sendable (PulsarConnection) -> EventLoopFuture<ProtoBaseCommand>
  ) -> EventLoopFuture<ProtoBaseCommand> {
    let startedAt = NIODeadline.now()
    return pool.connection(to: address, on: loop, slot: 0).flatMap(request).map { answer in
      self.regions.withLockedValue { $0.answered(by: address) }
      return answer
    }.flatMapErrorThrowing { error in
      if (error as? PulsarClientError)?.isRetryable == true {
        self.regions.withLockedValue { $0.failed(address, startedAt: startedAt, now: .now()) }
      }
      throw error
    }
  }

  private func lookUp(
    _ topic: String, at address: ServiceAddress, authoritative: Bool, on loop: any EventLoop, redirects: Int
  ) -> EventLoopFuture<ServiceAddress> {
    ask(address, on: loop) { connection in
      var request = ProtoCommandLookupTopic()
      request.topic = topic
      request.requestID = connection.makeID()
      request.authoritative = authoritative
      if let listener = self.configuration.listenerName { request.advertisedListenerName = listener }
      return connection.request(ProtoBaseCommand(request), id: request.requestID)
    }.flatMap { answer in
      let response = answer.lookupTopicResponse
      do {
        guard response.response != .failed else {
          throw PulsarClientError.broker(response.error, response.message)
        }

        let url = self.serviceAddress.isTLS ? response.brokerServiceURLTls : response.brokerServiceURL
        let owner =
          response.proxyThroughServiceURL ? address.leading(to: try ServiceAddress(url)) : try ServiceAddress(url)
        guard response.response == .redirect else { return loop.makeSucceededFuture(owner) }
        guard redirects > 0 else {
          throw PulsarClientError.connection("too many redirects while looking up \(topic)")
        }
        return self.lookUp(
          topic, at: owner, authoritative: response.authoritative, on: loop, redirects: redirects - 1)
      } catch {
        return loop.makeFailedFuture(error)
      }
    }
  }

  /// Tries until it works, it cannot work, or the operation's time is over.
  func retrying<Value: Sendable>(
    _ what: String, on loop: (any EventLoop)? = nil,
    _ attempt: @escaping @Sendable (any EventLoop) -> EventLoopFuture<Value>
  ) async throws -> Value {
    let loop = loop ?? group.next()
    let deadline = NIODeadline.now() + configuration.operationTimeout
    var backoff = Backoff(configuration.backoff)
    var generator = Chance()
    while true {
      do {
        return try await loop.flatSubmit { attempt(loop) }.get()
      } catch let error as PulsarClientError where error.isRetryable {
        let wait = TimeAmount(backoff.next(using: &generator))
        guard NIODeadline.now() + wait < deadline else {
          throw PulsarClientError.timeout("\(what): timed out; last error: \(error)")
        }
        try await pause(for: wait)
      }
    }
  }

  /// `persistent://tenant/namespace/topic` for every form that a topic may be written in.
  public static func fullName(_ topic: String) -> String {
    if topic.contains("://") { return topic }
    return topic.contains("/") ? "persistent://\(topic)" : "persistent://public/default/\(topic)"
  }
}
