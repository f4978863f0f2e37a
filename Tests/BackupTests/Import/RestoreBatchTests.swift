import Bytes
import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Backup

@Suite(.oneCore) struct RestoreBatchTests {
  private func sent(_ text: String, _ edit: (inout MessageMetadata) -> Void = { _ in }) -> ByteBuffer {
    var metadata = MessageMetadata(producerName: "shop", sequenceID: 7, publishTimeMs: 5)
    (metadata.replicateTo, metadata.partitionKey, metadata.highestSequenceID) = (["eu"], "key", 9)
    edit(&metadata)
    var entry = ByteBuffer()
    EntryEncoder.encode(metadata, payload: ByteBuffer(string: text), into: &entry)
    entry.writeString(text)
    return entry
  }

  private func batch(_ messages: ByteBuffer..., atMs: Int64 = 1000) throws -> RestoreBatch {
    var batch = RestoreBatch()
    for message in messages {
      var entry = ByteBuffer()
      BrokerEntryMetadataView(brokerTimestampMs: atMs, index: 41).encode(into: &entry)
      entry.writeImmutableBuffer(message)
      try batch.add(entry)
    }
    return batch
  }

  @Test func onlyTheOriginAndTheTransactionAreRemoved() throws {
    let tied = sent("b") { ($0.replicatedFrom, $0.txnMostBits, $0.txnLeastBits) = ("us", 1, 2) }
    let compacted = sent("ccc") { ($0.numMessagesInBatch, $0.compactedBatchIndexes) = (3, [1]) }
    let body = try batch(sent("a"), tied, compacted).bytes
    let entries = try RestoreBatch.entries(in: body, maxMessageSize: 100)
    #expect(entries.map { body.subslice($0.body) } == [sent("a"), sent("b"), compacted])
    #expect(entries.map(\.storedAtMs) == [1000, 1000, 1000])
    #expect(entries.map(\.messages) == [1, 1, 3])
    #expect(entries.map(\.mayBeCompacted) == [false, false, true])
  }

  @Test func aDamagedEntryGetsNoNewChecksum() throws {
    var entry = sent("a") { $0.replicatedFrom = "us" }
    entry.setInteger(UInt8(0), at: entry.writerIndex - 1)
    #expect(throws: PulsarWireError.self) { try batch(entry) }
  }

  @Test func invalidRequestsAreRefused() throws {
    let whole = try batch(sent("a")).bytes
    var damaged = whole
    damaged.setInteger(UInt8(0), at: damaged.writerIndex - 1)
    let invalid = try [
      batch(sent("a") { $0.markerType = 21 }), batch(sent("a"), atMs: -1),
      batch(sent(String(repeating: "a", count: 20_000))),
    ]
    for body in invalid.map(\.bytes) + [damaged] + (1..<whole.readableBytes).map({ whole.subslice(0..<$0) }) {
      #expect(throws: BrokerError.self) { try RestoreBatch.entries(in: body, maxMessageSize: 100) }
    }
  }

  @Test func aDigestCoversContentOrderAndTimesButNotBatching() throws {
    func digest(_ batches: RestoreBatch...) -> RestoreDigest { batches.reduce(into: RestoreDigest()) { $0.add($1) } }
    let (a, b) = (sent("a"), sent("b"))
    let expected = try digest(batch(a, b))
    #expect(try digest(batch(a), batch(b)) == expected)
    for other in try [batch(a), batch(a, a), batch(b, a), batch(a, b, atMs: 1001)] {
      #expect(digest(other) != expected)
    }
  }
}
