import Catalog
import EventLoops
import Foundation
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Access
@testable import Broker
@testable import GeoReplication
@testable import Subscriptions
@testable import Topics

private func at(_ entry: Int64) -> Position { Position(ledgerID: 7, entryID: entry) }

/// Keys of a later release, most of them inside a known family.
private let unknown: [String: Int64] = [
  "other": 1, "meridian.stored.new": 2, "meridian.quorum.new": 3, "meridian.home/new": 4, "meridian.home/ledger": 5,
  "meridian.gap.eu.0.new": 6, "meridian.missing.ap.new": 7, "meridian.missing.entry": 8,
]

private func withUnknown(_ known: [String: Int64]) -> [String: Int64] { known.merging(unknown) { first, _ in first } }

@Suite(.oneCore) struct CursorPropertyTests {
  @Test func theKeysAreSpelledAsTheManualSays() throws {
    let page = URL(filePath: #filePath + "/../../../../docs/internals/metadata.md").standardized
    let rows = try String(contentsOf: page, encoding: .utf8).split(separator: "\n")
      .drop { $0 != "## Cursor properties" }.drop { !$0.hasPrefix("| ---") }.prefix { $0.hasPrefix("|") }
    var documented: Set<String> = []
    for row in rows {
      for match in row.split(separator: "|")[1].matches(of: #/`([^`]+)`/#) {
        let parts = String(match.1).replacing(#/<[^>]+>/#, with: "*").split(omittingEmptySubsequences: false) {
          "{}".contains($0)
        }
        documented.formUnion(
          parts.count == 1 ? [String(parts[0])] : parts[1].split(separator: ",").map { "\(parts[0])\($0)\(parts[2])" })
      }
    }
    #expect(documented == Set(CursorKey.allCases.map(\.rawValue)))
  }

  @Test func aReplicatorReplacesItsRecordAndIsNoLongerSettled() {
    var properties = withUnknown(["meridian.settled": 4])
    let record = ReplicatorRecord(
      lastStored: at(1), dropped: at(2), remote: RemoteRecord(incarnation: .max, wasIdle: true, expectsCopy: true))
    record.write(into: &properties, region: "eu")
    let expected = withUnknown([
      "meridian.stored.ledger": 7, "meridian.stored.entry": 1, "meridian.dropped.ledger": 7,
      "meridian.dropped.entry": 2,
      "meridian.incarnation": -1, "meridian.begun": 1, "meridian.rested": 2,
    ])
    #expect(properties == expected)
    #expect(ReplicatorRecord(properties: properties, region: "eu") == record)
    ReplicatorRecord(remote: RemoteRecord(hasBegun: false)).write(into: &properties, region: "eu")
    #expect(properties == withUnknown(["meridian.begun": 0]))
  }

  @Test func gapsReplaceOnlyThoseOfTheirRegion() {
    var (gaps, properties) = (ReplicationGaps(), unknown)
    var drop = ReplicationGap(from: at(3), through: at(4), recordedAtMs: 9, reason: .skipped)
    drop.byBacklogLimit = true
    gaps.add(ReplicationGap(from: at(1), through: at(2), recordedAtMs: 8, reason: .lost))
    gaps.add(drop)
    for region in ["eu", "eu.0"] { gaps.write(into: &properties, region: region) }
    #expect(ReplicationGaps.regions(in: properties).sorted() == ["eu", "eu.0"])
    gaps.keepSkipped()
    gaps.write(into: &properties, region: "eu")
    #expect(ReplicationGaps(properties: properties, region: "eu.0").records.count == 2)
    ReplicationGaps().write(into: &properties, region: "eu.0")
    let expected = withUnknown([
      "meridian.gaps.eu": 1, "meridian.gap.eu.0.fromLedger": 7, "meridian.gap.eu.0.fromEntry": 3,
      "meridian.gap.eu.0.throughLedger": 7, "meridian.gap.eu.0.throughEntry": 4, "meridian.gap.eu.0.recordedAtMs": 9,
      "meridian.gap.eu.0.reason": 3, "meridian.gap.eu.0.byBacklogLimit": 1,
    ])
    #expect(properties == expected)
  }

  @Test func aChainNoteIsRemovedOnceTheDestinationHasIt() {
    let start = withUnknown(["meridian.chain.ledger": 7, "meridian.chain.entry": 0])
    var noted = start
    (noted["meridian.missing.ap.1.ledger"], noted["meridian.missing.ap.1.entry"]) = (7, 2)
    var (chain, properties) = (ChainNotes(properties: noted), unknown)
    chain.write(to: &properties, cursor: at(2), lastStored: at(1))
    #expect(properties == noted)
    chain.write(to: &properties, cursor: at(3), lastStored: at(3))
    #expect(properties == start)
  }

  @Test func aLateStartFollowsARewoundCursor() {
    var properties = unknown
    LateStart(.at(at(5)))?.write(into: &properties, cursor: at(2))
    #expect(properties == withUnknown(["meridian.start.ledger": 7, "meridian.start.entry": 2]))
    LateStart(properties: properties)?.write(into: &properties, cursor: .earliest)
    #expect(properties == unknown)
  }

  @Test func anEpochReplacesTheCutsOfTheLastOne() {
    var (home, properties) = (
      NamespaceHome(), withUnknown(["meridian.home/ap/1/ledger": 1, "meridian.home/ap/1/entry": 1])
    )
    (home.epoch, home.sinceMs) = (2, 9)
    let origin = OriginKey(region: "eu", incarnation: 5)
    EpochEntry.write(home, cuts: [origin: OriginPosition(ledgerID: 7, entryID: 3)], into: &properties)
    let expected = withUnknown([
      "meridian.home/epoch": 2, "meridian.home/since": 9, "meridian.home/eu/5/ledger": 7, "meridian.home/eu/5/entry": 3,
    ])
    #expect(properties == expected)
    #expect(EpochEntry.cut(of: origin, in: properties) == at(3))
  }

  @Test func aQuorumRemovesOnlyItsOwnKeys() {
    var properties = unknown
    let record = QuorumRecord(
      quorum: ReplicationQuorum(regions: 2, maxLagMs: 50), settled: at(4), starts: ["eu.1": at(1)], failures: [3: 8])
    QuorumRecord.write(record, into: &properties)
    let expected = withUnknown([
      "meridian.quorum.regions": 2, "meridian.quorum.maxLagMs": 50, "meridian.quorum.ledger": 7,
      "meridian.quorum.entry": 4,
      "meridian.quorum.startLedger.eu.1": 7, "meridian.quorum.startEntry.eu.1": 1, "meridian.quorum.failed.3": 8,
    ])
    #expect(properties == expected)
    #expect(QuorumRecord(properties: properties) == record)
    QuorumRecord.write(nil, into: &properties)
    #expect(properties == unknown)
  }

  @Test(.virtualTime) func unknownKeysSurviveInTheCursorsOfARunningTopic() async throws {
    try await GeoPair.with { pair in
      let name = try GeoPair.topic("properties")
      let producer = TestProducer("app", to: name, in: pair.us)
      try await producer.send(1)
      let topic = try #require(pair.us.broker.topics.loadedTopic(name))
      let (log, loop) = (topic.log, topic.eventLoop)
      let cursor = try #require(await loop.perform { log.cursors["pulsar.repl.eu"] })
      await loop.perform { cursor.properties = withUnknown(cursor.properties) }
      try await producer.send(5)
      await eventually { await loop.perform { cursor.properties[.storedLedger, .storedEntry] == log.lastConfirmed } }
      let properties = await loop.perform { cursor.properties }
      #expect(properties.filter { unknown[$0.key] != nil } == unknown)

      let reader = try await log.openCursor("reader", initial: .latest, properties: unknown)
      await loop.perform { CompactedStart.set(at(1), of: reader) }
      let compacted = await loop.perform { reader.properties }
      #expect(compacted == withUnknown(["meridian.compacted.ledger": 7, "meridian.compacted.entry": 1]))
    }
  }
}
