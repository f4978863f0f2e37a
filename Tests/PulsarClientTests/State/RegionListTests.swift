import EventLoops
import PulsarWire
import TestSupport
import Testing

@testable import PulsarClient

@Suite(.oneCore) struct RegionListTests {
  @Test func changesRegionOnlyAfterTheDelayAndThenStays() throws {
    var list = try RegionList(["pulsar://us", "pulsar://eu"], delay: .seconds(3))
    let (us, start) = (list.current, NIODeadline.now())
    func fail(at seconds: Int64) {
      let time: NIODeadline = start + .seconds(seconds)
      list.failed(us, startedAt: time, now: time)
    }
    fail(at: 0)
    list.answered(by: us)
    fail(at: 5)
    #expect(list.current == us)
    fail(at: 8)
    fail(at: 9)
    #expect(list.current.host == "eu")
  }

  @Test func refusesAnEmptyOrMixedList() {
    #expect(throws: PulsarClientError.self) { try PulsarClient(regions: []) }
    #expect(throws: PulsarClientError.self) { try PulsarClient(regions: ["pulsar://us", "pulsar+ssl://eu"]) }
  }

  @Test func acknowledgementsOfTheEarlierRegionDoNotSuppressLowerIDs() {
    var acks = AckTracker(acknowledgesIndexes: true, maxGroupSize: 10)
    let (old, new) = (MessageID(ledgerID: 9 << 33, entryID: 4), MessageID(ledgerID: 2 << 33, entryID: 0))
    acks.acknowledgeCumulative(old)
    acks.enter(range: new.range)
    acks.acknowledgeCumulative(old)
    acks.acknowledgeCumulative(new)
    let round = acks.drain()
    #expect(round.cumulative?.ledgerID == new.ledgerID)
  }
}
