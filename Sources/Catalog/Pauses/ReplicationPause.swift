/// An operator's order that this region sends certain messages to other regions only after it is resumed.
public struct ReplicationPause: Codable, Hashable, Sendable {
  /// The longest reason in bytes. Reasons travel in lag reports.
  package static let maximumReasonSize: Int = 200

  /// What a pause applies to. An absent field matches everything.
  public struct Scope: Codable, Hashable, Sendable, CustomStringConvertible {
    /// The namespace; also set for a topic.
    public let namespace: NamespaceName?
    /// The topic, with all its partitions.
    public let topic: TopicName?
    /// The destination region.
    public let to: String?

    /// A scope. The namespace of `topic` overrides `namespace`.
    public init(namespace: NamespaceName? = nil, topic: TopicName? = nil, to: String? = nil) {
      (self.namespace, self.topic, self.to) = (topic?.namespace ?? namespace, topic, to)
    }

    /// The words that follow "replication", such as `of acme/orders to eu`.
    public var description: String { (name.map { "of \($0) " } ?? "") + "to \(to ?? "all regions")" }

    package var isWholeLink: Bool { namespace == nil }

    /// Safe to paste into a shell, whatever the topic's name is.
    package var resumeCommand: String {
      "meridian replication resume" + (name.map { " \(ShellWord.quoted($0))" } ?? "")
        + (to.map { " --to \(ShellWord.quoted($0))" } ?? "")
    }

    /// Whether every message of `other` is in this scope.
    package func covers(_ other: Scope) -> Bool {
      (to == nil || to == other.to) && (namespace == nil || namespace == other.namespace)
        && (topic == nil || topic == other.topic)
    }

    /// Whether a message can be in both scopes.
    package func overlaps(_ other: Scope) -> Bool {
      covers(Scope(namespace: other.namespace ?? namespace, topic: other.topic ?? topic, to: other.to ?? to))
        && (namespace == nil || other.namespace == nil || namespace == other.namespace)
    }

    func towards(_ region: String) -> Scope { Scope(namespace: namespace, topic: topic, to: region) }

    private var name: String? { topic?.description ?? namespace?.description }
  }

  /// What is paused.
  public let scope: Scope
  /// When the pause began, in milliseconds since 1970.
  public let sinceMs: Int64
  /// The operator's reason.
  public var reason: String?

  /// A pause.
  public init(_ scope: Scope, sinceMs: Int64, reason: String? = nil) {
    (self.scope, self.sinceMs, self.reason) = (scope, sinceMs, reason)
  }
}
