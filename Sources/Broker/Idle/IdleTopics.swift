import Bytes
import Catalog
import EventLoops
import Ownership
import Statistics
import Topics

/// The index of the stored topics that this broker owns and has not loaded. Thread-safe.
///
/// A namespace is listed whenever the broker gains a part of it. From then on, a topic enters the index when it is closed and leaves
/// it when it is loaded or deleted.
final class IdleTopics: Sendable {
  /// What a listing is valid for.
  struct Listing: Equatable, Sendable {
    let holding: BundleOwnership.Holding?
    let restorations: Int

    /// Whether the broker has gained no topics between this listing and a later one.
    func covers(_ later: Listing) -> Bool {
      holding?.lastGain == later.holding?.lastGain && restorations == later.restorations
    }
  }

  /// Everything that the index stores about one topic.
  struct Record: Sendable {
    var profile: IdleProfile
    var summary: IdleSummary?
    /// Nil for never.
    var dueMs: Int64? = 0
    /// The regions that have a replication cursor but are not in the policy.
    var unservedCursors: [String] = []
    /// Nil until the metadata has been read; the index then keeps the gaps that it knows.
    var inboundGaps: [InboundGaps]?
    /// Nil while the lag is unknown; the index then keeps the backlogs that it knows.
    var backlogs: [ParkedTopics.Route: ParkedBacklog]?
  }

  private struct State {
    var namespaces: [NamespaceName: IdleNamespace] = [:]
    var listings: [NamespaceName: Listing] = [:]
    var rules: [NamespaceName: IdleRules] = [:]
    var unservedCursors: [TopicName: [String]] = [:]
    var inboundGaps: [TopicName: [InboundGaps]] = [:]
    var parked: ParkedTopics = ParkedTopics()
    /// The reads of metadata in progress. Any other change of the topic's record discards the result of its read.
    var looks: [TopicName: UInt64] = [:]
    var nextLook: UInt64 = 0
    /// For each namespace whose pages are being read, the topics that have left the index since that began.
    var removed: [NamespaceName: Set<TopicName>] = [:]
    var hasSearched: Bool = false
    /// The sum of all steps by which the wall clock was set back. Due times are stored with it added, so that a step back
    /// postpones no job.
    var setBackMs: Int64 = 0
    var lastMs: Int64 = 0

    mutating func steadyMs(at nowMs: Int64) -> Int64 {
      // Smaller differences come from callers that read the clock at slightly different times.
      if lastMs - nowMs > 1000 { setBackMs += lastMs - nowMs }
      lastMs = nowMs
      return nowMs + setBackMs
    }

    mutating func set(_ name: TopicName, _ record: Record?) {
      looks[name] = nil
      unservedCursors[name] = record.flatMap { $0.unservedCursors.isEmpty ? nil : $0.unservedCursors }
      if let gaps = record?.inboundGaps { inboundGaps[name] = gaps.isEmpty ? nil : gaps }
      if let backlogs = record?.backlogs { parked.set(name, backlogs, now: .now(), wallMs: WallClock.nowMs()) }
      guard let record else {
        parked.forget(name)
        inboundGaps[name] = nil
        removed[name.namespace]?.insert(name)
        namespaces[name.namespace]?.remove(Name(name.localName))
        return
      }
      let dueMs: Int64? = record.dueMs.map { $0 == 0 ? 0 : $0 + setBackMs }
      namespaces[name.namespace, default: IdleNamespace()].put(
        Name(name.localName), record.profile, record.summary, dueMs: dueMs)
    }
  }

  /// Signalled when a topic becomes due before its time.
  let changes: ChangeSignal
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(on loop: any EventLoop) { changes = ChangeSignal(on: loop) }

  // MARK: Topics

  subscript(name: TopicName) -> (profile: IdleProfile, summary: IdleSummary?)? {
    state.withLockedValue { $0.namespaces[name.namespace]?[Name(name.localName)] }
  }

  /// Begins a read of a topic's metadata, which ``set(_:_:look:)`` ends.
  func beginLook(at name: TopicName) -> UInt64 {
    state.withLockedValue { state in
      state.nextLook += 1
      state.looks[name] = state.nextLook
      return state.nextLook
    }
  }

  /// Replaces a topic's record, or removes it. With `look`, nothing happens if the record has changed since that began.
  @discardableResult
  func set(_ name: TopicName, _ record: Record?, look: UInt64? = nil) -> Bool {
    let isSet: Bool = state.withLockedValue { state in
      guard look == nil || state.looks[name] == look else { return false }
      state.set(name, record)
      return true
    }
    if record?.dueMs == 0 { changes.signal() }
    return isSet
  }

  func forget(_ name: TopicName) { set(name, nil) }

  /// Adds a topic whose metadata has yet to be read, unless it is in the index.
  func discover(_ name: TopicName, isReplicated: Bool) {
    state.withLockedValue { state in
      guard state.namespaces[name.namespace]?[Name(name.localName)] == nil else { return }
      state.set(name, Record(profile: IdleProfile(hasUnknownLag: isReplicated)))
    }
  }

  /// Has a topic examined again, if it is in the index.
  func recheck(_ name: TopicName, regions: Set<String>) {
    state.withLockedValue { state in
      guard let known = state.namespaces[name.namespace]?[Name(name.localName)] else { return }
      state.set(name, Record(profile: known.profile.rechecked(regions: regions), summary: known.summary))
    }
    changes.signal()
  }

  func update(_ name: TopicName, _ change: (inout IdleSummary) -> Void) {
    state.withLockedValue { $0.namespaces[name.namespace]?.update(Name(name.localName), change) }
  }

  // MARK: Namespaces

  /// The names in one namespace, in no order.
  func names(in namespace: NamespaceName) -> some Sequence<TopicName> {
    let names: [Name] = state.withLockedValue { $0.namespaces[namespace]?.names ?? [] }
    return names.lazy.compactMap { Self.topic($0, in: namespace) }
  }

  /// Up to `limit` of the topics whose profiles meet a condition, and the number of all such topics.
  func names(in namespace: NamespaceName, limit: Int, where isWanted: (IdleProfile) -> Bool)
    -> (names: [TopicName], total: Int)
  {
    let found: (names: [Name], total: Int) =
      state.withLockedValue { $0.namespaces[namespace]?.names(limit: limit, where: isWanted) } ?? ([], 0)
    return (found.names.compactMap { Self.topic($0, in: namespace) }, found.total)
  }

  /// Calls `visit` for each topic of one shard, while the index is locked. The times are nil if they are unknown.
  func scan(_ namespace: NamespaceName, shard: UInt, _ visit: (Name, IdleSummary.Times?) -> Void) {
    state.withLockedValue { $0.namespaces[namespace]?.scan(shard: UInt8(shard), visit) }
  }

  var totals: [NamespaceName: IdleNamespace.Totals] { state.withLockedValue { $0.namespaces.mapValues(\.totals) } }

  var profiles: [NamespaceName: [(profile: IdleProfile, topics: Int)]] {
    state.withLockedValue { $0.namespaces.mapValues(\.profiles) }
  }

  func profiles(in namespace: NamespaceName) -> [(profile: IdleProfile, topics: Int)] {
    state.withLockedValue { $0.namespaces[namespace]?.profiles ?? [] }
  }

  var unservedCursors: [TopicName: [String]] { state.withLockedValue { $0.unservedCursors } }

  var inboundGaps: [InboundGaps] { Array(state.withLockedValue { $0.inboundGaps }.values.joined()) }

  var listings: [NamespaceName: Listing] { state.withLockedValue { $0.listings } }

  /// - Parameter listing: nil has the namespace listed again.
  func setListing(_ listing: Listing?, of namespace: NamespaceName) {
    state.withLockedValue { $0.listings[namespace] = listing }
  }

  /// Whether all replicated namespaces have been listed since the start.
  var hasSearched: Bool { state.withLockedValue { $0.hasSearched } }

  func searchEnded() { state.withLockedValue { $0.hasSearched = true } }

  /// Has the topics of a namespace examined again if its rules have changed.
  func apply(_ rules: IdleRules, regions: Set<String>, to namespace: NamespaceName) {
    let isChanged: Bool = state.withLockedValue { state in
      let earlier: IdleRules? = state.rules.updateValue(rules, forKey: namespace)
      guard earlier != rules else { return false }
      let isNewEpoch: Bool = earlier.map(rules.onlyBeginsEpoch) ?? false
      state.namespaces[namespace]?.reschedule {
        isNewEpoch && $0.isReadyForFailover && $0.sleepsThroughEpochs ? nil : $0.rechecked(regions: regions)
      }
      state.looks = state.looks.filter { $0.key.namespace != namespace }
      return true
    }
    if isChanged { changes.signal() }
  }

  /// Has the topics loaded whose entries only an earlier incarnation of a region stores.
  func refill(_ incarnations: [String: UInt64]) {
    state.withLockedValue { state in
      for index in state.namespaces.values.indices {
        state.namespaces.values[index].reschedule { profile in
          guard profile.replicas.contains(where: { incarnations[$0.key] ?? $0.value != $0.value }) else { return nil }
          var owed: IdleProfile = profile
          (owed.job, owed.hasUnknownLag, owed.replicas) = (.replicate, true, [:])
          (owed.isReadyForFailover, owed.isReadyExceptParked) = (false, false)
          return owed
        }
      }
    }
  }

  /// Gives the topics of each profile the one that `change` returns, if any, and makes them due.
  func reschedule(_ change: (IdleProfile) -> IdleProfile?) {
    state.withLockedValue { state in
      for index in state.namespaces.values.indices { state.namespaces.values[index].reschedule(change) }
    }
    changes.signal()
  }

  /// Drops the namespaces that no longer exist.
  func keep(_ namespaces: Set<NamespaceName>) {
    state.withLockedValue { state in
      state.namespaces = state.namespaces.filter { namespaces.contains($0.key) }
      state.listings = state.listings.filter { namespaces.contains($0.key) }
      state.rules = state.rules.filter { namespaces.contains($0.key) }
      state.parked.keep(namespaces)
      state.unservedCursors = state.unservedCursors.filter { namespaces.contains($0.key.namespace) }
      state.inboundGaps = state.inboundGaps.filter { namespaces.contains($0.key.namespace) }
    }
  }

  // MARK: Pages

  /// Call it before reading the records that ``restore(_:under:)`` relies on.
  func beginRestoring(_ namespace: NamespaceName) { state.withLockedValue { $0.removed[namespace] = [] } }

  func endRestoring(_ namespace: NamespaceName) { state.withLockedValue { $0.removed[namespace] = nil } }

  /// Adds topics that were judged by `rules`, and returns their names. It skips those that are in the index, or have been
  /// loaded or deleted since ``beginRestoring(_:)``.
  func restore(_ found: [(name: TopicName, record: Record)], under rules: IdleRules) -> [TopicName] {
    state.withLockedValue { state in
      guard let namespace = found.first?.name.namespace, state.rules[namespace] == rules,
        let removed = state.removed[namespace]
      else { return [] }
      var added: [TopicName] = []
      for (name, record) in found
      where !removed.contains(name) && state.namespaces[namespace]?[Name(name.localName)] == nil {
        state.set(name, record)
        added.append(name)
      }
      return added
    }
  }

  // MARK: Work

  func dueShards(_ job: IdleProfile.Job, nowMs: Int64) -> [(namespace: NamespaceName, shard: UInt8)] {
    let due: [(namespace: NamespaceName, shard: UInt8)] = state.withLockedValue { state in
      let steadyMs: Int64 = state.steadyMs(at: nowMs)
      return state.namespaces.flatMap { name, topics in topics.dueShards(job, nowMs: steadyMs).map { (name, $0) } }
    }
    return due.sorted { ($0.shard, $0.namespace.description) < ($1.shard, $1.namespace.description) }
  }

  /// The due topics of a shard. They are due again at `retryMs`, unless their records change by then.
  func takeDue(
    _ job: IdleProfile.Job, in namespace: NamespaceName, shard: UInt8, nowMs: Int64, retryMs: Int64,
    down: Set<String> = []
  )
    -> [TopicName]
  {
    let names: [Name] = state.withLockedValue { state in
      let steadyMs: Int64 = state.steadyMs(at: nowMs)
      return state.namespaces[namespace]?.takeDue(
        job, in: shard, nowMs: steadyMs, retryMs: steadyMs + retryMs - nowMs, down: down)
        ?? []
    }
    return names.sorted().compactMap { Self.topic($0, in: namespace) }
  }

  static func topic(_ name: Name, in namespace: NamespaceName) -> TopicName? {
    // The index holds only valid names.
    try? TopicName(domain: .persistent, namespace: namespace, localName: name.text)
  }
}

extension IdleTopics: ParkedTopicSource {
  var parkedTopics: ParkedTopics { state.withLockedValue { $0.parked } }

  func parkedSums(to region: String) -> [ParkedTopics.Sum] { state.withLockedValue { $0.parked.sums(to: region) } }
}

extension IdleProfile {
  /// The profile after a change of policies, which now list `regions`.
  fileprivate func rechecked(regions: Set<String>) -> IdleProfile {
    var profile: IdleProfile = self
    (profile.job, profile.isReadyForFailover) = (.examine, false)
    profile.isReadyExceptParked = false
    if !regions.subtracting(parked.keys).isSubset(of: replicas.keys) {
      (profile.hasUnknownLag, profile.replicas, profile.parked) = (true, [:], [:])
    }
    return profile
  }
}
