import Bytes
import PulsarWire
import TestSupport
import Testing
import TopicLog

@testable import Topics

@Suite(.oneCore) struct SubscriptionMarkerTests {
  private func entry(type: Int32?, _ payload: [UInt8]) -> ByteBuffer {
    var metadata = MessageMetadata(producerName: "pulsar.marker", sequenceID: 0, publishTimeMs: 1)
    metadata.markerType = type
    var entry = ByteBuffer()
    EntryEncoder.encode(metadata, payload: ByteBuffer(bytes: payload), into: &entry)
    entry.writeImmutableBuffer(ByteBuffer(bytes: payload))
    return entry
  }

  private func marker(_ random: inout SeededGenerator) -> SubscriptionMarker {
    let letters: [String] = ["a", "/", "é", "\0", "語"]
    func text() -> String { (0..<random.next() % 40).map { _ in letters[Int(random.next() % 5)] }.joined() }
    func number() -> Int64 { Int64(bitPattern: random.next()) >> Int64(random.next() % 64) }
    func position() -> Position { Position(ledgerID: number(), entryID: number()) }
    var positions: [String: Position] = [:]
    for _ in 0..<random.next() % 4 { positions[text()] = position() }
    let all: [SubscriptionMarker] = [
      .request(id: text()), .response(id: text(), end: position()), .update(subscription: text(), positions: positions),
    ]
    return all[Int(random.next() % 3)]
  }

  @Test func decodesPulsarsFieldNumbers() throws {
    let bytes: [UInt8] = [0x0A, 1, 0x73, 0x12, 9, 0x0A, 1, 0x70, 0x12, 4, 0x08, 7, 0x10, 3]
    let end = Position(ledgerID: 7, entryID: 3)
    #expect(try SubscriptionMarker(entry: entry(type: 11, bytes), from: "p") == .response(id: "s", end: end))
    let update = try SubscriptionMarker(entry: entry(type: 13, bytes), from: "q")
    #expect(update == .update(subscription: "s", positions: ["p": end]))
    for type: Int32? in [nil, 12, 21] {
      #expect(try SubscriptionMarker(entry: entry(type: type, bytes), from: "p") == nil)
    }
  }

  @Test func rejectsIncompleteOversizedAndForeignMarkers() throws {
    let entries = [
      entry(type: 11, [0x0A, 1, 0x73]), entry(type: 13, []),
      try SubscriptionMarker.request(id: String(repeating: "x", count: 5000)).entry(from: "p", nowMs: 1),
      try SubscriptionMarker.response(id: "s", end: .earliest).entry(from: "other", nowMs: 1),
    ]
    for entry in entries { #expect(throws: (any Error).self) { try SubscriptionMarker(entry: entry, from: "p") } }
  }

  @Test func roundTripsAndSurvivesDamage() throws {
    var rejected = 0
    for seed in UInt64(0)..<1000 {
      var random = SeededGenerator(seed: seed)
      let original = marker(&random)
      let entry = try original.entry(from: "p", nowMs: 1)
      try EntryHeader.parse(entry).verifyChecksum()
      #expect(try SubscriptionMarker(entry: entry, from: "p") == original, "seed \(seed)")

      var bytes = Array(entry.readableBytesView)
      bytes[Int.random(in: bytes.indices, using: &random)] = UInt8(truncatingIfNeeded: random.next())
      if seed.isMultiple(of: 3) { bytes.removeLast(Int.random(in: bytes.indices, using: &random)) }
      guard let damaged = try? SubscriptionMarker(entry: ByteBuffer(bytes: bytes), from: "p") else {
        rejected += 1
        continue
      }
      #expect(try SubscriptionMarker(entry: damaged.entry(from: "p", nowMs: 1), from: "p") == damaged, "seed \(seed)")
    }
    #expect((100..<900).contains(rejected))
  }
}
