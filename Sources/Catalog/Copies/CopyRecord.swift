import EventLoops

/// Whether this region may lack acknowledged messages of a namespace that another region still needs (R23). A value
/// without I/O. The names are stored, and on the wire.
package struct CopyRecord: Codable, Hashable, Sendable {
  /// A refill that has ended without a comparison.
  private struct Cancellation: Codable, Hashable, Sendable {
    /// Nil for the whole namespace.
    var topic: TopicName?
    /// The sources that have not audited the copy since.
    var peers: [String]
  }

  /// A refill of one topic that has ended with a comparison.
  private struct TopicRefill: Codable, Hashable, Sendable {
    let topic: TopicName
    let atMs: Int64
  }

  private static let mostLostRuns: Int = 4
  /// Forgetting one can only make the audit report more.
  private static let mostTopicRefills: Int = 100

  /// Changes with everything else. A comparison counts only if it began at the current revision.
  package internal(set) var revision: Int64 = 0
  /// The regions that have not yet found the copy complete, after a restore or a refill.
  package private(set) var awaits: [String] = []
  /// The failover epoch in which the region noticed that it had gone back in time; nil once that is repaired.
  package private(set) var restoredInEpoch: Int?
  /// By the region that has the messages.
  package private(set) var shortfalls: [String: Shortfalls] = [:]
  /// When a refill of the whole namespace last ended with a comparison.
  private var refilledAtMs: Int64?
  /// Those since then, oldest first.
  private var topicRefills: [TopicRefill]?
  /// When the region last noticed a restore. It stays after the repair.
  package var restoredAtMs: Int64?
  /// Each peer reveals the same restore.
  private var lostRuns: [Int64] = []
  private var cancelled: Cancellation?

  package init() {}

  package var isRestored: Bool { restoredInEpoch != nil }
  /// Also true if only its bookies have lost messages that it published.
  var hasGoneBack: Bool { isRestored || shortfalls.values.contains { $0.open.contains { $0.kind == .rolledBack } } }
  package var isInDoubt: Bool { !awaits.isEmpty || shortfalls.values.contains(where: \.hasLoss) }

  /// Whether the region should compare at full speed.
  package func isUrgent(for peer: String) -> Bool { awaits.contains(peer) && shortfalls[peer]?.hasLoss != true }

  package mutating func noteRestore(losing run: Int64, in epoch: Int, peers: Set<String>) {
    guard !lostRuns.contains(run), !peers.isEmpty else { return }
    (lostRuns, restoredInEpoch) = (lostRuns.suffix(Self.mostLostRuns - 1) + [run], epoch)
    awaitComparison(with: peers)
  }

  package mutating func awaitComparison(with peers: Set<String>) { awaits = peers.union(awaits).sorted() }

  /// - Parameter topic: nil for the whole namespace.
  package mutating func noteCancelledRefill(of topic: TopicName?, from sources: Set<String>) {
    guard !sources.isEmpty else { return }
    cancelled = Cancellation(
      topic: cancelled == nil || cancelled?.topic == topic ? topic : nil,
      peers: sources.union(cancelled?.peers ?? []).sorted())
    awaitComparison(with: sources)
  }

  /// Whether the copy of a topic may end in the middle of its history.
  package func hasCancelledRefill(of name: TopicName) -> Bool {
    cancelled.map { $0.topic == nil || $0.topic == name || $0.topic == name.partitionedTopic } ?? false
  }

  /// When a refill last compared this copy of a topic. It has not read one that was deleted and created again since.
  /// - Parameter createdAtMs: the copy's; nil if it does not exist.
  package func lastRefillMs(of name: TopicName, createdAtMs: Int64?) -> Int64? {
    let own: TopicRefill? = topicRefills?.last(where: { $0.topic == name || $0.topic == name.partitionedTopic })
    guard let atMs: Int64 = own?.atMs ?? refilledAtMs, (createdAtMs ?? Int64.min) <= atMs else { return nil }
    return atMs
  }

  package mutating func add(_ shortfall: Shortfall, heldBy peer: String) {
    shortfalls[peer, default: Shortfalls()].track(shortfall)
  }

  /// - Parameter repaired: the listed topics that a partial comparison has found complete.
  package mutating func conclude(_ found: Shortfalls, isWhole: Bool, repaired: Set<TopicName> = [], by peer: String) {
    shortfalls[peer]?.remove(where: repaired.contains)
    replace(with: (shortfalls[peer] ?? Shortfalls()).updated(with: found, isWhole: isWhole), isWhole: isWhole, by: peer)
  }

  private mutating func replace(with next: Shortfalls, isWhole: Bool, by peer: String) {
    shortfalls[peer] = next.isEmpty ? nil : next
    if isWhole, !next.hasLoss { awaits.removeAll { $0 == peer } }
    if !isInDoubt { restoredInEpoch = nil }
    if isWhole { cancelled?.peers.removeAll { $0 == peer } }
    if cancelled?.peers.isEmpty == true { cancelled = nil }
  }

  /// A refill has read the copies of `peers`.
  /// - Parameter topic: nil for the whole namespace.
  /// - Parameter different: the topics that still lack messages, by a region that has them.
  /// - Parameter otherValues: those of them that only have other values for compacted keys.
  package mutating func concludeRefill(
    of topic: TopicName?, from peers: [String], different: [String: [TopicName]], otherValues: Set<TopicName> = [],
    nowMs: Int64
  ) {
    let before: CopyRecord = self
    if let topic {
      var refills: [TopicRefill] = (topicRefills ?? []).filter { $0.topic != topic }
      refills.append(TopicRefill(topic: topic, atMs: nowMs))
      topicRefills = Array(refills.suffix(Self.mostTopicRefills))
    } else {
      refilledAtMs = nowMs
      topicRefills = nil
    }
    for peer in peers {
      var rest: Shortfalls = shortfalls[peer] ?? Shortfalls()
      // Only replacing a topic restores the positions of its subscriptions.
      if topic == nil { rest = Shortfalls(rest.listed.filter { !$0.kind.isLoss }) }
      rest.remove { $0 == topic || $0.partitionedTopic == topic }
      for name in different[peer] ?? [] {
        var found = Shortfall(.different, in: name, last: .init(ledgerID: -1, entryID: -1, storedAtMs: nowMs))
        if otherValues.contains(name) { found.hasOtherValues = true }
        rest.track(found)
      }
      replace(with: rest, isWhole: true, by: peer)
    }
    // One topic says nothing about the rest of a restored copy.
    if topic != nil, before.isRestored { (awaits, restoredInEpoch) = (before.awaits, before.restoredInEpoch) }
    cancelled = topic == nil || topic == before.cancelled?.topic ? nil : before.cancelled
    awaitComparison(with: Set(cancelled?.peers ?? []))
  }

  /// The region no longer sends the namespace here, or cannot compare.
  package mutating func forget(_ peer: String) { replace(with: Shortfalls(), isWhole: true, by: peer) }

  package mutating func acceptLoss() {
    (awaits, restoredInEpoch, cancelled) = ([], nil, nil)
    for peer in shortfalls.keys { shortfalls[peer]?.accept() }
  }
}

extension PolicyStore {
  /// Writes only if `change` has changed the stored record, which it returns.
  @discardableResult
  package func updateCopy(of namespace: NamespaceName, _ change: (inout CopyRecord) -> Void) async throws -> CopyRecord
  {
    func changed(_ policies: NamespacePolicies) -> CopyRecord? {
      var record: CopyRecord = policies.copyRecord ?? CopyRecord()
      change(&record)
      guard record != policies.copyRecord ?? CopyRecord() else { return nil }
      // Not a count, which a restore would repeat.
      record.revision = Chance.number(in: 1...Int64(1) << 52)
      return record
    }
    let present: NamespacePolicies = try await policies(for: namespace)
    guard changed(present) != nil else { return present.copyRecord ?? CopyRecord() }
    return try await updateNamespace(namespace) { $0.copyRecord = changed($0) ?? $0.copyRecord }.copyRecord
      ?? CopyRecord()
  }
}
