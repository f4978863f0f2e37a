import Catalog
import EventLoops
import TestSupport
import Testing
import TopicLog

@testable import Failover

@Suite(.oneCore) struct EpochMergeTests {
  private typealias Origin = OwedEntries.Origin
  private let us = Origin(region: "us", incarnation: 1)
  private let eu = Origin(region: "eu", incarnation: 1)
  private var merge = EpochMerge()
  private var copy = EpochMerge.Copy()

  init() { (copy.home.epoch, copy.home.region) = (2, "eu") }

  private func position(_ entry: Int) -> Position { Position(ledgerID: 1, entryID: Int64(entry)) }

  /// Whether epoch 2 of `eu` waits. Without a delivery, `us` is silent.
  private mutating func waits(_ delivery: OwedEntries.Delivery?, last: Int = 5, at seconds: Int64 = 0) -> Bool {
    var survey = EpochMerge.Survey()
    let own = OwedEntries(incarnation: 1, holdings: [.init(us, last: position(last), .none)])
    survey.answers["eu"] = own
    survey.answers["us"] = delivery.map { OwedEntries(incarnation: 1, holdings: [.init(us, last: position(last), $0)]) }
    if delivery == nil { survey.silent = ["us"] }
    return merge.obstacle(
      to: TurnRequest(origin: eu, epoch: 2, storedAtMs: 0, owed: own), copy, survey, patience: .seconds(30),
      now: .distantPast + .seconds(seconds)) != nil
  }

  @Test mutating func aRegionIsLostOnlyAfterAnUnbrokenSilence() {
    let answers = [waits(nil), waits(.stalled, at: 20), waits(nil, at: 40), waits(nil, at: 69), waits(nil, at: 70)]
    #expect(answers == [true, true, true, true, false])
  }

  @Test mutating func aRegionThatKeepsPublishingInAnEarlierEpochIsOvertaken() {
    let first = waits(.sending)
    copy.watermarks[us] = position(5)
    let second = waits(.sending, last: 9)
    #expect(first && !second)
  }

  @Test mutating func aRegionThatWasLeftBehindIsWaitedForOnlyWhileItDelivers() {
    copy.home.takeover = .init(regions: ["us"], lateMessages: .deliver)
    var answers = [waits(nil), waits(.sending), waits(.stalled), waits(.stalled, at: 2)]
    copy.home.takeover?.lateMessages = .hold
    answers.append(waits(.sending))
    #expect(answers == [false, true, true, false, false])
  }

  @Test mutating func nothingWaitsWhileAllRegionsAreActive() {
    copy.home.region = nil
    let answer = waits(.stalled)
    #expect(!answer)
  }

  /// Senders ask in any order, and the destination forgets their requests now and then.
  @Test mutating func anyHistoryOfFailoversAndRebuildsIsMergedInOrder() throws {
    for seed in 0..<UInt64(100) {
      var random = SeededGenerator(seed: seed)
      var (lives, active, epoch) = (["us": UInt64(1), "eu": 1, "ap": 1], "us", 0)
      let history: [(origin: Origin, epoch: Int)] = (0..<12).map { _ in
        switch random.next() % 4 {
        case 0: (active, epoch) = (["us", "eu", "ap"][Int(random.next() % 3)], epoch + 1)
        case 1: lives[active] = random.next()
        default: break
        }
        return (Origin(region: active, incarnation: lives[active, default: 0]), epoch)
      }
      (merge, copy.watermarks, copy.admitted) = (EpochMerge(), [:], [:])
      var stored = 0
      for _ in 0..<5000 where stored < history.count {
        if random.next() % 50 == 0 { merge = EpochMerge() }
        var survey = EpochMerge.Survey()
        survey.answers = lives.mapValues { OwedEntries(incarnation: $0) }
        for index in stored..<history.count {
          let origin = history[index].origin
          survey.answers[origin.region]?.holdings.append(.init(origin, last: position(index), .sending))
        }
        let origin = history[.random(in: stored..<history.count, using: &random)].origin
        let next = try #require(history[stored...].firstIndex { $0.origin == origin })
        let request = TurnRequest(
          origin: origin, epoch: history[next].epoch, storedAtMs: Int64(next), owed: OwedEntries(incarnation: 0))
        guard merge.obstacle(to: request, copy, survey, patience: .zero, now: .distantPast) == nil else { continue }
        try #require(next == stored, "seed \(seed)")
        (copy.watermarks[origin], copy.admitted[origin]) = (position(next), request.epoch)
        stored += 1
      }
      #expect(stored == history.count, "seed \(seed)")
    }
  }

  @Test func aDamagedRequestIsRefusedOrWithinBounds() throws {
    let owed = OwedEntries(incarnation: .max, holdings: [.init(us, last: .latest, .stalled, fromEpoch: 3)])
    let request = TurnRequest(origin: eu, epoch: 2_000_000_000, storedAtMs: .min, owed: owed, regions: ["us"])
    let bytes = try PolicyJSON.encode(request)
    #expect(try TurnRequest(decoding: bytes) == request)
    #expect(throws: PolicyError.self) { try TurnRequest(decoding: bytes + repeatElement(32, count: 256 << 10)) }
    for seed in 0..<UInt64(1000) {
      var (random, damaged) = (SeededGenerator(seed: seed), bytes)
      damaged[.random(in: bytes.indices, using: &random)] = .random(in: 32...64, using: &random)
      if let read = try? TurnRequest(decoding: damaged) { #expect((0..<1 << 32).contains(read.epoch), "seed \(seed)") }
    }
  }
}
