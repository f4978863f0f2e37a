import Statistics
import Testing

@testable import MeshHealth

struct LoadChecksTests {
  @Test func protectionIsNamedOnceWhenADiskIsFull() throws {
    let region = MeshLag.Region(name: "eu", adminUrl: "", answered: true, isCurrent: true, problem: nil)
    var lag = MeshLag(asOfMs: 0, regions: [region], links: [], namespaces: [])
    let load = try #require(RegionLoad(bottlenecks: [], disks: [], writers: [:], protected: ["acme/orders": 7200]))
    lag.loads["eu"] = RegionLoad(uniting: [load, load])
    let text = "a bookie is running out of disk space, and protection delays trimming in acme/orders (2h00m)"
    #expect(Finding.all(in: HealthFacts(lag)).with(.diskSpace).map(\.text) == [text])
  }

  @Test func aBusyDestinationIsNamedWithItsTenantInsteadOfTheNetwork() {
    let region = MeshLag.Region(name: "eu", adminUrl: "", answered: true, isCurrent: true, problem: nil)
    let slow = LinkLag(to: "eu", state: .behind, reason: "window full", sinceMs: 0, connected: true)
    let link = MeshLag.Link(from: "us", isCurrent: true, ageSeconds: 0, stoppedSeconds: nil, lag: slow)
    var lag = MeshLag(asOfMs: 0, regions: [region], links: [link], namespaces: [])
    let user = RegionLoad.User(heaviestOf: ["loud": 96e6, "quiet": 4e6])
    lag.loads["eu"] = RegionLoad(
      bottlenecks: [.init(resource: "storage", broker: "b1", heaviest: user)], disks: [], writers: [:])
    let findings = Finding.all(in: HealthFacts(lag))
    let text = "the bookies of broker b1 are saturated; tenant loud causes 96% of the load and gets 96.0 MB/s"
    #expect(findings.with(.bottleneck).first?.text == text)
    #expect(findings.with(.link).first?.remedy.hasPrefix("In eu, " + text) == true)
  }
}
