import Catalog
import Statistics
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct RelayHealthTests {
  private let chain = RelayTopology(links: ["us": ["ap"], "ap": ["us", "sa"], "sa": ["ap", "eu"], "eu": ["sa"]])
  private let ring = RelayTopology(links: [
    "us": ["ap", "eu"], "ap": ["us", "sa"], "sa": ["ap", "eu"], "eu": ["sa", "us"],
  ])

  private func status(_ name: String, _ topology: RelayTopology, down: String? = nil) -> RegionStatus {
    let position = RelayPosition(of: name, in: topology)
    var status = Fixture.status(name, to: position.others)
    status.namespaces[0].relay = position
    for (index, other) in position.others.enumerated() {
      status.report.links[index].via = position.paths[other]
      status.report.links[index].isIndirect = position.paths[other].map { _ in true }
      status.report.links[index].connected = position.paths[other] == nil && other != down
      if other == down { status.report.links[index].state = .down }
    }
    return status
  }

  private func view(_ statuses: RegionStatus...) -> MeshView { MeshView(statuses.map { Fixture.answer($0) }) }

  private func screen(_ lag: MeshLag) -> String {
    LagScreen(lag: lag, verdict: lag.verdict(), style: .init(color: false, unicode: true)).lines.joined(separator: "\n")
  }

  @Test func aFailedLaterHopBlocksAnIdlePathUnlessThereIsAnother() {
    func lag(_ mesh: RelayTopology) -> MeshLag {
      view(status("us", mesh), status("ap", mesh, down: "sa"), status("sa", mesh), status("eu", mesh))
        .lag(asOfMs: 100_000).filtered(link: ("us", "sa"), namespace: nil)
    }
    #expect(lag(chain).verdict() == .critical && lag(chain).verdict(onlyNamespaces: true) == .critical)
    #expect(screen(lag(chain)).contains("us:sa via ap BLOCKED"))
    #expect(lag(chain).links[0].lag.reason == "no path: the link from ap to sa is down")
    #expect(lag(ring).verdict() == .ok)
  }

  @Test func aReportFromTheFarEndMayBeOlderAndCountsAsContact() {
    let far = RelayedStatus(status: status("eu", chain), ageMs: 8000, via: "ap")
    #expect(far.isFresh)
    #expect(!RelayedStatus(status: far.status, ageMs: 9000, via: "ap").isFresh)
    var book = ReportBook(region: "us")
    let now = ReportBook.Time(monotonicMs: 0, wallMs: 108_000)
    book.receive([far], from: OriginID(region: "ap", incarnation: 1), now: now)
    #expect(book.contents(now: now).contacts.map(\.completeThroughMs) == [["a/b": 100_000]])
  }

  @Test func missingMessagesAreALossOnlyIfTheRelayIsBlocked() throws {
    var (ap, sa) = (status("ap", chain), status("sa", chain))
    (ap.origins, sa.origins) = ([Fixture.holding(.silent, entry: 9)], [Fixture.holding(.silent, entry: 4)])
    #expect(screen(view(ap, sa).lag(asOfMs: 0)).contains("RELAYING: sa is missing"))
    let stats = RelayStats(origin: "us", to: "sa", state: .blocked, reason: "a barrier")
    let blocked = try #require(BlockedRelay(stats, of: try TopicName("a/b/t"), in: "ap"))
    ap.blockedRelays = BlockedRelay.uniting([blocked, blocked])
    let text = screen(view(try RegionStatus(decoding: ap.encoded()), sa).lag(asOfMs: 0))
    #expect(text.contains("LOSS: sa is missing") && text.contains("and 1 more: a barrier"))
    #expect(text.contains("meridian replication refill a/b --region sa"))
    #expect(view(status("us", chain), ap, sa).blockedRelays.isEmpty)
  }

  @Test func doctorComparesTopologies() {
    func checks(_ other: RelayTopology) -> [String] {
      DoctorRow.all(in: HealthFacts(view(status("us", chain), status("ap", other)), nowMs: 1)).filter {
        $0.status != .ok
      }
      .map(\.check)
    }
    #expect(checks(chain) == [] && checks(ring) == ["relay topology"])
  }

  @Test func partitionsAreSummedWithTheWorstState() {
    let parts = [
      RelayStats(origin: "us", to: "eu", state: .sending, backlogBytes: 1, msgOutCount: 2),
      RelayStats(origin: "us", to: "eu", state: .blocked, reason: "why", backlogBytes: 3, msgOutCount: 4),
      RelayStats(origin: "eu", to: "us", state: .caughtUp),
    ]
    let sum = RelayStats(origin: "us", to: "eu", state: .blocked, reason: "why", backlogBytes: 4, msgOutCount: 6)
    #expect(RelayStats.uniting(parts) == [parts[2], sum])
  }
}
