import Bytes
import Inputs

/// One region's copy of a namespace's or a topic's policies, as a map in which the later change of each key wins.
///
/// A value without I/O. Merging is commutative and idempotent, so regions converge however their entries are delayed,
/// repeated or passed on (ARCHITECTURE.md, R13).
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
    for new in entries { latest[new.key] = new.merged(with: latest[new.key]) }
    for name in latest.keys.map(Name.init).sorted().map(\.text) {
      let own: PolicyEntry? = entry(name, values)
      guard let key = sharedKey(name), let new = latest[name]?.merged(with: own), new != own else { continue }
      news.append((key, new))
    }
    var outcome = Outcome(skipped: latest.keys.filter { sharedKey($0) == nil }.sorted())
    // Checking a large record for each entry is slow, so that is done only to find the invalid ones.
    if (try? apply(news)) != nil {
      outcome.applied = news.map(\.entry)
      return outcome
    }
    for one in news {
      do {
        try apply([one])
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
    return stamp.map {
      PolicyEntry(key: name, value: values[name], stamp: $0, removedActions: state.removedActions?[name] ?? [:])
    }
  }

  private mutating func stamp(_ name: String, from old: String?, to new: String?, nowMs: Int64) {
    let before: PolicyEntry = PolicyEntry(
      key: name, value: old, stamp: state.stamps[name] ?? PolicyStamp(timeMs: 0, region: cluster),
      removedActions: state.removedActions?[name] ?? [:])
    keepTimes(of: before.changed(to: new, in: cluster, nowMs: nowMs))
  }

  private mutating func keepTimes(of entry: PolicyEntry) {
    state.stamps[entry.key] = entry.stamp
    var all: NameMap<[String: Int64]> = state.removedActions ?? [:]
    all[entry.key] = entry.removedActions.isEmpty ? nil : entry.removedActions
    state.removedActions = all.isEmpty ? nil : all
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
  private mutating func apply(_ news: [(key: PolicySyncKey, entry: PolicyEntry)]) throws(PolicyError) {
    var next = self
    for (key, entry) in news {
      guard (0...PolicySyncClock.latestMs * 2).contains(entry.stamp.timeMs),
        NamespaceName.isValidPart(entry.stamp.region)
      else { throw PolicyError(.badRequest, "Policy sync entry \(entry.key.shown) has an invalid timestamp") }
      try next.setShared(key, to: entry.value)
      next.keepTimes(of: entry)
    }
    try next.policies.check(insteadOf: policies)
    self = next
  }
}
