import Catalog

/// The gaps of one namespace on one link, in a bounded size that still shows when a gap is added or grows.
package struct GapTally: Codable, Sendable, Equatable {
  private static let maximumFingerprints: Int = 256

  /// Nil for the gaps whose namespace the report does not give.
  package let namespace: String?
  package private(set) var count: Int = 0
  /// The gaps that are not known to come from an operator's command.
  package private(set) var unintended: Int = 0
  /// One for each record of those, in order; nil if there are too many.
  private var fingerprints: [UInt32]? = []
  /// The sum of all fingerprints.
  private var digest: UInt32 = 0
  package var isAccepted: Bool?

  /// - Parameters:
  ///   - unlisted: the number of further gaps, which have no record.
  ///   - intended: how many of those an operator caused.
  package init(namespace: String?, records: [ReplicationGap] = [], unlisted: Int = 0, intended: Int = 0) {
    self.namespace = namespace
    (count, unintended) = (records.count &+ unlisted, unlisted &- min(unlisted, intended))
    let own: [UInt32] = records.filter { !$0.isIntended }.map(\.fingerprint)
    unintended &+= own.count
    digest = own.reduce(0, &+)
    list(own)
  }

  /// Nil gives up the list.
  fileprivate mutating func list(_ more: [UInt32]?) {
    guard let known = fingerprints, let more, known.count + more.count <= Self.maximumFingerprints else {
      fingerprints = nil
      return
    }
    fingerprints = (known + more).sorted()
  }

  /// Whether it waits for an operator.
  package var isOpen: Bool { unintended > 0 && isAccepted != true }

  /// Whether `later` is known to have no loss that this tally lacks. Times and counts cannot show that: clocks differ, and
  /// gaps disappear with their topics.
  package func covers(_ later: GapTally) -> Bool { uncovered(in: later) == 0 }

  /// Nil if it has too many to tell.
  package func includes(_ gap: ReplicationGap) -> Bool? { fingerprints?.contains(gap.fingerprint) }

  /// How many unintended gaps of `other` are not known to be among these. Without fingerprints, it is an estimate.
  package func uncovered(in other: GapTally) -> Int {
    if other.unintended == unintended, other.digest == digest { return 0 }
    guard let own = fingerprints, let theirs = other.fingerprints else { return max(1, other.unintended &- unintended) }
    return other.unintended &- Set(theirs).intersection(own).count
  }

  /// One tally for each namespace; nil if there are none.
  package static func uniting(_ parts: [GapTally]) -> [GapTally]? {
    let sums: [GapTally] = Dictionary(grouping: parts, by: \.namespace).map { sum(of: $0.value, as: $0.key) }
    return sums.isEmpty ? nil : sums.sorted { $0.namespace ?? "" < $1.namespace ?? "" }
  }

  /// Accepted parts add only to the count.
  static func sum(of parts: [GapTally], as namespace: String?) -> GapTally {
    parts.reduce(into: GapTally(namespace: namespace)) { sum, part in
      sum.count &+= part.count
      guard part.isOpen else { return }
      sum.unintended &+= part.unintended
      sum.digest &+= part.digest
      sum.list(part.fingerprints)
    }
  }
}

extension ReplicationGap {
  /// The same at both ends of a link and in every process. It changes when the gap grows.
  fileprivate var fingerprint: UInt32 {
    var hash: UInt64 = 0
    for field in [fromLedgerId, fromEntryId, throughLedgerId, throughEntryId, recordedAtMs] {
      hash = (hash ^ UInt64(bitPattern: field)) &* 0x9E37_79B9_7F4A_7C15
      hash ^= hash >> 32
    }
    return UInt32(truncatingIfNeeded: hash)
  }
}

extension LinkLag {
  /// All gaps of the link. For a report without tallies, they are derived from its records.
  package var gapTallies: [GapTally] {
    if let gapsByNamespace { return gapsByNamespace }
    var parts: [GapTally] = (gapRecords ?? []).map { GapTally(namespace: $0.namespace, records: [$0.gap]) }
    if gaps > parts.count { parts.append(GapTally(namespace: nil, unlisted: gaps - parts.count)) }
    return GapTally.uniting(parts) ?? []
  }

  /// Drops the records, and sums the tallies beyond `limit`. Whether the link has an open gap does not change.
  package mutating func shortenGaps(to limit: Int) {
    let all: [GapTally] = gapTallies
    let named: [GapTally] = all.filter { $0.namespace != nil }.sorted { $0.isOpen && !$1.isOpen }
    let rest: [GapTally] = all.filter { $0.namespace == nil } + named.dropFirst(limit)
    var unnamed: GapTally = GapTally.sum(of: rest, as: nil)
    unnamed.list(nil)
    let kept: [GapTally] = Array(named.prefix(limit)) + (rest.isEmpty ? [] : [unnamed])
    (gapRecords, gapsByNamespace) = (nil, kept.isEmpty ? nil : kept)
  }
}

extension TopicGap {
  /// Nil if the topic's name is invalid.
  package var namespace: String? { (try? TopicName(topic))?.namespace.description }
}
