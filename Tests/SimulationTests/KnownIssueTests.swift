import TestSupport
import Testing

@testable import Simulation

/// `KnownIssue` has the cause of each. When one is fixed, its mix must pass, and stays as a test.
@Suite("Simulation: known issues", .serialized, .oneCore) struct KnownIssueTests {
  private func publish(_ times: Int) -> String {
    String(repeating: ">0:publish:active:0:0 ", count: times)
  }

  private func run(_ mix: String, showing issue: KnownIssue) throws {
    try withKnownIssue("\(issue)") {
      try TopicSimulation(mix: mix, seed: 1).run()
    } matching: {
      guard let found = ($0.error as? Breaches)?.all.map(KnownIssue.init) else { return false }
      return found.contains(issue) && !found.contains(nil)
    }
  }

  @Test func anActiveRegionServesAfterItsSnapshotIsRestored() throws {
    try run("elections quorum >0:restoreDisks:active:0:500", showing: .restoredVote)
  }

  @Test func adoptedMessagesWithANewerSchemaAreReplicated() throws {
    try run(
      """
      schemas idleUnloading \(publish(1)) >3000:restoreMetadata:active:0:6000 +100:pauseLink:standby:0:3000
      +100:isolate:standby:0:12000 +500:publish:active:0:0 \(publish(4))
      """, showing: .adoptedSchema)
  }

  @Test func restoredMessagesSurviveAnElection() throws {
    try TopicSimulation(
      mix:
        "elections quorum backups bandwidthLimit batches \(publish(3)) >0:restoreTopic:active:0:0 >1000:kill:active:0:20000",
      seed: 1
    ).run()
  }
}
