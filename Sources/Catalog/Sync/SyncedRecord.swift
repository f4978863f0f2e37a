import Bytes
import Inputs

/// One region's copy of a namespace's or a topic's policies, as a map in which the later change of each key wins.
///
/// A value without I/O. Merging is commutative and idempotent, so regions converge however their entries are delayed,
/// repeated or passed on (ARCHITECTURE.md, R13).
///
/// A change that only takes actions from a grant is stamped just after the grant, so that it loses to a revocation. If it
/// loses to an older value that has those actions, the region removes them from that value, as a new change.
package struct SyncedRecord<Policies: SharedPolicies>: Sendable, Equatable {
  /// What a merge did.
  package struct Outcome: Sendable {
    package var applied: [PolicyEntry] = []
    package var rejected: [(key: String, reason: String)] = []
    /// The keys that this region does not share. The sender is not told, because it would repeat them for ever.
    package var skipped: [String] = []
  }

  /// The policies that apply in this region, with its overrides.
  package private(set) var policies: Policies
  package private(set) var state: PolicySyncState
  private let cluster: String

  package init(_ policies: Policies, state: PolicySyncState?, in cluster: String) {
    (self.policies, self.state, self.cluster) = (policies, state ?? PolicySyncState(), cluster)
  }

  /// The values that all regions should have: an override does not show.
  package var sharedValues: NameMap<String> {
    var values = policies.sharedValues(in: cluster)
    for (key, override) in state.overrides { values[key] = override.shared }
    return values
  }

  /// Everything that the other regions need to know, ordered by key.
  package var entries: [PolicyEntry] {
    let values = sharedValues
    return Set((values.keys + state.stamps.keys).map(Name.init)).sorted().compactMap { key in
      sharedKey(key.text).flatMap { _ in entry(key.text, values) }
    }
  }

  /// Takes a change that was made in this region, and stamps the keys that it changed.
  package mutating func change(to changed: Policies, _ edit: PolicyEdit = PolicyEdit(), nowMs: Int64) {
    beginOverride(for: edit)
    let (before, after) = (policies.sharedValues(in: cluster), changed.sharedValues(in: cluster))
    // When a region leaves the namespace, the grant to its link must not turn into a shared one.
    for name in after.keys where before[name] == nil && state.overrides[name] == nil && sharedKey(name) == nil {
      state.overrides[name] = .init(shared: nil)
    }
    policies = changed
    for name in state.overrides.keys where sharedKey(name) == nil { state.overrides[name] = nil }
    let differing = (before.keys + after.keys).filter { before[$0].map(Name.init) != after[$0].map(Name.init) }
    for key in Set((differing + [edit.key?.description].compactMap { $0 }).map(Name.init))
    where state.overrides[key.text] == nil && sharedKey(key.text) != nil {
      stamp(key.text, from: before[key.text], to: after[key.text], nowMs: nowMs)
    }
  }

  /// Overrides the key of a local edit. A regional policy is local anyway.
  mutating func beginOverride(for edit: PolicyEdit) {
    guard edit.isLocal, let name = edit.key?.description, sharedKey(name) != nil, state.overrides[name] == nil else {
      return
    }
    state.overrides[name] = .init(shared: sharedValues[name])
  }

  /// Makes the shared values equal to `values`, as a change that was made in this region. Overrides stay.
  package mutating func adopt(_ values: NameMap<String>, nowMs: Int64) throws(PolicyError) {
    let (before, present) = (policies, sharedValues)
    for name in Set((present.keys + values.keys).map(Name.init)).sorted().map(\.text)
    where present[name].map(Name.init) != values[name].map(Name.init) {
      guard let key = sharedKey(name) else { continue }
      try setShared(key, to: values[name])
      stamp(name, from: present[name], to: values[name], nowMs: nowMs)
    }
    try policies.check(insteadOf: before)
  }

  /// Takes the entries that are newer than this region's. Keys that this release does not share are skipped.
  package mutating func merge(_ entries: [PolicyEntry]) -> Outcome {
    let values = sharedValues
    var news: [(key: PolicySyncKey, entry: PolicyEntry)] = []
    var latest = NameMap<PolicyEntry>()
    for new in entries where latest[new.key].map(new.supersedes) ?? true { latest[new.key] = new }
    for name in latest.keys.map(Name.init).sorted().map(\.text) {
      guard let new = latest[name], let key = sharedKey(name), entry(name, values).map(new.supersedes) ?? true else {
        continue
      }
      news.append((key, withoutRemovedActions(new)))
    }
    var outcome = Outcome(skipped: latest.keys.filter { sharedKey($0) == nil }.sorted())
    // Checking a large record for each entry is slow, so that is done only to find the invalid ones.
    if (try? apply(news, over: values)) != nil {
      outcome.applied = news.map(\.entry)
      return outcome
    }
    for one in news {
      do {
        try apply([one], over: values)
        outcome.applied.append(one.entry)
      } catch {
        outcome.rejected.append((one.entry.key, error.reason))
      }
    }
    return outcome
  }

  /// From now on the key's value in this region is independent of the other regions.
  package mutating func override(_ name: String) throws(PolicyError) {
    guard let key = sharedKey(name) else { throw Self.unknown(name) }
    // The longest key of a grant has an escaped topic name and a role. A property that exists can have a longer one.
    let limit: Int = 8 * TextLimits.name
    guard name.utf8.count <= limit || sharedValues[name] != nil else {
      throw PolicyError(.badRequest, "A key must be at most \(limit) bytes long, but is \(name.utf8.count) bytes")
    }
    beginOverride(for: PolicyEdit(key, isLocal: true))
  }

  /// Ends an override: the key gets the value of the other regions.
  package mutating func endOverride(_ name: String) throws(PolicyError) {
    guard let override = state.overrides.removeValue(forKey: name) else {
      throw PolicyError(.notFound, "Key \(name.shown) is not overridden in region \(cluster)")
    }
    if let key = sharedKey(name) { try policies.setShared(key, to: override.shared, in: cluster) }
  }

  private static func unknown(_ name: String) -> PolicyError {
    PolicyError(
      .badRequest,
      "Invalid key \(name.shown): expected a synced policy such as retention or messageTTL, or grant/ROLE, property/NAME"
    )
  }

  private func sharedKey(_ name: String) -> PolicySyncKey? {
    PolicySyncKey(name).flatMap { policies.shares($0, in: cluster) && Name($0.description) == Name(name) ? $0 : nil }
  }

  /// A value from before sync was enabled has no stamp, and is older than any change.
  private func entry(_ name: String, _ values: NameMap<String>) -> PolicyEntry? {
    let stamp = state.stamps[name] ?? values[name].map { _ in PolicyStamp(timeMs: 0, region: cluster) }
    return stamp.map { PolicyEntry(key: name, value: values[name], stamp: $0) }
  }

  /// A change is later than the one that it replaces, whatever the clock says.
  private mutating func stamp(_ name: String, from old: String?, to new: String?, nowMs: Int64) {
    let nextMs: Int64 = (state.stamps[name]?.timeMs ?? 0) + 1
    let removed: Set<String>? = Self.narrowing(name, from: old, to: new)
    state.stamps[name] = PolicyStamp(timeMs: removed == nil ? max(nowMs, nextMs) : nextMs, region: cluster)
    noteRemoval(of: removed ?? [], from: name, atMs: max(nowMs, nextMs + 1))
  }

  /// Nil unless it is the value of a grant on a namespace or a topic.
  private static func actions(_ name: String, _ json: String?) -> Set<String>? {
    guard let json, PolicySyncKey(name)?.isGrant == true else { return nil }
    return (try? PolicyJSON.decode([String].self, from: Array(json.utf8), what: name)).map { Set($0) }
  }

  /// The actions that a grant loses; nil if it gains any, or keeps none.
  private static func narrowing(_ name: String, from old: String?, to new: String?) -> Set<String>? {
    guard let had = actions(name, old), let has = actions(name, new), !has.isEmpty, has.isSubset(of: had) else {
      return nil
    }
    return had.subtracting(has)
  }

  /// Also forgets the removals that the key's stamp has passed.
  private mutating func noteRemoval(of actions: Set<String>, from name: String, atMs: Int64) {
    var all: NameMap<[String: Int64]> = state.removedActions ?? [:]
    var times: [String: Int64] = all[name] ?? [:]
    for action in actions { times[action] = max(times[action] ?? 0, atMs) }
    let stampMs: Int64 = state.stamps[name]?.timeMs ?? 0
    times = times.filter { $0.value > stampMs }
    all[name] = times.isEmpty ? nil : times
    state.removedActions = all.isEmpty ? nil : all
  }

  /// The entry, or a change of this region that follows it and lacks the actions that were removed after it.
  private func withoutRemovedActions(_ entry: PolicyEntry) -> PolicyEntry {
    guard let times = state.removedActions?[entry.key], let actions = Self.actions(entry.key, entry.value) else {
      return entry
    }
    let kept: [String] = actions.filter { (times[$0] ?? Int64.min) <= entry.stamp.timeMs }.sorted()
    guard kept.count < actions.count else { return entry }
    return PolicyEntry(
      key: entry.key, value: kept.isEmpty ? nil : SharedJSON.text(kept),
      stamp: PolicyStamp(timeMs: entry.stamp.timeMs + 1, region: cluster))
  }

  private mutating func setShared(_ key: PolicySyncKey, to json: String?) throws(PolicyError) {
    guard state.overrides[key.description] != nil else { return try policies.setShared(key, to: json, in: cluster) }
    // The value must be valid when the override ends.
    var trial = policies
    try trial.setShared(key, to: json, in: cluster)
    try trial.check(insteadOf: policies)
    state.overrides[key.description] = .init(shared: json)
  }

  /// Applies all of them or none.
  private mutating func apply(_ news: [(key: PolicySyncKey, entry: PolicyEntry)], over values: NameMap<String>)
    throws(PolicyError)
  {
    var next = self
    for (key, entry) in news {
      guard (0...PolicySyncClock.latestMs * 2).contains(entry.stamp.timeMs),
        NamespaceName.isValidPart(entry.stamp.region)
      else { throw PolicyError(.badRequest, "Policy sync entry \(entry.key.shown) has an invalid timestamp") }
      try next.setShared(key, to: entry.value)
      next.state.stamps[entry.key] = entry.stamp
      // Two regions that narrow the same grant use the same time, and neither entry may undo the other here.
      let removed: Set<String>? = Self.narrowing(entry.key, from: values[entry.key], to: entry.value)
      next.noteRemoval(of: removed ?? [], from: entry.key, atMs: entry.stamp.timeMs + 1)
    }
    try next.policies.check(insteadOf: policies)
    self = next
  }
}
