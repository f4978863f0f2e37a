import Bytes
import Protobuf

/// The replicated subscriptions of one topic that were deleted. A tombstone carries the deletion to other regions, and keeps
/// their earlier reports from reviving the subscription.
package struct SubscriptionTombstones: Sendable {
  /// How long a tombstone outlives the deletion at least, for reports that are in flight.
  package static let lifetimeMs: Int64 = 3_600_000
  /// Beyond this size the oldest are dropped. Such a subscription comes back from a region that missed its deletion.
  static let maximumBytes: Int = 64 << 10

  private var tombstones: NameMap<(epoch: Int64, failoverEpoch: Int?, confirmedBy: Set<String>)> = [:]
  /// The epochs of deletions that happened without regions. They are never sent, and refuse no report.
  private var local: NameMap<Int64> = [:]

  package init() {}

  package init(decoding bytes: [UInt8]) throws {
    let coded = try CodedDeletions(serializedBytes: bytes)
    for deletion in coded.local { local[deletion.subscription] = min(deletion.deletedEpoch, 1 << 61) }
    for deletion in coded.deletions {
      let failoverEpoch: Int? = SubscriptionGeneration.decoded(failoverEpoch: deletion.nextFailoverEpoch)
      tombstones[deletion.subscription] = (min(deletion.deletedEpoch, 1 << 61), failoverEpoch, [])
    }
  }

  package var encoded: [UInt8] {
    var coded = CodedDeletions()
    coded.deletions = oldestFirst.map {
      SubscriptionReport($0.name, .deleted(epoch: $0.epoch, failoverEpoch: failoverEpoch(of: $0.name))).coded
    }
    coded.local = localOldestFirst.map {
      SubscriptionReport($0.name, .deleted(epoch: $0.epoch, failoverEpoch: nil)).coded
    }
    return coded.encoded
  }

  package var isEmpty: Bool { tombstones.isEmpty && local.isEmpty }

  package func localDeletion(of name: String) -> Int64? { local[name] }

  /// - Parameter epoch: nil if the subscription exists again.
  package mutating func setLocalDeletion(of name: String, epoch: Int64?) {
    local[name] = epoch
    var size = 0
    for (name, _) in localOldestFirst.reversed() {
      size += name.utf8.count + 16
      if size > Self.maximumBytes { local[name] = nil }
    }
  }

  /// The epoch of the subscription's deletion.
  package subscript(name: String) -> Int64? { tombstones[name]?.epoch }

  /// The namespace's failover epoch in which the subscription was deleted; nil if that is unknown.
  package func failoverEpoch(of name: String) -> Int? { tombstones[name]?.failoverEpoch }

  package mutating func add(_ name: String, epoch: Int64, failoverEpoch: Int? = nil) {
    guard epoch > self[name] ?? 0 else { return }
    tombstones[name] = (epoch, failoverEpoch, [])
    var size = 0
    for (name, _) in oldestFirst.reversed() {
      size += name.utf8.count + 16
      if size > Self.maximumBytes { tombstones[name] = nil }
    }
  }

  package mutating func confirm(_ name: String, epoch: Int64, by region: String) {
    if self[name] == epoch { tombstones[name]?.confirmedBy.insert(region) }
  }

  package func unconfirmed(by region: String) -> [(name: String, epoch: Int64)] {
    oldestFirst.filter { tombstones[$0.name]?.confirmedBy.contains(region) == false }
  }

  /// Drops the old tombstones that all of `regions` have confirmed.
  package mutating func prune(regions: Set<String>, nowMs: Int64) {
    for (name, tombstone) in tombstones
    where tombstone.epoch < nowMs - Self.lifetimeMs && tombstone.confirmedBy.isSuperset(of: regions) {
      tombstones[name] = nil
    }
  }

  private var localOldestFirst: [(name: String, epoch: Int64)] {
    let all: [(name: String, epoch: Int64)] = local.map { (name: $0.key, epoch: $0.value) }
    return all.sorted { ($0.epoch, $0.name) < ($1.epoch, $1.name) }
  }

  private var oldestFirst: [(name: String, epoch: Int64)] {
    tombstones.map { (name: $0.key, epoch: $0.value.epoch) }.sorted { ($0.epoch, $0.name) < ($1.epoch, $1.name) }
  }
}
