import Catalog
import Statistics
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct GapTests {
  private let link = LinkName(from: "us", to: "eu")

  private func gap(_ reason: ReplicationGap.Reason? = .lost, at ms: Int64 = 1, through: Int64 = 5) -> ReplicationGap {
    ReplicationGap(
      fromLedgerId: 1, fromEntryId: 0, throughLedgerId: 1, throughEntryId: through, recordedAtMs: ms, reason: reason)
  }

  private func drop(through: Int64) -> ReplicationGap {
    var gap = gap(.skipped, through: through)
    gap.byBacklogLimit = true
    return gap
  }

  private func source(_ gaps: [String: [ReplicationGap]], hasTallies: Bool = true) -> RegionStatus {
    var us = Fixture.status("us", to: ["eu"])
    let records = gaps.flatMap { name, all in all.map { TopicGap(topic: "persistent://\(name)/t", gap: $0) } }
    (us.report.links[0].gaps, us.report.links[0].gapRecords) = (records.count, Array(records.prefix(100)))
    if hasTallies { us.report.links[0].gapsByNamespace = gaps.map { GapTally(namespace: $0.key, records: $0.value) } }
    return us
  }

  private func region(_ name: String = "eu", accepting us: RegionStatus, in namespace: String? = nil) throws
    -> RegionStatus
  {
    var status = name == "us" ? us : Fixture.status(name)
    status.acceptedGaps = try Fixture.view(us).acceptances(on: link, namespace: namespace)
    return status
  }

  private func lag(_ us: RegionStatus, _ other: RegionStatus = Fixture.status("eu")) -> MeshLag {
    Fixture.view(other, relaying: [(us, 10)]).lag(asOfMs: 1)
  }

  @Test func aSkipQualifiesATakeoverOfItsDestinationAndNamespace() {
    let skipped: MeshLag = lag(source(["a/b": [gap(.skipped)]]))
    #expect(skipped.hasGaps(in: "eu", of: "a/b"))
    #expect(!skipped.hasGaps(in: "us", of: "a/b") && !skipped.hasGaps(in: "eu", of: "a/c"))
  }

  @Test(arguments: [false, true]) func everyViewGivesTheSameAnswer(isAccepted: Bool) throws {
    var us = source(["a/b": [gap()]])
    if isAccepted { us = try region("us", accepting: us) }
    let reports = try #require(Fixture.answer(Fixture.status("eu"), relaying: [(us, 10)]).reports)
    let verdict = isAccepted ? "OK" : "WARN"
    #expect(lag(us).verdict().name == verdict)
    #expect(MeshSummary(lag(us), style: .init(color: false, unicode: false)).lines[0].hasPrefix("MESH  \(verdict)"))
    let screen = LagScreen(lag: lag(us), verdict: lag(us).verdict(), style: .init(color: false, unicode: false))
    #expect(screen.lines.contains { $0.hasSuffix("eu would lack nothing besides its gaps.") })
    for tenants: Set<String>? in [nil, ["a"]] {
      let overview = MeshOverview(reports, tenants: tenants)
      #expect(overview.verdict == verdict && overview.links.map(\.verdict.name) == [verdict])
      #expect(overview.problems.map(\.level) == [isAccepted ? "INFO" : "WARN"])
    }
    let row = try #require(DoctorRow.all(in: HealthFacts(lag(us))).first { $0.check == "gaps to eu" })
    #expect(isAccepted ? row.status == .notice : row.advice?.hasSuffix("--link us:eu --namespace a/b") == true)
    let plan = Readiness(try NamespaceName("a/b"), to: "eu", in: .init([reports])).findings
    #expect(plan.map(\.code) == (isAccepted ? [] : [.gap]))
  }

  @Test func onlyACommandAcceptsItsOwnGap() {
    #expect(lag(source(["a/b": [gap(.skipped)]])).verdict() == .ok)
    for other in [gap(), gap(nil), gap(.deleted), gap(.startsAtLatest), drop(through: 5)] {
      #expect(lag(source(["a/b": [other, gap(.skipped, at: 2)]])).verdict() == .warning)
    }
  }

  @Test(arguments: [false, true]) func aNewOrGrownGapWarnsAgain(hasTallies: Bool) throws {
    let seen = [gap(at: 7), drop(through: 5)]
    let eu = try region(accepting: source(["a/b": seen], hasTallies: hasTallies))
    for same in [seen, seen + [gap(.skipped, at: 9)], [seen[0]], [seen[1]]] {
      #expect(lag(source(["a/b": same]), eu).verdict() == .ok)
    }
    for more in [
      seen + [gap(at: 2)], [gap(at: 8)], [gap(at: 2)], [gap(at: 7, through: 6)], [seen[0], drop(through: 6)],
    ] {
      #expect(lag(source(["a/b": more], hasTallies: hasTallies), eu).verdict() == .warning)
    }
  }

  @Test func anAcceptanceCoversOneNamespaceOfOneIncarnationAndComesFromAnEnd() throws {
    var us = source(["a/b": [gap()], "a/c": [gap()]])
    let partly = lag(us, try region(accepting: us, in: "a/b"))
    #expect(partly.verdict() == .warning)
    #expect(partly.filtered(link: nil, namespace: "a/b").verdict(onlyNamespaces: true) == .ok)
    #expect(lag(us, try region("ap", accepting: us)).verdict() == .warning)
    #expect(throws: MeshView.GapRefusal.self) { try region(accepting: us, in: "a/typo") }
    let eu = try region(accepting: us)
    #expect(lag(us, eu).verdict() == .ok)
    us.report.incarnation = 2
    #expect(lag(us, eu).verdict() == .warning)
  }

  @Test func gapsWithoutRecordsAreAcceptedForTheWholeLink() throws {
    var us = source([:], hasTallies: false)
    us.report.links[0].gaps = 2
    #expect(lag(us).filtered(link: nil, namespace: "a/b").verdict(onlyNamespaces: true) == .warning)
    #expect(throws: MeshView.GapRefusal.self) { try region(accepting: us, in: "a/b") }
    let eu = try region(accepting: us)
    #expect(lag(us, eu).verdict() == .ok)
    us.report.links[0].gaps = 3
    #expect(lag(us, eu).verdict() == .warning)
  }

  @Test(arguments: [0, 1]) func aTruncatedReportKeepsTheVerdict(open: Int) throws {
    var us = source(Dictionary(uniqueKeysWithValues: (0..<900).map { ("a/n\($0)", [gap()]) }))
    us = try region("us", accepting: us)
    us.acceptedGaps?.removeLast(open)
    us.markAcceptedGaps(others: [])
    let relayed = try RegionStatus(decoding: us.encoded())
    #expect(relayed.isTruncated && lag(relayed).verdict() == (open == 0 ? .ok : .warning))
  }

  @Test func aReplacedGapWarnsAmongMany() throws {
    let seen = (10..<300).map { gap(at: $0) }
    let eu = try region(accepting: source(["a/b": seen]))
    #expect(lag(source(["a/b": seen.reversed()]), eu).verdict() == .ok)
    #expect(lag(source(["a/b": [gap(at: 1)] + seen.dropFirst()]), eu).verdict() == .warning)
  }

  /// Region eu, with each gap in a topic of its own.
  private func destination(_ gaps: [ReplicationGap], from origin: String = "us") throws -> RegionStatus {
    var eu = Fixture.status("eu")
    eu.inboundGaps = InboundGaps.uniting(
      try gaps.enumerated().flatMap { index, gap -> [InboundGaps] in
        var (stored, properties) = (ReplicationGaps(), [String: Int64]())
        stored.add(gap)
        stored.write(into: &properties, region: origin)
        return InboundGaps.all(of: try TopicName("persistent://a/b/t\(index)"), in: properties)
      })
    return try RegionStatus(decoding: eu.encoded())
  }

  @Test(arguments: ["us", "gone", "eu"]) func aGapThatOnlyTheDestinationRecordedWarns(origin: String) throws {
    let us = source([:])
    var eu = try destination([gap(), gap(.skipped, at: 2)], from: origin)
    #expect(lag(us, eu).verdict() == .warning)
    #expect(lag(us, eu).filtered(link: nil, namespace: "a/c").destinationGaps.isEmpty)
    let reports = try #require(Fixture.answer(eu, relaying: [(us, 10)]).reports)
    #expect(MeshFindings(reports, doctor: [], tenants: ["a"]).gaps.map(\.count) == [1])
    #expect(MeshFindings(reports, doctor: [], tenants: ["other"]).gaps.isEmpty)
    #expect(Readiness(try NamespaceName("a/b"), to: "eu", in: .init([reports])).findings.map(\.code) == [.gap])

    let accepted = try Fixture.view(eu).acceptances(on: LinkName(from: origin, to: "eu"), namespace: "a/b")
    #expect(accepted.map(\.isValid) == [true])
    var accepting = us
    accepting.acceptedGaps = accepted
    #expect(lag(accepting, eu).verdict() == (origin == "us" ? .ok : .warning))
    eu.acceptedGaps = accepted
    #expect(lag(us, eu).verdict() == .ok)
    eu.inboundGaps = try destination([gap(through: 6)], from: origin).inboundGaps
    #expect(lag(us, eu).verdict() == .warning)
  }

  @Test func aGapAtBothEndsIsCountedAndAcceptedOnce() throws {
    let us = source(["a/b": [gap()]])
    var eu = try destination([gap()])
    #expect(LinkGaps.all(in: lag(us, eu)).map(\.count) == [1])
    eu.acceptedGaps = try region(accepting: us).acceptedGaps
    #expect(lag(Fixture.status("us", incarnation: 2, to: ["eu"]), eu).verdict() == .ok)
    eu.inboundGaps = try destination([gap(), gap(at: 2)]).inboundGaps
    #expect(LinkGaps.all(in: lag(us, eu)).map(\.count) == [2])
    #expect(lag(us, eu).verdict() == .warning)
  }

  @Test func brokersOfTwoReleasesAddUp() {
    let parts = [source(["a/b": [gap()]]), source(["a/b": [drop(through: 3)]], hasTallies: false)]
    let sum = LinkLag(uniting: parts.flatMap(\.report.links), missing: nil)
    #expect(sum.gapTallies == [GapTally(namespace: "a/b", records: [gap(), drop(through: 3)])])
  }

  @Test(arguments: [0, 1]) func skipsThatDisplaceRecordsNeitherWarnNorHideALoss(lost: Int) {
    var (gaps, properties) = (ReplicationGaps(), [String: Int64]())
    for number in 0..<20 { gaps.add(gap(number < lost ? .lost : .skipped, at: Int64(number))) }
    gaps.write(into: &properties, region: "eu")
    let tally = ReplicationGaps(properties: properties, region: "eu").tally(in: "a/b")
    #expect(tally.count == 20 && tally.unintended == lost)
  }
}
