import Statistics
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct CanaryFindingTests {
  private func expect(_ verdict: MeshLag.Verdict, _ status: DoctorRow.Status, _ change: (inout CanaryStatus) -> Void) {
    var canary = CanaryStatus()
    change(&canary)
    var link = LinkLag(to: "eu", state: .ok, reason: "", sinceMs: 0, connected: true)
    (link.behindSeconds, link.canary) = (0, canary)
    let lag = MeshLag(
      asOfMs: 1, regions: [.init(name: "us", adminUrl: "http://us", answered: true, isCurrent: true)],
      links: [.init(from: "us", isCurrent: true, ageSeconds: 0, lag: link, reportedAtMs: 1)], namespaces: [])
    #expect(lag.verdict() == verdict && lag.verdict(onlyNamespaces: true) == verdict, "\(canary)")
    #expect((Finding.all(in: HealthFacts(lag)).canaryHeadline == nil) == (verdict == .ok))
    #expect(DoctorRow.all(in: HealthFacts(lag)).first { $0.check == "canary to eu" }?.status == status)
  }

  @Test func theCanaryDecidesTheVerdictOfAnIdleLink() {
    expect(.ok, .ok) { $0.latencyMs = 80 }
    expect(.ok, .notice) { $0.isSkipped = true }
    expect(.unknown, .fail) { _ in }
    expect(.warning, .fail) { ($0.latencyMs, $0.isFailing, $0.failingSeconds) = (80, true, 1) }
    expect(.critical, .fail) { ($0.isFailing, $0.failingSeconds) = (true, 30) }
  }
}
