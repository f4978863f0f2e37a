import Statistics
import TestSupport
import Testing
import Transport

@testable import MeshHealth

@Suite(.oneCore) struct MeshLagTests {
  /// A link of us that came to its state at 10 s, as it is reported at `nowMs`.
  private func lag(
    _ state: LinkLag.State, nowMs: Int64 = 11_000, behind: Double? = 1, blockedTopics: Int = 0,
    history: [LinkLag.Change] = []
  ) async -> MeshLag {
    var link = LinkLag(to: "eu", state: state, reason: "", sinceMs: 10_000, connected: state != .down)
    link.behindSeconds = behind
    link.behindMessages = 0
    link.history = history
    let namespace = NamespaceLag(
      namespace: "demo/orders", to: "eu", behindSeconds: behind, behindMessages: 0, behindBytes: 0,
      worstTopic: nil, phase: .backingOff, reason: "", topics: 1, blockedTopics: blockedTopics)
    let report = LagReport(region: "us", incarnation: 1, asOfMs: nowMs, links: [link], namespaces: [namespace])
    let collector = LagCollector(targets: [.init(name: nil, adminURL: "http://us")]) { _ in MeshReports(report) }
    return await collector.collect(nowMs: { 77 })
  }

  /// A check of one namespace must not find well what a check of its link does not.
  @Test(arguments: [false, true])
  func aLinkThatIsDownIsNeverOK(onlyNamespaces: Bool) async {
    func verdict(_ lag: MeshLag, _ thresholds: LagThresholds = LagThresholds()) -> MeshLag.Verdict {
      lag.verdict(thresholds, onlyNamespaces: onlyNamespaces)
    }
    #expect(await verdict(lag(.down, nowMs: 10_000, behind: 0)) == .warning)
    #expect(await verdict(lag(.down, nowMs: 39_999, behind: 0)) == .warning)
    #expect(await verdict(lag(.down, nowMs: 40_000, behind: 0)) == .critical)
    #expect(await verdict(lag(.down, nowMs: 11_000, behind: 31)) == .critical)
    #expect(await verdict(lag(.down, nowMs: 9000, behind: nil)) == .unknown, "The source's clock was set back")
    #expect(await verdict(lag(.behind, nowMs: 99_000)) == .ok)
    let patient = LagThresholds(stoppedWarning: 2, stoppedCritical: 4)
    #expect(await verdict(lag(.down, nowMs: 11_000), patient) == .ok)
    #expect(await verdict(lag(.down, nowMs: 12_500), patient) == .warning)
    #expect(await verdict(lag(.down, nowMs: 14_000), patient) == .critical)
  }

  @Test func aNamespaceIsNotBlamedForTheTopicOfAnother() async {
    #expect(await lag(.blocked).verdict() == .warning)
    #expect(await lag(.blocked, blockedTopics: 1).verdict(onlyNamespaces: true) == .warning)
    #expect(await lag(.blocked, blockedTopics: 0).verdict(onlyNamespaces: true) == .ok)
  }

  @Test func whatDoesNotWorkHasNotWorkedSinceItLastDid() async {
    let history: [LinkLag.Change] = [
      .init(atMs: 1000, state: .down, reason: ""), .init(atMs: 2000, state: .ok, reason: ""),
      .init(atMs: 3000, state: .blocked, reason: ""), .init(atMs: 10_000, state: .down, reason: ""),
    ]
    #expect(await lag(.down, nowMs: 12_000, history: history).links.map(\.stoppedSeconds) == [9])
    #expect(await lag(.ok, nowMs: 12_000, history: history).links.map(\.stoppedSeconds) == [nil])
  }

  @Test(.virtualTime) func aRegionThatNeverAnswersHoldsNobody() async {
    let collector = LagCollector(
      targets: [.init(name: "us", adminURL: "http://us")], timeout: .milliseconds(10)
    ) { _ in
      await withUnsafeContinuation { (_: UnsafeContinuation<Void, Never>) in }
      throw CancellationError()
    }
    let lag = await collector.collect(nowMs: { 77 })
    #expect(lag.regions.map(\.problem) == ["no answer within 0.01s"])
    #expect(lag.verdict() == .unknown)
  }

  @Test func aCertificateThatExpiresSoonIsAWarning() async {
    var lag = await lag(.ok)
    lag.asOfMs = 0
    func verdict(daysLeft days: Int64) -> MeshLag.Verdict {
      lag.regions[0].certificates = [
        CertificateEnd(file: "us.crt", expiresAtMs: 900 * 86_400_000),
        CertificateEnd(file: "eu.crt", expiresAtMs: days * 86_400_000),
      ]
      return lag.verdict()
    }
    #expect(verdict(daysLeft: 31) == .ok)
    #expect(verdict(daysLeft: 29) == .warning)
    let lines = LagScreen(lag: lag, verdict: .warning, style: .init(color: false, unicode: false)).lines
    #expect(lines.contains("us: the certificate in eu.crt expires in 29d00h"))
    #expect(verdict(daysLeft: 0) == .critical)
  }
}
