import Catalog
import EventLoops
import LinkWire
import Topics

extension ReplicationService {
  package func route<Request: RoutableMessage>(_ message: Request, to region: String) async throws -> Request.Reply {
    let namespace: NamespaceName =
      switch message.subject {
      case .topic(let name): try TopicName(name).namespace
      case .namespace(let name): try NamespaceName(name)
      }
    guard needsRelays(to: region, in: namespace) else { return try await request(message, to: region) }
    return try await router.request(message, to: region, in: namespace, over: self)
  }

  package func passOn(_ message: LinkRouted, to index: Int) async -> LinkRoutedReply {
    await router.send(message, over: link(to: message.path[index]), to: index)
  }
}

extension ReplicationService: RelayedTransport {
  package func needsRelays(to remote: String, in namespace: NamespaceName) -> Bool {
    guard let relay = policies.cachedPolicies(for: namespace)?.relay, relay.contains(region), relay.contains(remote)
    else { return false }
    return !relay.isLinked(region, remote) || channel(to: remote) == nil
  }

  package func send(_ reports: RelayedReports, of topic: TopicName, to remote: String) async throws -> RelayedReports {
    var message: LinkSubscriptions = LinkSubscriptions()
    (message.topic, message.reports, message.loadID) = (topic.description, reports.items, reports.loadID)
    let reply: LinkSubscriptionsReply = try await router.request(message, to: remote, in: topic.namespace, over: self)
    return RelayedReports(items: reply.replies, loadID: reply.loadID)
  }
}
