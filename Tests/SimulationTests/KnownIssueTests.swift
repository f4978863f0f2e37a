import TestSupport
import Testing

@testable import Simulation

/// `KnownIssue` has the cause of each. When one is fixed, its mix must pass, and stays as a test.
@Suite("Simulation: known issues", .serialized, .oneCore) struct KnownIssueTests {
  private func publish(_ times: Int, to topic: Int = 0) -> String {
    String(repeating: ">0:publish:active:\(topic):0 ", count: times)
  }

  private func run(_ mix: String, showing issue: KnownIssue) throws {
    try withKnownIssue("\(issue)") {
      try TopicSimulation(mix: mix, seed: 1).run()
    } matching: {
      guard let found = ($0.error as? Breaches)?.all.map(KnownIssue.init) else { return false }
      return found.contains(issue) && !found.contains(nil)
    }
  }

  @Test func aRestoredStandbyDoesNotTakeOverWithoutItsIdleTopics() throws {
    try run(
      "elections quorum idleUnloading \(publish(1)) >3000:restoreDisks:standby:0:10000 +100:publish:active:0:0",
      showing: .lostCopy)
  }

  @Test func healthReportsABacklogThatAStandbyHasDiscarded() throws {
    try run("elections quorum \(publish(1)) >2000:expire:standby:0:0", showing: .discardedCopy)
  }

  @Test func aRefillRestoresWhatAStandbyHasTrimmed() throws {
    let consume = String(repeating: ">0:consume:active:0:0 ", count: 4)
    try run(
      "shortLedgers cumulativeAcks \(publish(3)) \(consume) >1000:zeroRetention:standby:0:6000 >1000:refill:standby:0:0",
      showing: .incompleteRefill)
  }

  /// The commit and the unloading both come during the refill, which the backlog and the bandwidth limit prolong.
  @Test func aRebuiltStandbyShowsAWholeCommit() throws {
    let backlog = String(repeating: publish(1) + publish(1, to: 1), count: 5)
    try run(
      """
      thirdRegion quorum transactions deduplication batches bandwidthLimit \(backlog) >3000:commit:active:0:12000
      +1000:plannedFailover:standby:0:0 +5500:rebuild:active:0:0 +9000:unloading:standby:0:0
      """, showing: .tornRefill)
  }

  @Test func anActiveRegionServesAfterItsSnapshotIsRestored() throws {
    try run("elections quorum >0:restoreDisks:active:0:500", showing: .restoredVote)
  }

  @Test func adoptionLeavesOutWhatWasReplicatedAgain() throws {
    try run(
      "idleUnloading \(publish(1)) >3000:restoreMetadata:standby:0:3000 +1000:publish:active:0:0 +3000:publish:active:0:0",
      showing: .adoptedTwice)
  }

  @Test func adoptedMessagesWithANewerSchemaAreReplicated() throws {
    try run(
      """
      schemas idleUnloading \(publish(1)) >3000:restoreMetadata:active:0:6000 +100:pauseLink:standby:0:3000
      +100:isolate:standby:0:12000 +500:publish:active:0:0 \(publish(4))
      """, showing: .adoptedSchema)
  }

  @Test func restoredMessagesSurviveAnElection() throws {
    try run(
      "elections quorum backups bandwidthLimit batches \(publish(3)) >0:restoreTopic:active:0:0 >1000:kill:active:0:20000",
      showing: .hiddenRestore)
  }
}
