import TestSupport
import Testing

@testable import Simulation

@Suite("Simulation: automatic failover", .oneCore) struct AutoFailoverTests {
  /// Each drill enables automatic failover, has one kind of fault while applications publish, and recovers.
  @Test(.serialized, arguments: ElectionDrill.allCases) func survives(_ drill: ElectionDrill) {
    do {
      try TopicSimulation(seed: drill.rawValue).run()
    } catch {
      let lines = "\(error)".split(separator: "|").joined(separator: "\n")
      Issue.record("\(lines)\nSee the log with `Tools/simulate/simulate.py --replay \(drill.rawValue)`.")
    }
  }
}
