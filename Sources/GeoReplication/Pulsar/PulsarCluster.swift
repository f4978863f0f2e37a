import AdminClient
import Catalog
import Credentials
import EventLoops
import PulsarClient
import PulsarWire
import Transport

/// Requests to the Pulsar cluster at the other end of a link, made with the link's credentials and TLS settings.
struct PulsarCluster: Sendable {
  /// The cluster record does not allow admin requests.
  struct NoAdminURL: Error, CustomStringConvertible {
    let description: String
  }

  let link: Link
  /// Used instead of the link's connections. It must be on the link's loop.
  var ownConnection: PulsarConnection?

  var name: String { link.remote }

  /// Whether the cluster can report a topic as missing. Older releases create the topic that they are asked about.
  func reportsMissingTopics() async throws -> Bool {
    try await connection().server.featureFlags.supportsGetPartitionedMetadataWithoutAutoCreation
  }

  /// The number of partitions: 0 for a non-partitioned topic, nil for a missing one.
  func partitions(of topic: TopicName, allowsAutoCreation: Bool = false) async throws -> Int? {
    do {
      let response: ProtoCommandPartitionedTopicMetadataResponse = try await request { id in
        var request: ProtoCommandPartitionedTopicMetadata = ProtoCommandPartitionedTopicMetadata()
        (request.topic, request.requestID) = (topic.description, id)
        request.metadataAutoCreationEnabled = allowsAutoCreation
        return ProtoBaseCommand(request)
      }.partitionMetadataResponse
      guard response.response == .success else { throw PulsarClientError.broker(response.error, response.message) }
      return Int(response.partitions)
    } catch PulsarClientError.broker(.topicNotFound, _) {
      return nil
    }
  }

  /// One version of a topic's schema, or the latest for an empty `version`. Nil if it does not exist.
  func schema(of topic: TopicName, version: [UInt8]) async throws -> ProtoSchema? {
    let response: ProtoCommandGetSchemaResponse = try await request { id in
      var request: ProtoCommandGetSchema = ProtoCommandGetSchema()
      (request.topic, request.requestID) = (topic.description, id)
      if !version.isEmpty { request.schemaVersion = .init(version) }
      return ProtoBaseCommand(request)
    }.getSchemaResponse
    guard response.hasErrorCode else { return response.schema }
    if response.errorCode == .topicNotFound { return nil }
    throw PulsarClientError.broker(response.errorCode, response.errorMessage)
  }

  /// A client with connections of its own, which no replication backlog delays. The caller closes it.
  func client() throws -> PulsarClient {
    let endpoint: Link.Endpoint = try link.entrance(on: link.eventLoop).0
    var configuration: ClientConfiguration = ClientConfiguration()
    configuration.listenerName = endpoint.target.listener
    configuration.operationTimeout = link.configuration.requestTimeout
    return try PulsarClient(
      address: endpoint.answeringHost ?? endpoint.target.address, options: endpoint.options,
      configuration: configuration, group: link.eventLoop)
  }

  func admin() async throws -> AdminClient {
    let target: LinkTarget = try link.entrance(on: link.eventLoop).0.target
    let record: ClusterData? = link.policies.cachedCluster(name)
    let urls: [String] = [record?.serviceUrl, record?.serviceUrlTls].compactMap { $0 }.filter { !$0.isEmpty }
    // The credentials of an encrypted link must not travel in plain text.
    guard let record, let url = urls.first(where: { !target.address.isTLS || $0.lowercased().hasPrefix("https:") })
    else {
      let field: String = target.address.isTLS ? "serviceUrlTls" : "serviceUrl"
      throw NoAdminURL(description: "the record of cluster \(name) has no \(field)")
    }
    let tls: TLSConfiguration =
      target.tls ?? LinkTarget.tls(of: record, defaults: link.configuration.tls, credential: target.credential)
    // Certificates are read from files.
    return try await NIOThreadPool.singleton.runIfActive { [link] in
      try AdminClient(
        url: url, as: AdminIdentity(target.credential, tls: tls),
        timeout: .nanoseconds(link.configuration.requestTimeout.nanoseconds), group: link.eventLoop)
    }
  }

  private func connection() async throws -> PulsarConnection {
    if let ownConnection { return ownConnection }
    let (endpoint, connections): (Link.Endpoint, LinkConnections) = try link.entrance(on: link.eventLoop)
    return try await link.eventLoop.perform {
      connections.connection(to: endpoint.answeringHost ?? endpoint.target.address, options: endpoint.options)
    }.get()
  }

  private func request(_ command: @escaping @Sendable (UInt64) -> ProtoBaseCommand) async throws -> ProtoBaseCommand {
    let connection: PulsarConnection = try await connection()
    return try await link.eventLoop.perform { [link] in
      let id: UInt64 = connection.makeID()
      return connection.request(command(id), id: id, timeout: link.configuration.requestTimeout)
    }.get()
  }
}
