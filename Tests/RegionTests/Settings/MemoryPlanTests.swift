import Testing

@testable import Region

struct MemoryPlanTests {
  @Test(arguments: [512, 1024, 2048]) func aStandaloneRegionTakesAboutHalfOfItsLimit(megabytes: Int) {
    var region = StandaloneConfiguration()
    MemoryPlan(megabytes: 0, limit: megabytes << 20).apply(to: &region, bookies: 3)
    let (broker, bookie) = (region.broker, region.storage.bookie)
    let sizes = [
      broker.maxReadsInFlightSize, broker.maxMessagePublishBufferSize * 3 / 2, broker.managedLedgerCacheSize,
      region.tieredStorage.engine.cacheBytes, 3 * bookie.writeCacheSize, 3 * bookie.readCacheSize,
    ]
    #expect((megabytes / 3...megabytes / 2).contains(sizes.reduce(0, +) >> 20))
  }

  @Test func aLargeMachineKeepsTheDefaults() {
    var region = StandaloneConfiguration()
    MemoryPlan(megabytes: 0, limit: 16 << 30).apply(to: &region, bookies: 3)
    #expect(region.settings == StandaloneConfiguration().settings)
  }
}
