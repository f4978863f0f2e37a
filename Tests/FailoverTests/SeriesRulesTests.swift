import FailoverFixtures
import TestSupport
import Testing

@testable import Catalog
@testable import Failover

@Suite(.oneCore) struct SeriesRulesTests {
  private let chosen = MandateSketch.activeInUS.choosing(.shared)

  private func activation(_ home: NamespaceHome, _ region: String, lost: Set<String> = []) -> NamespaceHome {
    home.activating(region, at: MandateSketch.address(region), lost: lost, nowMs: home.sinceMs + 1)
  }

  private func series(in region: String = "us", isLocal: Bool = true, level: Int = 0) throws -> MessageIDSeries {
    try SeriesRules(chosen).series(id: 7, in: region, .init(needsLocalHistory: isLocal, highestLevel: level)).get()
  }

  private func started(isLocal: Bool = true) throws -> NamespaceHome {
    SeriesRules(chosen).applying(
      .starts(try series(isLocal: isLocal), because: .notChosen), to: activation(chosen, "us"))
  }

  private func moving(_ home: NamespaceHome, to region: String, lost: Set<String> = []) throws -> NamespaceHome {
    let rules = SeriesRules(home)
    let next = rules.applying(
      rules.outlook(in: region, standing: nil, unreachable: lost), to: activation(home, region, lost: lost))
    try next.validate()
    return next
  }

  @Test(arguments: [false, true], [0, 1, 9]) func aSeriesStartsAboveEveryLevel(isLocal: Bool, level: Int) throws {
    let series = try series(isLocal: isLocal, level: level)
    let lowest = series.historyEpoch(in: series.firstEpoch)
    #expect(lowest == max(1, level) + 1)
    #expect(SeriesRules.obstacle(to: series, after: .init(highestLevel: lowest - 1)) == nil)
    #expect(SeriesRules.obstacle(to: series, after: .init(highestLevel: lowest)) != nil)
    #expect((SeriesRules.obstacle(to: series, after: .init(needsLocalHistory: true)) == nil) == isLocal)
  }

  @Test(arguments: [950, Int.max]) func noSeriesStartsNearTheLastEpoch(level: Int) {
    #expect(throws: RenumberingReason.self) { try series(level: level) }
  }

  @Test func localHistoryLastsFor31Failovers() throws {
    var home = try started()
    for index in 0..<31 { home = try moving(home, to: index % 2 == 0 ? "eu" : "us") }
    #expect(home.series != nil)
    #expect(try moving(home, to: "us").sharedIDs?.setback?.kind == .exhausted)
  }

  @Test func aForcedFailoverMustBeConfirmed() throws {
    let forced = try moving(started(), to: "eu", lost: ["us"])
    let (confirmed, refuted) = (forced.confirmingTakeover(), forced.refutingTakeover(reason: "late"))
    #expect(forced < confirmed && confirmed < refuted && refuted < forced.beginning(to: "us", nowMs: 9))
    #expect(!refuted.supersedes(forced) && refuted.confirmingTakeover() == refuted)
    #expect(try [forced, confirmed, refuted].map { try moving($0, to: "us").series != nil } == [false, true, false])
    #expect(try moving(confirmed, to: "us", lost: ["eu"]).awaitsConfirmation)
  }

  @Test func everyOtherNewEpochEndsTheSeriesAndKeepsTheChoice() throws {
    let home = try started()
    let ended = try [
      home.releasing(nowMs: 9), home.resettingEpochs(nowMs: 9), home.copied(into: "us", over: NamespaceHome()),
      #require(home.separating("eu", from: ["us"], nowMs: 9)), activation(home, "us"),
      moving(home, to: "eu", lost: ["us", "ap"]), moving(home.beginning(to: "ap", nowMs: 9), to: "eu", lost: ["ap"]),
    ]
    for next in ended {
      try next.validate()
      #expect(next.epoch > home.epoch && next.series == nil && next.sharedIDs?.setback != nil)
    }
  }

  @Test(arguments: ["us", "ap"], [StepScene.Starter.command, .winner])
  func aTakeoverDuringAStartOutranksIt(first: String, starter: StepScene.Starter) throws {
    let series = try series(in: first)
    let home = chosen.beginning(to: first, nowMs: 5).planning(.init(to: series))
    var scene = StepScene(starter: starter, isForced: true, home: home)
    scene.down = [first]
    let next = try #require(scene.play().activation).home
    try next.validate()
    #expect(next.epoch == series.firstEpoch + 1 && next.series == nil)
    #expect(home.cancelling().sharedIDs == chosen.sharedIDs)
  }

  @Test(arguments: ["us", "eu"], [false, true]) func aStartLooksDrainedToTheTrail(local: String, isLocal: Bool) throws {
    let home = try started(isLocal: isLocal)
    let first = EpochTrail.extending(nil, from: NamespaceHome(), to: chosen, in: local)
    let trail = EpochTrail.extending(first, from: chosen, to: home, in: local)
    #expect(trail?.isUnbroken(since: .init(chosen)) == true && EpochTrail.lastUndrainedEpoch(of: home, trail) == 0)
  }

  @Test(arguments: [false, true]) func anElectionWithoutATakeoverNeedsTheSurvivorsBacklog(isSlow: Bool) throws {
    let home = try moving(moving(started(), to: "ap"), to: "us")
    let scene = StepScene(starter: .winner, acceptsLoss: true, home: home, cause: .sickness, slow: isSlow ? ["ap"] : [])
    let next = try #require(scene.play().activation).home
    #expect(next.takeover == nil && next.series == (isSlow ? nil : home.series))
  }

  @Test func earlierReleasesCanNeitherReadNorDropASeries() throws {
    let home = try started()
    var policies = NamespacePolicies()
    policies.home = home
    let bytes = try PolicyJSON.encodeStored(policies)
    #expect(try bytes[0] == 0 && PolicyJSON.decodeStored(NamespacePolicies.self, from: bytes, at: "k").home == home)
    var passedOn = home.beginning(to: "eu", nowMs: 9)
    passedOn.sharedIDs = nil
    #expect(passedOn.keepingSeries(of: home) == home.beginning(to: "eu", nowMs: 9))
    policies.home = SeriesRules(home, choice: .local).applying(.renumbered(.notChosen), to: activation(home, "us"))
    let text = String(decoding: try PolicyJSON.encodeStored(policies), as: UTF8.self)
    #expect(text.first == "{" && !text.contains("shared"))
  }

  @Test(arguments: [Int.min, -1, 2000, Int.max]) func numbersOutOfRangeAreRefused(number: Int) throws {
    var homes = Array(repeating: try started().beginning(to: "us", nowMs: 9), count: 4)
    let series = MessageIDSeries(id: 1, firstEpoch: number, firstRegion: "us", hasLocalHistory: true)
    homes[0].sharedIDs?.series = series
    homes[1].sharedIDs?.claimedEpoch = number
    homes[2].sharedIDs?.skippedEpochs = number
    homes[3] = homes[3].planning(.init(to: series))
    for home in homes { #expect(throws: PolicyError.self) { try home.validate() } }
  }
}
