import Bytes
import Catalog
/// What a session's request or a REST call needs: an action on something. Each of them has to name one.
public struct Permission: Hashable, Sendable, CustomStringConvertible {
  /// Every kind of right. The text follows "may not".
  public enum Action: String, CaseIterable, Sendable {
    /// Health and readiness, which load balancers ask for.
    case probe
    /// Metrics, lag, and the state of brokers and bookies.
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
  }

  /// What is to be done.
  public let action: Action
  /// Tenant, namespace, topic and subscription, as far as they are named; empty for the whole region.
  public let path: [Name]

  /// An action on the region, or on what is at `path` in it.
  public init(_ action: Action, path: [String]) {
    self.action = action
    self.path = path.map { Name($0) }
  }

  /// An action on a namespace.
  public init(_ action: Action, _ namespace: NamespaceName) {
    self.init(action, path: [namespace.tenant, namespace.localName])
  }

  /// An action on a topic, or on one of its subscriptions.
  public init(_ action: Action, _ topic: TopicName, subscription: String? = nil) {
    self.init(
      action,
      path: [topic.namespace.tenant, topic.namespace.localName, topic.localName, subscription].compactMap { $0 })
  }

  /// Such as "publish to demo/orders/created".
  public var description: String {
    "\(action.rawValue) \(path.isEmpty ? "this region" : path.map(\.text).joined(separator: "/"))"
  }
}
