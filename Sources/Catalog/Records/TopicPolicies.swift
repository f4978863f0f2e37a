import JSONCoding
import Bytes

/// What is set on one topic: the policies of ``PolicyTable`` under their names there. What is nil is left to the namespace.
@dynamicMemberLookup
public struct TopicPolicies: Codable, Hashable, Sendable {
  private var record = PolicyRecord()

  /// Policies in which nothing is set.
  public init() {}

  /// Whether nothing is set.
  public var isEmpty: Bool { record.isEmpty }

  /// A policy by its name.
  public subscript<Value, Stored>(dynamicMember entry: PolicyTable.Entry<Value, Stored>) -> Value? {
    get { self[PolicyTable.shared[keyPath: entry]] }
    set { self[PolicyTable.shared[keyPath: entry]] = newValue }
  }

  /// A policy by its declaration.
  public subscript<Field: PolicyDeclaration>(field: Field) -> Field.Value? {
    get { record[field.facts.topic] }
    set { record[field.facts.topic] = newValue }
  }

  /// These policies, with `fallback` where nothing is set.
  public func merged(over fallback: TopicPolicies) -> TopicPolicies {
    var merged = self
    merged.record = record.merged(over: fallback.record)
    if let own = self.dispatchRateBySubscription, let others = fallback.dispatchRateBySubscription {
      merged.dispatchRateBySubscription = others.merging(own) { $1 }
    }
    return merged
  }

  /// Refuses new values that make no sense. What an earlier version let in does not block other changes.
  package func check(insteadOf before: TopicPolicies = TopicPolicies()) throws(PolicyError) {
    func check(_ field: some PolicyDeclaration) throws(PolicyError) {
      if let value = self[field], value != before[field] { try field.check?(value) }
    }
    for field in PolicyTable.all { try check(field) }
  }

  /// Reads the keys that the table knows.
  public init(from decoder: any Decoder) throws {
    let container = try decoder.container(keyedBy: PolicyRecord.Key.self)
    func read<Field: PolicyDeclaration>(_ field: Field, into policies: inout Self) throws {
      guard let key = field.facts.topic?.key else { return }
      policies[field] = try container.decodeIfPresent(Field.Value.self, forKey: .init(stringValue: key))
    }
    for field in PolicyTable.all { try read(field, into: &self) }
  }

  /// Writes what is set.
  public func encode(to encoder: any Encoder) throws {
    var container = encoder.container(keyedBy: PolicyRecord.Key.self)
    try record.encode(into: &container)
  }
}

/// The two scopes of a topic's policies: local ones hold in this cluster, global ones wherever the topic is replicated.
public struct TopicPolicyRecord: Codable, Hashable, Sendable {
  /// Policies of this cluster only.
  @Defaulted public var local = TopicPolicies()
  /// Policies meant for every cluster.
  @Defaulted public var global = TopicPolicies()
  /// When and where those were set; nil if they never were, or by a version that did not say.
  public var globalStamp: PolicyStamp?
  /// Set if ``global`` has policies that never cross a link, and they were set here although the stamp is another region's.
  var keepsOwnGlobal: Bool?
  var refused: RefusedPolicies?
  /// A global offload policy that applied under a release up to 0.2. Its key still opens the ledgers that were offloaded then.
  var formerOffload: JSONValue?
  /// The stamps and overrides of ``local`` in a synced namespace.
  package var sync: PolicySyncState?

  /// Nothing set in either scope.
  public init() {}

  /// What applies here: local over global.
  public var effective: TopicPolicies { local.merged(over: global) }

  /// Whether nothing is set in either scope, and no other region has to hear that something was taken back.
  public var isEmpty: Bool { local.isEmpty && global.isEmpty && globalStamp == nil && sync == nil }
}

extension TopicPolicies: JSONDefault {
  /// Nothing set.
  public static var jsonDefault: TopicPolicies { TopicPolicies() }
}
