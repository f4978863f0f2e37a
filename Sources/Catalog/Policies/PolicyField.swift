/// What a policy's value can be.
public typealias PolicyValue = Codable & Hashable & Sendable

/// A policy that may be unset.
public typealias Policy<Value: PolicyValue> = PolicyField<Value, Value?>
/// A policy that a namespace always has, at first with its type's empty value.
public typealias StandingPolicy<Value: PolicyValue> = PolicyField<Value, Value>
/// A policy that a namespace keeps for each cluster, as Pulsar keeps rates. A broker applies its own cluster's.
public typealias ClusterPolicy<Value: PolicyValue> = PolicyField<Value, [String: Value]>

/// The declaration of one policy in ``PolicyTable``. `Stored` is what a namespace's record holds of it.
public struct PolicyField<Value: PolicyValue, Stored: PolicyValue>: PolicyDeclaration {
  /// Refuses a value.
  public typealias Check = @Sendable (Value) throws(PolicyError) -> Void

  /// Makes the value that holds.
  public typealias Merge = @Sendable (PolicyLevels<Value>) -> Value

  /// Its names, and what people are told of it.
  public private(set) var facts: PolicyFacts
  /// How a namespace's record holds it.
  public let form: PolicyForm<Value, Stored>
  /// What holds unless a topic, a namespace or the broker's configuration sets something else.
  public private(set) var standard: Value?
  /// Nil: the topic's value holds, else the namespace's, else the default.
  public private(set) var merge: Merge?
  /// What REST answers for a namespace that has not set it; nil: no content.
  public private(set) var shownIfUnset: Value?
  /// Guards every way into the store.
  public private(set) var check: Check?
  /// Guards only the policy's own route: tools write other values into whole records, and mean "not set".
  public private(set) var routeCheck: Check?

  /// - Parameter summary: what it says, to follow "Show" and "Set".
  init(_ summary: String, _ form: PolicyForm<Value, Stored>) {
    facts = PolicyFacts(summary: summary)
    self.form = form
  }

  init(_ summary: String) where Stored == Value? { self.init(summary, .optional()) }

  /// Namespaces have it, under `key` in their record and, unless it has routes of its own, at `path` in REST.
  package func namespace(_ key: String, path: String?) -> Self {
    changed { $0.facts.namespace = PolicyFacts.Place(key: key, path: path) }
  }

  /// Topics have it, too.
  package func topic(_ key: String, path: String?) -> Self {
    changed { $0.facts.topic = PolicyFacts.Place(key: key, path: path) }
  }

  /// The same where key and path are one word.
  package func namespace(_ name: String) -> Self { namespace(name, path: name) }
  package func topic(_ name: String) -> Self { topic(name, path: name) }

  /// The command line has `get-`, `set-` and `remove-` with this name.
  func verb(_ name: String, forTopics: String? = nil, _ flags: PolicyVerb.Flags, example: String) -> Self {
    changed { $0.facts.verb = PolicyVerb(name: name, topicName: forTopics ?? name, flags: flags, example: example) }
  }

  /// Must follow `namespace` and `topic`.
  func nullBody(_ rule: PolicyFacts.NullBody, forTopics: PolicyFacts.NullBody? = nil) -> Self {
    changed {
      $0.facts.namespace?.nullBody = rule
      $0.facts.topic?.nullBody = forTopics ?? rule
    }
  }

  func answered(_ answer: PolicyFacts.Answer) -> Self { changed { $0.facts.answer = answer } }
  func byDefault(_ value: Value) -> Self { changed { $0.standard = value } }
  func merged(_ merge: @escaping Merge) -> Self { changed { $0.merge = merge } }
  func shown(ifUnset value: Value) -> Self { changed { $0.shownIfUnset = value } }
  func checked(_ check: @escaping Check) -> Self { changed { $0.check = check } }
  func checkedByRoute(_ check: @escaping Check) -> Self { changed { $0.routeCheck = check } }
  func arrives(_ arrival: PolicyFacts.Arrival) -> Self { changed { $0.facts.arrival = arrival } }
  func canLoseData() -> Self { changed { $0.facts.canLoseData = true } }
  func syncedByElement() -> Self { changed { $0.facts.isSyncedByElement = true } }
  func forSuperusers() -> Self { changed { $0.facts.isForSuperusers = true } }

  func withoutEffect(_ missing: MissingFeature) -> Self { changed { $0.facts.missing = missing } }

  private func changed(_ change: (inout Self) -> Void) -> Self {
    var copy = self
    change(&copy)
    return copy
  }
}

/// A ``PolicyField`` of any type, for code that goes through the whole table.
public protocol PolicyDeclaration: Sendable {
  associatedtype Value: PolicyValue
  associatedtype Stored: PolicyValue

  var facts: PolicyFacts { get }
  var form: PolicyForm<Value, Stored> { get }
  var standard: Value? { get }
  var merge: PolicyField<Value, Stored>.Merge? { get }
  var shownIfUnset: Value? { get }
  var check: PolicyField<Value, Stored>.Check? { get }
  var routeCheck: PolicyField<Value, Stored>.Check? { get }
}
