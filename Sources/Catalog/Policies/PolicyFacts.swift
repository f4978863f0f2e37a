/// What is known of a policy whatever its type.
public struct PolicyFacts: Sendable {
  /// Its names for namespaces, or for topics.
  public struct Place: Sendable {
    /// In the stored record. Part of the format of stored data.
    public let key: String
    /// Below the namespace or topic in REST; nil if it has no route, or one that is written by hand.
    public let path: String?
    package var nullBody: NullBody = .refused
  }

  /// What setting a policy to `null` means in REST. In Pulsar, it follows from the Java type of the route's parameter.
  package enum NullBody: Sendable {
    case refused
    /// `null` sets 0 or false. A missing body is refused.
    case setsZero
    /// `null` or a missing body removes the policy.
    case removes
    /// `null` or a missing body sets true.
    case enables
  }

  /// Where Pulsar's answer to GET is not simply the JSON of what is set. Its clients rely on each of these.
  package enum Answer: Sendable {
    case plain
    /// Text without JSON's quotes.
    case unquoted
    /// A namespace without the policy shows the broker's default.
    case brokerDefault
    /// A topic without the policy shows what a new namespace does.
    case neverAbsent
  }

  /// How another region or a Pulsar cluster may set a policy here.
  package enum Arrival: Sendable {
    case never
    /// Only among a topic's global policies.
    case asGlobal
    /// By policy sync, and among a topic's global policies.
    case synced
  }

  /// What it says, to follow "Show" and "Set".
  public let summary: String
  /// Nil: namespaces do not have it.
  public var namespace: Place?
  /// Nil: topics do not have it.
  public var topic: Place?
  /// Nil: the table gives it no verbs.
  public var verb: PolicyVerb?
  /// Why it has no effect; nil if it has one.
  public var missing: MissingFeature?
  /// Whether a tenant's admin may not set it on a namespace.
  public var isForSuperusers = false
  package var arrival: Arrival = .never
  /// Whether setting or removing it can lose messages. A region that a residency rule denies cannot change it.
  package var canLoseData: Bool = false
  /// Whether it is a map of which each element is synced by itself.
  public var isSyncedByElement = false
  package var answer: Answer = .plain

  /// Whether it belongs to one region, so that it is neither copied by a join nor synced.
  public var isRegional: Bool { arrival != .synced }
  var isSyncedWhole: Bool { !isRegional && !isSyncedByElement }
}

/// How the command line sets a policy. The names are pulsar-admin's.
public struct PolicyVerb: Sendable {
  /// The flags that make up a value.
  public enum Flags: Sendable {
    /// One number, behind this letter or the verb's name.
    case limit(Character)
    /// `--enable` or `--disable`: the value itself, or this field of it.
    case toggle(field: String? = nil)
    case compactionThreshold
    case publishRate, dispatchRate, subscribeRate, persistence, retention, timeToLive, minutes, messageSize
    case inactiveTopics, delayedDelivery, topicCreation, schemaCompatibility, subscriptionTypes, replicationQuorum
    case offloadSize, offloadAge, offloadLag, offloadPolicies
    case replicationBacklogLimit, replicationStartTime, replicationBandwidth, replicationWeight, lagTarget
  }

  /// Behind `get-`, `set-` and `remove-` of `meridian namespaces`.
  public let name: String
  /// The same of `meridian topics`.
  public let topicName: String
  /// What `set-` takes.
  public let flags: Flags
  /// Flags for the example in its help.
  public let example: String
}
