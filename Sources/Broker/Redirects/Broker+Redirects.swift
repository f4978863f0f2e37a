import Catalog
import EventLoops
import LinkWire
import Topics

extension Broker {
  /// How a standby answers an HTTP lookup.
  package enum RemoteLookup: Sendable {
    case redirect(region: String, adminURL: String)
    case owner(BrokerAddress)
  }

  /// Returns nil if the lookup is answered with a local broker.
  ///
  /// A lookup from Java may be that of a replicator or an admin tool. Java clients get TOPIC_MIGRATED when they connect.
  /// - Parameter hasAuthorization: HTTP libraries drop that header at a redirect to another host, so this broker asks in their place.
  package func remoteLookup(
    _ topic: TopicName, listener: String?, userAgent: String, isTLS: Bool, hasAuthorization: Bool
  ) async throws -> RemoteLookup? {
    guard case .redirect(let region, let address) = clientAccess(to: topic.namespace, for: .consumer),
      !ClientLibrary(version: userAgent).isUsedByReplicators
    else { return nil }
    let url = isTLS ? address.webServiceURLTLS : address.webServiceURL
    if !hasAuthorization, !url.isEmpty {
      var chance = Chance()
      return .redirect(region: region, adminURL: RedirectURL.oneHost(of: url, choice: chance.next()))
    }
    var message = LinkTopicOwner()
    message.topic = topic.description
    if let listener { message.listener = listener }
    do {
      guard let reply = try await messenger?.route(message, to: region) else { return nil }
      return .owner(
        BrokerAddress(
          serviceURL: reply.service, serviceURLTLS: reply.secureService, webServiceURL: reply.admin,
          webServiceURLTLS: reply.secureAdmin))
    } catch {
      throw BrokerError.notReady("Failed to look up \(topic) in the active region \(region): \(error)")
    }
  }

  func receive(_ message: LinkTopicOwner, from sender: LinkSender) async throws -> LinkTopicOwnerReply {
    let topic = try TopicName(message.topic)
    try requireReplicator(sender, into: topic.namespace)
    let owner = try await lookup(topic, listener: message.hasListener ? message.listener : nil)
    var reply = LinkTopicOwnerReply()
    (reply.service, reply.secureService) = (owner.serviceURL, owner.serviceURLTLS)
    (reply.admin, reply.secureAdmin) = (owner.webServiceURL, owner.webServiceURLTLS)
    return reply
  }

  /// Waits for a failover in progress, and throws unless this region then serves the client.
  func admit(_ client: ClientAccess.Client, to namespace: NamespaceName) async throws {
    if let refusal = await awaitClientAccess(to: namespace, for: client).refusal(in: namespace) { throw refusal }
  }

  func messageIDs(in namespace: NamespaceName) -> ClientMessageIDs {
    ClientMessageIDs(epoch: Int64(homeEpoch(of: namespace)))
  }
}

extension ClientAccess {
  /// A retryable error, so that the client looks the topic up again.
  func refusal(in namespace: NamespaceName) -> BrokerError? {
    switch self {
    case .serve: return nil
    case .wait(let reason): return .notReady("Namespace \(namespace) is not available: \(reason)")
    case .redirect(let region, let address):
      let urls = address.urls.prefix(2).filter { !$0.isEmpty }.joined(separator: " or ")
      return .notReady("Namespace \(namespace) is active in region \(region): connect to \(urls)")
    }
  }
}
