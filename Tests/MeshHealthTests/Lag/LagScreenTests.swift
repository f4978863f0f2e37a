import TestSupport
@testable import Statistics
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct LagScreenTests {
  private func lag(answered: Bool) -> MeshLag {
    var figures = LinkLag(to: "eu", state: .ok, reason: "", sinceMs: 0, connected: true)
    figures.behindSeconds = 0
    figures.behindMessages = 0
    figures.behindBytes = 0
    figures.rttMs = 75
    let region = MeshLag.Region(
      name: "us", adminUrl: "http://us:8080", answered: answered, isCurrent: answered,
      problem: answered ? nil : "no answer",
      ageSeconds: answered ? 0 : 52)
    let link = MeshLag.Link(from: "us", isCurrent: answered, ageSeconds: answered ? 0 : 52, lag: figures)
    return MeshLag(asOfMs: 1, regions: [region], links: [link], namespaces: [])
  }

  private func lastLine(_ lag: MeshLag) -> String? {
    let screen = LagScreen(
      lag: lag, verdict: lag.verdict(), style: .init(color: false, unicode: false))
    return screen.lines.last
  }

  @Test func aLinkThatIsKnownShowsItsFigures() throws {
    let row = try #require(lastLine(lag(answered: true)))
    #expect(
      row.split(separator: " ").map(String.init) == [
        "us:eu", "ok", "0.00s", "0", "0B", "0->0", "0.0->0.0", "0.0", "-", "75ms", "0B/0B",
      ])
  }

  @Test func theHeadlineNamesTheLinkThatIsDownNotTheOneThatIsBusy() throws {
    var lag = lag(answered: true)
    lag.links[0].lag.behindSeconds = 0.2
    lag.links[0].lag.behindBytes = 100
    lag.links[0].lag.etaSeconds = 3
    var other = lag.links[0]
    other.from = "eu"
    other.lag = LinkLag(to: "us", state: .down, reason: "no answer", sinceMs: 0, connected: false)
    other.lag.behindSeconds = 0
    other.stoppedSeconds = 2
    lag.links.append(other)
    let lines = LagScreen(lag: lag, verdict: lag.verdict(), style: .init(color: false, unicode: false)).lines
    #expect(lines.first == "MESH  1 region, 2 links   WARN   worst: eu:us DOWN for 2.00s, no backlog (no answer)")
    let screen = LagScreen(lag: lag, verdict: .warning, style: .init(color: false, unicode: false))
    #expect(screen.summary == "WARN  us:eu 0.20s 0 msg/s 0.0 MB/s  eu:us DOWN 0.00s 0 msg/s 0.0 MB/s")
    let busy = try #require(lines.first { $0.hasPrefix("us:eu") })
    #expect(busy.split(separator: " ").map(String.init)[8] == "-", "A link that is ok has no ETA")
  }

  @Test func aLinkThatHasGapsListsThem() throws {
    var lag = lag(answered: true)
    lag.links[0].lag.gaps = 3
    lag.links[0].lag.gapRecords = [
      TopicGap(
        topic: "persistent://demo/orders/created",
        gap: ReplicationGap(
          fromLedgerId: 4, fromEntryId: 5, throughLedgerId: 6, throughEntryId: 7, recordedAtMs: 1_700_000_000_000)),
      TopicGap(
        topic: "persistent://demo/orders/created",
        gap: ReplicationGap(
          fromLedgerId: 7, fromEntryId: 0, throughLedgerId: 7, throughEntryId: 1, recordedAtMs: 1_700_000_001_000,
          reason: .skipped)),
    ]
    let screen = LagScreen(lag: lag, verdict: .ok, style: .init(color: false, unicode: false))
    #expect(
      screen.lines.dropLast().suffix(3) == [
        "eu is permanently missing messages from us: 3 gaps; the last 2 are listed below",
        "  persistent://demo/orders/created  after 4:5 through 6:7  lost in both regions  2023-11-14T22:13:20.000Z",
        "  persistent://demo/orders/created  after 7:0 through 7:1  skipped by an operator  2023-11-14T22:13:21.000Z",
      ])
  }

  @Test func theFiguresOfASilentSourceAreLowerBounds() throws {
    let silent = lag(answered: false)
    #expect(silent.verdict() == .unknown)
    let row = try #require(lastLine(silent))
    let columns = row.split(separator: " ").map(String.init)
    #expect(columns.prefix(10) == ["us:eu", "unknown", ">=0.00s", ">=0", ">=0B", "-", "-", "-", "-", "-"])
    #expect(columns.dropFirst(11).joined(separator: " ") == "lower bounds, 52.0s old")
    let text = LagScreen(lag: silent, verdict: .unknown, style: .init(color: false, unicode: false)).lines.joined()
    #expect(!text.contains("fails now") && !text.contains("?"))
  }

  @Test func aSlowLinkShowsItsRateAndOneMessageIsSingular() throws {
    var lag = lag(answered: true)
    (lag.links[0].lag.inMessagesPerSecond, lag.links[0].lag.outMessagesPerSecond) = (200, 0.5)
    (lag.links[0].lag.inBytesPerSecond, lag.links[0].lag.behindMessages) = (20_000, 1)
    let lines = LagScreen(lag: lag, verdict: .ok, style: .init(color: false, unicode: false)).lines
    #expect(lines.contains("If us fails now, eu lacks at most 1 message (0.00s, 0B)."))
    #expect(try #require(lines.last).split(separator: " ")[5...6] == ["200->0.5", "0.020->0.0"])
  }

  @Test func aNamespaceShowsOnlyItsOwnLinks() {
    var us = Fixture.status("us", to: ["eu"])
    us.report.links.append(LinkLag(to: "ap", state: .down, reason: "no answer", sinceMs: 0, connected: false))
    let lag = Fixture.view(us).lag(asOfMs: 1).filtered(link: nil, namespace: "a/b")
    let lines = LagScreen(lag: lag, verdict: .ok, style: .init(color: false, unicode: false)).lines
    #expect(lines.first == "MESH  1 region, 1 link   OK   no backlog")
    #expect(!lines.joined().contains("us:ap"))
  }

  @Test func textFromAnotherRegionCannotControlTheTerminal() {
    var eu = Fixture.status("eu", to: ["us\u{1B}[2J"])
    (eu.report.links[0].state, eu.report.links[0].reason) = (.down, "\u{1B}]0;title\u{7}\nMESH OK\u{202E}")
    (eu.report.links[0].sinceMs, eu.report.asOfMs) = (.min, .max)
    eu.report.links[0].history = [.init(atMs: .min, state: .down, reason: "\r")]
    eu.report.certificates = [.init(file: "\u{9B}", expiresAtMs: .min)]
    let lag = Fixture.view(Fixture.status("us", to: ["eu"]), relaying: [(eu, 10)]).lag(asOfMs: 1)
    let screen = LagScreen(lag: lag, verdict: .critical, style: .init(color: false, unicode: false, history: true))
    let text = screen.lines.joined() + screen.summary
    #expect(text.contains("\\u{1B}]0;title") && text.unicodeScalars.allSatisfy { (0x20..<0x7f).contains($0.value) })
  }

  /// Whoever looks at 80 columns must be able to read why, whatever else there is no room for.
  @Test(arguments: [80, 100]) func whyIsNeverCutOff(columns: Int) throws {
    let why = "no answer from eu (wan-gateway.eu.example.com:6651) for 41 s, and the address before it was refused"
    var lag = lag(answered: true)
    lag.links[0].lag.state = .down
    lag.links[0].lag.reason = why
    lag.links[0].stoppedSeconds = 41
    let lines = LagScreen(
      lag: lag, verdict: lag.verdict(), style: .init(color: true, unicode: false, columns: columns)
    ).lines
    let start = try #require(lines.firstIndex { $0.hasPrefix("LINK") })
    #expect(lines.allSatisfy { $0.count <= columns + (lines.first == $0 ? 11 : 0) }, "Colour codes take no room")
    #expect(lines[start].contains("INFLIGHT") == false && lines[start].contains("BEHIND"))
    let shown = lines[(start + 1)...].joined(separator: " ").split(separator: " ").joined(separator: " ")
    #expect(shown == "us:eu DOWN 0.00s " + why)
  }

  @Test func historyTellsWhenALinkWasDownAndForHowLong() {
    var lag = lag(answered: true)
    lag.asOfMs = 1_700_000_100_000
    lag.links[0].lag.history = [
      .init(atMs: 1_700_000_000_000, state: .down, reason: "no answer"),
      .init(atMs: 1_700_000_070_000, state: .ok, reason: ""),
    ]
    let lines = LagScreen(lag: lag, verdict: .ok, style: .init(color: false, unicode: false, history: true)).lines
    #expect(
      lines.suffix(3) == [
        "SINCE                       FOR  LINK   STATE  WHY",
        "2023-11-14T22:14:30.000Z  30.0s  us:eu  ok",
        "2023-11-14T22:13:20.000Z  1m10s  us:eu  DOWN   no answer",
      ])
  }
}
