import Catalog
import EventLoops
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore) struct DrainWindowTests {
  private let start: NIODeadline = .uptimeNanoseconds(1_000_000_000)

  /// Loads topics while there is room, and returns their number.
  private func fill(_ window: inout DrainWindow, _ namespace: String, second: Int64 = 0) throws -> Int {
    var count = 0
    while count < 1000, window.admits(try NamespaceName(namespace), limit: 20) {
      let name = try TopicName("persistent://\(namespace)/t\(second)-\(count)")
      window.beginLoading(name, now: start + .seconds(second))
      window.endLoading(name)
      count += 1
    }
    return count
  }

  private func report(_ entries: Int64, to window: inout DrainWindow, second: Int64) {
    window.report(
      Dictionary(uniqueKeysWithValues: window.loaded.map { ($0, entries) }), now: start + .seconds(second))
  }

  @Test func aSlowDrainKeepsItsPlacesAndLeavesSomeToOtherNamespaces() throws {
    var window = DrainWindow()
    #expect(try fill(&window, "a/slow") == 20)
    #expect(window.admits(try NamespaceName("a/slow"), limit: 0))
    for second in 1...Int64(100) {
      report(200 - second, to: &window, second: second)
      #expect(try fill(&window, "a/slow", second: second) == 0)
    }
    #expect(try fill(&window, "a/other", second: 100) == DrainWindow.reservedPlaces)
    report(0, to: &window, second: 101)
    #expect(try fill(&window, "a/slow", second: 101) == 20)
  }

  @Test func topicsThatSendNothingLetOthersTryEverMoreRarely() throws {
    var window = DrainWindow()
    #expect(try fill(&window, "a/held") == 20)
    var tries: [Int64: Int] = [:]
    for second in 1...Int64(200) {
      report(5, to: &window, second: second)
      let loads = try fill(&window, "a/held", second: second)
      if loads > 0 { tries[second] = loads }
    }
    #expect(tries == [10: 8, 30: 8, 70: 8, 150: 8])
  }
}
