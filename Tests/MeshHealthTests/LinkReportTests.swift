import Catalog
import TestSupport
import Testing

@testable import Statistics
@testable import MeshHealth

@Suite(.oneCore) struct LinkReportTests {
  private func region<Item>(_ items: Item?...) -> BrokerReports<Item> {
    BrokerReports(region: "us", brokers: items.enumerated().map { .init(broker: "b\($0)", items: $1.map { [$0] }) })
  }

  private func link(_ state: LinkLag.State, to: String = "eu", reason: String = "") -> LinkDetails {
    LinkDetails(LinkLag(to: to, state: state, reason: reason, sinceMs: 1, connected: state != .down))
  }

  private func traffic(gb: UInt64, days: Double, namespace: String = "a/b") -> LinkTraffic {
    let count = LinkTraffic.Count(bytes: gb * 4_000_000_000, wireBytes: gb * 1_000_000_000)
    return LinkTraffic(to: "eu", seconds: days * 86_400, namespaces: [namespace: count])
  }

  @Test func aSilentBrokerIsNeverOKAndHidesNoFailure() {
    #expect(LinkSurvey([region(link(.ok), nil)]).links.map(\.state) == ["unknown"])
    #expect(LinkSurvey([region(link(.ok), link(.down), nil)]).links.map(\.state) == ["down"])
    var report = LinkTestReport()
    #expect(report.exitCode == 3)
    report.add(region(LinkTestStep("tcp", .ok, "")), to: "eu")
    #expect(report.exitCode == 0)
    report.add(region(nil), to: "ap")
    #expect(report.exitCode == 3)
    report.add(region(LinkTestStep("tcp", LinkFault(.port, "refused"))), to: "sa")
    #expect(report.exitCode == 1)
  }

  @Test func aTopicThatMovedIsProjectedOnce() throws {
    let report = CostReport([region(traffic(gb: 9, days: 10), traffic(gb: 1, days: 1))], pricePerGB: 0.5)
    #expect(report.total.ratio == 4 && report.total.cost == 5)
    #expect(abs(try #require(report.total.costPerMonth) - 15) < 1e-9)
    #expect(report.lines().contains { $0.hasPrefix("us:eu: broker b1 has counted for only 1d00h") })
    #expect(CostReport([region(traffic(gb: 1, days: 0))], pricePerGB: 1).total.costPerMonth == nil)
  }

  @Test func remoteTextIsEscapedAndFits() {
    let text = String(repeating: "long\u{1B}[2J\n", count: 30)
    let survey = LinkSurvey([region(link(.down, to: text, reason: text), nil)])
    var test = LinkTestReport()
    test.add(region(LinkTestStep("tls", .failed, text)), to: text)
    let cost = CostReport([region(traffic(gb: 900_000, days: 1, namespace: text))], pricePerGB: 0.09)
    for line in LinkScreen.list(survey, nowMs: 5000) + LinkScreen.show(survey.links[0]) + test.lines + cost.lines() {
      #expect(line.count <= 100 && line.utf8.allSatisfy { $0 >= 32 }, "\(line)")
    }
  }

  @Test func everyShortLinkNameIsRefusedOrRoundTrips() {
    var texts = [""]
    for _ in 0..<6 {
      texts = texts.flatMap { [$0 + "a", $0 + "b", $0 + ":"] }
      for text in texts { #expect(LinkName(text).map { "\($0)" == text && $0.from != $0.to } ?? true) }
    }
    #expect(LinkName("us→eu") == LinkName(from: "us", to: "eu") && LinkName("us:") == nil)
  }
}
