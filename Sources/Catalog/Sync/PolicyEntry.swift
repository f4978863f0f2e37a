import Bytes

/// The value of one key, with the change that gave it that value.
///
/// A change that only takes actions from a grant keeps the stamp, so that it loses to a revocation, and notes when each action
/// was removed, so that no earlier change restores it. Releases that ignore those times still take the narrower value: the
/// JSON of a sorted list is greater without some of its elements, and so wins the tie.
package struct PolicyEntry: Sendable, Equatable {
  package var key: String
  /// JSON; nil if the key was removed.
  package var value: String?
  package var stamp: PolicyStamp
  /// Of a grant: when each action was last removed, if that was after the stamp.
  package var removedActions: [String: Int64]

  package init(key: String, value: String?, stamp: PolicyStamp, removedActions: [String: Int64] = [:]) {
    (self.key, self.value, self.stamp, self.removedActions) = (key, value, stamp, removedActions)
  }

  package static func == (a: PolicyEntry, b: PolicyEntry) -> Bool {
    Name(a.key) == Name(b.key) && a.value.map(Name.init) == b.value.map(Name.init) && a.stamp == b.stamp
      && a.removedActions == b.removedActions
  }

  /// The order is total, so regions converge even if two values have one stamp. A removal wins such a tie.
  func supersedes(_ other: PolicyEntry) -> Bool {
    guard stamp == other.stamp else { return stamp > other.stamp }
    guard let theirs = other.value else { return false }
    return value.map { Name($0) > Name(theirs) } ?? true
  }

  /// Whether another region may send its times.
  func hasValidTimes(nowMs: Int64) -> Bool {
    stamp.isValid(nowMs: nowMs)
      && removedActions.values.allSatisfy { PolicyStamp(timeMs: $0, region: "").isValid(nowMs: nowMs) }
  }

  /// The entry after a change in `region`. A change is later than those that it replaces, whatever the clock says.
  func changed(to json: String?, in region: String, nowMs: Int64) -> PolicyEntry {
    var next: PolicyEntry = self
    next.value = json
    guard let had = actions, let has = next.actions, !has.isEmpty, has.allSatisfy({ had.contains($0) }) else {
      let timeMs: Int64 = max(nowMs, stamp.timeMs + 1, removedActions.values.max() ?? 0)
      return PolicyEntry(key: key, value: json, stamp: PolicyStamp(timeMs: timeMs, region: region))
    }
    // Only a list that repeats an action can lose the tie.
    if supersedes(next) { next.stamp = PolicyStamp(timeMs: stamp.timeMs + 1, region: region) }
    for action in had where !has.contains(action) { next.removedActions[action] = max(nowMs, next.stamp.timeMs + 1) }
    return next
  }

  /// The later of two entries of a key, without the actions that either has lost since its stamp.
  func merged(with other: PolicyEntry?) -> PolicyEntry {
    guard let other, other != self else { return withoutRemovedActions(keeping: nil) }
    var later: PolicyEntry = supersedes(other) ? self : other
    let earlier: PolicyEntry = supersedes(other) ? other : self
    later.removedActions.merge(earlier.removedActions) { max($0, $1) }
    // An earlier release passes a narrowed grant on without the times.
    return later.withoutRemovedActions(keeping: stamp == other.stamp ? earlier.actions : nil)
  }

  private func withoutRemovedActions(keeping allowed: [String]?) -> PolicyEntry {
    guard !removedActions.isEmpty || allowed != nil else { return self }
    let times: [String: Int64] = removedActions.filter { $0.value > stamp.timeMs }
    var next: PolicyEntry = PolicyEntry(key: key, value: value, stamp: stamp, removedActions: times)
    guard let all = actions else { return next }
    let kept: [String] = all.filter { times[$0] == nil && allowed?.contains($0) != false }
    if kept.count < all.count { next.value = kept.isEmpty ? nil : SharedJSON.text(kept) }
    return next
  }

  /// Nil unless the value is a grant on a namespace or a topic.
  private var actions: [String]? {
    guard let value, PolicySyncKey(key)?.isGrant == true else { return nil }
    return try? PolicyJSON.decode([String].self, from: Array(value.utf8), what: key)
  }
}
