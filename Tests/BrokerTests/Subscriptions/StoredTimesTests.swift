import TestSupport
import Testing

@testable import Subscriptions

@Suite(.oneCore)
struct StoredTimesTests {
  @Test func anEntrysAgeCannotOverflow() throws {
    #expect(EntryTime.storedMs(try StoredEntry.make(storedAtMs: .min)) == 0)
    #expect(EntryTime.storedMs(try StoredEntry.make(storedAtMs: 5)) == 5)
  }

  @Test func aStoredEpochHasASuccessor() throws {
    var coded = CodedGeneration()
    coded.epoch = 1 << 60 + 1
    #expect(try SubscriptionGeneration(coded).nextEpoch(nowMs: 0) == 1 << 60 + 2)
    coded.epoch = .max
    #expect(throws: InvalidReport.self) { try SubscriptionGeneration(coded) }

    var tombstones = SubscriptionTombstones()
    tombstones.add("s", epoch: .max)
    let deletion = try SubscriptionTombstones(decoding: tombstones.encoded)["s"]
    #expect(SubscriptionGeneration(in: "us", startedAtMs: 1, after: deletion).epoch == 1 << 61 + 1)
  }
}
