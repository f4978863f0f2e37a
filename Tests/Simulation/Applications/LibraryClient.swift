import Catalog
import EventLoops
import FoundationEssentials
import PulsarClient
import PulsarWire

/// A process that speaks the protocol as one of Pulsar's client libraries does. Confined to its only loop.
///
/// It asks for topics, partitions and schemas at its configured region, wherever its producers and consumers are.
final class LibraryClient: @unchecked Sendable {
  enum Library: String {
    case java = "Pulsar-Java-v4.0.8"
    case cPlusPlus = "Pulsar-CPP-v4.2.0"
    case go = "Pulsar Go v0.20.0"
  }

  /// Outside all regions, so that applications survive the loss of any.
  static let place: String = "town"

  let library: Library
  let machine: Machine
  let witness: Witness
  /// As with `AutoClusterFailover`, the first reachable one is the configured region.
  var regions: [String] { didSet { disconnect { _ in true } } }
  var unreachable: Set<String> = [] { didSet { disconnect { !self.canReach($0) } } }
  /// From its first region, even after that has been rebuilt with another key.
  var token: String?
  private let shape: MeshShape
  private let loop: any EventLoop
  private var pool: [String: EventLoopFuture<PulsarConnection>] = [:]
  /// When each region last failed a connection or a lookup.
  private var failures: [String: NIODeadline] = [:]

  init(_ name: String, _ library: Library, regions: [String], _ mesh: TopicSimulation, _ witness: Witness) {
    (self.library, self.regions, self.witness, shape) = (library, regions, witness, mesh.shape)
    machine = Machine(name, in: Self.place, mesh.regions[0].internet)
    loop = machine.process.next()
    token = mesh.regions.first { $0.name == regions[0] }?.issuer?.token
  }

  var stage: Stage { witness.stage }

  func execute(after delay: TimeAmount = .zero, _ body: @escaping () -> Void) { stage.after(delay, on: loop, body) }

  /// Repeats `body` until it succeeds. The libraries give up if their credentials are refused.
  func persist(_ body: @escaping @Sendable () async throws -> Void) {
    machine.persist { [self] in
      do { try await body() } catch {
        if case PulsarClientError.broker(let code, let text) = error,
          [.authenticationError, .authorizationError].contains(code)
        {
          witness.report("credentials", "\(machine.name) is refused: \(text)")
        }
        throw error
      }
    }
  }

  /// Connects to the owner of a topic.
  /// - Parameter migrated: the URL of TOPIC_MIGRATED, which replaces the configured one.
  func lookUp(_ topic: TopicName, at migrated: ServiceAddress?) async throws -> PulsarConnection {
    let hosts: [String] = migrated.map { [$0.host] + $0.others.map(\.host) } ?? configuredHosts
    var connection: PulsarConnection = try await connect(toOneOf: hosts)
    let asked: String = connection.address.host
    var lookup: ProtoCommandLookupTopic = .with { $0.topic = "\(topic)" }
    var visited: [String] = []
    for _ in 0..<5 {
      visited.append(connection.address.host)
      lookup.requestID = connection.makeID()
      let answer: ProtoCommandLookupTopicResponse = try await connection.ask(.init(lookup), lookup.requestID)
        .lookupTopicResponse
      guard answer.response != .failed else {
        failures[Self.region(of: connection.address.host)] = stage.now
        throw PulsarClientError.broker(answer.error, answer.message)
      }
      let named = try ServiceAddress(answer.brokerServiceURL)
      if answer.proxyThroughServiceURL {
        // Go takes the next host of its URL, whichever region has answered.
        let next: String = hosts.drop { $0 != asked }.dropFirst().first ?? hosts[0]
        connection = try await connect(toOneOf: [library == .go ? next : connection.address.host], leadingTo: named)
      } else {
        connection = try await connect(toOneOf: [named.host])
      }
      if answer.response == .connect { return connection }
      lookup.authoritative = answer.authoritative
    }
    throw PulsarClientError.connection("too many redirects: \(visited)")
  }

  func partitions() async throws -> Int {
    let connection: PulsarConnection = try await connect(toOneOf: configuredHosts)
    var request: ProtoCommandPartitionedTopicMetadata = .init()
    (request.topic, request.requestID) = ("\(Witness.topic)", connection.makeID())
    let answer: ProtoCommandPartitionedTopicMetadataResponse = try await connection.ask(
      .init(request), request.requestID
    ).partitionMetadataResponse
    guard answer.response == .success else { throw PulsarClientError.broker(answer.error, answer.message) }
    return Int(answer.partitions)
  }

  /// Nil if the region says that there is no such version.
  func schema(version: Data) async throws -> String? {
    let connection: PulsarConnection = try await connect(toOneOf: configuredHosts)
    var request: ProtoCommandGetSchema = .init()
    (request.topic, request.requestID, request.schemaVersion) = ("\(Witness.topic)", connection.makeID(), version)
    let answer: ProtoCommandGetSchemaResponse = try await connection.ask(.init(request), request.requestID)
      .getSchemaResponse
    guard answer.hasErrorCode else { return String(decoding: answer.schema.schemaData, as: UTF8.self) }
    if answer.errorCode == .topicNotFound, !witness.isSplit { return nil }
    throw PulsarClientError.broker(answer.errorCode, answer.errorMessage)
  }

  /// With automatic failover, the URL lists all regions, and nobody tells the client which are unreachable.
  private var listsAllRegions: Bool { witness.story.election != nil || shape.mix != nil }

  private var configuredHosts: [String] {
    regions.filter(canReach).prefix(listsAllRegions ? .max : 1).flatMap(shape.publicHosts)
  }

  private static func region(of host: String) -> String { String(host.prefix { $0 != "-" }) }

  /// The hosts of the region that has not failed for the longest time.
  private func preferred(of hosts: [String]) -> [String] {
    guard listsAllRegions else { return hosts }
    let best: String? = hosts.map(Self.region).min { failures[$0] ?? .distantPast < failures[$1] ?? .distantPast }
    return hosts.filter { Self.region(of: $0) == best }
  }

  private func canReach(_ host: String) -> Bool { !unreachable.contains(where: host.hasPrefix) }

  private func connect(toOneOf hosts: [String], leadingTo broker: ServiceAddress? = nil) async throws
    -> PulsarConnection
  {
    guard let host = stage.network.pick(1, of: preferred(of: hosts.filter(canReach))).first else {
      throw PulsarClientError.connection("no route to \(hosts)")
    }
    let address = ServiceAddress(host: host, port: 6650, isTLS: false)
    let key: String = host + (broker.map { "/\($0.host)" } ?? "")
    if let known = pool[key] { return try await known.get() }
    var options: ConnectionOptions = ConnectionOptions()
    (options.clientVersion, options.connectionTimeout) = (library.rawValue, .seconds(1))
    options.keepAliveInterval = .seconds(2)
    options.authentication = token.map { ("token", Array($0.utf8)) }
    let opening: EventLoopFuture<PulsarConnection> = PulsarConnection.connect(
      to: broker.map(address.leading) ?? address, options: options, on: loop,
      logger: stage.logger(machine.name))
    pool[key] = opening
    opening.flatMap { $0.closeFuture }.whenComplete { _ in
      (self.pool[key], self.failures[Self.region(of: host)]) = (nil, self.stage.now)
    }
    return try await opening.get()
  }

  private func disconnect(where isAffected: @escaping (String) -> Bool) {
    execute { [self] in for host in pool.keys.sorted() where isAffected(host) { pool[host]?.whenSuccess { $0.close() } }
    }
  }
}

extension PulsarConnection {
  /// A timeout closes the connection, so that the broker forgets a producer or consumer that it opens too late.
  func ask(_ command: ProtoBaseCommand, _ id: UInt64) async throws -> ProtoBaseCommand {
    do {
      return try await request(command, id: id, timeout: .seconds(4)).get()
    } catch PulsarClientError.timeout(let text) {
      close()
      throw PulsarClientError.timeout(text)
    }
  }
}
