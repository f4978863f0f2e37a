import Catalog
import LogModel
import TestSupport
import Testing

@testable import Failover

@Suite(.oneCore) struct CopyRulesTests {
  private let topic: TopicName
  private let entry = Shortfall.Entry(ledgerID: 5, entryID: 9, storedAtMs: 1_000_000)

  init() throws { topic = try TopicName("persistent://a/b/t") }

  private var restored: CopyRecord {
    var record = CopyRecord()
    record.noteRestore(losing: 1, in: 3, peers: ["us"])
    return record
  }

  private func copy(_ change: (inout CopySummary) -> Void = { _ in }) -> CopySummary {
    var summary = CopySummary(of: topic)
    summary.retainsSinceMs = 0
    change(&summary)
    return summary
  }

  private func rules(_ own: CopySummary?, _ theirs: CopySummary, _ record: CopyRecord = CopyRecord()) -> CopyRules {
    var rules = CopyRules(own, against: theirs, of: "us", record)
    rules.isStandby = true
    return rules
  }

  @Test func aCopyMustHaveWhatItConfirmed() {
    let own = copy { $0.received = entry }
    #expect(rules(own, copy { $0.confirmed = entry.position }).loss { _ in .held } == nil)
    let behind = rules(own, copy { $0.confirmed = Position(ledgerID: 5, entryID: 10) })
    #expect(behind.loss { _ in .held }?.kind == .behind && behind.needsStreams)
  }

  @Test func aHiddenCommitIsALossUntilItIsAcceptedReplacedOrTrimmed() throws {
    var record = CopyRecord()
    func loss(hiddenAtMs: Int64?, retainedSinceMs: Int64 = 0) -> Shortfall? {
      rules(copy { $0.hiddenAtMs = hiddenAtMs }, copy { $0.retainsSinceMs = retainedSinceMs }, record)
        .loss { _ in .held }
    }
    let (first, second) = (try #require(loss(hiddenAtMs: 1000)), try #require(loss(hiddenAtMs: 2000)))
    record.conclude(Shortfalls([first]), isWhole: true, by: "us")
    #expect(record.isInDoubt && first.isOnlyHidden)
    #expect(loss(hiddenAtMs: nil) == nil)
    #expect(loss(hiddenAtMs: 1000, retainedSinceMs: 60_000) == nil)
    record.acceptLoss()
    record.conclude(Shortfalls([first]), isWhole: true, by: "us")
    #expect(!record.isInDoubt)
    record.conclude(Shortfalls([second]), isWhole: true, by: "us")
    #expect(record.isInDoubt)
  }

  @Test func onlyARestoreRecreatesAMissingTopic() {
    var theirs = copy { $0.confirmed = entry.position }
    #expect(rules(nil, theirs).loss { _ in .missing }?.kind == .deleted && !rules(nil, theirs).needsStreams)
    #expect(rules(nil, theirs, restored).needsStreams)
    theirs.allowsDeletion = true
    #expect(rules(nil, theirs).loss { _ in .missing } == nil)
    (theirs.allowsDeletion, theirs.retainsSinceMs) = (false, nil)
    #expect(rules(nil, theirs).loss { _ in .missing } == nil)
  }

  @Test func aTopicThatARestoredStandbyBringsBackIsNoLoss() {
    func isLoss(restoredAtMs: Int64?, isStandby: Bool = false, _ record: CopyRecord = CopyRecord()) -> Bool? {
      var judged = rules(nil, copy { ($0.received, $0.restoredAtMs) = (entry, restoredAtMs) }, record)
      judged.isStandby = isStandby
      return judged.loss { _ in .missing }?.isLoss
    }
    #expect(isLoss(restoredAtMs: 2_000_000) == false)
    #expect(isLoss(restoredAtMs: nil) == true)
    #expect(isLoss(restoredAtMs: 500_000) == true, "the topic was in use after the restore")
    #expect(isLoss(restoredAtMs: 2_000_000, isStandby: true) == true)
    #expect(isLoss(restoredAtMs: 2_000_000, restored) == true)
    var cancelled = CopyRecord()
    cancelled.noteCancelledRefill(of: topic, from: ["us"])
    #expect(isLoss(restoredAtMs: 2_000_000, cancelled) == true)
  }

  @Test func anOriginsHoleOutlastsTheWatermarkButNotRetention() throws {
    var (theirs, record) = (copy { $0.received = entry }, restored)
    #expect(rules(copy(), theirs).loss { _ in .reused } == nil)
    #expect(rules(copy(), theirs).loss { _ in .earlier(isRefilled: true) } == nil)
    let hole = try #require(rules(copy(), theirs, record).loss { _ in .reused })
    record.add(hole, heldBy: "us")
    theirs.received = .init(ledgerID: 8, entryID: 0, storedAtMs: 3_000_000)
    #expect(rules(copy(), theirs, record).loss { $0 == entry ? .missing : .held } == hole)
    theirs.retainsSinceMs = 2_000_000
    #expect(rules(copy(), theirs, record).loss { $0 == entry ? .missing : .held } == nil)
  }

  @Test(arguments: [(60_000, 70_000, false), (60_000, 5000, true), (1000, 70_000, true)] as [(Int64, Int64, Bool)])
  func aDiscardCountsIfTheActiveRegionWouldKeepIt(ownTTLMs: Int64, ageMs: Int64, counts: Bool) {
    var backlog = CopySummary.Subscription(name: "s", generation: 0, backlogEntries: 3, backlogBytes: 30)
    backlog.first = .init(origin: .init(region: "us", incarnation: 1), position: entry.position, epoch: 1, ageMs: ageMs)
    let own = copy {
      ($0.expiryMs, $0.subscriptions) = (
        ownTTLMs, [.init(name: "s", generation: 0, backlogEntries: 0, backlogBytes: 0)]
      )
    }
    #expect(
      rules(own, copy { ($0.expiryMs, $0.subscriptions) = (60_000, [backlog]) }).exposedSubscriptions.isEmpty != counts)
  }

  @Test(arguments: [(500, 0, true), (700, 500, true), (700, 760, false), (800, 0, false)] as [(Int64, Int64, Bool)])
  func anEqualQuotaExcusesOnlyWhatItWouldEvict(theirBytes: Int64, ownBytes: Int64, counts: Bool) {
    func limited(_ bytes: Int64) -> CopySummary {
      copy {
        $0.evictionBytes = 800
        $0.subscriptions = [.init(name: "s", generation: 0, backlogEntries: bytes / 10, backlogBytes: bytes)]
        $0.isLoaded = true
      }
    }
    var judged = rules(limited(ownBytes), limited(theirBytes))
    #expect(judged.exposedSubscriptions.isEmpty != counts)
    judged.isStandby = false
    #expect(judged.exposedSubscriptions.isEmpty)
    judged.areAllActive = true
    #expect(judged.exposedSubscriptions.isEmpty != counts)
  }

  @Test func theHistoryOfALostOriginCountsAfterARestore() {
    let theirs = copy { $0.history = [.init(region: "us", incarnation: 7): entry] }
    var after = rules(copy(), theirs, restored)
    #expect(rules(copy(), theirs).loss { _ in .held } == nil && after.loss { _ in .held }?.kind == .history)
    after.ownHistory = theirs.history.mapValues(\.position)
    #expect(after.loss { _ in .held } == nil)
  }

  @Test func aNewStandbyLacksTheMessagesOfARegionThatHasLeft() {
    let origin = TopicTally.Origin(region: "ap", incarnation: 7)
    var new = rules(copy(), copy { ($0.history, $0.formerOrigins) = ([origin: entry], [origin]) })
    var expected = Shortfall(.history, in: topic, formerRegion: "ap")
    expected.parts = ["ap 5:9"]
    #expect(new.loss { _ in .held } == expected)
    // The last ones may have been for other regions.
    new.ownHistory = [origin: Position(ledgerID: 5, entryID: 0)]
    #expect(new.loss { _ in .held } == nil)
  }

  @Test func aCancelledRefillIsInDoubtUntilItsTopicIsRefilled() throws {
    var (theirs, record) = (copy { $0.received = entry }, CopyRecord())
    func loss() -> Shortfall? { rules(copy(), theirs, record).loss { _ in .earlier(isRefilled: true) } }
    record.noteCancelledRefill(of: topic, from: ["us"])
    record.concludeRefill(of: try TopicName("persistent://a/b/other"), from: ["us"], different: [:], nowMs: 2_000_000)
    #expect(record.isInDoubt)
    record.conclude(Shortfalls([try #require(loss())]), isWhole: true, by: "us")
    theirs.received = nil
    #expect(record.isInDoubt && loss()?.kind == .rolledBack)
    theirs.received = entry
    record.concludeRefill(of: topic, from: ["us"], different: [:], nowMs: 3_000_000)
    #expect(!record.isInDoubt && loss() == nil)
  }

  @Test func aRefillExcusesOnlyTheCopiesThatItHasCompared() throws {
    var record = CopyRecord()
    func loss(in name: TopicName, createdAtMs: Int64 = 1_500_000) -> Shortfall.Kind? {
      var theirs = CopySummary(of: name)
      (theirs.retainsSinceMs, theirs.received) = (0, entry)
      var judged = rules(CopySummary(of: name), theirs, record)
      judged.createdAtMs = createdAtMs
      return judged.loss { _ in .earlier(isRefilled: false) }?.kind
    }
    let other = try TopicName("persistent://a/b/other")
    record.concludeRefill(of: topic, from: ["us"], different: [:], nowMs: 2_000_000)
    #expect(loss(in: topic) == nil && loss(in: topic.partition(1)) == nil)
    #expect(loss(in: other) == .rolledBack)
    #expect(loss(in: topic, createdAtMs: 2_500_000) == .rolledBack, "it was deleted after its refill")
    record.concludeRefill(of: nil, from: ["us"], different: [:], nowMs: 3_000_000)
    #expect(loss(in: other) == nil && loss(in: topic, createdAtMs: 2_500_000) == nil)
    #expect(loss(in: other, createdAtMs: 3_500_000) == .rolledBack)
  }

  @Test func aRefillOfAnotherTopicDoesNotExcuseAFormerRegionsMessages() throws {
    let origin = TopicTally.Origin(region: "ap", incarnation: 7)
    let theirs = copy { ($0.history, $0.formerOrigins) = ([origin: entry], [origin]) }
    var record = CopyRecord()
    record.concludeRefill(of: try TopicName("persistent://a/b/other"), from: ["us"], different: [:], nowMs: 2_000_000)
    #expect(rules(copy(), theirs, record).loss { _ in .held }?.kind == .history)
    record.concludeRefill(of: topic, from: ["us"], different: [:], nowMs: 3_000_000)
    #expect(rules(copy(), theirs, record).loss { _ in .held } == nil)
  }

  @Test func noAuditClearsWhatARefillCouldNotList() {
    var record = CopyRecord()
    record.concludeRefill(of: nil, from: ["us"], different: ["us": (0..<150).map(topic.partition)], nowMs: 1)
    record.conclude(Shortfalls(), isWhole: true, by: "us")
    #expect(record.shortfalls["us"]?.openUnlisted == 50)
    record.concludeRefill(of: nil, from: ["us"], different: [:], nowMs: 2)
    record.add(Shortfall(.behind, in: topic), heldBy: "us")
    record.conclude(Shortfalls(), isWhole: false, repaired: [topic], by: "us")
    #expect(!record.isInDoubt)
  }

  @Test func keysAreAtRiskOnlyAfterTrimmingWithoutCompaction() {
    let results = [nil, .compacted, .compactedLate, FailoverFacts.Keys.trimmed].map { keys in
      rules(copy { $0.keys = keys }, copy { $0.keys = .compacted }).mayLackKeys
    }
    #expect(results == [false, false, true, true])
  }

  @Test func onlyAWholeComparisonWithoutLossEndsADoubt() {
    var record = restored
    record.conclude(Shortfalls(), isWhole: false, by: "us")
    record.conclude(Shortfalls(), isWhole: true, by: "ap")
    record.concludeRefill(of: topic, from: ["us"], different: [:], nowMs: 1)
    #expect(record.isInDoubt && record.isRestored)
    record.conclude(Shortfalls([Shortfall(.discarded, in: topic)]), isWhole: true, by: "us")
    record.noteRestore(losing: 1, in: 3, peers: ["us"])
    #expect(!record.isInDoubt && !record.isRestored)
  }

  @Test(arguments: [Shortfall.Kind.behind, .history, .deleted])
  func anAcceptanceDoesNotCoverALaterLossOfItsKind(kind: Shortfall.Kind) throws {
    var record = CopyRecord()
    func audit(losses: Int64) throws {
      var theirs: CopySummary = copy()
      if kind == .history {
        let origins: [TopicTally.Origin] = (0..<losses).map { TopicTally.Origin(region: "r\($0)", incarnation: 7) }
        for origin in origins { theirs.history[origin] = entry }
        theirs.formerOrigins = origins
      } else {
        theirs.confirmed = Position(ledgerID: 5, entryID: losses)
      }
      let judged: CopyRules = rules(kind == .deleted ? nil : copy(), theirs, record)
      let found: Shortfall = try #require(judged.loss { _ in .held })
      #expect(found.kind == kind)
      record.conclude(Shortfalls([found]), isWhole: true, by: "us")
    }
    try audit(losses: 1)
    record.acceptLoss()
    try audit(losses: 1)
    #expect(!record.isInDoubt)
    try audit(losses: 2)
    #expect(record.isInDoubt)
  }

  @Test(arguments: [1, 300]) func anAcceptanceCoversOnlyWhatWasKnown(count: Int) {
    var (record, found) = (CopyRecord(), Shortfalls((0..<count).map { Shortfall(.deleted, in: topic.partition($0)) }))
    record.conclude(found, isWhole: true, by: "us")
    record.acceptLoss()
    record.conclude(found, isWhole: true, by: "us")
    #expect(!record.isInDoubt && found.listed.count <= Shortfalls.mostListed)
    found.add(Shortfall(.deleted, in: topic))
    record.conclude(found, isWhole: true, by: "us")
    #expect(record.isInDoubt)
  }

  @Test(arguments: [false, true]) func aRestoredLineageNeverCatchesUp(restarts: Bool) {
    var lineage = Lineage()
    let first = lineage.advance(after: nil, incarnation: 1, newRun: 1)
    var snapshot = lineage
    let lost = lineage.advance(after: first, incarnation: 1, newRun: 2)
    var latest = restarts ? nil : lost
    for run in Int64(3)...200 {
      latest = snapshot.advance(after: latest, incarnation: 1, newRun: run)
      _ = lineage.advance(after: nil, incarnation: 1, newRun: run)
      #expect(snapshot.hasLost(lost) && !snapshot.hasLost(first) && !lineage.hasLost(lost))
    }
    #expect(Lineage().hasLost(first))
  }
}
