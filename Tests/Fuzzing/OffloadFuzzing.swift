import Bytes
import Checksums
import Ledgers
import TopicLog
@testable import Offload

/// The objects of offloaded ledgers. An input says what is written and how it is damaged then.
enum OffloadFuzzing {
  /// `flags 1 | block size 1`, up to three `distance from the end 1 | byte 1`, then payloads, each after a length of one
  /// byte. The lowest two flags count the damage; the next makes the checksums match it, as a hostile store would.
  static func object(_ bytes: [UInt8]) throws {
    keys(String(decoding: bytes, as: UTF8.self))
    var input = ByteBuffer(bytes: bytes)
    guard let (flags, blockBytes) = input.readMultipleIntegers(as: (UInt8, UInt8).self) else { throw Refusal() }
    let damage = (0..<flags & 3).compactMap { _ in input.readMultipleIntegers(as: (UInt8, UInt8).self) }
    var payloads: [ByteBuffer] = []
    while payloads.count < 12, let size: UInt8 = input.readInteger(), let payload = input.readSlice(length: Int(size)) {
      payloads.append(payload)
    }
    let ledger = ArchivedLedger(
      topic: "t", ledgerID: 7, entries: Int64(payloads.count),
      size: Int64(payloads.reduce(0) { $0 + $1.readableBytes }),
      token: 9, store: "s")
    var encoder = ObjectEncoder(ledger: ledger, blockBytes: Int(blockBytes) + 1)
    var object = ByteBuffer()
    for payload in payloads {
      let entry = LedgerEntry(ledgerID: 7, entryID: encoder.nextEntry, cumulativeLength: 0, payload: payload)
      object.writeImmutableBuffer(try encoder.encode([entry]))
    }
    object.writeImmutableBuffer(try encoder.finish())
    precondition(object.readableBytes <= encoder.maximumSize, "the object is larger than announced")
    precondition((try? read(object, of: ledger)) == payloads, "it is not read back")

    let size = object.readableBytes
    for (distance, byte) in damage { object.setInteger(byte, at: size - 1 - Int(distance) % size) }
    let isResealed = flags & 4 != 0
    if isResealed { reseal(&object, indexStart: Int(encoder.index.end)) }
    let found = try read(object, of: ledger)
    precondition(isResealed || found == payloads, "damage is not noticed")
    precondition(
      found.count == payloads.count && found.reduce(0) { $0 + $1.readableBytes } == ledger.size,
      "the object disagrees with the topic's record")
  }

  private static func read(_ object: ByteBuffer, of ledger: ArchivedLedger) throws -> [ByteBuffer] {
    let length = try ObjectIndex.encodedLength(tail: object, of: ledger)
    precondition(length < 1024, "a few entries cause a large read")
    let index = try ObjectIndex(tail: object, objectSize: Int64(object.readableBytes), of: ledger)
    var (payloads, total): ([ByteBuffer], Int64) = ([], 0)
    for (number, block) in index.blocks.enumerated() {
      let content = object.subslice(Int(block.bytes.lowerBound)..<Int(block.bytes.upperBound))
      for entry in try block.decode(content, ledgerID: ledger.ledgerID) {
        total += Int64(entry.payload.readableBytes)
        precondition(entry.entryID == payloads.count && entry.cumulativeLength == total, "an entry is mislabelled")
        precondition(index.block(containing: entry.entryID) == number, "an entry is sought in another block")
        payloads.append(entry.payload)
      }
    }
    return payloads
  }

  private static func reseal(_ object: inout ByteBuffer, indexStart: Int) {
    let trailer = object.readableBytes - ObjectIndex.trailerBytes
    var offset = 0
    for row in stride(from: indexStart + ObjectIndex.identityBytes + 1, to: trailer, by: ObjectIndex.bytesPerBlock) {
      let size = Int(object.getInteger(at: row, as: UInt32.self) ?? 0)
      guard let content = object.getSlice(at: offset, length: size) else { break }
      object.setInteger(CRC32C.checksum(content), at: row + 8)
      offset += size
    }
    object.setInteger(CRC32C.checksum(object.subslice(indexStart..<trailer)), at: trailer + 4)
  }

  /// A sweep deletes an object by what its key says.
  private static func keys(_ text: String) {
    let keys = ObjectKeys(incarnation: 1)
    _ = keys.parse(keys.prefix + text)
    let topic = String(text.prefix(64))
    let key = keys.key(of: ArchivedLedger(topic: topic, ledgerID: 7, entries: 0, size: 0, token: 9, store: "s"))
    let parsed = keys.parse(key)
    precondition(parsed?.ledgerID == 7 && parsed?.token == 9, "a key is not read back")
    precondition(parsed?.topic?.utf8.elementsEqual(topic.utf8) != false, "a key is read as another topic's")
  }
}
