import TestSupport
import Testing
import TopicLog

@testable import Subscriptions

/// The bounded index of delayed entries against a list of all of them.
@Suite(.oneCore) struct DelayedDeliveriesTests {
  @Test(arguments: 0..<24) func randomEventsReleaseEachEntryOnceAndInOrder(seed: Int) throws {
    var model: DelayModel = DelayModel(capacity: [1, 2, 7, 40][seed % 4], seed: UInt64(seed))
    for _ in 0..<1_000 { try model.step() }
    try model.drain()
  }

  @Test func aFixedDelayReadsTheLogLessThanTwiceMore() throws {
    var model: DelayModel = DelayModel(capacity: 2_000, maxRanges: 64, seed: 1)
    for number in Int64(1)...10_000 { model.append(deliverAtMs: number) }
    try model.drain()
    #expect(model.entriesRead < 2 * 10_000)
  }

  @Test func randomDelaysReadTheLogOncePerHalfIndex() throws {
    var model: DelayModel = DelayModel(capacity: 1_000, maxRanges: 64, seed: 2)
    for _ in 0..<5_000 { model.append(deliverAtMs: Int64.random(in: 1...1_000_000, using: &model.random)) }
    try model.drain()
    #expect(model.entriesRead <= 10 * 5_000)
  }

  @Test func entriesThatFitAreNotReadAgain() throws {
    var model: DelayModel = DelayModel(capacity: 1_000, seed: 3)
    for number in Int64(0)..<1_000 { model.append(deliverAtMs: 5_000 - number) }
    model.append(deliverAtMs: 0)
    #expect(model.delayed.count(afterMs: 4_500) == 500)
    try model.drain()
    #expect(model.entriesRead == 0)
  }
}

private struct DelayModel {
  var random: SeededGenerator
  private(set) var delayed: DelayedDeliveries
  private(set) var entriesRead: Int = 0
  private let capacity: Int
  private let maxRanges: Int
  private var log: [EntryDescription] = []
  private var waiting: Set<Position> = []
  private var next: Position = Position(ledgerID: 1, entryID: 0)
  private var nowMs: Int64 = 0
  /// The start of a read whose answer has not arrived.
  private var reading: Position?

  init(capacity: Int, maxRanges: Int = 8, seed: UInt64) {
    self.capacity = capacity
    self.maxRanges = maxRanges
    random = SeededGenerator(seed: seed)
    delayed = DelayedDeliveries(capacity: capacity, maxRanges: maxRanges)
  }

  mutating func step() throws {
    switch Int.random(in: 0..<100, using: &random) {
    case 0..<30: append(deliverAtMs: max(1, nowMs + Int64.random(in: -5...300, using: &random)))
    case 30..<35: append(deliverAtMs: 0)
    case 35..<42: next = Position(ledgerID: next.ledgerID + 2, entryID: 0)
    case 42..<75: read(Int.random(in: 1...30, using: &random))
    case 75..<85: nowMs += Int64.random(in: -2...8, using: &random)
    case 85..<87: skip()
    default: try release()
    }
    try #require(delayed.indexedCount <= capacity && delayed.rangeCount <= maxRanges)
    try #require(delayed.count >= waiting.count)
    let notDue: Int = log.count { $0.deliverAtMs > nowMs && waiting.contains($0.position) }
    try #require(delayed.count(afterMs: nowMs) >= notDue)
    guard reading == nil, delayed.rangeToReread() == nil else { return }
    // With no range to read, the count is exact and the soonest entry is at hand.
    try #require(delayed.count == waiting.count)
    try #require(delayed.nextDueMs(chunksOnly: false) == soonestFirst().first?.deliverAtMs)
  }

  mutating func append(deliverAtMs: Int64) {
    let entry: EntryDescription = EntryDescription(
      position: next, keyHash: UInt16(truncatingIfNeeded: log.count), deliverAtMs: deliverAtMs)
    log.append(entry)
    next.entryID += 1
    guard deliverAtMs > 0 else { return }
    waiting.insert(entry.position)
    delayed.insert(entry)
  }

  mutating func drain() throws {
    for expected in soonestFirst() {
      while reading != nil || delayed.rangeToReread() != nil { read(100) }
      try #require(delayed.indexedCount <= capacity && delayed.rangeCount <= maxRanges)
      try #require(delayed.count == waiting.count)
      try #require(delayed.popDue(expected.deliverAtMs - 1, chunksOnly: false) == nil, "released early")
      try #require(delayed.popDue(expected.deliverAtMs, chunksOnly: false) == DelayedEntry(expected))
      waiting.remove(expected.position)
    }
    while reading != nil || delayed.rangeToReread() != nil { read(100) }
    #expect(delayed.isEmpty && delayed.count == 0)
  }

  /// Starts a read, or answers the one that was started.
  private mutating func read(_ count: Int) {
    guard let start = reading.take() else { return reading = delayed.rangeToReread()?.lowerBound }
    let entries: ArraySlice<EntryDescription> = log.drop { $0.position < start }.prefix(count)
    entriesRead += entries.count
    let found: [EntryDescription] = entries.filter { waiting.contains($0.position) }
    delayed.reread(found, from: start, through: entries.last?.position ?? .latest)
  }

  private mutating func release() throws {
    var expected: ArraySlice<EntryDescription> = soonestFirst()[...]
    while let entry = delayed.popDue(nowMs, chunksOnly: false) {
      try #require(entry.turn.deliverAtMs <= nowMs, "released early")
      try #require(entry == expected.popFirst().map(DelayedEntry.init), "released twice or out of order")
      waiting.remove(entry.position)
    }
  }

  private mutating func skip() {
    guard let last = log.prefix(20).randomElement(using: &random)?.position else { return }
    log.removeAll { $0.position <= last }
    waiting = waiting.filter { $0 > last }
    delayed.removeThrough(last)
  }

  private func soonestFirst() -> [EntryDescription] {
    log.filter { waiting.contains($0.position) }.sorted { DelayedEntry($0) < DelayedEntry($1) }
  }
}
