import TestSupport
import Testing

@testable import Simulation

/// The applications publish and consume between a restore of the metadata and `ledgers adopt`.
@Suite("Simulation: ledgers are adopted after new traffic", .serialized, .oneCore) struct LateAdoptionTests {
  private func remedies(beforeTheCrash steps: String) throws -> [String] {
    let mix = """
      idleUnloading >0:publish:active:0:0 >3000:restoreMetadata:active:0:6000 +500:publish:active:0:0 \(steps)
      +4000:publish:active:0:0 >0:consume:active:0:0
      """
    let simulation = try TopicSimulation(mix: mix, seed: 1)
    try simulation.run()
    #expect(simulation.counts["adoptions"] == 1)
    #expect(simulation.counts["final readings"] == 1)
    return simulation.counts.keys.filter { $0.hasPrefix("remedy ") }.map { String($0.dropFirst(7)) }.sorted()
  }

  @Test func aStandbyThatHasEverythingNeedsNoRepair() throws {
    #expect(try remedies(beforeTheCrash: "+2500:publish:active:0:0") == [])
  }

  /// It needs a replacement only if the new messages reach it before the adoption.
  @Test(arguments: ["pauseLink:standby:0:5000", "isolate:standby:0:8000"])
  func aStandbyThatLacksAdoptedMessagesGetsThem(outage: String) throws {
    let applied = try remedies(beforeTheCrash: "+1500:\(outage) +1000:publish:active:0:0")
    #expect(applied == [] || applied == ["replace"])
  }
}
