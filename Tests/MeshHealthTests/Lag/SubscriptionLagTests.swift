import Statistics
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct SubscriptionLagTests {
  private func group(_ ages: [Double?], in namespace: String = "a/b", wouldSkip: Bool = false) -> SubscriptionLag {
    var lag = SubscriptionLag(namespace: namespace, to: "eu")
    for (index, age) in ages.enumerated() {
      let copy = SubscriptionCopyStats(
        subscription: "s\u{1B}\(index)", region: "eu", staleSeconds: age, wouldSkip: wouldSkip)
      lag.add(copy, of: "persistent://\(namespace)/t")
    }
    return lag
  }

  private func status(_ groups: [SubscriptionLag]) -> RegionStatus {
    var status = Fixture.status("us", to: ["eu"])
    status.subscriptions = SubscriptionLag.uniting(groups)
    return status
  }

  private func lag(_ status: RegionStatus) -> MeshLag { Fixture.view(status).lag(asOfMs: 0, withSubscriptions: true) }

  private func screen(_ lag: MeshLag) -> String {
    LagScreen(lag: lag, verdict: lag.verdict(), style: .init(color: false, unicode: false)).lines.joined(
      separator: "\n")
  }

  @Test func theWorstCopyOfAnyBrokerDecides() {
    let cases: [([Double?], MeshLag.Verdict)] = [
      ([0.2], .ok), ([6], .warning), ([nil], .unknown), ([nil, 31], .critical),
    ]
    for (ages, verdict) in cases { #expect(lag(status([group([0]), group(ages)])).verdict() == verdict) }
    let skipping = status([group([0], wouldSkip: true)])
    #expect(lag(skipping).verdict() == .critical)
    #expect(screen(lag(skipping)).contains("WOULD SKIP"))
    #expect(Fixture.view(skipping).lag(asOfMs: 0).verdict() == .ok)
    #expect(lag(skipping).filtered(link: nil, namespace: "a/c").verdict() == .ok)
  }

  @Test func doctorFailsOnlyForACopyThatWouldSkip() {
    func failures(_ groups: SubscriptionLag...) -> [DoctorRow] {
      DoctorRow.all(in: HealthFacts(Fixture.view(status(groups)), nowMs: 1)).filter { $0.status == .fail }
    }
    #expect(failures(group([0, 60, nil])) == [])
    let rows = failures(group([0, 0], wouldSkip: true), group([0], in: "a/c"))
    #expect(rows.map { "\($0.of): \($0.check)" } == ["us: subscriptions to eu"])
    #expect(rows.first?.found.hasPrefix("2 subscriptions of a/b in us would skip messages in eu, such as s") == true)
    #expect(rows.first?.commands == ["meridian lag --subs --namespace a/b"])
  }

  @Test func anIncompleteOrOldReportIsUnknown() {
    var (partial, earlier) = (status([group([0])]), status([]))
    (partial.isComplete, earlier.subscriptions) = (false, nil)
    let old = Fixture.view(Fixture.status("eu", to: ["us"]), relaying: [(status([group([0])]), ageMs: 60_000)])
    for mesh in [lag(partial), lag(earlier), old.lag(asOfMs: 0, withSubscriptions: true)] {
      #expect(mesh.verdict() == .unknown)
      #expect(screen(mesh).contains("subscriptions in us is unknown"))
      #expect(mesh.subscriptions?.namespaces.contains { $0.isCurrent } == false)
    }
  }

  @Test func manySubscriptionsAreCountedAndTheWorstAreListed() throws {
    let ages: [Double?] = (0..<3000).map { (number: Int) in Double(number * 7 % 3000) }
    let relayed = try RegionStatus(decoding: status([group(ages), group([0], in: "a/c")]).encoded())
    let groups = try #require(relayed.subscriptions)
    #expect(groups.map(\.copies) == [3000, 1])
    #expect(groups.map(\.worst.count) == [19, 1])
    #expect(groups[0].worst[1].staleSeconds == 2998)
    #expect(screen(lag(relayed)).contains("and 2991 more"))
    #expect(!screen(lag(relayed)).contains("\u{1B}"))

    let crowded = status((0..<1000).map { group([0], in: "a/n\($0)") })
    #expect(lag(try RegionStatus(decoding: crowded.encoded())).verdict() == .unknown)
  }

  @Test func aQuorumIsReportedWhenItHoldsProducersOrIsNotInForce() {
    func mesh(_ change: (inout ReplicationQuorumStats) -> Void) -> MeshLag {
      var healthy = ReplicationQuorumStats(regions: 2, maxLagMs: 0)
      (healthy.isInForce, healthy.heldReceipts, healthy.heldSeconds) = (true, 3, 0.08)
      var (other, region) = (healthy, status([]))
      change(&other)
      region.quorums = NamespaceQuorum.uniting([
        .init(healthy, of: "good", in: "a/b"), .init(other, of: "bad", in: "a/b"),
      ])
      return Fixture.view(region).lag(asOfMs: 0)
    }
    let held = mesh { ($0.heldSeconds, $0.reason) = (2, "eu is down") }
    let all: [MeshLag] = [mesh { _ in }, held, mesh { $0.isInForce = false }, mesh { $0.refusesProducers = true }]
    #expect(all.map { $0.verdict() } == [.ok, .warning, .warning, .critical])
    #expect(!screen(all[0]).contains("QUORUM"))
    for text in ["are held in us, on 1 of 2 topics", "6 receipts", "bad: eu is down"] {
      #expect(screen(held).contains(text))
    }
  }
}
