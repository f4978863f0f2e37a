import Catalog
import TestSupport
import Testing

@testable import Topics

@Suite(.oneCore) struct GlobalDeletionsTests {
  private func deletion(_ number: Int64, knownCreationMs: Int64? = nil) -> GlobalDeletion {
    GlobalDeletion(
      id: .init(origin: "us", number: number), deletedAtMs: 100, knownCreationMs: knownCreationMs,
      targets: [.init("eu", isListedByNamespace: true), .init("ap", isListedByNamespace: true)])
  }

  @Test func eachRegionIsHeldBackUntilItAnswers() throws {
    var record = GlobalDeletions(of: try TopicName("t"))
    let id = deletion(1).id
    try record.add(deletion(1))
    #expect(record.awaits("sa"), "the local copy still exists")
    record.finishLocally(id, .deleted, nowMs: 100)
    record.finish(id, in: "ap", .deleted, nowMs: 200)
    #expect(record.awaits("eu") && !record.awaits("ap") && !record.awaits("sa"))
    #expect(record.forbidsCreation(by: "ap", nowMs: 300) && !record.forbidsCreation(by: "ap", nowMs: 2200))

    try record.add(deletion(1))
    #expect(record.nextLocal == nil, "a duplicate changes nothing")
    record.expire(nowMs: .max / 2)
    #expect(record.awaits("eu"), "an unfinished deletion never expires")
    let stored = try PolicyJSON.decode(GlobalDeletions.self, from: PolicyJSON.encode(record), what: "record")
    #expect(stored == record)

    record.finish(id, in: "eu", .recreated, nowMs: 1000)
    record.expire(nowMs: 2000)
    #expect(record[id]?.isFinished == true)
    record.expire(nowMs: 1000 + GlobalDeletions.retentionMs)
    #expect(record.all.isEmpty)
  }

  @Test func aTopicCreatedLaterIsNotCovered() {
    #expect(deletion(1).covers(createdAtMs: 100) && deletion(1).covers(createdAtMs: nil))
    #expect(!deletion(1).covers(createdAtMs: 101))
    #expect(deletion(1, knownCreationMs: 500).covers(createdAtMs: 500), "the clock was set back")
  }

  @Test(arguments: [Int64.min, Int64.max]) func extremeStoredTimesAreHarmless(timeMs: Int64) throws {
    var record = GlobalDeletions(of: try TopicName("t"))
    let id = deletion(1).id
    try record.add(deletion(1))
    record.finishLocally(id, .deleted, nowMs: timeMs)
    for region in ["eu", "ap"] { record.finish(id, in: region, .deleted, nowMs: timeMs) }
    #expect(!record.forbidsCreation(by: "eu", nowMs: 1000))
    record.expire(nowMs: 1000)
    #expect(record.all.isEmpty == (timeMs < 0))
  }

  @Test func unfinishedDeletionsAreLimited() throws {
    var record = GlobalDeletions(of: try TopicName("t"))
    for number in 0..<GlobalDeletions.limit { try record.add(deletion(Int64(number))) }
    #expect(throws: BrokerError.self) { try record.add(deletion(-1)) }
  }
}
