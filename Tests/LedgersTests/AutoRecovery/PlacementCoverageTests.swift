import TestSupport
import Testing

@testable import Ledgers

@Suite(.oneCore) struct PlacementCoverageTests {
  private typealias Stays = [String: BookiePlace.Stay]

  private func stay(_ rack: String, since arrival: Int = 1, group: String? = nil) -> BookiePlace.Stay {
    BookiePlace.Stay(place: BookiePlace(rack: rack, group: group, isWritable: true), arrival: arrival)
  }

  /// The seconds at which checks run, if the bookies change at the given seconds.
  private func checks(_ changes: [Int64: Stays]) -> [Int64] {
    var coverage = PlacementCoverage(moveDelayMs: 5_000)
    var stays = Stays()
    return (0...Int64(60)).filter { second in
      stays = changes[second] ?? stays
      guard coverage.isDue(stays, nowMs: second * 1_000) else { return false }
      coverage.lastCheck = .init(startMs: second * 1_000, stays: stays)
      return true
    }
  }

  @Test func oneRackIsNeverChecked() {
    #expect(checks([0: ["a": stay("/1")], 9: ["a": stay("/1"), "b": stay("/1", since: 2)]]) == [])
  }

  @Test func aReturnIsCheckedAtOnceAndAnAbsenceIsNot() {
    let two = ["a": stay("/1"), "b": stay("/2")]
    let all = { (arrival: Int) in two.merging(["c": stay("/2", since: arrival)]) { $1 } }
    #expect(checks([0: all(1), 10: two, 20: all(2)]) == [0, 20])
    // The absence lies between two polls.
    #expect(checks([0: all(1), 20: all(2)]) == [0, 20])
  }

  @Test func movesAreCheckedAfterTheLastOne() {
    let changes: [Int64: Stays] = [
      0: ["a": stay("/0"), "b": stay("/0")], 10: ["a": stay("/1", since: 2), "b": stay("/0")],
      13: ["a": stay("/1", since: 2), "b": stay("/2", since: 3)],
      30: ["a": stay("/1", since: 4, group: "fast"), "b": stay("/2", since: 3)],
    ]
    #expect(checks(changes) == [18, 35])
  }

  @Test func aReturnDoesNotWaitForAMove() {
    let moved = ["a": stay("/1", since: 2), "b": stay("/0")]
    let returned = moved.merging(["c": stay("/2", since: 3)]) { $1 }
    #expect(checks([0: ["a": stay("/0"), "b": stay("/0")], 10: moved, 12: returned]) == [12])
  }

  @Test func onlyABookieThatBecomesWritableNeedsACheck() {
    let (writable, readOnly) = (stay("/1").place, BookiePlace(rack: "/1", group: nil, isWritable: false))
    #expect(readOnly.isCovered(by: writable) && !writable.isCovered(by: readOnly))
  }

  @Test func aCheckDoesNotCoverABookieThatReturnedDuringIt() {
    var coverage = PlacementCoverage(moveDelayMs: 5_000)
    coverage.lastCheck = .init(startMs: 0, stays: ["a": stay("/1"), "b": stay("/2")])
    let now = ["a": stay("/1"), "b": stay("/2", since: 2)]
    #expect(coverage.covered(now).keys.sorted() == ["a"])
    #expect(PlacementCoverage.isPending(now.mapValues(\.place), covered: coverage.covered(now)))
  }
}
