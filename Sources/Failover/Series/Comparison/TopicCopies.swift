import Bytes
import Catalog
import LogModel
import Statistics

/// The tallies of one topic in all regions, and what follows from them. A value without I/O.
struct TopicCopies: Sendable {
  typealias Origin = TopicTally.Origin

  /// The start of an epoch is timed by the clock of whoever ordered it.
  private static let clockToleranceMs: Int64 = 60_000

  let topic: TopicName
  /// In the order of the regions' names.
  let all: [TopicTally]

  subscript(region: String) -> TopicTally? { all.first { $0.region == region } }

  /// Everyone who has ever published.
  var origins: [Origin] { Set(all.flatMap { $0.watermarks.keys + ($0.published > 0 ? [$0.origin] : []) }).sorted() }

  /// For each region, the last position of its log that is known anywhere.
  var ends: [Origin: Position] { Dictionary(all.map { ($0.origin, end(of: $0.origin)) }, uniquingKeysWith: max) }

  /// Whether equal counters mean equal messages.
  var isCountable: Bool {
    all.allSatisfy { !$0.mayHaveVoidMessages && $0.gaps.isEmpty } && origins.allSatisfy { source(of: $0) != nil }
  }

  /// Nil for a Pulsar cluster, an earlier incarnation, or a region that has left.
  func source(of origin: Origin) -> TopicTally? { all.first { $0.origin == origin } }

  func end(of origin: Origin) -> Position { all.map { $0.watermark(of: origin) }.max() ?? .earliest }

  /// Whether a region has received every entry that the others have published.
  func isComplete(_ copy: TopicTally) -> Bool {
    // The tallies are not taken at the same moment, so a later entry could make up for a missing one.
    copy.watermarks.allSatisfy { $0.value <= source(of: $0.key)?.end ?? .earliest }
      && copy.received &+ copy.published == all.reduce(0) { $0 &+ $1.published }
  }

  func difference(_ kind: RegionDifference.Kind, in copy: TopicTally, _ predicate: String) -> RegionDifference {
    RegionDifference(kind, in: copy.region, topic: topic, predicate)
  }

  func restriction(in copy: TopicTally) -> RegionDifference {
    difference(.localMessages, in: copy, "retains messages that are not for every region, or come from Apache Pulsar")
  }

  // MARK: Subscriptions

  func requireReplicatedSubscriptions() throws(RegionDifference) {
    for copy in all {
      guard let local = copy.subscriptions.first(where: { !$0.isReplicated }) else { continue }
      throw difference(.unreplicatedSubscription, in: copy, "does not replicate subscription \(local.name.shown)")
    }
  }

  /// A consumer that had to create its subscription again in the target has passed messages that the first one still holds.
  func requireSubscriptions(in target: TopicTally, activeSinceMs: Int64) throws(RegionDifference) {
    var known: NameMap<TopicTally.Subscription> = [:]
    for subscription in target.subscriptions { known[subscription.name] = subscription }
    for copy in all where copy.region != target.region {
      for theirs in copy.subscriptions {
        let name: String = "subscription \(theirs.name.shown)"
        guard theirs.isReplicated else { throw difference(.lateSubscription, in: copy, "did not replicate \(name)") }
        guard let own = known[theirs.name], own.generation >= theirs.generation else {
          throw difference(.unchecked, in: copy, "has yet to agree with \(target.region) on \(name)")
        }
        if own.generation == theirs.generation, own.startedIn == target.region, theirs.startedIn != target.region,
          own.startedAtMs >= activeSinceMs - Self.clockToleranceMs
        {
          throw difference(.lateSubscription, in: copy, "had \(name), which \(target.region) lacked at the failover")
        }
      }
    }
  }

  // MARK: Scans

  /// Nil if the regions retain the same messages, apart from those that some have trimmed.
  /// - Parameter scans: one for each tally.
  func difference(in scans: [DigestScan]) -> RegionDifference? {
    if let index = scans.firstIndex(where: \.hasRestricted) { return restriction(in: all[index]) }
    for (holder, held) in zip(all, scans) {
      for (origin, theirs) in held.found.sorted(by: { $0.key < $1.key }) {
        for (copy, scan) in zip(all, scans) {
          let own: DigestScan.Messages? = scan.found[origin]
          if theirs.oldest < own?.oldest ?? .latest, !hasTrimmed(copy, theirs, of: origin, before: own?.oldest) {
            return difference(.messages, in: copy, "lacks messages that \(holder.region) retains")
          }
          guard let start = own?.first, theirs.first ?? .latest <= start else { continue }
          guard let sum = theirs.sums[start] else { return difference(.unchecked, in: copy, "is trimming its log") }
          if sum != own?.sums[start] {
            return difference(.messages, in: copy, "does not have the same messages as \(holder.region)")
          }
        }
      }
    }
    return nil
  }

  /// Whether a region once had the messages that precede its own oldest one.
  private func hasTrimmed(_ copy: TopicTally, _ messages: DigestScan.Messages, of origin: Origin, before own: Position?)
    -> Bool
  {
    let gaps: [ReplicationGap] = all.flatMap { $0.gaps[origin.region] ?? [] }
    return copy.trimmedThrough > .earliest && copy.watermark(of: origin) >= messages.last
      && !gaps.contains { $0.through >= messages.oldest && $0.from < own ?? messages.last }
  }
}
