import TestSupport
@testable import Topics
@testable import Access
import Bytes
import PulsarWire
import Testing

@testable import Broker

@Suite(.oneCore) struct OriginWatermarksTests {
  private var state = OriginWatermarks()
  private let us = OriginKey(region: "us", incarnation: 7)

  private func at(_ ledger: Int64, _ entry: Int64) -> OriginPosition {
    OriginPosition(ledgerID: ledger, entryID: entry)
  }

  @Test mutating func anEntryIsStoredOnlyBehindItsPredecessor() {
    #expect(state.push(us, at(3, 0), previous: .none) == .store)
    #expect(state.push(us, at(3, 2), previous: at(3, 0)) == .store)
    #expect(state.push(us, at(3, 4), previous: at(3, 3)) == .refused(expected: at(3, 2)))
    #expect(state.push(us, at(4, 0), previous: at(3, 2)) == .store)
    #expect(state.watermark(us) == .none)
  }

  @Test mutating func whatIsStoredOrInFlightIsNotStoredAgain() {
    _ = state.push(us, at(3, 0), previous: .none)
    #expect(state.push(us, at(3, 0), previous: .none) == .inFlight)
    state.persist(us, at(3, 0))
    #expect(state.push(us, at(3, 0), previous: .none) == .stored)
    #expect(state.watermark(us) == at(3, 0))
    #expect(state.push(us, at(3, 1), previous: .none) == .refused(expected: at(3, 0)))
  }

  @Test mutating func anotherIncarnationBeginsAnew() {
    _ = state.push(us, at(9, 9), previous: .none)
    state.persist(us, at(9, 9))
    let reborn = OriginKey(region: "us", incarnation: 8)
    #expect(state.push(reborn, at(1, 0), previous: .none) == .store)
    #expect(state.watermark(us) == at(9, 9))
  }

  @Test mutating func afterAFailureTheChainGoesOnFromTheWatermark() {
    _ = state.push(us, at(3, 0), previous: .none)
    state.persist(us, at(3, 0))
    _ = state.push(us, at(3, 1), previous: at(3, 0))
    state.forgetUnpersisted()
    #expect(state.push(us, at(3, 2), previous: at(3, 1)) == .refused(expected: at(3, 0)))
    #expect(state.push(us, at(3, 1), previous: at(3, 0)) == .store)
  }

  @Test mutating func aPulsarOriginOnlyGrows() {
    let key = OriginKey(region: "old", incarnation: 0)
    #expect(state.pushIncreasing(key, at(3, 5)) == .store)
    #expect(state.pushIncreasing(key, at(3, 4)) == .inFlight)
    state.persist(key, at(3, 5))
    #expect(state.pushIncreasing(key, at(3, 4)) == .stored)
    #expect(state.pushIncreasing(key, at(5, 0)) == .store)
  }

  /// Where nothing is deduplicated, the mark of a cluster that was set up anew is where it stands, not where it stood.
  @Test mutating func aPulsarClusterThatBeginsAnewTakesItsMarkAlong() {
    let key = OriginKey(region: "old", incarnation: 0)
    func replay(_ position: OriginPosition) {
      state.replay(
        OriginStamp(region: "old", incarnation: 0, ledgerID: position.ledgerID, entryID: position.entryID))
    }
    replay(at(9, 9))
    state.follow(key, at(1, 0))
    state.persist(key, at(1, 0))
    #expect(state.pushIncreasing(key, at(1, 0)) == .stored)
    #expect(state.pushIncreasing(key, at(1, 1)) == .store)
    replay(at(9, 9))
    replay(at(1, 5))
    #expect(state.pushIncreasing(key, at(1, 6)) == .store)
    state.persist(us, at(3, 0))
    state.forgetPulsarClusters()
    #expect(state.persisted == [us: at(3, 0)])
  }

  @Test mutating func snapshotsComeBack() throws {
    state.persist(us, at(3, 5), storedAtMs: 77)
    state.persist(OriginKey(region: "eu", incarnation: .max), at(1, 0))
    var buffer = ByteBuffer()
    state.encode(into: &buffer)
    let restored = try #require(OriginWatermarks(decoding: &buffer))
    #expect(restored.persisted == state.persisted && restored.stamp(us).storedAtMs == 77)
    #expect(buffer.readableBytes == 0)
  }

  @Test func aSnapshotOfTheReleasedVersionIsRead() throws {
    var buffer = ByteBuffer()
    buffer.writeInteger(UInt8(1))
    for counter in UInt64(5)...7 { buffer.writeInteger(counter) }
    buffer.writeInteger(UInt32(1))
    buffer.writeInteger(UInt16(2))
    buffer.writeString("us")
    buffer.writeInteger(us.incarnation)
    buffer.writeInteger(Int64(3))
    buffer.writeInteger(Int64(4))
    buffer.writeInteger(UInt32(0))
    let progress = try #require(TopicProgress(maximumProducers: 10, snapshot: Array(buffer.readableBytesView)))
    #expect(progress.judge.origins.persisted == [us: at(3, 4)] && progress.counters.localBytes == 7)
    let again = try #require(TopicProgress(maximumProducers: 10, snapshot: progress.encode()))
    #expect(again.judge.origins.persisted == progress.judge.origins.persisted)
  }

  /// Whatever is sent, repeated, lost or failed: what is stored is the chain without gaps and without repetitions.
  @Test func randomDeliveriesNeverBreakTheChain() {
    var random = SystemRandomNumberGenerator()
    for _ in 0..<200 {
      var state = OriginWatermarks()
      let chain = (0..<30).map { OriginPosition(ledgerID: Int64($0 / 7), entryID: Int64($0 % 7)) }
      var pushed: [OriginPosition] = []
      var stored: [OriginPosition] = []
      for _ in 0..<300 {
        switch Int.random(in: 0..<10, using: &random) {
        case 0..<6:
          let index = Int.random(in: 0..<chain.count, using: &random)
          let previous = index == 0 ? OriginPosition.none : chain[index - 1]
          if state.push(us, chain[index], previous: previous) == .store { pushed.append(chain[index]) }
        case 6..<9:
          guard !pushed.isEmpty else { continue }
          let position = pushed.removeFirst()
          state.persist(us, position)
          stored.append(position)
        default:
          pushed = []
          state.forgetUnpersisted()
        }
      }
      #expect(stored == Array(chain.prefix(stored.count)))
    }
  }

  @Test func aDuplicateThatIsTooYoungIsReportedOnce() {
    var duplicates = SourceDuplicates()
    func note(_ times: Int64...) -> [Bool] {
      times.map { duplicates.note(publishedAtMs: $0, messages: 2, loadedAtMs: 100_000) }
    }
    let first = note(90_000, 110_000, 110_001, 110_002)
    duplicates.stored(atMs: 200_000)
    let second = note(150_000, 210_001)
    #expect(first == [false, false, true, false] && second == [false, true])
    #expect(duplicates.count == 12)
  }

  @Test func sourcePropertiesAreParsedStrictly() {
    #expect(OriginPosition(sourceProperty: "12:34") == at(12, 34))
    for bad in ["", "12", "1:2:3", "-1:2", "1:-2", "a:b", "1: 2"] {
      #expect(OriginPosition(sourceProperty: bad) == nil)
    }
  }

  @Test func newOriginsAreLimitedAndKnownOnesStay() {
    var marks = OriginWatermarks()
    for number in UInt64(1)...63 { marks.persist(OriginKey(region: "us", incarnation: number), at(1, 1)) }
    let (last, excess) = (OriginKey(region: "us", incarnation: 64), OriginKey(region: "us", incarnation: 65))
    #expect(marks.refusal(of: last, beside: []) == nil && marks.refusal(of: last, beside: [last]) == nil)
    #expect(marks.refusal(of: excess, beside: [last]) == "it has reached the limit of 64 incarnations of region us")
    #expect(marks.refusal(of: us, beside: [last]) == nil)
    #expect(marks.refusal(of: OriginKey(region: "ap", incarnation: 1), beside: [last]) == nil)
    let clusters: [OriginKey] = (0..<64).map { OriginKey(region: "c\($0)", incarnation: 0) }
    #expect(marks.refusal(of: OriginKey(region: "new", incarnation: 0), beside: clusters) != nil)
    let relayed: [OriginKey] = (0..<961).map { OriginKey(region: "r\($0)", incarnation: 1) }
    #expect(marks.refusal(of: last, beside: relayed) == "it has reached the limit of 1024 origins")
  }
}
