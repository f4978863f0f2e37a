import Catalog
import EventLoops
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct RouteFinderTests {
  private typealias Hop = RouteFinder.Hop

  @Test func avoidsFailedDirectionsAndExcludedRegions() {
    let ring = RelayTopology(links: ["a": ["b", "d"], "b": ["a", "c"], "c": ["b", "d"], "d": ["a", "c"]])
    func path(_ broken: Hop..., excluding regions: Set<String> = []) -> String? {
      RouteFinder.path(Hop(from: "a", to: "c"), in: ring, avoiding: broken, excluding: regions)?.joined()
    }
    #expect(path() == "abc")
    #expect(path(Hop(from: "c", to: "b")) == "abc")
    #expect(path(Hop(from: "b", to: "c")) == "adc")
    #expect(path(Hop(from: "b", to: "c"), excluding: ["d"]) == nil)
  }

  @Test func aFailureAppliesToItsNamespaceForALimitedTime() throws {
    var finder = RouteFinder()
    let (one, other, hop) = (try NamespaceName("t/one"), try NamespaceName("t/other"), Hop(from: "a", to: "b"))
    let start = NIODeadline.uptimeNanoseconds(1)
    finder.failed(hop, in: one, reason: "down", now: start)
    #expect(finder.recentFailures(in: one, now: start) == [hop: "down"])
    #expect(finder.recentFailures(in: other, now: start).isEmpty)
    #expect(finder.recentFailures(in: one, now: start + RouteFinder.memory).isEmpty)
  }
}
