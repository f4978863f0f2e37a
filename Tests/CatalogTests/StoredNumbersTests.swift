import TestSupport
import Testing

@testable import Catalog

@Suite(.oneCore)
struct StoredNumbersTests {
  @Test(arguments: [-1, 1_000_001, Int.max])
  func anImpossiblePartitionCountIsDamage(count: Int) throws {
    func read(_ partitions: Int) throws -> Int {
      let bytes = try PolicyJSON.encode(PartitionedTopicMetadata(partitions: partitions))
      return try PolicyJSON.decodeStored(PartitionedTopicMetadata.self, from: bytes, at: "/t").partitions
    }
    #expect(try read(100_000) == 100_000)
    #expect(throws: PolicyError.self) { try read(count) }
  }

  @Test func aFailoverRecordLeavesRoomForTheNextOne() throws {
    func read(_ change: (inout NamespaceHome) -> Void) throws -> NamespaceHome? {
      var (policies, home) = (NamespacePolicies(), NamespaceHome())
      change(&home)
      policies.home = home
      return try PolicyJSON.decodeStored(NamespacePolicies.self, from: PolicyJSON.encode(policies), at: "/n").home
    }
    #expect(try read { $0.epoch = 1 << 31 }?.epoch == 1 << 31)
    #expect(throws: PolicyError.self) { try read { $0.epoch = .max } }
    #expect(throws: PolicyError.self) { try read { $0.revision = .max } }
    #expect(throws: PolicyError.self) { try read { $0.sinceMs = .min } }
  }
}
