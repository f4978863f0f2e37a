import JSONCoding

/// What another region's global policies did to a topic, for the audit log.
package struct GlobalPolicyChanges: Sendable {
  /// Whether they were later than the stored ones.
  package var isNews: Bool = false
  /// The keys that changed. The value is JSON, or nil after a removal.
  package var applied: [(key: String, value: String?)] = []
  /// The keys that no other region may set. Their values can contain secrets.
  package var refused: [String] = []
  /// The keys that kept their values, because they can lose messages that the other region may not read.
  package var protected: [String] = []
}

/// Global policies that another region has set, but that ``PolicyTable`` does not let arrive. They never apply.
///
/// Releases up to 0.2 replace their whole set with the one that they receive. They get these back, or would lose their own.
struct RefusedPolicies: Codable, Hashable, Sendable {
  var region: String
  var policies: TopicPolicies
}

extension TopicPolicies {
  /// The policies that may cross a link as global ones, and the others.
  var splitByArrival: (allowed: TopicPolicies, refused: TopicPolicies) {
    var (allowed, refused): (TopicPolicies, TopicPolicies) = (self, TopicPolicies())
    func move(_ field: some PolicyDeclaration) {
      guard field.facts.arrival == .never, let value = self[field] else { return }
      allowed[field] = nil
      refused[field] = value
    }
    for field in PolicyTable.all { move(field) }
    return (allowed, refused)
  }
}

extension TopicPolicyRecord {
  /// The global policies as they are sent to `region`.
  func global(for region: String) -> TopicPolicies {
    let allowed: TopicPolicies = global.splitByArrival.allowed
    guard let refused, refused.region == region else { return allowed }
    return allowed.merged(over: refused.policies)
  }

  /// Replaces the global policies that another region may set, and keeps the others.
  /// - Parameter isDenied: whether they come from a region that a residency rule denies.
  mutating func take(_ told: GlobalTopicPolicies, from sender: String?, isDenied: Bool) -> GlobalPolicyChanges {
    let (before, own): (TopicPolicies, TopicPolicies) = global.splitByArrival
    var allowed: TopicPolicies = told.policies.splitByArrival.allowed
    var foreign: TopicPolicies = told.policies.splitByArrival.refused
    var changes: GlobalPolicyChanges = GlobalPolicyChanges()
    changes.isNews = true
    func note(_ field: some PolicyDeclaration) {
      guard let key = field.facts.topic?.key else { return }
      if isDenied, field.facts.canLoseData, allowed[field] != before[field] {
        allowed[field] = before[field]
        changes.protected.append(key)
      }
      if allowed[field] != before[field] {
        // The value was just decoded from JSON.
        let json: [UInt8]? = allowed[field].flatMap { try? PolicyJSON.encode($0) }
        changes.applied.append((key, json.map { String(decoding: $0, as: UTF8.self) }))
      }
      // This region's own value may come back.
      if foreign[field] == own[field] { foreign[field] = nil }
      if foreign[field] != nil { changes.refused.append(key) }
    }
    for field in PolicyTable.all { note(field) }
    global = allowed.merged(over: own)
    globalStamp = told.stamp
    keepsOwnGlobal = own.isEmpty ? nil : true
    if let sender, !foreign.isEmpty {
      refused = RefusedPolicies(region: sender, policies: foreign)
    } else if refused?.region == sender {
      refused = nil
    }
    return changes
  }

  /// The stored record of `region`, without what releases up to 0.2 took from links unchecked.
  func vetted(in region: String) -> TopicPolicyRecord {
    guard let stamp = globalStamp else { return self }
    var record: TopicPolicyRecord = self
    // No region accepts such a stamp, so every change must be able to replace it.
    if stamp.timeMs > PolicySyncClock.latestMs * 2 { record.globalStamp?.timeMs = 0 }
    guard stamp.region != region, keepsOwnGlobal != true else { return record }
    let (allowed, foreign): (TopicPolicies, TopicPolicies) = global.splitByArrival
    guard !foreign.isEmpty else { return record }
    record.global = allowed
    if local.offloadPolicies == nil { record.formerOffload = foreign.offloadPolicies }
    record.refused = RefusedPolicies(region: stamp.region, policies: foreign)
    return record
  }
}
