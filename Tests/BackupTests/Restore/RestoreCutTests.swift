import Bytes
import Catalog
import LogModel
import PulsarWire
import Schemas
import TestSupport
import Testing

@testable import Backup

@Suite(.oneCore) struct RestoreCutTests {
  private func cursor(_ name: String, through index: Int, _ edit: (inout SavedSubscription) -> Void = { _ in })
    -> SavedSubscription
  {
    var saved = SavedSubscription(name: name, markDelete: ScriptedLog.position(index))
    edit(&saved)
    return saved
  }

  private func schema(_ version: Int64, at timeMs: Int64) -> SavedSchema {
    let definition = SchemaDefinition(type: .string, data: [], properties: [:])
    return SavedSchema(SchemaRecord(version: version, schema: definition, timestampMs: timeMs, isDeleted: false))
  }

  @Test func aLogRunsFromItsTrimPositionToTheFirstLaterEntry() async throws {
    var (series, log) = (try ScriptedSeries(), try ScriptedLog("t"))
    try await series.endRound(at: 1000)
    // A clock was an hour ahead for "b".
    for (label, time) in [("a", 2000), ("b", 3_600_000), ("c", 4000)] { log.add(label, at: Int64(time)) }
    series.save(&log, at: 10_000) { $0.trimmedThrough = ScriptedLog.position(0) }
    try await series.endRound(at: 10_000)
    for (label, time) in [("d", 20_000), ("e", 20_001), ("f", 19_999)] { log.add(label, at: Int64(time)) }
    series.save(&log, at: 30_000) { $0.trimmedThrough = ScriptedLog.position(5) }
    try await series.endRound(at: 30_000)
    #expect(try await series.restore(at: 20_000).labels["t"] == ["b", "c", "d"])
    #expect(try await series.restore(at: 30_000, since: 1000).labels["t"] == ["a", "b", "c", "d", "e", "f"])
  }

  @Test func cursorsAreOlderThanTheCutUnlessTheyWereRewound() async throws {
    var (series, log) = (try ScriptedSeries(), try ScriptedLog("t"))
    for index in 0..<9 { log.add("\(index)", at: 500) { $0.numMessagesInBatch = 3 } }
    let holes = cursor("holes", through: 1) {
      $0.acknowledged = [.init(first: ScriptedLog.position(6), last: ScriptedLog.position(7))]
      $0.batches = [.init(position: ScriptedLog.position(3), remaining: [0b101])]
    }
    let table = cursor("table", through: 5) {
      $0.properties[.compactedLedger, .compactedEntry] = ScriptedLog.position(2)
    }
    series.save(&log, at: 1000) {
      $0.subscriptions = [holes, table, cursor("gone", through: 0), cursor("rewound", through: 8)]
    }
    try await series.endRound(at: 1000)
    let new = cursor("new", through: 8) { ($0.createdAtMs, $0.createdAfter) = (9000, ScriptedLog.position(3)) }
    series.save(&log, at: 10_000) {
      $0.subscriptions = [cursor("holes", through: 8), table, cursor("rewound", through: 0), new]
    }
    try await series.endRound(at: 10_000)
    series.save(&log, at: 20_000) { $0.subscriptions = [cursor("later", through: 0) { $0.createdAtMs = 19_000 }] }
    try await series.endRound(at: 20_000)
    let expected: [RestoredSubscription] = [
      .init("holes", acknowledged: [0..<2, 6..<8], partial: [.init(entry: 3, remaining: [0b101])]),
      .init("new", acknowledged: [0..<4]), .init("rewound", acknowledged: [0..<1]),
      .init("table", acknowledged: [0..<2]),
    ]
    #expect(try await series.restore(at: 14_999).subscriptions["t"] == expected)
    #expect(try await series.restore(at: 15_000).subscriptions["t"]?.first?.acknowledged == [0..<9])
  }

  @Test func incompleteAndRestrictedMessagesAreLeftOut() async throws {
    var (series, log) = (try ScriptedSeries(), try ScriptedLog("t"))
    try await series.endRound(at: 1000)
    log.add("europe", at: 1500) { $0.replicateTo = ["eu"] }
    for (index, label) in ["a1", "b0", "c0", "b0", "b1", "c1"].enumerated() {
      log.add(label, at: 2000 + Int64(index)) {
        ($0.uuid, $0.chunkID, $0.numChunksFromMessage) = (String(label.prefix(1)), Int32(label.suffix(1)), 2)
      }
    }
    series.save(&log, at: 3000)
    try await series.endRound(at: 3000)
    #expect(try await series.restore(at: 2004, in: "eu").labels["t"] == ["europe", "b0", "b0", "b1"])
    let elsewhere = try await series.restore(at: 2005, in: "ap")
    #expect(elsewhere.labels["t"] == ["b0", "c0", "b0", "b1", "c1"])
    #expect(elsewhere.cut.logs[log.id]?.restrictedEntries == 1)
  }

  @Test(arguments: [true, false]) func onlyATableKeepsTrimmedKeysAndLosesLateValuesThatCannotMove(isTable: Bool)
    async throws
  {
    var (series, log) = (try ScriptedSeries(), try ScriptedLog("t"))
    var (newer, late) = (BrokerEntryMetadataView(), BrokerEntryMetadataView())
    (newer.localEpoch, late.overtakenBy) = (1, 1)
    for (label, front) in [("old", .init()), ("k new", newer), ("x", newer), ("k late", late), ("late", late)] {
      log.add(label, at: 500, front: front) { $0.partitionKey = String(label.prefix(1)) }
    }
    series.save(&log, at: 1000) { ($0.isCompacted, $0.trimmedThrough) = (isTable, ScriptedLog.position(0)) }
    try await series.endRound(at: 1000)
    let expected = isTable ? ["old", "k new", "x", "late"] : ["k new", "x", "k late", "late"]
    let restored = try await series.restore(at: 1000, lateBytes: 0)
    #expect(restored.labels["t"] == expected)
    #expect(restored.cut.logs[log.id]?.lateTreatment == (isTable ? .omitted : .winning))
  }

  @Test(arguments: [true, false], [true, false])
  func lateMessagesPrecedeLaterEpochsIfTheyShareAKey(isTable: Bool, sharesKey: Bool) async throws {
    var (series, log) = (try ScriptedSeries(), try ScriptedLog("t"))
    let labels = ["k0", "k1", "k3", "late2", "late1", "late0", "late1b", "x3"]
    for (index, epoch) in [0, 1, 3, 2, 1, 0, 1, 3].enumerated() {
      let isLate = labels[index].hasPrefix("late")
      var front = BrokerEntryMetadataView()
      (front.localEpoch, front.overtakenBy) = (UInt32(epoch), isLate ? 3 : 0)
      log.add(labels[index], at: 500 + Int64(index), front: front) {
        $0.partitionKey = isLate && !sharesKey ? labels[index] : "k"
      }
    }
    let subscription = cursor("s", through: 3)
    series.save(&log, at: 1000) { ($0.isCompacted, $0.subscriptions) = (isTable, [subscription]) }
    try await series.endRound(at: 1000)
    let restored = try await series.restore(at: 1000)
    let ordered = ["k0", "late0", "k1", "late1", "late1b", "late2", "k3", "x3"]
    let acknowledged: [Range<Int64>] = sharesKey ? [0..<1, 2..<3, 5..<7] : [0..<4]
    let times: [Int64] = sharesKey ? [500, 501, 501, 502, 502, 502, 502, 507] : log.times
    #expect(restored.labels["t"] == (sharesKey ? ordered : labels))
    #expect(restored.subscriptions["t"]?.first?.acknowledged == acknowledged)
    #expect(restored.times["t"] == times)
  }

  @Test func eachTimeHasItsOwnTopicAndSchemas() async throws {
    var (series, first, second) = (try ScriptedSeries(), try ScriptedLog("t"), try ScriptedLog("t-partition-1", id: 2))
    first.add("first", at: 500)
    series.save(&first, at: 1000) { $0.schemas = [schema(0, at: 400)] }
    series.pack.add(SavedMetadata(topic: first.id.name, atMs: 900, schemas: [schema(0, at: 400)]))
    try await series.endRound(at: 1000)
    (series.deletions, second.createdAtMs) = ([SavedDeletion(topic: first.id, atMs: 2000)], 3000)
    // The broker that stored version 1 has a clock that is ahead.
    second.add("second", at: 4000) { $0.schemaVersion = ByteBuffer(bytes: SchemaRecord.bytes(of: 1)) }
    let schemas = [schema(0, at: 3000), schema(1, at: 4500), schema(2, at: 4600)]
    series.save(&second, at: 5000) { $0.schemas = schemas }
    series.pack.add(SavedMetadata(topic: first.id.name, atMs: 4600, partitions: 4, schemas: schemas))
    try await series.endRound(at: 5000)
    let before = try await series.restore(at: 1999)
    #expect(try before.labels == ["t": ["first"]] && before.cut.topics().map(\.schemas) == [[schema(0, at: 400)]])
    let between = try await series.restore(at: 2000).cut
    #expect(try between.topics().isEmpty && between.survey.deletions.latest == [first.id.name: 2000])
    let after = try await series.restore(at: 4000)
    let topic = try #require(try after.cut.topics().first)
    #expect(after.labels == ["t-partition-1": ["second"]] && topic.partitions == 4)
    #expect(topic.schemas == Array(schemas.prefix(2)))
  }

  @Test func aRecordFromTheMiddleOfADeletionGivesTheSuccessorNoSchemas() async throws {
    var (series, first, second) = (try ScriptedSeries(), try ScriptedLog("t-partition-0"), try ScriptedLog("t", id: 2))
    let old = [schema(0, at: 400), schema(1, at: 450)]
    series.save(&first, at: 1000) { $0.schemas = old }
    try await series.endRound(at: 1000)
    (series.deletions, second.createdAtMs) = ([SavedDeletion(topic: first.id, atMs: 1500)], 3000)
    series.pack.add(SavedMetadata(topic: second.id.name, atMs: 2000, partitions: 1, schemas: old))
    try await series.endRound(at: 2000)
    second.add("second", at: 3500)
    series.save(&second, at: 5000) { $0.schemas = [schema(0, at: 3100)] }
    series.pack.add(SavedMetadata(topic: second.id.name, atMs: 5000, schemas: [schema(0, at: 3100)]))
    try await series.endRound(at: 5000)
    #expect(try await series.restore(at: 4000).cut.topics().map(\.schemas) == [[schema(0, at: 3100)]])
  }

  /// The record is from before the deletion or from its middle. No leader watches until the scan, which finds nothing.
  @Test(arguments: [(900, false), (900, true), (2000, true)] as [(Int64, Bool)])
  func aSuccessorWithoutASchemaInheritsNothing(recordMs: Int64, hadSchema: Bool) async throws {
    var (series, first, second) = (try ScriptedSeries(), try ScriptedLog("t"), try ScriptedLog("t", id: 2))
    let old: [SavedSchema] = hadSchema ? [schema(0, at: 400)] : []
    series.save(&first, at: 1000) { $0.schemas = old }
    try await series.endRound(at: 1000)
    (series.deletions, second.createdAtMs) = ([SavedDeletion(topic: first.id, atMs: 1500)], 3000)
    series.pack.add(SavedMetadata(topic: first.id.name, atMs: recordMs, policies: TopicPolicyRecord(), schemas: old))
    try await series.endRound(at: 2000)
    second.add("second", at: 3500)
    series.save(&second, at: 5000) { $0.schemas = [] }
    series.pack.endMetadataScan(ofMs: 5000)
    try await series.endRound(at: 5000)
    let topics: [TopicCut] = try await series.restore(at: 4000).cut.topics()
    let topic: TopicCut = try #require(topics.first)
    #expect(topic.schemas.isEmpty)
    #expect(topic.policies == nil)
  }

  /// The deletion has removed the schemas, and no leader watches when it removes the policies.
  @Test(arguments: [false, true])
  func aRecordFromTheMiddleOfADeletionGivesTheSuccessorNoPolicies(areSetAnew: Bool) async throws {
    var (series, first, second) = (try ScriptedSeries(), try ScriptedLog("t"), try ScriptedLog("t", id: 2))
    var (old, new) = (TopicPolicyRecord(), TopicPolicyRecord())
    (old.local.maxProducersPerTopic, new.local.maxProducersPerTopic) = (1, areSetAnew ? 2 : 1)
    series.save(&first, at: 1000)
    series.pack.add(SavedMetadata(topic: first.id.name, atMs: 900, policies: old))
    try await series.endRound(at: 1000)
    (series.deletions, second.createdAtMs) = ([SavedDeletion(topic: first.id, atMs: 1500)], 3000)
    series.pack.add(SavedMetadata(topic: first.id.name, atMs: 2000, policies: new))
    try await series.endRound(at: 2000)
    series.save(&second, at: 5000)
    series.pack.endMetadataScan(ofMs: 5000)
    try await series.endRound(at: 5000)
    #expect(try await series.restore(at: 4000).cut.topics().map(\.policies) == [areSetAnew ? new.effective : nil])
  }

  /// The topic is deleted just after the time that is restored.
  @Test(arguments: [(2, false), (2, true), (1, false)])
  func aTopicKeepsItsPoliciesWhenOnlyAPartitionIsDeleted(partitions: Int, isScanned: Bool) async throws {
    var (series, policies) = (try ScriptedSeries(), TopicPolicyRecord())
    var logs = try (0..<partitions).map { try ScriptedLog("t-partition-\($0)", id: Int64($0 + 1)) }
    let name = logs[0].id.name.partitionedTopic
    policies.local.maxProducersPerTopic = 1
    for index in logs.indices { series.save(&logs[index], at: 1000) }
    series.pack.add(SavedMetadata(topic: name, atMs: 900, partitions: partitions, policies: policies))
    try await series.endRound(at: 1000)
    series.deletions = [SavedDeletion(topic: logs[0].id, atMs: 15_000)]
    logs[0] = try ScriptedLog("t-partition-0", id: 9)
    logs[0].createdAtMs = 16_000
    for index in logs.indices { series.save(&logs[index], at: 20_000) }
    series.pack.add(SavedMetadata(topic: name, atMs: 19_500))
    if isScanned { series.pack.endMetadataScan(ofMs: 20_000) }
    try await series.endRound(at: 20_000)
    #expect(try await series.restore(at: 19_000).cut.topics().map(\.policies) == [policies.effective])
  }

  @Test(arguments: [(5000, 1, false), (5000, 2, true), (4500, 2, false)] as [(Int64, Int, Bool)])
  func aChangeThatOnlyAScanShowsIsUndated(recordMs: Int64, limit: Int, isUndated: Bool) async throws {
    var (series, log) = (try ScriptedSeries(), try ScriptedLog("t"))
    var (old, new) = (TopicPolicyRecord(), TopicPolicyRecord())
    (old.local.maxProducersPerTopic, new.local.maxProducersPerTopic) = (1, limit)
    series.save(&log, at: 1000)
    series.pack.add(SavedMetadata(topic: log.id.name, atMs: 900, policies: old))
    try await series.endRound(at: 1000)
    series.save(&log, at: 5000)
    series.pack.add(SavedMetadata(topic: log.id.name, atMs: recordMs, policies: new))
    series.pack.endMetadataScan(ofMs: 5000)
    try await series.endRound(at: 5000)
    let survey = try await series.restore(at: 4000).cut.survey
    #expect(survey.hasUndatedChange(of: log.id.name, from: old.effective) == isUndated)
  }

  @Test func aSuccessorKeepsASchemaThatWasUploadedBeforeItsCreation() async throws {
    var (series, first, second) = (try ScriptedSeries(), try ScriptedLog("t"), try ScriptedLog("t", id: 2))
    series.save(&first, at: 1000)
    try await series.endRound(at: 1000)
    (series.deletions, second.createdAtMs) = ([SavedDeletion(topic: first.id, atMs: 1500)], 3000)
    series.pack.add(SavedMetadata(topic: first.id.name, atMs: 2000, schemas: [schema(0, at: 2000)]))
    try await series.endRound(at: 2000)
    // The schema was deleted by force after the time that is restored.
    series.save(&second, at: 5000) { $0.schemas = [] }
    series.pack.endMetadataScan(ofMs: 5000)
    try await series.endRound(at: 5000)
    #expect(try await series.restore(at: 4000).cut.topics().map(\.schemas) == [[schema(0, at: 2000)]])
  }

  @Test func aSuccessorsRecordDoesNotReplaceASchemaThatWasSavedLate() async throws {
    var (series, log) = (try ScriptedSeries(), try ScriptedLog("t"))
    series.save(&log, at: 1000)
    try await series.endRound(at: 1000)
    log.add("first", at: 2500) { $0.schemaVersion = ByteBuffer(bytes: SchemaRecord.bytes(of: 0)) }
    series.save(&log, at: 3500) { $0.schemas = [schema(0, at: 2000)] }
    series.deletions = [SavedDeletion(topic: log.id, atMs: 3600)]
    series.pack.add(SavedMetadata(topic: log.id.name, atMs: 5000, schemas: [schema(0, at: 4000)]))
    try await series.endRound(at: 5000)
    #expect(try await series.restore(at: 3000).cut.topics().map(\.schemas) == [[schema(0, at: 2000)]])
  }

  @Test func theChunksOfAMessageCanHaveDifferentPublishTimes() async throws {
    var (series, log) = (try ScriptedSeries(), try ScriptedLog("t"))
    for (index, label) in ["abandoned0", "a0", "a1"].enumerated() {
      log.add(label, at: 500) {
        ($0.uuid, $0.chunkID, $0.numChunksFromMessage) = ("a", Int32(label.suffix(1)), 2)
        $0.publishTimeMs = numericCast(index + 1)
      }
    }
    series.save(&log, at: 1000)
    try await series.endRound(at: 1000)
    #expect(try await series.restore(at: 1000).labels["t"] == ["a0", "a1"])
  }

  @Test func aMissingRunIsAGap() async throws {
    var (series, log) = (try ScriptedSeries(), try ScriptedLog("t"))
    for label in ["a", "b", "c"] { log.add(label, at: 500) }
    series.save(&log, at: 900, count: 1)
    log.saved = 2
    series.save(&log, at: 1000)
    try await series.endRound(at: 1000)
    #expect(try await series.restore(at: 1000).cut.logs[log.id]?.survey.gap == ScriptedLog.position(0))
  }

  @Test func topicsThatShareAPackShareItsReads() async throws {
    var series = try ScriptedSeries()
    for number in 0..<50 {
      var log = try ScriptedLog("t\(number)")
      log.add("a", at: 500)
      series.save(&log, at: 1000)
    }
    try await series.endRound(at: 1000)
    _ = series.objects.takeRequests()
    #expect(try await series.restore(at: 1000).labels.count == 50)
    // The manifest, the index twice, and the entries.
    #expect(series.objects.takeRequests().count { $0 != .list } == 4)
  }

  @Test(arguments: [("t", "t-partition-0"), ("t-partition-0", "t"), ("t", "t")])
  func aSuccessorReplacesATopicWhoseDeletionIsDatedLate(oldName: String, newName: String) async throws {
    var series = try ScriptedSeries()
    var (old, new) = (try ScriptedLog(oldName, id: 2), try ScriptedLog(newName))
    (old.createdAtMs, new.createdAtMs) = (1300, 1200)
    old.add("old", at: 1300)
    series.save(&old, at: 1400)
    try await series.endRound(at: 1000)
    series.deletions = [SavedDeletion(topic: old.id, atMs: 1600)]
    new.add("new", at: 1250)
    series.save(&new, at: 2000)
    try await series.endRound(at: 2000)

    let restored = try await series.restore(at: 1500)
    #expect(restored.labels == [newName: ["new"]])
    #expect(try restored.cut.topics().map(\.partitions) == [newName == "t" ? 0 : 1])
  }
}
