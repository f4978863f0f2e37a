/// What is set of one policy where a topic may inherit it from, and the rules by which that becomes the value that holds.
public struct PolicyLevels<Value: PolicyValue> {
  let topic: Value?
  let namespace: Value?
  /// The broker's.
  let standard: Value
  /// All policies of the namespace.
  let record: NamespacePolicies

  /// The rule of most policies.
  var nearest: Value { topic ?? namespace ?? standard }
}

extension PolicyLevels<Bool> {
  /// What the broker demands, nobody can give up.
  var demanded: Bool { standard || nearest }
}

extension PolicyLevels<[String]> {
  /// An empty list leaves it to the broker.
  var nearestUnlessEmpty: [String] { nearest.isEmpty ? standard : nearest }
}

extension PolicyLevels<[String: BacklogQuota]> {
  /// The broker adds the kinds that are left out.
  var completed: [String: BacklogQuota] { nearest.merging(standard) { own, _ in own } }
}

extension PolicyLevels<SchemaCompatibilityStrategy> {
  /// The namespace's policy in Pulsar's older form counts before the broker's.
  var firstDefined: SchemaCompatibilityStrategy {
    let older = record.schemaAutoUpdateCompatibilityStrategy.flatMap { SchemaCompatibilityStrategy(autoUpdate: $0) }
    return [topic, namespace, older].compactMap { $0 }.first { $0 != .undefined } ?? standard
  }
}
