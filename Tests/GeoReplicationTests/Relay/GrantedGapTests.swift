import Access
import Catalog
import Statistics
import TestSupport
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct GrantedGapTests {
  private let all: [ReplicationGap.Reason] = [.lost, .deleted, .startsAtLatest, .skipped]

  private func recorded(during order: RefillOrder?, hasEntries: Bool = false) -> [ReplicationGap.Reason] {
    var terms = RelayGrant.Terms()
    for (index, reason) in all.enumerated() {
      terms.gaps.add(
        ReplicationGap(
          fromLedgerId: -1, fromEntryId: -1, throughLedgerId: 1, throughEntryId: 5, recordedAtMs: Int64(index),
          reason: reason))
    }
    var grant = RelayGrant(origin: OriginKey(region: "us", incarnation: 1))
    grant.terms["ap"] = terms
    return grant.gapsToRecord(in: "ap", during: order, hasEntries: hasEntries).compactMap { $0.reason }
  }

  @Test func anEmptyCopyIgnoresTheGapsThatItsRefillCloses() {
    let expected: [ReplicationGap.Reason] = [.lost, .skipped]
    #expect(recorded(during: RefillOrder(id: 1, region: "ap", sources: ["eu", "us"])) == expected)
  }

  @Test func gapsThatNoRefillClosesAreRecorded() {
    #expect(recorded(during: nil) == all)
    #expect(recorded(during: RefillOrder(id: 1, region: "ap", sources: ["us"]), hasEntries: true) == all)
    #expect(recorded(during: RefillOrder(id: 1, region: "eu", sources: ["ap"])) == all)
    #expect(recorded(during: RefillOrder(id: 1, purpose: .failover, region: "ap", sources: ["us"])) == all)
    #expect(recorded(during: RefillOrder(id: 1, region: "ap", sources: ["eu"], lostRegions: ["us"])) == all)
  }
}
