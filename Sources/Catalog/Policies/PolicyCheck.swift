import Bytes
import JSONCoding

/// Which values make sense. Others are refused when they are set, with a sentence that says what is possible, so that code which
/// uses a value need not expect the absurd.
enum PolicyCheck {
  static func itself<Value: SelfChecking>(_ value: Value) throws(PolicyError) { try value.check() }

  static func count(_ what: String) -> @Sendable (Int) throws(PolicyError) -> Void {
    { count throws(PolicyError) in
      guard !(0...largestNumber).contains(count) else { return }
      throw PolicyError(
        .preconditionFailed, "Invalid value \(count) for \(what): must be between 0 and \(largestNumber)")
    }
  }

  static func notNegative<Number: BinaryInteger & Sendable>(_ what: String)
    -> @Sendable (Number) throws(PolicyError) -> Void
  {
    { value throws(PolicyError) in
      guard value < 0 else { return }
      throw PolicyError(.preconditionFailed, "Invalid value \(value) for \(what): it must not be negative")
    }
  }

  static func timeToLive(_ seconds: Int) throws(PolicyError) {
    guard !(0...largestNumber).contains(seconds) else { return }
    throw PolicyError(
      .preconditionFailed,
      "Invalid message TTL of \(seconds) seconds: must be between 0 (no expiry) and \(largestNumber)")
  }

  static func replicationWeight(_ weight: Int) throws(PolicyError) {
    guard !(1...100).contains(weight) else { return }
    throw PolicyError(.preconditionFailed, "Invalid replication weight \(weight): expected 1 to 100")
  }

  static func lagTarget(_ ms: Int64) throws(PolicyError) {
    guard !(100...86_400_000).contains(ms) else { return }
    throw PolicyError(.preconditionFailed, "Invalid lag target of \(ms) ms: expected 100ms to 1d")
  }

  static func quotas(_ quotas: [String: BacklogQuota]) throws(PolicyError) {
    for (type, quota) in quotas { try quota.check(type) }
  }

  static func rates(_ rates: NameMap<DispatchRate>) throws(PolicyError) {
    for rate in rates.values { try rate.check() }
  }

  static func properties(_ properties: NameMap<String>) throws(PolicyError) {
    let size = TextLimits.size(properties)
    guard size > TextLimits.properties else { return }
    throw PolicyError(
      .preconditionFailed, "Properties must total at most \(TextLimits.properties) bytes (got \(size))")
  }

  static func offloadPolicy(_ policy: JSONValue) throws(PolicyError) {
    // A value that cannot be encoded is refused when it is stored.
    let size: Int = (try? PolicyJSON.encode(policy))?.count ?? 0
    guard size > TextLimits.properties else { return }
    throw PolicyError(
      .preconditionFailed, "An offload policy must have at most \(TextLimits.properties) bytes (got \(size))")
  }

  static func roles(_ policies: AuthPolicies) throws(PolicyError) {
    try checkRoles(policies.namespaceAuth.keys)
    for roles in policies.topicAuth.values { try checkRoles(roles.keys) }
  }

  static func notMigrated(_ isMigrated: Bool) throws(PolicyError) {
    guard isMigrated else { return }
    throw PolicyError(
      .preconditionFailed, "A namespace can be migrated only through its migration endpoint")
  }

  static func subscriptionTypes(_ types: [String]) throws(PolicyError) {
    let known = ["Exclusive", "Shared", "Failover", "Key_Shared"]
    guard let unknown = types.first(where: { !known.contains($0) }) else { return }
    throw PolicyError(
      .badRequest, "Unknown subscription type \"\(unknown)\": expected \(known.joined(separator: ", "))")
  }

  static func authMode(_ mode: String) throws(PolicyError) {
    guard mode != "None", mode != "Prefix" else { return }
    throw PolicyError(.badRequest, "Unknown subscriptionAuthMode \"\(mode)\": expected None or Prefix")
  }
}

/// A value that knows whether it makes sense.
protocol SelfChecking: Sendable {
  func check() throws(PolicyError)
}

extension PersistencePolicies: SelfChecking {}
extension RetentionPolicies: SelfChecking {}
extension InactiveTopicPolicies: SelfChecking {}
extension AutoTopicCreationOverride: SelfChecking {}
extension BookieAffinityGroup: SelfChecking {}

/// The largest number of seconds, minutes or things that a policy can name: what fits 32 bits, as in Pulsar.
private let largestNumber = Int(Int32.max)

func checkRoles(_ roles: some Sequence<String>) throws(PolicyError) {
  for role in roles where role.utf8.count > TextLimits.name {
    throw PolicyError(
      .preconditionFailed, "A role name must be at most \(TextLimits.name) bytes long, but is \(role.utf8.count) bytes")
  }
}

extension BacklogQuota {
  /// Bytes in an exbibyte: nobody stores more.
  private static let largestSize = Int64(1) << 60

  /// Refuses limits that make no sense for a quota of `type`.
  package func check(_ type: String) throws(PolicyError) {
    // What the other type of quota does not use may be anything that tools write for "nothing".
    guard limitSize == -1 || (1...Self.largestSize).contains(limitSize) || limitSize == 0 && type == Self.messageAge
    else {
      throw PolicyError(
        .preconditionFailed,
        "Invalid backlog quota of \(limitSize) bytes: expected -1 (no limit) or 1 to \(Self.largestSize)")
    }
    guard (-1...largestNumber).contains(limitTime) else {
      throw PolicyError(
        .preconditionFailed,
        "Invalid backlog quota of \(limitTime) seconds: expected -1 or 0 (no limit), or up to \(largestNumber)")
    }
    if type == Self.messageAge, limitTime < 1 {
      throw PolicyError(.preconditionFailed, "A backlog quota of type message_age requires a limitTime greater than 0")
    }
  }
}

extension RetentionPolicies {
  /// The most mebibytes whose bytes can be counted.
  static let largestSizeInMB = Int64.max >> 20
}

private func checkRate(_ limits: [Int64], period: Int, _ what: String) throws(PolicyError) {
  if let limit = limits.first(where: { $0 < -1 }) {
    throw PolicyError(
      .preconditionFailed, "Invalid \(what) of \(limit): expected -1 or 0 (no limit), or a positive number")
  }
  guard (1...86_400).contains(period) else {
    throw PolicyError(
      .preconditionFailed, "Invalid period of \(period) seconds for a \(what): must be between 1 and 86400")
  }
}

extension PublishRate: SelfChecking {
  package func check() throws(PolicyError) {
    try checkRate(
      [Int64(publishThrottlingRateInMsg), publishThrottlingRateInByte], period: 1, "publish rate")
  }
}

extension DispatchRate: SelfChecking {
  package func check() throws(PolicyError) {
    try checkRate(
      [Int64(dispatchThrottlingRateInMsg), dispatchThrottlingRateInByte], period: ratePeriodInSecond, "dispatch rate")
  }
}

extension SubscribeRate: SelfChecking {
  package func check() throws(PolicyError) {
    try checkRate([Int64(subscribeThrottlingRatePerConsumer)], period: ratePeriodInSecond, "subscribe rate")
  }
}
