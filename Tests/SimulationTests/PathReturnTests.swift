import TestSupport
import EventLoops
import Testing

@testable import Simulation

@Suite("Simulation: a path comes back", .oneCore) struct PathReturnTests {
  @Test("Messages flow within about a second, or a few round trips", arguments: [2, 75, 150, 300], [true, false])
  func flow(roundTripMs: Int64, isResentSoon: Bool) throws {
    var shape = MeshShape()
    shape.roundTrip = .milliseconds(roundTripMs)
    shape.links.isResentSoon = isResentSoon
    let stage = Stage(seed: 1, isVerbose: false)
    let mesh = TopicSimulation(shape, stage)
    try mesh.start()
    for cutMs: Int64 in [700, 2300, 4100, 3100, 3300, 3500, 3700, 4900, 5600, 7130, 12_410] {
      stage.world.advanceTime(by: .seconds(5))
      mesh.cut("us", "eu", for: .milliseconds(cutMs))
      stage.after(.zero) { mesh.regions[0].application?.publish(.plain) }
      stage.world.advanceTime(by: .milliseconds(cutMs))
      let record = try #require(mesh.history.records.last)
      var waitedMs: Int64 = 0
      while !record.isStored(in: "eu"), waitedMs < 30_000 {
        stage.world.advanceTime(by: .milliseconds(25))
        waitedMs += 25
      }
      // On an older kernel, the attempt that replaces a stalled connection may wait a second for its SYN to be sent again.
      let limitMs = max(1025 + 2 * roundTripMs, isResentSoon ? 0 : 1000 + 5 * roundTripMs)
      #expect(waitedMs > 0 && waitedMs <= limitMs, "\(waitedMs) ms after a cut of \(cutMs) ms")
    }
    #expect(stage.violation == nil)
  }
}
