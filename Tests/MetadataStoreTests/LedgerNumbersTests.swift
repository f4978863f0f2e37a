import MetadataStore
import TestSupport
import Testing

@Suite(.oneCore) struct LedgerNumbersTests {
  @Test func aNewRegionsLedgerIDsGiveFunctionsPositiveSequenceIDs() {
    for start: UInt64 in [1, (1 << 20) - 32, (1 << 53) - 64] {
      for drawn in start..<start + 64 {
        let incarnation = LedgerNumbers.usableIncarnation(from: drawn)
        let range = LedgerNumbers.range(incarnation: incarnation)
        #expect(incarnation > 0 && incarnation < 1 << 53)
        #expect(range.lowerBound << 28 >= 0 && range.upperBound << 28 > 0)
      }
    }
  }
}
