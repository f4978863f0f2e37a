import Catalog
import EventLoops

/// Finds out whether a series of shared message IDs can start.
///
/// The regions are enrolled first, and from then on record any new difference themselves. The comparison therefore only has
/// to cover what was stored before, and runs while clients are served.
package struct SeriesComparison: Sendable {
  private static let previewTime: TimeAmount = .seconds(20)
  /// Well below the time for which the requests of clients are held.
  private static let confirmationTime: TimeAmount = .seconds(8)
  /// With more topics, only the loaded ones are tallied while clients wait.
  private static let mostRecounts: Int = 2000

  private let target: String
  private let active: String?
  private var regions: SeriesRegions

  /// - Parameter sites: every region of the namespace.
  package init(_ namespace: NamespaceName, target: String, home: NamespaceHome, sites: [String: any FailoverSite]) {
    (self.target, active) = (target, home.region)
    regions = SeriesRegions(namespace: namespace, epoch: home.epoch, sites: sites)
  }

  /// For a plan. It changes nothing.
  package func preview() async -> SeriesFindings {
    var hasty: SeriesComparison = self
    hasty.regions.patience = .seconds(3)
    return await findings { [hasty] in try await withTimeout(Self.previewTime) { try await hasty.compare().findings } }
  }

  /// The target's partitions whose last message may be from before `epoch`; nil if they could not be listed in time.
  func partitions(endingBefore epoch: Int, within limit: TimeAmount) async -> [TopicName]? {
    let own = SeriesRegions(
      namespace: regions.namespace, epoch: regions.epoch, sites: regions.sites.filter { $0.key == target },
      retries: false)
    return try? await withTimeout(limit) {
      var found: [TopicName] = []
      for batch in try await own.batches() {
        found += try await own.copies(of: batch).filter {
          $0.all.contains { $0.end > $0.trimmedThrough && $0.lastEpoch ?? 0 < epoch }
        }.map(\.topic)
      }
      return found
    }
  }

  /// Call it before clients are stopped. It may read whole topics.
  package func prepare(attempt: Int64) async -> SeriesFindings {
    await findings {
      _ = try await regions.names.concurrentMap { region in
        _ = try await regions.ask(.enrol(attempt: attempt, regions: regions.names), in: region)
        try await regions.applyPolicies(in: region)
      }
      var (found, used): (SeriesFindings, [TopicName]) = try await compare()
      for batch in SeriesRegions.batches(of: used) where !found.needsLocalHistory {
        let results: [[SeriesAnswer.Result]] = try await regions.names.concurrentMap {
          try await regions.finish(.index, for: batch, in: $0)
        }
        found.needsLocalHistory = results.joined().contains { $0.isTooFragmented == true }
      }
      return found
    }
  }

  /// Call it after the drain. It waits until the regions other than the target have caught up too.
  package func confirm(_ prepared: SeriesFindings, attempt: Int64) async -> SeriesFindings {
    guard prepared.difference == nil else { return prepared }
    return await findings {
      try await withTimeout(Self.confirmationTime) {
        let found: SeriesFindings = try await recount(prepared)
        _ = try await regions.names.concurrentMap { try await regions.requireUnmarked($0, inSeries: attempt) }
        return found
      }
    }
  }

  private func findings(_ work: () async throws -> SeriesFindings) async -> SeriesFindings {
    do { return try await work() } catch { return SeriesFindings(difference: RegionDifference(error, in: target)) }
  }

  /// Also returns the topics that have had messages.
  private func compare() async throws -> (findings: SeriesFindings, used: [TopicName]) {
    var (found, used): (SeriesFindings, [TopicName]) = (SeriesFindings(), [])
    for batch in try await regions.batches() {
      let all: [TopicCopies] = try await regions.copies(of: batch)
      for copies in all { try found.add(copies, target: target) }
      _ = try await all.concurrentMap(atOnce: SeriesRegions.scansAtOnce) {
        try await MessageComparison(regions: regions, tallied: $0).run()
      }
      found.topics += batch.count
      used += all.filter { !$0.origins.isEmpty }.map(\.topic)
    }
    // The active region could publish its first message unnoticed.
    if recountsOnlyLoaded(found), active != target { found.needsLocalHistory = true }
    return (found, used)
  }

  /// A level rises when a consumer changes regions, which none can while only one is active.
  private func recountsOnlyLoaded(_ found: SeriesFindings) -> Bool { found.topics > Self.mostRecounts && active != nil }

  /// Since the comparison, clients may have published in another region, or acknowledged higher IDs.
  private func recount(_ prepared: SeriesFindings) async throws -> SeriesFindings {
    var found: SeriesFindings = prepared
    for batch in try await regions.batches(onlyLoaded: recountsOnlyLoaded(prepared)) {
      let all: [TopicCopies] = try await regions.copies(of: batch)
      for copies in all { try found.add(copies, target: target) }
      _ = try await all.concurrentMap(atOnce: 64) {
        try await MessageComparison(regions: regions, tallied: $0).awaitArrival()
      }
    }
    return found
  }
}
