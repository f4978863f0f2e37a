import LogModel
import Statistics

/// The copies of one topic partition, and which region should hold whose messages.
struct TopicSurvey: Sendable {
  enum Duty: Sendable {
    case owed
    case notOwed
    /// Only the origin knew its destinations, and it cannot be asked.
    case unknown
  }

  /// Where the comparison of each origin ends: the highest position that any region had at the start.
  let ends: [MessageOrigin: Position]
  private let initial: [String: TopicCopy]
  /// The latest state, by region.
  var copies: [String: TopicCopy]
  /// The regions that each origin last kept its messages out of. It counts only if the origin cannot be asked.
  var denied: [String: Set<String>] = [:]
  /// How far each region's log must be read; empty before ``fixStoredEnds()``.
  private var storedEnds: [String: Position] = [:]

  init(_ copies: [String: TopicCopy]) {
    (initial, self.copies) = (copies, copies)
    ends = Dictionary(copies.values.flatMap(\.watermarks).map { ($0.origin, $0.position) }, uniquingKeysWith: max)
  }

  /// The regions that exchange the topic. An unrelated region can have a topic of the same name.
  var members: [String] {
    var names: Set<String> = []
    for (region, copy) in copies {
      let peers: Set<String> = Set(copy.destinations.keys).union(copy.watermarks.map(\.origin.region))
      if !peers.isSubset(of: [region]) { names.formUnion(peers.union([region])) }
    }
    return names.intersection(copies.keys).sorted()
  }

  /// Compares the versions that each region had at the start with those that the others have now.
  var schemaDifferences: [SchemaDifference] {
    let senders: [SchemaSummary] = initial.values.compactMap(\.schemas)
    return members.filter { copies[$0]?.isDenied == false }.flatMap {
      SchemaDifference.all(in: $0, copies[$0]?.schemas, others: senders)
    }
  }

  /// Whether the messages and schemas that were in flight at the start have arrived.
  var isSettled: Bool {
    guard !schemaDifferences.contains(where: \.isFault) else { return false }
    return ends.allSatisfy { origin, end in
      copies.allSatisfy { region, copy in
        let watermark: Position = copy.watermark(of: origin)
        guard watermark < end, duty(of: region, origin) == .owed else { return true }
        // The end of the origin's log need not be an entry for this region.
        guard let stream = stream(of: origin, to: region), let passed = stream.passed else { return false }
        return passed >= end && watermark >= min(end, stream.confirmed ?? .earliest)
      }
    }
  }

  /// All messages of the comparison have arrived that will. Transactions that begin later do not delay it.
  mutating func fixStoredEnds() { storedEnds = copies.mapValues { $0.storedEnd ?? $0.end } }

  /// The regions in which an undecided transaction holds back messages of the comparison.
  var heldBack: [String] {
    members.filter { copies[$0]?.storedEnd != nil && copies[$0]?.end ?? .earliest < storedEnds[$0] ?? .earliest }
  }

  /// The origin's later messages waited for a transaction at the start, so they may not have been sent yet.
  func lastReleased(by origin: MessageOrigin) -> Position {
    initial[origin.region].flatMap { $0.origin == origin && $0.storedEnd != nil ? $0.end : nil } ?? .latest
  }

  func duty(of region: String, _ origin: MessageOrigin) -> Duty {
    guard region != origin.region else { return .owed }
    guard let copy = copies[region], !copy.isDenied else { return .notOwed }
    let hasReceived: Bool = copy.watermark(of: origin) > .earliest
    if let source = copies[origin.region], source.hasNamespace {
      return source.destinations[region] != nil || (source.origin != origin && hasReceived) ? .owed : .notOwed
    }
    if denied[origin.region]?.contains(region) == true { return .notOwed }
    if hasReceived || copy.destinations[origin.region] != nil { return .owed }
    let isPeerOfHolder: Bool = copies.values.contains {
      $0.watermark(of: origin) > .earliest && $0.destinations[region] != nil
    }
    return isPeerOfHolder ? .unknown : .notOwed
  }

  /// Nil unless the origin is alive and replicates to the region.
  func stream(of origin: MessageOrigin, to region: String) -> TopicCopy.Destination? {
    copies[origin.region].flatMap { $0.origin == origin ? $0.destinations[region] : nil }
  }

  /// After the region's watermark and up to here, the origin's compacted view had nothing to send. No later entry tells
  /// the region so. The comparison of tables covers these messages.
  func removedTail(of origin: MessageOrigin, in region: String) -> Position {
    guard let stream = stream(of: origin, to: region), let passed = stream.passed, let source = copies[origin.region],
      source.hasCompactedHistory, let horizon = source.table?.horizon,
      stream.confirmed ?? .earliest <= copies[region]?.watermark(of: origin) ?? .earliest
    else { return .earliest }
    return min(passed, horizon, source.retention.trimmedThrough)
  }

  /// Whether equal logs do not prove that `readCompacted` consumers build equal tables.
  ///
  /// - Parameter origins: how many origins have entries. Logs are equal however they interleave them.
  func needsTables(origins: Int) -> Bool {
    let all: [TopicCopy] = members.compactMap { copies[$0] }
    return all.contains { $0.hasCompactedHistory || $0.table?.isCompacted == true }
      && (origins > 1 || all.contains { $0.retention.trimmedThrough > .earliest })
  }

  /// Whether a region is still catching up, or has been compacted since the start.
  func isChanging(_ region: String, now latest: TopicCopy) -> Bool {
    initial[region]?.table?.horizon ?? .earliest != latest.table?.horizon ?? .earliest
      || !isSettled && ends.keys.contains { $0 != latest.origin && hasAdvanced(region, $0) }
  }

  func hasAdvanced(_ region: String, _ origin: MessageOrigin) -> Bool {
    copies[region]?.watermark(of: origin) ?? .earliest > initial[region]?.watermark(of: origin) ?? .earliest
  }

  /// The gaps that either side has recorded.
  func gaps(of origin: MessageOrigin, in region: String) -> [ReplicationGap] {
    // A receiver's records lack the incarnation. Each incarnation has its own range of ledger IDs.
    let inbound: [ReplicationGap] = (copies[region]?.inboundGaps[origin.region] ?? []).filter { gap in
      func distance(_ end: Position) -> UInt64 { (end.ledgerID &- gap.throughLedgerId).magnitude }
      return ends[origin].map(distance) == ends.filter { $0.key.region == origin.region }.values.map(distance).min()
    }
    return inbound + (stream(of: origin, to: region)?.gaps ?? [])
  }
}
