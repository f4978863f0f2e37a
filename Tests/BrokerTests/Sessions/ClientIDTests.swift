import PulsarWire
import Access
import EventLoops
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Topics

@Suite(.oneCore) struct ClientIDTests {
  private let low = Position(ledgerID: 1 << 33, entryID: 5)
  private let high = Position(ledgerID: (1 << 53) - 1, entryID: 5)

  private func shown(_ position: Position, _ epoch: Int64) -> Position {
    ConsumerIDs(numbering: MessageNumbering(ClientMessageIDs(epoch: epoch))).shown(position)
  }

  @Test func idsGrowWithEveryEpochAndConvertBack() {
    #expect(shown(high, 0) == high)
    for epoch in 1...ClientMessageIDs.maximumEpoch {
      #expect(shown(low, epoch) > shown(high, epoch - 1))
      #expect(ClientMessageIDs.stored(shown(high, epoch)) == high)
    }
    #expect(shown(.earliest, 3) == .earliest)
    #expect(ClientMessageIDs.stored(.latest) == .latest)
    #expect(ClientMessageIDs.stored(.earliest) == .earliest)
  }

  @Test func aLedgerWithoutARangeIsAcknowledgedOnlyInItsEpoch() {
    let (old, ids) = (Position(ledgerID: 7, entryID: 1), ClientMessageIDs(epoch: 2))
    #expect(ids.acknowledged(shown(old, 2)) == old)
    #expect(ids.acknowledged(shown(old, 1)) == .earliest)
    #expect(ids.acknowledged(shown(low, 1)) == low)
  }

  @Test func aReaderNeverSeesLowerIDsAndIsRefusedAfterTheLastEpoch() {
    let ids = ClientMessageIDs()
    #expect(ids.continuing(after: low, at: high)?.epoch == 0)
    #expect(ids.continuing(after: shown(high, 4), at: low)?.epoch == 5)
    #expect(ids.continuing(after: shown(high, 1022), at: high)?.epoch == 1022)
    #expect(ids.continuing(after: shown(high, 1022), at: low) == nil)
  }

  @Test func redirectURLsHaveTheFormThatClientsParse() {
    #expect(RedirectURL.oneHost(of: "pulsar://a,b:1", choice: 3) == "pulsar://b:1")
    #expect(RedirectURL.joining("pulsar://a", "pulsar://b:1,a") == "pulsar://a:6650,b:1")
    #expect(RedirectURL.joining("pulsar://a:1", "pulsar://[::1]:2") == "pulsar://a:1")
    #expect(!ClientLibrary(version: "Pulsar-Java-v3.0.7").followsMigration(protocolVersion: 21))
    #expect(ClientLibrary(version: "Pulsar-Java-v3.10.0").followsMigration(protocolVersion: 20))
  }

  private static func origin(_ number: Int) -> OriginKey { OriginKey(region: "r\(number)", incarnation: 1) }

  private func search(_ log: [ReadPosition.Mark], in region: Int, budget: Int) -> OriginSearch {
    let local = Self.origin(region)
    var own: Int64 = 0
    let entries: [OriginSearch.Entry] = log.enumerated().map { index, mark in
      if mark.origin == local { own += 1 }
      return OriginSearch.Entry(mark: mark, counts: (own, Int64(index) + 1 - own))
    }
    let others: [OriginKey] = (0..<3).map(Self.origin).filter { $0 != local }
    let watermarks: [ReadPosition.Mark] = others.compactMap { origin in log.last { $0.origin == origin } }
    return OriginSearch(local: local, watermarks: watermarks, count: Int64(log.count), budget: budget) { index, limit in
      Array(entries[Int(index)...].prefix(limit))
    }
  }

  @Test func aRestoredEntryIsFoundAmongReplicatedOnes() async throws {
    let log: [ReadPosition.Mark] = (Int64(0)..<60).map {
      ReadPosition.Mark(Self.origin($0 == 40 ? 0 : 1), Position(ledgerID: 1, entryID: $0))
    }
    let entries: [OriginSearch.Entry] = log.map { OriginSearch.Entry(mark: $0, counts: (0, $0.position.entryID + 1)) }
    var search = OriginSearch(local: Self.origin(0), watermarks: [log[40], log[59]], count: 60) { index, limit in
      Array(entries[Int(index)...].prefix(limit))
    }
    let place = try await search.describe(Position(ledgerID: 2, entryID: 3), at: 3, isEntry: true)
    let found = try await search.locate(ReadPosition(unread: [log[40], log[59]]), hasPulsarEntries: false)
    #expect(place.unread == [log[40], log[3]] && found.index == 40)
  }

  /// Three regions publish and replicate in a random order. A reader moves from region 0 to region 1.
  @Test func aTranslatedPositionIsTheFirstUnreadEntryOrAnEarlierOne() async throws {
    for seed in UInt64(0)..<150 {
      var state = seed
      func random(_ limit: Int) -> Int {
        state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        return Int(state >> 33) % limit
      }
      var logs: [[ReadPosition.Mark]] = [[], [], []]
      for step in 0..<30 {
        let (from, to, count) = (step == 0 ? 0 : random(3), step == 0 ? 0 : random(3), 1 + random(40))
        let origin = Self.origin(from)
        if from == to {
          for _ in 0..<count { logs[to].append(.init(origin, Position(ledgerID: 1, entryID: Int64(logs[to].count)))) }
        } else {
          let present = logs[to].filter { $0.origin == origin }.count
          logs[to] += logs[from].filter { $0.origin == origin }.dropFirst(present).prefix(count)
        }
      }
      let at = random(logs[0].count)
      let seen = Set(logs[0][..<at])
      let expected = Int64(logs[1].firstIndex { !seen.contains($0) } ?? logs[1].count)
      for budget in [2048, random(12)] {
        var (there, here) = (search(logs[0], in: 0, budget: budget), search(logs[1], in: 1, budget: budget))
        let place = try await there.describe(Position(ledgerID: 1, entryID: Int64(at)), at: Int64(at), isEntry: true)
        let found = try await here.locate(place, hasPulsarEntries: false)
        let isCorrect: Bool = budget == 2048 ? found.index == expected : found.index <= expected
        let isSame: Bool = logs[1].dropFirst(Int(found.index)).first == logs[0][at]
        #expect(isCorrect && found.isExact == isSame, "seed \(seed), budget \(budget)")
      }
    }
  }
}
