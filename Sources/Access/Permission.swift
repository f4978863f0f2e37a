import Catalog
/// What a session's request or a REST call needs: an action on something. Each of them has to name one.
public struct Permission: Hashable, Sendable, CustomStringConvertible {
  /// Every kind of right. The text follows "may not".
  public enum Action: String, CaseIterable, Sendable {
    /// Health and readiness, which load balancers ask for.
    case probe
    /// `/metrics`.
    case scrape = "read the metrics of"
    /// The version, and the names of the regions.
    case enter
    /// Lag, and the state of brokers and bookies.
    case observe
    /// Clusters, tenants, bookies and ledgers.
    case operate
    /// Namespaces, topics, schemas and their policies.
    case administer
    /// Where a topic is, its partitions, schema and statistics.
    case lookUp = "look up"
    case produce = "publish to"
    /// Messages and subscriptions.
    case consume = "consume from"
    /// Streams and global policies of another region.
    case replicate = "replicate into"
    /// Functions, on a functions worker.
    case manageFunctions = "manage the functions of"
    /// Source connectors, on a functions worker.
    case manageSources = "manage the sources of"
    /// Sink connectors, on a functions worker.
    case manageSinks = "manage the sinks of"
  }

  /// What is to be done.
  public let action: Action
  /// On what, as far as it is named; all nil for the whole region.
  package var tenant: String?
  package var namespace: NamespaceName?
  package var topic: TopicName?
  package var subscription: String?

  /// An action on the region.
  public init(_ action: Action) { self.action = action }

  /// An action on a namespace.
  public init(_ action: Action, _ namespace: NamespaceName) {
    (self.action, tenant, self.namespace) = (action, namespace.tenant, namespace)
  }

  /// An action on a topic, or on one of its subscriptions.
  public init(_ action: Action, _ topic: TopicName, subscription: String? = nil) {
    self.init(action, topic.namespace)
    (self.topic, self.subscription) = (topic, subscription)
  }

  /// Such as "publish to demo/orders/created".
  public var description: String {
    let path = [tenant, namespace?.localName, topic?.localName, subscription].compactMap { $0 }
    return "\(action.rawValue) \(path.isEmpty ? "this region" : path.joined(separator: "/"))"
  }
}
