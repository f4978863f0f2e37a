import Bytes
import PulsarWire
import TestSupport
import Testing

@testable import Schemas

@Suite(.oneCore) struct SchemaSetTests {
  @Test func anyHistoriesConvergeAndNoShownNumberHasTwoMeanings() {
    for seed in UInt64(0)..<200 {
      var random = SeededGenerator(seed: seed)
      var regions: [[SchemaRecord]] = (0..<3).map { _ in
        (0..<Int64.random(in: 0...4, using: &random)).map {
          let kind = UInt8.random(in: 0...3, using: &random)
          return SchemaRecord(
            version: $0, schema: .init(type: .string, data: [kind]), timestampMs: 0, isDeleted: kind == 0)
        }
      }
      let all = Set(regions.joined().filter { !$0.isDeleted }.map(\.meaning))
      // The first rounds are interrupted after a random number of writes.
      for round in 0..<4 {
        for pair in (0..<9).shuffled(using: &random) {
          let history = SchemaSet(regions[pair / 3]).history
          let merge = SchemaSet(regions[pair % 3]).merging(
            history.map(\.meaning), history, removedThrough: nil, strategy: .alwaysCompatible)
          regions[pair % 3] += merge.additions.prefix(round < 2 ? Int.random(in: 0...3, using: &random) : .max)
        }
      }
      for records in regions {
        let set = SchemaSet(records)
        #expect(Set(records.map(\.version)).count == records.count, "seed \(seed)")
        #expect(Set(set.history.filter { !$0.isDeleted }.map(\.meaning)) == all, "seed \(seed)")
        for shown in set.numbered.filter({ !$0.isDeleted }).map(set.shown) {
          #expect(
            regions.allSatisfy { $0.first { $0.version == shown.version }?.schema == shown.schema }, "seed \(seed)")
        }
      }
    }
  }

  @Test func anotherRegionCannotAddVersionsWithoutLimit() {
    let records: [SchemaRecord] = (0...Int64(SchemaSet.maximumRecords)).map {
      SchemaRecord(version: $0, schema: .init(type: .string, data: []), timestampMs: 0, isDeleted: true)
    }
    func merge(_ offered: [SchemaRecord]) -> SchemaSet.Merge {
      SchemaSet([]).merging(offered.map(\.meaning), offered, removedThrough: nil, strategy: .alwaysCompatible)
    }
    let (fitting, excess) = (merge(Array(records.dropLast())), merge(records))
    #expect(fitting.refusal == nil && fitting.additions.count == SchemaSet.maximumRecords)
    #expect(excess.refusal == "The topic would have 10001 schema versions: the limit is 10000")
    #expect(excess.additions.isEmpty && excess.wanted.isEmpty)
  }

  @Test func relabellingChangesOnlyTheVersionAndKeepsDamageVisible() throws {
    func entry(_ version: Int64) -> ByteBuffer {
      var (metadata, entry) = (MessageMetadata(producerName: "p", sequenceID: 1, publishTimeMs: 1), ByteBuffer())
      metadata.schemaVersion = ByteBuffer(bytes: SchemaRecord.bytes(of: version))
      EntryEncoder.encode(metadata, payload: ByteBuffer(string: "payload"), into: &entry)
      entry.writeString("payload")
      return entry
    }
    #expect(SchemaLabel(of: entry(1))?.entry(withVersion: 1 << 52) == entry(1 << 52))
    for bit in 0..<8 * entry(1).readableBytes {
      var bytes = Array(entry(1).readableBytesView)
      bytes[bit / 8] ^= 1 << (bit % 8)
      guard let changed = SchemaLabel(of: ByteBuffer(bytes: bytes))?.entry(withVersion: 2) else { continue }
      #expect(throws: PulsarWireError.self) { try EntryHeader.parse(changed).verifyChecksum() }
    }
  }
}
