import FailoverFixtures
import Broker
import Catalog
import Election
import TestSupport
import Testing

@Suite(.oneCore) struct ContestedRecordTests {
  private let inEU = MandateSketch.activeInUS.activating("eu", at: MandateSketch.address("eu"), lost: ["us"], nowMs: 3)
  private let seen = BootTime(milliseconds: 5000)

  @Test func aHolderWhoseClockHasStoppedOutranksNothing() {
    let record = ContestedRecord(inEU, at: seen, after: nil)
    for renewed in [seen + -500, seen] { #expect(!record.mayBeOutranked(leaseEnd: renewed + ElectionTiming.lease)) }
  }

  @Test func aRenewalCountsOnlyForARecordThatWasSeenBeforeIt() {
    let first = ContestedRecord(inEU, at: seen, after: nil)
    let leaseEnd = seen + 1000 + ElectionTiming.lease
    #expect(ContestedRecord(inEU, at: seen + 1500, after: first).mayBeOutranked(leaseEnd: leaseEnd))
    let later = inEU.activating("ap", at: MandateSketch.address("ap"), nowMs: 4)
    #expect(!ContestedRecord(later, at: seen + 1500, after: first).mayBeOutranked(leaseEnd: leaseEnd))
  }
}
