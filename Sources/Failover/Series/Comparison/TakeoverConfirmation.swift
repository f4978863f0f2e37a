import Catalog
import EventLoops
import LogModel

/// Checks that no region has a visible message or a subscription which the target of a forced failover lacked.
///
/// It loads a topic only if the counters show that the target lacked some entry.
package struct TakeoverConfirmation: Sendable {
  private let home: NamespaceHome
  private let regions: SeriesRegions

  /// - Parameter sites: every region of the namespace.
  package init(_ namespace: NamespaceName, home: NamespaceHome, sites: [String: any FailoverSite]) {
    self.home = home
    regions = SeriesRegions(
      namespace: namespace, epoch: home.epoch, sites: sites, patience: .seconds(3), retries: false)
  }

  /// Nil if the failover is confirmed. Only a difference of the kind `unchecked` can go away.
  package func run() async -> RegionDifference? {
    guard let target = home.region, let takeover = home.takeover else { return nil }
    if takeover.lateMessages == .discarded, let lost = takeover.regions.first {
      return RegionDifference(.lateMessages, in: lost, "has discarded its late messages")
    }
    if let absent = (takeover.regions + [target]).first(where: { regions.sites[$0] == nil }) {
      return RegionDifference(.unchecked, in: absent, "cannot be reached")
    }
    do {
      // A region that has not heard of the failover could still create a topic after the listing.
      for region in regions.names { try await regions.applyPolicies(in: region) }
      for batch in try await regions.batches() {
        _ = try await regions.copies(of: batch).concurrentMap(atOnce: SeriesRegions.scansAtOnce) { copies in
          if let own = copies[target] { try await check(copies, against: own) }
        }
      }
      if let series = home.series { try await regions.requireUnmarked(target, inSeries: series.id) }
      return nil
    } catch { return RegionDifference(error, in: target) }
  }

  private func check(_ copies: TopicCopies, against target: TopicTally) async throws {
    if target.cuts != target.watermarks || !copies.isComplete(target) || !target.gaps.isEmpty
      || copies.origins.contains(where: { copies.source(of: $0) == nil })
    {
      for origin in copies.origins where origin != target.origin {
        try await check(origin, in: copies, against: target)
      }
    }
    try copies.requireSubscriptions(in: target, activeSinceMs: home.sinceMs)
  }

  private func check(_ origin: TopicTally.Origin, in copies: TopicCopies, against target: TopicTally) async throws {
    let cut: Position = target.cuts[origin] ?? .earliest
    guard copies.end(of: origin) > cut else { return }
    let delivered: Position = copies.all.compactMap { $0.watermarks[origin] }.max() ?? .earliest
    let late = RegionDifference(
      .lateMessages, in: origin.region, topic: copies.topic, "had messages that \(target.region) lacked at the failover"
    )
    // Only the origin's log shows that what it has delivered since is hidden.
    guard let source = copies.source(of: origin), delivered <= cut || source.published > 0 else { throw late }
    let tail: TailScan = try await regions.finish(
      TailScan(of: source, after: cut, through: source.end), of: copies.topic, in: source.region)
    let isLossless: Bool = home.isLosslessElection(from: source.region)
    if tail.hasImmediateCommit, !isLossless { throw late }
    if let message = tail.message {
      guard message.isUndecided || isLossless && !message.isRestricted && message.position > delivered else {
        throw late
      }
      throw copies.difference(.unchecked, in: source, "has late messages that may still be withdrawn or aborted")
    }
    // The messages may have been delivered and trimmed during the scan.
    let now: TopicCopies = try await regions.copies(of: [copies.topic])[0]
    guard let after = now.source(of: origin) else { throw late }
    if after.trimmedThrough > cut, now.all.contains(where: { $0.watermarks[origin] ?? .earliest > cut }) { throw late }
    if after.end < delivered, delivered > cut { throw late }
  }
}
