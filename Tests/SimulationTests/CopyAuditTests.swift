import TestSupport
import Testing

@testable import Simulation

/// Each mix ends with the loss of the active region and a full read. The remedies show what health has reported.
@Suite("Simulation: copies are compared", .serialized, .oneCore) struct CopyAuditTests {
  private let publish = ">0:publish:active:0:0 "

  private func remedies(_ mix: String) throws -> [String] {
    let simulation = try TopicSimulation(mix: mix, seed: 1)
    try simulation.run()
    #expect(simulation.counts["final readings"] == 1)
    return simulation.counts.keys.filter { $0.hasPrefix("remedy ") }.map { String($0.dropFirst(7)) }.sorted()
  }

  @Test func aRestoredStandbyGetsItsIdleTopicsAgain() throws {
    let restore = ">3000:restoreDisks:standby:0:10000 +100:publish:active:0:0 +100:publish:active:2:0"
    #expect(try remedies("elections quorum idleUnloading \(publish) \(restore)") == [])
  }

  @Test func aRestoredOriginIsRepairedByReplacingItsTopics() throws {
    let restore = ">5000:restoreDisks:active:0:14000 +100:publish:active:0:0 +4000:plannedFailover:standby:0:0"
    #expect(try remedies("idleUnloading \(publish) \(restore)") == ["replace"])
  }

  @Test func aDeletedTopicIsReportedAndNotRecreated() throws {
    #expect(try remedies("idleUnloading \(publish) >8000:deleteTopic:standby:0:0") == ["refill"])
  }

  @Test(arguments: ["truncate", "shortTTL"]) func aStandbyReportsADiscardedBacklog(mistake: String) throws {
    #expect(try remedies("twoBrokers idleUnloading \(publish) >2000:\(mistake):standby:0:8000") == ["replace"])
  }

  @Test func aRefillFailsIfItCannotRestoreWhatWasTrimmed() throws {
    let work = String(repeating: publish, count: 3) + String(repeating: ">0:consume:active:0:0 ", count: 4)
    #expect(
      try remedies("shortLedgers cumulativeAcks \(work) >1000:zeroRetention:standby:0:6000 >1000:refill:standby:0:0")
        == ["replace"])
  }

  @Test func adoptionLeavesOutWhatWasReplicatedAgain() throws {
    let restore = ">3000:restoreMetadata:standby:0:3000 +1000:publish:active:0:0 +3000:publish:active:0:0"
    #expect(try remedies("idleUnloading \(publish) \(restore)") == [])
  }

  /// The commit and the unloading both come during the refill, which the backlog and the bandwidth limit prolong.
  @Test func aRebuiltStandbyShowsAWholeCommit() throws {
    let backlog = String(repeating: publish + ">0:publish:active:1:0 ", count: 5)
    let mix = """
      thirdRegion quorum transactions deduplication batches bandwidthLimit \(backlog) >3000:commit:active:0:12000
      +1000:plannedFailover:standby:0:0 +5500:rebuild:active:0:0 +9000:unloading:standby:0:0
      """
    #expect(try remedies(mix) == [])
  }
}
