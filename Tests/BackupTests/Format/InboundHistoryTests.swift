import Catalog
import TestSupport
import Testing

@testable import Backup

/// A series of `us`, which replicates with `eu`. Times are in seconds.
@Suite(.oneCore) struct InboundHistoryTests {
  private func home(_ region: String, since: Int64, forcedFrom lost: String? = nil) -> NamespaceHome {
    var home = NamespaceHome()
    (home.epoch, home.region, home.sinceMs, home.previous) = (Int(since), region, since * 1000, lost)
    home.takeover = lost.map { NamespaceHome.Takeover(regions: [$0], lateMessages: .deliver) }
    return home
  }

  private func round(_ time: Int64, lag: Int64?, _ home: NamespaceHome?, currentSince: Int64? = nil) -> Manifest {
    let series = SeriesIdentity(id: "ab", namespace: NamespaceName(unchecked: "a", "b"), region: "us", incarnation: 1)
    var manifest = Manifest(series: series, number: 1, previous: nil, writtenAtMs: time * 1000, keepMs: 1)
    manifest.policies = NamespacePolicies()
    manifest.policies?.home = home
    manifest.inboundLagMs["eu"] = lag.map { $0 * 1000 }
    manifest.inboundCurrentSinceMs = currentSince.map { ["eu": $0 * 1000] }
    return manifest
  }

  private func periods(_ manifests: Manifest...) -> [String] {
    var history = InboundHistory(of: "us", startMs: 10_000)
    for manifest in manifests { history.add(manifest) }
    return history.periods.map { period in "\(period.fromMs / 1000)-\(period.untilMs.map { "\($0 / 1000)" } ?? "")" }
  }

  @Test(arguments: [80, 0, -1, nil] as [Int64?])
  func anOutageShowsEvenIfTheRegionLearnsOfTheFailoverLate(lag: Int64?) {
    let (old, new) = (home("us", since: 1), home("eu", since: 30, forcedFrom: "us"))
    #expect(periods(round(20, lag: 0, old), round(100, lag: lag, old), round(110, lag: 0, new)) == ["30-110"])
  }

  @Test func anOutageBetweenTwoManifestsDiffersFromIdleness() {
    let first: Manifest = round(20, lag: 0, nil, currentSince: 5)
    #expect(periods(first, round(900, lag: 0, nil, currentSince: 5)).isEmpty)
    #expect(periods(first, round(900, lag: 0, nil, currentSince: 880)) == ["20-880"])
  }

  @Test func anActiveRegionLacksNothingOfItsStandby() {
    let own: NamespaceHome = home("us", since: 1)
    #expect(periods(round(20, lag: -1, own), round(50, lag: 0, own), round(90, lag: 35, own)).isEmpty)
  }

  @Test func aForcedFailoverLeavesMessagesBehindUnlessItWasLossless() {
    let first: Manifest = round(20, lag: 0, home("eu", since: 1))
    var new: NamespaceHome = home("us", since: 30, forcedFrom: "eu")
    #expect(periods(first, round(50, lag: 28, new)) == ["20-"])
    new.takeover?.losslessIn = "1"
    #expect(periods(first, round(50, lag: 28, new)) == ["20-30"])
  }

  @Test func lagAndStallsInterruptTheWatch() {
    var watch = InboundWatch()
    let steps: [(atMs: Int64, lagMs: Int64, sinceMs: Int64?)] = [
      (1000, 0, 1000), (2000, 900, 1000), (3000, 11_000, nil), (4000, 0, 4000), (30_000, 0, 30_000), (31_000, -1, nil),
    ]
    for step in steps {
      watch.observe(["eu": step.lagMs], atMs: step.atMs)
      #expect(watch.currentSinceMs["eu"] == step.sinceMs)
    }
  }
}
