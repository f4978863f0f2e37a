import Bytes
import Catalog
import EventLoops
import PulsarWire
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Verification

@Suite(.oneCore, .virtualTime) struct VerifierTests {
  private let us = MemoryCopy("us", 1, to: ["eu"])
  private let eu = MemoryCopy("eu", 2, to: ["us"])
  private let ap = MemoryCopy("ap", 3, to: ["us", "eu"])

  private func verify(
    _ copies: MemoryCopy..., rate: Int = 1 << 30, _ configure: (inout Verifier) -> Void = { _ in }
  ) async throws -> VerifyReport {
    let sites: [String: any VerifySite] = Dictionary(uniqueKeysWithValues: copies.map { ($0.localOrigin.region, $0) })
    var verifier = Verifier(sites: sites, bytesPerSecond: rate)
    configure(&verifier)
    return try await verifier.verify([GeoPair.topic("t")])
  }

  @Test(arguments: [false, true])
  func aReadThroughCoversTheLogAndTheView(isViewDamaged: Bool) async throws {
    us.publish(30)
    us.compact(10, keeping: [3, 7])
    let (reader, topic) = (ReadThrough("us", us), try GeoPair.topic("t"))
    var bytes = 0
    let rest = try await reader.read(topic) { bytes += $0 }
    let kept: [Int] = [3, 7] + Array(10..<30)
    let size: Int = kept.map { us.log[$0].readableBytes }.reduce(0, +)
    #expect(rest == nil && bytes == size)

    us.firstUndecided = 25
    let heldAfter = try await reader.read(topic) { _ in }
    #expect(heldAfter == us.position(24))

    us.log[isViewDamaged ? 7 : 20] = ByteBuffer()
    await #expect(throws: ReadThrough.Failure.self) { try await reader.read(topic) { _ in } }
  }

  @Test func oneMessageInAMillionIsFound() async throws {
    var batch = BatchBuilder()
    for number in 0..<200 { batch.append(metadata: .init(), payload: ByteBuffer(string: "\(number)")) }
    let payload = batch.finish()
    us.publish(4200, payload: payload) { $0.numMessagesInBatch = 200 }
    us.publish(200)
    us.publish(799, payload: payload) { $0.numMessagesInBatch = 200 }
    try eu.receive(us.log.indices, from: us)
    let equal = try await verify(us, eu)
    #expect(equal.verdict == .equal && equal.comparedMessages == 1_000_000)
    #expect(us.entriesRead == us.log.count && eu.entriesRead == eu.log.count)
    #expect(eu.bytesAnswered < 2000)

    let intact = eu.log
    let faults: [(String, Int, (Int) -> Void)] = [
      ("changed 1", 4321, eu.damage), ("changed 200", 5000, eu.damage), ("missing 1", 4321, { eu.log.remove(at: $0) }),
      ("duplicated 1", 4321, { eu.log.insert(eu.log[$0], at: $0) }),
    ]
    for (finding, index, inject) in faults {
      eu.log = intact
      inject(index)
      let report = try await verify(us, eu)
      #expect(report.verdict == .different && report.findings == ["eu \(finding)"])
      #expect(report.differences.first?.first.originPosition == "100:\(index)")
    }
  }

  /// Small pages put each fault at a page's start, middle and end.
  @Test(arguments: 0..<8) func aFaultIsFoundAtEveryPosition(index: Int) async throws {
    us.publish(8)
    try eu.receive(0..<8, from: us)
    let intact = eu.log
    let faults: [String: () -> Void] = [
      "changed": { eu.damage(index) }, "missing": { eu.log.remove(at: index) },
      "duplicated": { eu.log.append(eu.log[index]) }, "outOfOrder": { eu.log.swapAt(index, (index + 1) % 8) },
    ]
    for (kind, inject) in faults {
      eu.log = intact
      inject()
      #expect(try await verify(us, eu, rate: 1024).findings == ["eu \(kind) 1"])
    }
  }

  @Test func rewrittenFieldsAreIgnoredButSchemasAndPropertiesAreNot() async throws {
    us.publish(3) { $0.schemaVersion = ByteBuffer(bytes: [0]) }
    (us.schemas, eu.schemas) = ([[0]: "order"], [[0]: "other", [1]: "order"])
    try eu.receive(0..<3, from: us, schema: [1], property: (MetadataRewriter.sourcePositionProperty, "1:2"))
    #expect(try await verify(us, eu).verdict == .equal)
    eu.log.removeLast(2)
    try eu.receive([1], from: us, schema: [0])
    try eu.receive([2], from: us, schema: [1], property: ("added", "1"))
    #expect(try await verify(us, eu).findings == ["eu changed 2"])
  }

  @Test(arguments: [false, true]) func trimmingDuringTheRunNarrowsTheWindow(whileListing: Bool) async throws {
    us.publish(100)
    try eu.receive(0..<100, from: us)
    us.trim(10)
    eu.beforePage = { if ($1.bucket != nil) == whileListing, $1.after.entryID > 20 { $0.trim(60) } }
    let report = try await verify(us, eu, rate: 2048)
    #expect(report.verdict == .equal && report.comparedMessages == 40 && report.outside.beyondRetention == 50)
  }

  @Test func anEmptyWindowIsNotEquality() async throws {
    #expect(try await verify(us, eu).verdict == .notCompared)
    us.state.destinations["ap"] = .init()
    us.publish(10)
    for copy in [eu, ap] { try copy.receive(0..<10, from: us) }
    ap.trim(10)
    let report = try await verify(us, eu, ap)
    #expect(report.verdict == .notCompared && report.notCompared.map(\.region) == ["ap"])
    #expect(report.comparedMessages == 10 && report.outside.beyondRetention == 10)
  }

  @Test func anOriginThatDoesNotReplicateToARegionIsNamed() async throws {
    ap.state.destinations["eu"] = nil
    ap.publish(5)
    try us.receive(0..<5, from: ap)
    let report = try await verify(us, eu, ap)
    #expect(report.verdict == .equal && report.outside.notSent == ["ap": ["eu": 5]])
  }

  @Test func twoReceiversThatShareAHoleAreNotEqual() async throws {
    us.state.destinations["ap"] = .init()
    us.publish(3)
    for copy in [eu, ap] {
      try copy.receive([0, 2], from: us)
      copy.state.destinations = [:]
    }
    #expect(try await verify(us, eu, ap).findings == ["ap missing 1", "eu missing 1"])
    #expect(try await verify(eu, ap).notCompared.map(\.region) == ["us"])
  }

  @Test(arguments: [0, 4]) func survivorsWithDifferentAmountsDifferEvenWithoutRetention(held: Int) async throws {
    us.publish(10)
    try ap.receive(0..<10, from: us)
    try eu.receive(0..<held, from: us)
    eu.state.retention.isExhausted = true
    #expect(try await verify(eu, ap) { $0.excluded = ["us"] }.findings == ["eu missing \(10 - held)"])
    eu.state.destinations = [:]
    #expect(try await verify(eu, ap) { $0.excluded = ["us"] }.verdict == (held == 0 ? .notCompared : .different))
  }

  @Test func historyIsOwedAsFarAsRetentionReaches() async throws {
    us.publish(10)
    try eu.receive(6..<10, from: us)
    eu.state.retention.expiredThroughMs = 4
    let report = try await verify(us, eu)
    #expect(report.findings == ["eu missing 2"] && report.outside.beyondRetention == 4)
    eu.state.retention.expiredThroughMs = 6
    #expect(try await verify(us, eu).verdict == .equal)
  }

  @Test func aRegionThatHasTrimmedNothingIsNotExcusedByItsRetentionSize() async throws {
    us.publish(10)
    try eu.receive(6..<10, from: us)
    eu.state.retention.isExhausted = true
    let report = try await verify(us, eu)
    #expect(report.verdict == .notCompared && report.notCompared.map(\.region) == ["eu"])
    #expect(report.outside.beyondRetention == 0 && report.outside.notReplicated == 0)
  }

  @Test func retentionExcusesNothingAfterTheWatermark() async throws {
    us.publish(10)
    us.state.destinations["eu"]?.passed = us.position(9)
    try eu.receive(0..<6, from: us)
    eu.trim(6)
    eu.publish(1)
    try us.receive([6], from: eu)
    #expect(try await verify(us, eu).findings == ["eu missing 4"])
  }

  @Test(arguments: ["us", "eu"]) func aRemovedSchemaChangesNoMessage(region: String) async throws {
    us.publish(3) { $0.schemaVersion = ByteBuffer(bytes: [0]) }
    try eu.receive(0..<3, from: us, schema: [0])
    (region == "us" ? eu : us).schemas = [[0]: "order"]
    let report = try await verify(us, eu) { $0.export = { _ in Issue.record("exported an intact message") } }
    #expect(report.verdict == .notCompared && report.notCompared.map(\.region) == [region])
    eu.damage(1)
    #expect(try await verify(us, eu).findings == ["eu changed 1"])
  }

  @Test(arguments: ["scan", "list", "export", "trim"]) func anIncompleteExportFails(step: String) async throws {
    us.publish(4)
    try eu.receive([0, 3], from: us)
    us.beforePage = { copy, request in
      let current = request.export != nil ? "export" : request.bucket != nil ? "list" : "scan"
      if current == step { throw BrokerError(.notReady, "unavailable") }
      if current == "export" { copy.trim(2) }
    }
    await #expect(throws: ExportFailure.self) { try await verify(us, eu) { $0.export = { _ in } } }
  }

  @Test func retentionExcusesNoHole() async throws {
    us.publish(5)
    try eu.receive([0, 1, 3, 4], from: us)
    eu.trim(1)
    #expect(try await verify(us, eu).findings == ["eu missing 1"])
  }

  @Test func aGapExplainsOnlyItsOwnRangeAndIncarnation() async throws {
    let rebuilt = MemoryCopy("us", 9, to: ["eu"])
    rebuilt.publish(6)
    try eu.receive(2..<6, from: rebuilt)
    eu.state.inboundGaps["us"] = [
      .init(from: .earliest, through: rebuilt.position(1), recordedAtMs: 1, reason: .skipped)
    ]
    #expect(try await verify(rebuilt, eu).verdict == .explained)
    eu.log.removeFirst()
    us.publish(4)
    try rebuilt.receive(0..<4, from: us)
    let report = try await verify(rebuilt, eu)
    #expect(report.verdict == .different && report.findings == ["eu gap 2", "eu missing 1", "eu missing 4"])
  }

  @Test(arguments: [1, 9] as [UInt64]) func refilledEntriesKeepTheirOrigin(incarnation: UInt64) async throws {
    us.publish(8)
    try eu.receive(3..<8, from: us)
    let refilled = MemoryCopy("us", incarnation, to: ["eu"])
    #expect(try await verify(refilled, eu).findings == ["us missing 5"])
    try refilled.receive(3..<8, from: us)
    let report = try await verify(refilled, eu)
    #expect(report.verdict == .equal && report.origins.map(\.isEarlierIncarnation) == [incarnation == 9])
  }

  @Test func aSlowRegionIsNotComparedAndMessagesAfterTheStartAreLeftOut() async throws {
    us.publish(30)
    eu.beforeSurvey = { [us] in
      us.publish(1)
      try $0.receive([$0.log.count], from: us)
    }
    let slow = try await verify(us, eu) { $0.wait = .seconds(1) }
    #expect(slow.verdict == .notCompared && slow.differences.map(\.kind) == [.catchingUp])
    let report = try await verify(us, eu) { $0.wait = .seconds(60) }
    #expect(report.verdict == .equal && report.outside.newer > 0)
  }

  @Test func pulsarsMessagesAndUnreadableCopiesAreNotCompared() async throws {
    us.publish(2)
    try eu.receive(0..<2, from: us)
    us.publish(3) { $0.replicatedFrom = "pulsar" }
    let report = try await verify(us, eu)
    #expect(report.notCompared.map(\.region) == ["pulsar"] && report.outside.fromPulsar == 3)
    #expect(try await verify(us, eu) { $0.excluded = ["pulsar"] }.verdict == .equal)
    eu.log[1] = ByteBuffer(string: "garbage")
    let failed = try await verify(us, eu) { $0.excluded = ["pulsar"] }
    #expect(failed.verdict == .notCompared && failed.notCompared.map(\.region) == ["eu"])
  }

  @Test func theExportHasEachLackingEntryOnceInOrder() async throws {
    us.publish(4)
    try eu.receive([0, 2, 3], from: us)
    try ap.receive([1, 3], from: us)
    let lines = NIOLockedValueBox<[String]>([])
    _ = try await verify(MemoryCopy("us", 9, to: ["eu", "ap"]), eu, ap) {
      $0.export = { entry in
        lines.withLockedValue { $0.append("\(entry.position) \(entry.missingIn.joined(separator: ","))") }
      }
    }
    #expect(lines.withLockedValue { $0 } == ["200:0 ap,us", "300:0 eu,us", "200:1 ap,us", "300:1 us"])
  }

  @Test func readingIsThrottledAndReportsProgress() async throws {
    us.publish(100, payload: ByteBuffer(string: String(repeating: "x", count: 1000)))
    try eu.receive(0..<100, from: us)
    let (start, last) = (NIODeadline.now(), NIOLockedValueBox([0, 0]))
    _ = try await verify(us, eu, rate: 10_000) { $0.progress = { a, b in last.withLockedValue { $0 = [a, b] } } }
    #expect((TimeAmount.seconds(10)...TimeAmount.seconds(12)).contains(.now() - start))
    #expect(last.withLockedValue { $0 } == [200, 200])
  }
}
