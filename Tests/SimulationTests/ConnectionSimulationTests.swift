import Simulation
import TestSupport
import Testing

@Suite(.oneCore) struct ConnectionSimulationTests {
  /// Memory is checked in Tests/Interop/test_scale.py, because other tests share this process's heap.
  @Test func idleClientsStayConnectedAndDoNotDelayAProducer() throws {
    var figures: [ConnectionSimulation.Figure: Double] = [:]
    try ConnectionSimulation(connections: 1200).run { figures[$0] = $1 }
    #expect(figures[.connections] == 1200)
    #expect(try #require(figures[.crowdedP99Ms]) <= 1.5 * #require(figures[.aloneP99Ms]))
  }
}
