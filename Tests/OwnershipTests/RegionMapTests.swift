import Catalog
import MetadataStore
import TestSupport
import Testing

@testable import Ownership

@Suite(.oneCore) struct RegionMapTests {
  @Test func onlyANewRangeCountsAsAGain() throws {
    let name: NamespaceName = try NamespaceName("a/b")
    let key: String = RegionKeys.owners(of: name)
    var map: RegionMap = RegionMap()
    let steps: [(table: String, isGain: Bool)] = [
      ("0 a\n80 b", true), ("0 a\n80 b c", false), ("0 a\n80 c", false), ("0 a\n40 a c\n80 c", false),
      ("0 a\n80 c", true), ("0 a\n40 c", false), ("0 a\n40 c a", false), ("0 a", true),
    ]
    for (index, step) in steps.enumerated() {
      let version: MetadataVersion = MetadataVersion(rawValue: numericCast(index + 1))
      let expected: MetadataVersion? = step.isGain ? version : map.gains[name]?["a"]
      _ = try map.apply(
        key, MetadataRecord(key: key, value: Array(step.table.utf8), version: version), version: version)
      #expect(map.gains[name]?["a"] == expected, "step \(index)")
    }
  }
}
