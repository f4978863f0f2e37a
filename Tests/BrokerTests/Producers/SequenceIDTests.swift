import Bytes
import Catalog
import MetadataStore
import TestSupport
import Testing

@testable import Topics

@Suite(.oneCore) struct SequenceIDTests {
  private typealias Mark = ProducerDeduplication.Mark

  private let now: Int64 = 1_800_000_000_000

  private func ticket(_ region: String, told: Int64 = -1, incarnation: UInt64 = 1) -> ProducerArrival {
    .returning(
      ProducerTicket(region: RegionTag(region: region, incarnation: incarnation), lastSequenceID: told, nowMs: now))
  }

  /// In `eu`, which has 199 for that name. The times are relative to the ticket's.
  private func judged(_ arrival: ProducerArrival, _ records: (region: String, id: Int64, atMs: Int64)...) -> Int64? {
    var table = ReplicatedSequences()
    // The records arrive again after the local message, which is only noted for a name that has some.
    for isFirst in [true, false] {
      for each in records {
        table.record("shop", Mark(sequence: each.id), region: each.region, incarnation: 1, storedAtMs: now + each.atMs)
      }
      if isFirst { table.recordLocal("shop", storedAtMs: now - 100) }
    }
    return table.mark(
      for: "shop", arrival, present: Mark(sequence: 199), region: "eu", incarnation: 1, nowMs: now + 5000)?.sequence
  }

  @Test func aMovedProducerIsJudgedOnlyByWhatItSentOrWasTold() {
    #expect(judged(ticket("us"), ("us", 9, 1), ("ap", 500, 2)) == 9)
    #expect(judged(ticket("us"), ("us", 300, 1)) == 300)
    #expect(judged(ticket("us")) == nil)
    #expect(judged(ticket("us"), ("us", 150, -1)) == nil)
    #expect(judged(ticket("us"), ("us", 150, -200 * 86_400_000)) == nil)
    #expect(judged(ticket("us", told: 150), ("us", 150, -1)) == 150)
    #expect(judged(ticket("us", told: 199)) == 199)
    #expect(judged(ticket("us", incarnation: 2), ("us", 150, 1)) == nil)
  }

  /// `us` stored ID 150 while its clock was ahead, and has since reloaded the topic and told the producer nothing.
  @Test(arguments: [1, 3_600_000, 2_592_000_000] as [Int64]) func aTicketFollowsItsRegionsEarlierMessages(
    aheadMs: Int64
  )
    throws
  {
    var progress = TopicProgress(maximumProducers: 1)
    progress.judge.mirror.replicated.recordLocal("shop", storedAtMs: now + aheadMs)
    let reloaded = try #require(TopicProgress(maximumProducers: 1, snapshot: progress.encode()))
    let timeMs = ProducerTicket.timeMs(nowMs: now, afterMs: reloaded.judge.mirror.replicated.latestLocalMs)
    let issued = ProducerTicket(region: RegionTag(region: "us", incarnation: 1), lastSequenceID: -1, nowMs: timeMs)
    for atMs in [-1, aheadMs] { #expect(judged(.returning(issued), ("us", 150, atMs)) == nil) }
  }

  @Test func aWrongClockDoesNotRestoreTheEarlierIDOfAnExclusiveProducer() {
    var table = ReplicatedSequences()
    func chosen(isMirrored: Bool) -> Int64? {
      table.mark(
        for: "shop", .moved(createdIn: nil), present: Mark(sequence: 9), region: "eu", incarnation: 1, nowMs: now,
        isMirrored: isMirrored)?.sequence
    }
    table.record("shop", Mark(sequence: 500), region: "us", incarnation: 1, storedAtMs: now + 60_000)
    table.recordLocal("shop", storedAtMs: now)
    #expect(chosen(isMirrored: false) == nil)
    // A late message.
    table.record("shop", Mark(sequence: 501), region: "us", incarnation: 1, storedAtMs: now + 60_001)
    #expect(chosen(isMirrored: true) == 9)
  }

  @Test func aStaleIDWithTheSameDigestDoesNotMatchATicket() {
    let (stale, told): (Int64, Int64) = (4093 + 9, 9)
    var issuer = ReplicatedSequences()
    issuer.record("shop", Mark(sequence: stale), region: "eu", incarnation: 1, storedAtMs: now - 100)
    let others = issuer.sequenceIDs(of: "shop")
    let us = RegionTag(region: "us", incarnation: 1)
    let issued = ProducerTicket(region: us, lastSequenceID: told, others: others, nowMs: now)
    let mark = ReplicatedSequences().mark(
      for: "shop", .returning(issued), present: Mark(sequence: stale), region: "eu", incarnation: 1, nowMs: now)
    #expect(mark == nil && issued.region == us && issued.attachedAtMs(nowMs: now) == now)
    let harmless = ProducerTicket(region: us, lastSequenceID: stale, others: [told, stale, stale + 1], nowMs: now)
    #expect(harmless.wasJudged(by: stale))
  }

  @Test func aDigestCountsOnlyIfNoHigherIDCanHaveMatchedIt() {
    let high: Int64 = 4093 + 9
    func chosen(after move: LastMove, origin: String?, isPresent: Bool = true) -> Int64? {
      var table = ReplicatedSequences()
      if let origin { table.record("shop", Mark(sequence: high), region: origin, incarnation: 1, storedAtMs: now - 1) }
      // A producer that was told 9 has the same ticket.
      return table.mark(
        for: "shop", ticket("us", told: high), present: isPresent ? Mark(sequence: high) : nil, region: "eu",
        incarnation: 1, nowMs: now, after: move)?.sequence
    }
    for origin: String? in [nil, "us", "ap"] {
      #expect(chosen(after: .unknown, origin: origin) == nil)
      #expect(chosen(after: .alwaysDrained, origin: origin) == high)
      #expect(chosen(after: .lossless(from: "us"), origin: origin, isPresent: false) == nil)
    }
    #expect(chosen(after: .lossless(from: "us"), origin: nil) == high)
    #expect(chosen(after: .lossless(from: "us"), origin: "us") == high)
    #expect(chosen(after: .lossless(from: "us"), origin: "ap") == nil)
    #expect(chosen(after: .lossless(from: "ap"), origin: "us") == nil)
  }

  @Test func theLastMoveFollowsTheFailovers() {
    var home = NamespaceHome()
    var trail: EpochTrail?
    var moves: [LastMove] = [LastMove(home, trail)]
    for (region, isForced) in [("us", false), ("eu", false), ("us", true), ("eu", false)] {
      var next = NamespaceHome()
      (next.epoch, next.region, next.previous) = (home.epoch + 1, region, home.region)
      if isForced { next.takeover = NamespaceHome.Takeover(regions: ["eu"], lateMessages: .deliver) }
      trail = EpochTrail.extending(trail, from: home, to: next, in: region)
      home = next
      moves.append(LastMove(home, trail))
    }
    #expect(moves == [.unknown, .alwaysDrained, .alwaysDrained, .unknown, .lossless(from: "us")])
  }

  @Test func aNamesakeInAnotherRegionDoesNotAffectANewOrStayingProducer() {
    for id: Int64 in [9, 500] {
      #expect(judged(ticket("eu"), ("us", id, 1)) == 199)
      #expect(judged(.new, ("us", id, 1)) == 199)
    }
  }

  @Test func aProducerWithoutATicketIsJudgedByTheLaterIDIfThatIsLower() {
    #expect(judged(.unknown, ("us", 9, 1)) == 9)
    #expect(judged(.unknown, ("us", 500, 1)) == 199)
    #expect(judged(.unknown, ("us", 9, -101)) == 199)
  }

  @Test func onlyAReturningProducerContinuesUnfinishedChunks() {
    let chunk = ProducerDeduplication.Sequence(5, chunk: (1, 3))
    for (arrival, isCovered) in [(ProducerArrival.new, false), (ticket("eu"), true)] {
      let mark = ReplicatedSequences().mark(
        for: "shop", arrival, present: .after(chunk), region: "eu", incarnation: 1, nowMs: now)
      #expect(mark?.sequence == 4 && mark?.covers(chunk) == isCovered)
    }
  }

  @Test func chunksAreJudgedOnlyAfterAMoveThatCanLoseMessages() {
    func isRefused(_ arrivals: [ProducerArrival], after move: LastMove = .unknown, mark: Mark? = nil) -> Bool {
      var chunks = ChunkContinuity()
      for arrival in arrivals {
        chunks.attach("shop", arrival, to: RegionTag(region: "eu", incarnation: 1), after: move, nowMs: now)
      }
      return chunks.refusal(of: .init(5, chunk: (2, 4)), from: "shop", mark: mark, ReplicatedSequences()) != nil
    }
    #expect(isRefused([ticket("us")]))
    #expect(isRefused([ticket("us"), ticket("eu")]))
    #expect(isRefused([.moved(createdIn: RegionTag(region: "us", incarnation: 1))]))
    #expect(isRefused([ticket("us")], mark: Mark.after(.init(5, chunk: (0, 4)))))
    #expect(!isRefused([ticket("us")], mark: Mark.after(.init(5, chunk: (1, 4)))))
    #expect(!isRefused([ticket("us")], after: .alwaysDrained))
    #expect(!isRefused([ticket("us")], after: .lossless(from: "us")))
    #expect(!isRefused([ticket("eu"), .unknown, .moved(createdIn: nil)]))
    #expect(!isRefused([ticket("us"), .new]))
  }

  @Test func aProducerThatShowsNoMoveContinuesOnlyRecordedChunks() {
    var table = ReplicatedSequences()
    ChunkContinuity.record(local: .init(5, chunk: (1, 4)), of: "shop", storedAtMs: now, in: &table)
    for arrival in [ticket("eu"), ProducerArrival.unknown, ProducerArrival.moved(createdIn: nil)] {
      for (name, next, isRefused) in [("shop", Int32(2), false), ("shop", 3, true), ("other", 1, true)] {
        var chunks = ChunkContinuity()
        chunks.attach(
          name, arrival, to: RegionTag(region: "eu", incarnation: 1), after: .unknown, doubtsAll: true, nowMs: now)
        let refusal = chunks.refusal(of: .init(5, chunk: (next, 4)), from: name, mark: nil, table)
        #expect((refusal != nil) == isRefused)
      }
    }
  }

  @Test func aNamesakesOldMessageDoesNotStandForAChunk() {
    var table = ReplicatedSequences()
    table.record("shop", Mark(sequence: 9), region: "us", incarnation: 1, storedAtMs: now)
    let chunk = ProducerDeduplication.Sequence(5, chunk: (1, 4))
    #expect(table.has(chunk, of: "shop", sinceMs: now))
    #expect(!table.has(chunk, of: "shop", sinceMs: now + 1))
  }

  @Test func renumberedMessagesAreStoredOnceAndHideNoOthers() {
    let first = ProducerDeduplication.renumberedIDs.lowerBound
    let chunks = (0..<3).map { ProducerDeduplication.Sequence(first + 2, chunk: ($0, 3)) }
    // Pending messages and then new ones; a Python application whose own IDs start at 0.
    for ids in [[0, 1, 2, first, first + 1], [first, 1, first + 1, 2]] {
      var table = ProducerDeduplication(maximumProducers: 1)
      let all = ids.map { ProducerDeduplication.Sequence($0) } + chunks
      for (index, sequence) in all.enumerated() {
        #expect(table.push("p", sequence) == .store)
        table.persist("p", sequence)
        for earlier in all[...index] { #expect(table.push("p", earlier) == .duplicate) }
      }
      #expect(table.lastPersisted("p") == 2)
    }
    #expect(!Mark.after(.init(first)).covers(.init(1)))
  }

  @Test func topicEpochsDifferBetweenRegionsAndStillFence() {
    let (us, eu) = (RegionTag(value: 7), RegionTag(value: 65520))
    let (first, other) = (TopicEpoch.next(after: nil, in: us), TopicEpoch.next(after: 3, in: eu))
    #expect(first != other && TopicEpoch.region(of: other) == eu && ProducerTicket(topicEpoch: other) == nil)
    #expect(!TopicEpoch.isOlder(first, than: other) && !TopicEpoch.isOlder(other, than: first))
    #expect(TopicEpoch.isOlder(3, than: other))
    for region in [us, eu, nil] { #expect(TopicEpoch.isOlder(other, than: TopicEpoch.next(after: other, in: region))) }
  }

  @Test func theTableIsBoundedAndKeepsTheLatestProducers() {
    var (table, buffer) = (ReplicatedSequences(), ByteBuffer())
    let names = (0..<1500).map { String(repeating: "n", count: 1000) + "\($0)" }
    for (index, name) in names.enumerated() {
      table.record(name, Mark(sequence: 4), region: "us", incarnation: 1, storedAtMs: now + Int64(index))
    }
    table.encode(into: &buffer)
    #expect(buffer.readableBytes <= 1 << 20 + 4)
    let marks = [names[0], names[1499]].map {
      table.mark(for: $0, ticket("us"), present: nil, region: "eu", incarnation: 1, nowMs: now)
    }
    #expect(marks == [nil, Mark(sequence: 4)])
  }

  @Test func aSnapshotWithBothTablesFullFitsIntoAMetadataRecord() throws {
    var progress = TopicProgress(maximumProducers: 10_000)
    let names = (0..<1500).map { String(repeating: "n", count: 1000) + "\($0)" }
    for (index, name) in names.enumerated() {
      progress.judge.deduplication.follow(name, ProducerDeduplication.Sequence(4))
      progress.judge.mirror.replicated.record(
        name, Mark(sequence: 4), region: "us", incarnation: 1, storedAtMs: now + Int64(index))
    }
    let bytes = progress.encode()
    #expect(bytes.count < MetadataKey.maximumValueLength)
    let restored = try #require(TopicProgress(maximumProducers: 10_000, snapshot: bytes))
    let mark = restored.judge.mirror.replicated.mark(
      for: names[1499], ticket("us"), present: nil, region: "eu", incarnation: 1, nowMs: now)
    #expect(mark == Mark(sequence: 4))
  }

  @Test(arguments: UInt64(0)..<20) func aSnapshotIsReadBackAndATruncatedOneIsRefused(seed: UInt64) throws {
    var state = seed
    func draw() -> UInt64 {
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      return state ^ state >> 33
    }
    var progress = TopicProgress(maximumProducers: 10)
    let earlier = progress.encode()
    for _ in 0..<8 {
      progress.judge.mirror.replicated.record(
        "p\(draw() % 4)", Mark(sequence: Int64(bitPattern: draw())), region: "r\(draw() % 3)", incarnation: draw(),
        storedAtMs: Int64(bitPattern: draw()))
    }
    let bytes = progress.encode()
    #expect(bytes.starts(with: earlier))
    #expect(try #require(TopicProgress(maximumProducers: 10, snapshot: bytes)).encode() == bytes)
    for length in earlier.count + 1..<bytes.count {
      #expect(TopicProgress(maximumProducers: 10, snapshot: Array(bytes[..<length])) == nil)
      var damaged = bytes
      damaged[length] = UInt8(truncatingIfNeeded: draw())
      #expect(TopicProgress(maximumProducers: 10, snapshot: damaged)?.encode().starts(with: earlier) != false)
    }
  }
}
