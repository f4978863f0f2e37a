import Bytes
import Catalog
import EventLoops
import PulsarWire
import TestSupport
import Testing
import TopicLog

@testable import Verification

@Suite(.oneCore, .virtualTime) struct TableComparisonTests {
  private let us = MemoryCopy("us", 1, to: ["eu"])
  private let eu = MemoryCopy("eu", 2, to: ["us"])

  /// Both regions store a=old, b=1, a=new, c=1 and the deletion of b. Only `us` has compacted them.
  init() throws {
    for (key, value) in [("a", "old"), ("b", "1"), ("a", "new"), ("c", "1"), ("b", "")] { put(key, value) }
    try eu.receive(0..<5, from: us)
    us.compact(5, keeping: [2, 3])
  }

  private func put(_ key: String, _ value: String, to regions: [String] = []) {
    us.publish(1, payload: ByteBuffer(string: value)) { ($0.partitionKey, $0.replicateTo) = (key, regions) }
  }

  private func verify() async throws -> VerifyReport {
    try await Verifier(sites: ["us": us, "eu": eu], bytesPerSecond: 1 << 30).verify([GeoPair.topic("t")])
  }

  @Test(arguments: [(1, [0]), (3, [1, 2]), (5, [2, 3]), (5, [2, 3, 4])])
  func regionsThatCompactedAtDifferentPointsAreEqual(count: Int, kept: [Int]) async throws {
    eu.compact(count, keeping: kept)
    let report = try await verify()
    #expect(report.verdict == .equal && report.comparedKeys == 2)
  }

  @Test(arguments: [([], "eu missingKey 2"), ([0, 3], "eu differentValue 1"), ([1, 2, 3], "us missingKey 1")])
  func equalLogsDoNotHideDifferentTables(kept: [Int], finding: String) async throws {
    eu.compact(5, keeping: kept)
    put("d", "1")
    try eu.receive([5], from: us)
    #expect(try await verify().findings == [finding])
  }

  @Test(arguments: [false, true]) func wholeLogsInDifferentOrdersCanGiveDifferentTables(isSameOrder: Bool) async throws
  {
    let (first, second) = (MemoryCopy("us", 1, to: ["eu"]), MemoryCopy("eu", 2, to: ["us"]))
    first.publish(1, payload: ByteBuffer(string: "old")) { $0.partitionKey = "a" }
    if isSameOrder { try second.receive([0], from: first) }
    second.publish(1, payload: ByteBuffer(string: "new")) { $0.partitionKey = "a" }
    try first.receive([second.log.count - 1], from: second)
    if !isSameOrder { try second.receive([0], from: first) }
    first.state.table = .init(isCompacted: true, horizon: .earliest)
    let report = try await Verifier(sites: ["us": first, "eu": second], bytesPerSecond: 1 << 30)
      .verify([GeoPair.topic("t")])
    #expect(report.comparedKeys == 1)
    #expect(report.differences.count == (isSameOrder ? 0 : 1))
  }

  @Test func keysWithLocalOrNewerMessagesAreLeftOut() async throws {
    put("d", "1")
    put("a", "local", to: ["us"])
    try eu.receive([5], from: us)
    var surveys = 0
    us.beforeSurvey = { _ in
      surveys += 1
      if surveys == 2 { put("c", "newer") }
    }
    let report = try await verify()
    #expect(report.verdict == .equal && report.comparedKeys == 1)
  }

  @Test func anEarlierReleaseOrAConcurrentCompactionIsNotCompared() async throws {
    eu.beforePage = { copy, request in if request.table != nil { copy.compact(5, keeping: [2]) } }
    #expect(try await verify().verdict == .notCompared)
    eu.state.table = nil
    #expect(try await verify().notCompared.map(\.region) == ["eu"])
  }

  @Test func aLargeTableIsComparedInShards() async throws {
    for number in 0..<100 { put("k\(number)", "v") }
    try eu.receive(6..<105, from: us)
    let (topic, copies) = (try GeoPair.topic("t"), ["us": us, "eu": eu])
    var comparison = TableComparison(
      topic, survey: TopicSurvey(try copies.mapValues { try $0.copy(of: topic) }),
      sites: copies.mapValues { ThrottledSite($0.localOrigin.region, $0, bytesPerSecond: 1 << 30) })
    comparison.maximumKeys = 10
    try await comparison.run()
    #expect(comparison.report.findings == ["eu missingKey 1"] && comparison.report.comparedKeys == 102)
  }

  @Test(arguments: 0..<20 as Range<UInt64>) func rowsSurviveEncodingAndDamageIsRefused(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    func number() -> Int64 { Int64(bitPattern: random.next()) }
    let rows = (0...seed).map { _ in
      let place = EntryPlace(
        position: Position(ledgerID: number(), entryID: number()),
        local: Position(ledgerID: number(), entryID: number()), storedAtMs: number())
      return TableRow(key: random.next(), value: random.next(), window: 1, place: place)
    }
    let text = TableRow.encode(rows)
    #expect(TableRow.decode(text, windows: 2) == rows)
    #expect(TableRow.decode(text, windows: 1) == nil)
    #expect(TableRow.decode(String(text.dropLast(Int.random(in: 4...70, using: &random))), windows: 2) == nil)
  }
}
