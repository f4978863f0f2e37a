import PulsarWire
import TestSupport
import Testing
import Transactions

@testable import Topics

@Suite(.oneCore) struct AbortSegmentTests {
  private func id(_ number: UInt64, lane: UInt64 = 0) -> TransactionID {
    TransactionID(coordinator: lane % 2, number: (lane / 2) << 47 + number)
  }

  @Test(arguments: UInt64(0)..<10) func noAbortIsLostAtAnyStepOfTheUpkeep(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    var (aborted, ledgers) = (AbortedTransactions(), [TransactionID: Int64]())
    var (store, pending) = ([AbortSegment.Name: [UInt8]](), AbortedTransactions.Change?.none)
    var trimmed: Int64 = -1
    for step in 1...600 {
      let new = id(UInt64(step) + .random(in: 0..<20, using: &random), lane: .random(in: 0..<4, using: &random))
      aborted.insert(new, throughLedger: Int64(step / 20))
      ledgers[new] = Int64(step / 20)
      if step % 200 == 0 { trimmed += 8 }
      if let change = pending.take() {
        aborted.apply(change)
        for name in change.removed { store[name] = nil }
      } else {
        pending = aborted.nextChange(named: .init(number: UInt64(step), token: 0), threshold: 8, trimmedLedger: trimmed)
        if let segment = pending?.added { store[segment.name] = segment.encode() }
      }
      guard Int.random(in: 0..<40, using: &random) == 0 else { continue }
      var writer = VarintWriter()
      aborted.write(to: &writer)
      var reader = VarintReader(writer.bytes)
      (aborted, pending) = (try AbortedTransactions(from: &reader), nil)
      let sealed = SealedAborts(try store.values.map { try #require(AbortSegment(decoding: $0)) })
      #expect(sealed.newest >= aborted.newestSegment)
      aborted.restore(sealed)
      #expect(ledgers.allSatisfy { $0.value <= trimmed || aborted.contains($0.key) })
    }
    let all = (0..<2600).map { (index: UInt64) in id(index / 4, lane: index % 4) }
    #expect(all.allSatisfy { ledgers[$0] != nil || !aborted.contains($0) })
    #expect(ledgers.allSatisfy { $0.value <= trimmed || aborted.contains($0.key) })
    #expect(aborted.sealed.segments.count < 20 && aborted.unsealedRanges < 32)

    while let change = aborted.nextChange(
      named: .init(number: aborted.newestSegment + 1, token: 0), threshold: 1, trimmedLedger: 30)
    { aborted.apply(change) }
    #expect(aborted.count == 0 && aborted.sealed.segments.count == 1)
  }

  @Test func aSegmentIsSmallAndNoticesDamage() {
    let ranges = (UInt64(1)...1000).map { AbortRange(first: id($0 * 100), last: $0 * 100) }
    let segment = AbortSegment(.init(number: 1, token: 2), ranges + ranges, lastLedger: 3)
    let (bytes, sealed) = (segment.encode(), SealedAborts([segment]))
    #expect(bytes.count < 2200 && segment.ranges == ranges && AbortSegment(decoding: bytes) == segment)
    #expect(ranges.allSatisfy { sealed.contains($0.first) && !sealed.contains(id($0.last + 1)) })
    for index in stride(from: 0, to: bytes.count, by: 37) {
      var damaged = bytes
      damaged[index] ^= 1
      #expect(AbortSegment(decoding: damaged) == nil && AbortSegment(decoding: Array(bytes[..<index])) == nil)
    }
  }

  @Test func anAdoptionTakesSealedAbortsBack() {
    let ranges = [AbortRange(first: id(1), last: 5), AbortRange(first: id(3, lane: 1), last: 3)]
    let rest = SealedAborts([
      AbortSegment(.init(number: 1, token: 0), ranges, lastLedger: 7).removing([id(1), id(3), id(9)])
    ])
    #expect((0...9).filter { rest.contains(id($0)) } == [2, 4, 5] && rest.contains(id(3, lane: 1)))
  }
}
