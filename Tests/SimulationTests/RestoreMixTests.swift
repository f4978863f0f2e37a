import TestSupport
import Testing

@testable import Simulation

@Suite("Simulation: restores", .serialized, .oneCore) struct RestoreMixTests {
  private func publish(_ times: Int) -> String {
    String(repeating: ">0:publish:active:0:0 ", count: times)
  }

  private func run(_ mix: String) throws { try TopicSimulation(mix: mix, seed: 1).run() }

  @Test func anActiveRegionServesAfterItsSnapshotIsRestored() throws {
    try run("elections quorum >0:restoreDisks:active:0:500")
  }

  @Test func adoptedMessagesWithANewerSchemaAreReplicated() throws {
    try run(
      """
      schemas idleUnloading \(publish(1)) >3000:restoreMetadata:active:0:6000 +100:pauseLink:standby:0:3000
      +100:isolate:standby:0:12000 +500:publish:active:0:0 \(publish(4))
      """)
  }

  @Test(arguments: ["", "thirdRegion"])
  func twoRestoredRegionsAreRepaired(feature: String) throws {
    try run(
      """
      allActive steadyTraffic \(feature) \(publish(2)) >0:restoreDisks:active:0:6000 >3000:restoreDisks:lastStandby:0:6000
      """)
  }

  @Test(arguments: ["commit", "abort"])
  func aRebuildEndsAlthoughTheQuorumHoldsAnAdoptedTransaction(ending: String) throws {
    try run("elections quorum transactions \(publish(1)) >0:\(ending):active:0:30000 +15500:rebuild:active:0:1000")
  }

  @Test func disksFromBeforeAReplacementAreRepaired() throws {
    try run(
      """
      shortLedgers offload backups \(publish(6)) >3000:replace:standby:0:0 +600:restoreDisks:standby:0:3000 \(publish(2))
      """)
  }

  @Test func restoredMessagesSurviveAnElection() throws {
    try run(
      "elections quorum backups bandwidthLimit batches \(publish(3)) >0:restoreTopic:active:0:0 >1000:kill:active:0:20000"
    )
  }
}
