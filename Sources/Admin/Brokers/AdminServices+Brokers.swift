import Broker
import Catalog
import HTTP
import Ownership
import Statistics

/// The region's brokers. In a region of one process there is this one, and it owns everything.
extension AdminServices {
  var ownership: BundleOwnership? { sources.member?.ownership }

  var brokerNames: [String] { ownership?.watch.map.brokers.map(\.broker) ?? [brokerID()] }

  var owners: [(bundle: BundleName, broker: String?)] {
    ownership?.owners ?? policies.allBundles.map { ($0, brokerID()) }
  }

  /// The topics of each broker; nil for one that does not answer.
  func statsByBroker() async -> [(broker: String, topics: [TopicName: TopicStats]?)] {
    let brokers: [BrokerSession?] = [nil] + (ownership?.others ?? [])
    let stats: [[TopicName: TopicStats]?] = await brokers.concurrentMap { [sources] other in
      guard let other else { return await sources.member?.statistics.allTopicStats() }
      return try? await sources.member?.peers.ask(other, .stats)
    }
    return zip(brokers, stats).map { (broker: $0?.broker ?? brokerID(), topics: $1) }.sorted { $0.broker < $1.broker }
  }

  /// The listener that a caller names, or whose admin address it has used.
  func listener(of request: AdminRequest) -> String? {
    request.query["listenerName"] ?? request.headers["X-Pulsar-ListenerName"] ?? usedAddress(of: request)?.name
  }

  /// The region's public address, if the caller has connected to it and has selected no listener.
  func usedPublicAddress(of request: AdminRequest) -> PublicAddress? {
    guard let outside = PublicAddress(sources.member?.configuration.publicAddress) else { return nil }
    let selected: String = listener(of: request) ?? ""
    let isProxied: Bool = request.headers["X-Meridian-Proxy"] != nil
    guard selected.isEmpty, outside.matches(host: request.headers["Host"], isProxied: isProxied) else { return nil }
    return outside
  }

  private func usedAddress(of request: AdminRequest) -> ListenerAddress? {
    ListenerChoice.find(
      request.headers, isTLS: request.isTLS, in: sources.member?.configuration.advertisedListeners ?? [])
  }

  /// 307 to the broker in the query parameter `brokerId`; nil if that is absent or specifies this broker.
  func redirectToNamedBroker(_ request: AdminRequest) throws -> AdminResponse? {
    guard let name = request.query["brokerId"], name != brokerID() else { return nil }
    guard let other = ownership?.others.first(where: { $0.broker == name }) else { throw BundleOwnership.unknown(name) }
    return try redirect(request, to: other)
  }

  /// Marks a response as this broker's, so that a client can distinguish it from that of a release that ignores `brokerId`.
  func identified(_ response: AdminResponse) -> AdminResponse {
    var response: AdminResponse = response
    response.headers.append(("X-Meridian-Broker", PercentCoding.encode(brokerID())))
    return response
  }

  /// 307 to the same path at another broker; nil if `owner` is none, or this one.
  func redirect(_ request: AdminRequest, to owner: BrokerSession?) throws -> AdminResponse? {
    guard let owner, owner.broker != brokerID() else { return nil }
    var address: BrokerAddress = try owner.listeners.address(for: listener(of: request))
    // A proxy follows the redirect itself. A load balancer passes it on to its client.
    if request.headers["X-Meridian-Proxy"] == nil,
      let published = usedPublicAddress(of: request)?.listener(of: owner.listeners)
    {
      address = published
    }
    // Behind a load balancer that terminates TLS, the client's scheme is the listener's, not this connection's.
    let isTLS = usedAddress(of: request)?.isTLS ?? request.isTLS
    let base = isTLS ? address.webServiceURLTLS : address.webServiceURL
    guard !base.isEmpty else {
      throw AdminFailure(
        503, "Cannot redirect to the owning broker \(owner.broker): it has no \(isTLS ? "TLS" : "plaintext") admin port"
      )
    }
    return AdminResponse(status: 307, headers: [("Location", base + PercentCoding.encodeTarget(request.target))])
  }

  /// The same for the topic in the path. Any broker answers for a partitioned one, by asking the owners of its partitions.
  func redirectToOwner(_ request: AdminRequest, _ domain: TopicDomain) async throws -> AdminResponse? {
    guard let ownership else { return nil }
    let topic = try request.topic(domain)
    guard !ownership.owns(topic), try await policies.partitions(of: topic) == nil else { return nil }
    _ = try await policies.policies(for: topic.namespace)
    return try await redirect(
      request, to: ownership.remoteOwner(of: topic, isAuthoritative: request.flag("authoritative")))
  }
}
