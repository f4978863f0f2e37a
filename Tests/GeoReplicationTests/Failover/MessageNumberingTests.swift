import Catalog
import EventLoops
import TestSupport
import Testing
import TopicLog

@testable import Topics

private func at(_ ledger: Int64, _ entry: Int64, region: Int64 = 2, level: Int = 0) -> Position {
  Position(ledgerID: Int64(level) << 53 | region << 33 | ledger, entryID: entry)
}

private func series(hasLocalHistory: Bool = false) -> MessageIDSeries {
  MessageIDSeries(id: 1, firstEpoch: 40, firstRegion: "us", hasLocalHistory: hasLocalHistory)
}

/// A log of region 2 in epoch 44, with the ID that each message should have. Hidden entries have none.
private struct RandomLog {
  var entries: [(position: Position, id: Position?)] = []
  var index = RunIndex()
  var inherited = Position.earliest

  init(seed: UInt64, hasLocalHistory: Bool) {
    var random = SeededGenerator(seed: seed)
    var (next, reached) = (at(1, 0), 0)
    for epoch in 38...44 {
      let region: Int64 = epoch <= 40 && !hasLocalHistory ? 3 : .random(in: 1...3, using: &random)
      var origin = at(Int64(epoch) * 100, 0, region: region)
      inherited = entries.last?.position ?? .earliest
      for _ in 0..<Int.random(in: 0...12, using: &random) {
        let event = Int.random(in: 0..<12, using: &random)
        if event == 0 { next = Position(ledgerID: next.ledgerID + 2, entryID: 0) }
        if event == 1 { origin = Position(ledgerID: origin.ledgerID + 1, entryID: 0) }
        if event == 2 || event == 3 { origin.entryID += 1 }
        defer { next.entryID += 1 }
        if (3...5).contains(event) {
          if event == 5, reached > 40 {
            index.add(.init(first: next, origin: at(9999, Int64(entries.count), region: 3), epoch: 40))
          }
          entries.append((next, nil))
          continue
        }
        let source = region == 2 ? next : origin
        index.add(.init(first: next, origin: source, epoch: epoch))
        let isLocalHistory = epoch < 40 && hasLocalHistory
        var id = epoch == 44 || isLocalHistory ? next : source
        id.ledgerID |= Int64(isLocalHistory ? 12 : max(40, epoch)) << 53
        entries.append((next, id))
        origin.entryID += 1
        reached = epoch
      }
    }
  }
}

@Suite(.oneCore) struct MessageNumberingTests {
  @Test(arguments: [false, true])
  func randomLogsKeepTheirIDsAndOrder(hasLocalHistory: Bool) throws {
    var starts = 0
    for seed: UInt64 in 0..<200 {
      var log = RandomLog(seed: seed, hasLocalHistory: hasLocalHistory)
      let trimmed = seed % 3 == 0 ? log.entries[log.entries.count / 2].position : .earliest
      log.index.trim(through: trimmed)
      #expect(try RunIndex(decoding: log.index.encode()) == log.index)
      let numbering = try #require(
        MessageNumbering(log.index, through: log.inherited, epoch: 44, series: series(hasLocalHistory: hasLocalHistory))
      )
      let messages = log.entries.filter { $0.position > trimmed }.compactMap { entry in
        entry.id.map { (position: entry.position, id: $0) }
      }
      let places = log.entries.flatMap { [$0.position.moved(by: -1), $0.position.moved(by: 1)] }.map {
        (position: $0, id: numbering.shown($0))
      }
      for (position, id) in messages {
        #expect(numbering.shown(position) == id && numbering.acknowledged(id) == position, "seed \(seed)")
        #expect(places.allSatisfy { ($0.position < position) == ($0.id < id) }, "seed \(seed)")
        let run = numbering.runs(inLedgerThrough: position).last
        #expect(run?.last == position && run?.lastID == id, "seed \(seed)")
        for step: Int64 in -1...1 {
          guard let start = numbering.start(at: id.moved(by: step)) else {
            #expect(step < 0 || position >= log.inherited, "seed \(seed)")
            continue
          }
          starts += 1
          #expect(
            messages.allSatisfy { ($0.position >= start.position) == ($0.id >= id.moved(by: step)) }, "seed \(seed)")
        }
      }
    }
    #expect(starts > 5000)
  }

  @Test func anIDThatIsNotShownIsNeverLookedUpByItsOrigin() throws {
    var index = RunIndex()
    index.add(.init(first: at(1, 0), origin: at(7, 0, region: 3), epoch: 40, count: 5))
    index.add(.init(first: at(1, 5), origin: at(7, 5, region: 3), epoch: 41, count: 5))
    let numbering = try #require(MessageNumbering(index, through: at(1, 9), epoch: 42, series: series()))
    for level in [0, 39, 41, 42] {
      #expect(numbering.acknowledged(at(7, 2, region: 3, level: level)) == at(7, 2, region: 3))
      #expect(numbering.start(at: at(7, 2, region: 3, level: level)) == nil)
    }
    #expect(numbering.acknowledged(at(1, 2, level: 39)) == at(1, 2))
    #expect(numbering.start(at: at(7, .max, region: 3, level: 41))?.position == at(1, 10))
    #expect(numbering.start(at: at(7, .min, region: 3, level: 40))?.position == at(1, 0))
    #expect([.earliest, .latest].map(numbering.shown) == [.earliest, .latest])

    index.add(.init(first: at(1, 10), origin: at(1, 10), epoch: 41))
    #expect(MessageNumbering(index, through: at(1, 10), epoch: 42, series: series()) == nil, "two regions in one epoch")
  }

  @Test func replicatedRecordsSplitNoRun() {
    var index = RunIndex()
    for number in stride(from: Int64(0), to: 30_000, by: 3) {
      let origin = at(number / 3000, number % 3000, region: 3)
      index.add(.init(first: at((number + 100) / 3000, (number + 100) % 3000), origin: origin, epoch: 40))
    }
    #expect(index.rows.count == 20 && index.encode().count < 250)
  }

  @Test func aSnapshotDoesNotDependOnItsIndex() throws {
    var progress = TopicProgress(maximumProducers: 1)
    progress.counters.nextIndex = 7
    let plain = progress.encode()
    progress.runs = RandomLog(seed: 1, hasLocalHistory: false).index
    let bytes = progress.encode()
    #expect(bytes.starts(with: plain + [0, 0, 0, 0]), "release 0.3.0 reads a count of producers next")
    #expect(TopicProgress(maximumProducers: 1, snapshot: bytes)?.runs == progress.runs)
    for size in plain.count + 4..<bytes.count {
      let read = try #require(TopicProgress(maximumProducers: 1, snapshot: Array(bytes.prefix(size))))
      #expect(read.runs == nil && read.counters == progress.counters)
    }
  }
}
