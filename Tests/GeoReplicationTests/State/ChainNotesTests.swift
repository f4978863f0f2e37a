import Bytes
import PulsarWire
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import GeoReplication

private func at(_ entry: Int64) -> Position { Position(ledgerID: 7, entryID: entry) }

extension ChainNotes {
  fileprivate init(from entry: Int64) {
    self.init(properties: [:])
    reading(from: at(entry))
  }

  fileprivate mutating func skip(_ entry: Int64, after sent: Int64, for regions: String...) {
    let facts = ReplicatorState.EntryFacts(
      position: at(entry), bytes: 0, messages: 0, storedAtMs: 0, localMessages: UInt64(entry), localBytes: 0)
    skip(facts, lastSent: at(sent)) { regions }
  }

  fileprivate func notes(_ previous: Position, _ entry: Int64, gaps: ReplicationGaps = ReplicationGaps()) -> [String] {
    missing(between: previous, and: at(entry), gaps: gaps)?.map { "\($0.region)=\($0.entryID)" } ?? []
  }
}

@Suite(.oneCore) struct ChainNotesTests {
  @Test func notesNameTheLastEntryForEachRegionAndSurviveARestart() {
    var chain = ChainNotes(from: 0)
    chain.skip(1, after: 0, for: "ap", "sa")
    chain.skip(2, after: 0, for: "ap")
    #expect(chain.notes(at(0), 3) == ["sa=1", "ap=2"])
    #expect(chain.notes(at(3), 5) == [])
    chain.skip(6, after: 5, for: "ap")
    var properties: [String: Int64] = [:]
    chain.write(to: &properties, cursor: at(2), lastStored: at(0))
    for var resumed in [chain, ChainNotes(properties: properties)] {
      resumed.reading(from: at(3))
      #expect(resumed.notes(at(0), 3) == ["sa=1", "ap=2"])
    }
  }

  @Test func whatTheCursorNeverReadIsMissingForEveryRegion() {
    #expect(ChainNotes(from: 5).notes(at(1), 8) == ["*=4"])
    #expect(ChainNotes(from: 0).notes(.earliest, 8) == ["*=7"])
    var gaps = ReplicationGaps()
    gaps.add(ReplicationGap(from: at(1), through: at(3), recordedAtMs: 1, reason: .skipped))
    #expect(ChainNotes(from: 0).notes(at(1), 8, gaps: gaps) == ["*=3"])
    #expect(ChainNotes(from: 0).notes(at(8), 10, gaps: gaps) == [])
  }

  @Test func aFirstReadAtTheStartOfALedgerLeavesNoHole() {
    let last = Position(ledgerID: 6, entryID: 1)
    var chain = ChainNotes(properties: [:])
    chain.reading(from: at(0)) { _ in last }
    #expect(chain.notes(last, 0) == [])
    #expect(chain.notes(Position(ledgerID: 6, entryID: 0), 0) == ["*=1"])
  }

  @Test func aPossibleRestoreIsNotedButExplainsNoWatermarkToARelay() {
    let last = Position(ledgerID: 6, entryID: 1)
    var chain = ChainNotes(properties: [:])
    chain.reading(from: at(0)) { _ in last }
    var stamp = OriginStamp(
      region: "us", incarnation: 1, ledgerID: 7, entryID: 0, previousLedgerID: 6, previousEntryID: 1)
    stamp.hasChain = true
    stamp.missing = chain.missing(between: last, and: at(0), gaps: ReplicationGaps(), mayBranch: true)
    #expect(stamp.missing == [MissingEntries(region: "|", ledgerID: 7, entryID: -1)])
    var scan = RelayScan()
    scan.last = last
    let notes = scan.notes(including: stamp)
    #expect(notes?.missing(between: last, and: at(0)) == stamp.missing)
    #expect(notes?.explains(Position(ledgerID: 6, entryID: 5)) == false)
  }

  @Test func notesThatDoNotFitBecomeOneForEveryRegion() {
    var chain = ChainNotes(from: 0)
    chain.skip(1, after: 0, for: String(repeating: "r", count: 200))
    #expect(chain.notes(at(0), 3) == ["*=2"])
  }

  @Test func theChainIsStoredWithTheEntry() throws {
    var stamp = OriginStamp(
      region: "us", incarnation: 1, ledgerID: 7, entryID: 9, previousLedgerID: 7, previousEntryID: 2)
    (stamp.hasChain, stamp.missing) = (true, [MissingEntries(region: "ap", ledgerID: 7, entryID: 6)])
    var entry = ByteBuffer()
    BrokerEntryMetadataView(origin: stamp).encode(into: &entry)
    entry.writeInteger(UInt32(0))
    #expect(try EntryHeader.parse(entry).brokerEntryMetadata?.origin == stamp)
    #expect(OriginStamp(stamp.proto) == stamp)
  }
}
