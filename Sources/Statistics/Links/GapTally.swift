import Catalog

/// The gaps of one namespace on one link, in a fixed size that still shows when a gap is added or grows.
package struct GapTally: Codable, Sendable, Equatable {
  /// Nil for the gaps whose namespace the report does not give.
  package let namespace: String?
  package private(set) var count: Int = 0
  /// The gaps that are not known to come from an operator's command.
  package private(set) var unintended: Int = 0
  /// When the newest of those was recorded; 0 if none has a record.
  private var newestMs: Int64 = 0
  /// The sum of a hash of where each drop of the backlog limit ends. Such a gap keeps its time while it grows.
  private var dropDigest: UInt32 = 0
  package var isAccepted: Bool?

  /// - Parameters:
  ///   - unlisted: the number of further gaps, which have no record.
  ///   - intended: how many of those an operator caused.
  package init(namespace: String?, records: [ReplicationGap] = [], unlisted: Int = 0, intended: Int = 0) {
    self.namespace = namespace
    (count, unintended) = (records.count &+ unlisted, unlisted &- min(unlisted, intended))
    for gap in records where !gap.isIntended {
      unintended &+= 1
      newestMs = max(newestMs, gap.recordedAtMs)
      guard gap.byBacklogLimit == true else { continue }
      let end: Int64 = gap.throughLedgerId &* 0x9E37_79B1 &+ gap.throughEntryId
      dropDigest &+= UInt32(truncatingIfNeeded: end &+ gap.recordedAtMs)
    }
  }

  /// Whether it waits for an operator.
  package var isOpen: Bool { unintended > 0 && isAccepted != true }

  /// Whether `later` has no loss that this tally lacks.
  package func covers(_ later: GapTally) -> Bool {
    // Without a time, fewer gaps can still be other gaps.
    let hasNoMore: Bool = later.newestMs == 0 ? later.unintended == unintended : later.unintended <= unintended
    return hasNoMore && later.newestMs <= newestMs && [0, dropDigest].contains(later.dropDigest)
  }

  /// One tally for each namespace; nil if there are none.
  package static func uniting(_ parts: [GapTally]) -> [GapTally]? {
    let sums: [GapTally] = Dictionary(grouping: parts, by: \.namespace).map { sum(of: $0.value, as: $0.key) }
    return sums.isEmpty ? nil : sums.sorted { $0.namespace ?? "" < $1.namespace ?? "" }
  }

  /// Accepted parts add only to the count.
  fileprivate static func sum(of parts: [GapTally], as namespace: String?) -> GapTally {
    parts.reduce(into: GapTally(namespace: namespace)) { sum, part in
      sum.count &+= part.count
      guard part.isOpen else { return }
      sum.unintended &+= part.unintended
      sum.newestMs = max(sum.newestMs, part.newestMs)
      sum.dropDigest &+= part.dropDigest
    }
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
    let kept: [GapTally] = Array(named.prefix(limit)) + (rest.isEmpty ? [] : [GapTally.sum(of: rest, as: nil)])
    (gapRecords, gapsByNamespace) = (nil, kept.isEmpty ? nil : kept)
  }
}

extension TopicGap {
  /// Nil if the topic's name is invalid.
  package var namespace: String? { (try? TopicName(topic))?.namespace.description }
}
