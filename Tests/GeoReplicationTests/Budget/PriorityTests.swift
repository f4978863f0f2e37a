import EventLoops
import TestSupport
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct PriorityTests {
  /// A live topic and four backlogs, after the window has settled.
  private func draining(_ path: PathModel) -> PathModel {
    var path = path
    path.add(message: 200)
    path.add(4)
    path.run(seconds: 10)
    return path
  }

  @Test(arguments: [100.0, 1000], [2, 75, 300])
  func aLiveTopicStaysWithin100Milliseconds(megabits: Double, roundTripMs: Int) {
    var path = draining(PathModel(megabits: megabits, roundTripMs: roundTripMs))
    let result = path.run(seconds: 10)
    #expect(result.lag <= 100 && result.use > 0.85)
  }

  @Test(arguments: [1.0, 4], [2, 75, 300])
  func aLiveTopicPassesADrainOnASlowPath(megabits: Double, roundTripMs: Int) {
    var path = draining(PathModel(megabits: megabits, roundTripMs: roundTripMs))
    path.run(seconds: 20)
    let result = path.run(seconds: 20)
    #expect(result.lag <= 250 && result.use > 0.85)
  }

  @Test func aLowerTargetShortensTheLag() {
    var path = draining(PathModel(megabits: 100, roundTripMs: 75, queueDelay: .milliseconds(20)))
    let result = path.run(seconds: 10)
    #expect(result.lag <= 45 && result.use > 0.85)
  }

  @Test(arguments: [15...35, 100...100, 20...300])
  func aSlowDiskIsNotMistakenForAQueue(syncMs: ClosedRange<Int>) {
    var path = draining(PathModel(megabits: 100, roundTripMs: 75))
    path.syncMs = syncMs
    path.run(seconds: 10)
    #expect(path.run(seconds: 15).use > 0.6)
    path.syncMs = 2...4
    path.run(seconds: 12)
    #expect(path.run(seconds: 5).lag <= 100)
  }

  /// The phases differ in the time until the next regular probe.
  @Test(arguments: [2, 75], [1, 3, 5])
  func aStorageDelayDoesNotCollapseTheWindow(roundTripMs: Int, phase: Int) {
    var path = PathModel(megabits: 1_000_000, roundTripMs: roundTripMs)
    path.add(message: 200)
    path.run(seconds: phase)
    path.storageDelayMs = 100
    path.add(4)
    path.run(seconds: 6)
    #expect(path.longestSmallWindowMs < 1000)
  }

  @Test func aDrainKeepsMostOfItsRateWhileSyncsVary() {
    var path = PathModel(megabits: 400, roundTripMs: 75)
    path.syncMs = 2...60
    path = draining(path)
    #expect(path.run(seconds: 20).use > 0.7)
  }

  @Test func aDrainStartsFromTheRememberedCapacity() {
    var path = draining(PathModel(megabits: 1000, roundTripMs: 75))
    for index in 1...4 { path.streams[index].backlog = 0 }
    path.run(seconds: 20)
    path.add(4)
    let result = path.run(seconds: 1)
    #expect(result.lag <= 100 && result.use > 0.75)
  }

  @Test func theWindowFollowsTheCompressionRatio() {
    var path = draining(PathModel(megabits: 100, roundTripMs: 75))
    for ratio in [5.0, 1] {
      path.compression = ratio
      path.run(seconds: 3)
      let result = path.run(seconds: 5)
      #expect(result.lag <= 100 && result.use > 0.9)
    }
  }

  @Test func brokersOnOnePathKeepItsQueueShort() {
    var path = PathModel(megabits: 100, roundTripMs: 75, brokers: 3)
    for broker in 0..<3 {
      path.add(message: 200, broker: broker)
      path.run(seconds: 2)
      path.add(broker: broker)
    }
    path.run(seconds: 20)
    let result = path.run(seconds: 15)
    #expect(result.lag <= 120 && result.use > 0.9)
    #expect([1, 3, 5].allSatisfy { result.shares[$0] > 0.15 })
  }

  @Test func busyLiveTopicsGoFirstButDoNotStarveBacklogs() {
    var path = draining(PathModel(megabits: 100, roundTripMs: 75))
    path.add(message: 60_000)
    path.run(seconds: 2)
    #expect(path.run(seconds: 5).lag <= 100)
    path.add(20, message: 7000)
    #expect(path.run(seconds: 5).shares[1...4].reduce(0, +) > 0.15)
  }

  @Test(arguments: [1, 3, 10])
  func namespacesShareByWeightWhateverTheirNumberOfTopics(weight: Int) {
    var path = PathModel(megabits: 100, roundTripMs: 75)
    path.add(30, group: 0, weight: 1)
    path.add(1, group: 1, weight: 100)
    path.run(seconds: 2)
    path.streams[30].weight = weight
    path.run(seconds: 3)
    let result = path.run(seconds: 10)
    #expect(result.use > 0.9 && abs(result.shares[30] / result.use - Double(weight) / Double(weight + 1)) < 0.03)
  }

  @Test func aTopicThatFallsBehindDoesNotCompeteWithItself() {
    var path = PathModel(megabits: 100, roundTripMs: 75)
    path.add(message: 200)
    path.run(seconds: 1)
    path.streams[0].backlog = 1 << 30
    path.run(seconds: 1)
    #expect(!path.budgets[0].keepsQueueShort)
    path.add(message: 200)
    path.run(seconds: 2)
    #expect(path.budgets[0].keepsQueueShort)
  }
}
