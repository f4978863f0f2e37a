import Catalog

/// One row of ``PolicyTable``, as the manual lists it.
struct PolicyDescription: Encodable {
  /// How a namespace or a topic stores and exposes the policy.
  struct Level: Encodable {
    var key: String
    var path: String?
    var command: String?
  }

  /// Hides the type of a policy's value.
  struct Value: Encodable {
    var value: any Encodable

    func encode(to encoder: any Encoder) throws {
      var container = encoder.singleValueContainer()
      try container.encode(value)
    }
  }

  var summary: String
  var namespace: Level?
  var topic: Level?
  var defaultValue: Value?
  var isRegional: Bool
  /// Whether another region may set it among a topic's global policies.
  var canArrive: Bool
  var isForSuperusers: Bool
  /// Why the policy is ignored; nil if it takes effect.
  var missing: String?

  init(_ policy: some PolicyDeclaration) {
    let facts = policy.facts
    summary = facts.summary
    namespace = facts.namespace.map { Level(key: $0.key, path: $0.path, command: facts.verb?.name) }
    topic = facts.topic.map { Level(key: $0.key, path: $0.path, command: facts.verb?.topicName) }
    defaultValue = policy.standard.map { Value(value: $0) }
    isRegional = facts.isRegional
    canArrive = facts.arrival != .never
    isForSuperusers = facts.isForSuperusers
    missing = facts.missing?.rawValue
  }
}
