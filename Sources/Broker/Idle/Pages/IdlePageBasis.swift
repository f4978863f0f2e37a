import Catalog
import TopicLog
import Topics

/// Everything besides its records that decides what the index says about a topic without policies of its own.
struct IdlePageBasis: Sendable {
  let policies: EffectivePolicies
  let rules: IdleRules
  /// The same in every process with these policies and settings.
  let digest: UInt64

  init(_ policies: EffectivePolicies, namespace: NamespacePolicies, replicates: Bool) {
    (self.policies, rules) = (policies, IdleRules(policies, namespace: namespace))
    // The rules leave out what cannot change while a broker runs.
    var text: String = Self.describe(rules) + "\(replicates) \(policies.allowsReplicatedSubscriptions)"
    digest = text.withUTF8 { Fingerprint.of(UnsafeRawBufferPointer($0)) }
  }

  /// Every stored property, with sets and dictionaries sorted. Reflection cannot forget a rule that is added later.
  private static func describe(_ value: Any) -> String {
    let mirror: Mirror = Mirror(reflecting: value)
    guard !mirror.children.isEmpty else { return String(describing: value).debugDescription }
    var parts: [String] = mirror.children.map { "\($0.label ?? ""):\(describe($0.value))" }
    if mirror.displayStyle == .set || mirror.displayStyle == .dictionary { parts.sort() }
    return "(\(parts.joined(separator: ",")))"
  }
}

extension BrokerContext {
  /// Nil if the namespace does not exist.
  func idlePageBasis(of name: NamespaceName, replicates: Bool) -> IdlePageBasis? {
    policies.cachedPolicies(for: name).map {
      IdlePageBasis(
        loader.policies(namespace: $0, topic: TopicPolicies(), limits: policies.cachedLimits(for: name)), namespace: $0,
        replicates: replicates)
    }
  }
}
