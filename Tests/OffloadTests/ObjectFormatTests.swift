import Bytes
import Checksums
import EventLoops
import Ledgers
import ObjectStore
import TestSupport
import Testing
import TopicLog

@testable import Offload

@Suite("The format of offloaded ledgers", .oneCore, .virtualTime)
struct ObjectFormatTests {
  let store: SimulatedObjectStore = SimulatedObjectStore()

  @Test("returns random ledgers unchanged, from the same bytes however the entries were batched")
  func roundTrip() async throws {
    for _ in 0..<60 {
      let largest: Int = [0, 10, 300, 1500][Chance.number(in: 0...3)]
      let sample: SampleLedger = SampleLedger(
        sizes: (0..<Chance.number(in: 1...30)).map { _ in Chance.number(in: 0...largest) })
      let stores: [SimulatedObjectStore] = [SimulatedObjectStore(), SimulatedObjectStore()]
      for store in stores { try await sample.upload(to: store.archive()) }
      let objects: [ByteBuffer] = stores.flatMap { $0.state.withLockedValue { $0.objects.values.map(\.bytes) } }
      #expect(objects[0] == objects[1])
      #expect(objects[0].readableBytes <= ObjectEncoder(ledger: sample.ledger, blockBytes: 200).maximumSize)
      let archive: ObjectArchive = stores[0].archive()
      #expect(try await sample.readAll(from: archive) == sample.entries)
      for first in sample.entries.indices {
        let (count, bytes): (Int, Int) = (Chance.number(in: 1...5), Chance.number(in: 1...400))
        let read: LedgerEntries = try await archive.read(
          sample.ledger, from: Int64(first), maxEntries: count, maxBytes: bytes)
        #expect(read == sample.entries.part(first..<first + read.count))
        #expect(read.count == 1 || (2...5).contains(read.count) && read.count <= count && read.byteCount <= bytes)
      }
    }
  }

  @Test("refuses a block with more entries than a reader may decode at once")
  func crowdedBlock() {
    let count: Int = Block.maximumEntries + 1
    let ledger = ArchivedLedger(topic: "t", ledgerID: 7, entries: Int64(count), size: 0, token: 9, store: "")
    var index: ObjectIndex = ObjectIndex()
    index.append(length: count * Block.entryHeaderBytes, entries: count, checksum: 0)
    let tail: ByteBuffer = index.encoded(for: ledger)
    let size: Int64 = index.end + Int64(tail.readableBytes)
    #expect(throws: FormatError.self) { try ObjectIndex(tail: tail, objectSize: size, of: ledger) }
  }

  @Test("version 1 has the documented layout")
  func layout() async throws {
    let ledger: ArchivedLedger = ArchivedLedger(topic: "t", ledgerID: 7, entries: 1, size: 2, token: 9, store: "")
    try await store.archive().upload(ledger) { _ in
      [LedgerEntry(ledgerID: 7, entryID: 0, cumulativeLength: 2, payload: ByteBuffer(string: "hi"))]
    }
    func checksum(_ bytes: [UInt8]) -> [UInt8] { Array(buffer: ByteBuffer(integer: CRC32C.checksum(bytes))) }
    let block: [UInt8] = [0, 0, 0, 2, 0x68, 0x69]
    let identity: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0, 9, 0, 0, 0, 1, 0x74]
    let index: [UInt8] = identity + [0, 0, 0, 6, 0, 0, 0, 1] + checksum(block)
    let parts: [[UInt8]] = [block, index, [0, 0, 0, 33], checksum(index), [0, 0, 0, 1], Array("MRDNLDGR".utf8)]
    #expect(Array(buffer: try await store.read("meridian/1/t/7-9.ledger", range: 0..<1000)) == Array(parts.joined()))
  }

  @Test("every changed byte, truncation and insertion is an error that names the object")
  func damage() async throws {
    let sample: SampleLedger = SampleLedger(sizes: [100, 100, 0, 30])
    try await sample.upload(to: store.archive())
    let key: String = store.keys[0]
    let intact: [UInt8] = Array(buffer: try await store.read(key, range: 0..<10_000))
    for offset in intact.indices {
      let changes: [(inout [UInt8]) -> Void] = [
        { $0[offset] ^= 1 << UInt8(offset % 8) }, { $0.removeLast(offset + 1) }, { $0.insert(0xEE, at: offset) },
      ]
      for change in changes {
        store.edit(key) { bytes in
          bytes = intact
          change(&bytes)
        }
        let error: OffloadError? = await #expect(throws: OffloadError.self) {
          try await sample.readAll(from: store.archive())
        }
        #expect(error?.description.contains("sim://bucket/\(key)") == true, "offset \(offset)")
      }
    }
  }

  @Test("an intact object of another ledger, a later version and a missing object are told apart")
  func wrongObject() async throws {
    let (one, other): (SampleLedger, SampleLedger) = (SampleLedger(id: 1), SampleLedger(id: 2))
    for sample in [one, other] { try await sample.upload(to: store.archive()) }
    let keys: [String] = store.keys
    func failure() async -> OffloadError.Kind? {
      await #expect(throws: OffloadError.self) { try await one.readAll(from: store.archive()) }?.kind
    }
    store.edit(keys[0]) { $0[$0.count - 9] = 2 }
    #expect(await failure() == .unsupported)
    try await store.put(keys[0], try await store.read(keys[1], range: 0..<100_000))
    #expect(await failure() == .damaged)
    try await store.delete(keys[0])
    #expect(await failure() == .missing)
  }

  @Test("an index can be longer than the first read of it, and a block has a bounded number of entries")
  func manyEntries() async throws {
    let sample: SampleLedger = SampleLedger(sizes: Array(repeating: 0, count: Block.maximumEntries + 1))
    for (blockBytes, blocks) in [(8, Block.maximumEntries / 2 + 1), (1 << 20, 2)] {
      let archive: ObjectArchive = SimulatedObjectStore().archive { $0.blockBytes = blockBytes }
      try await archive.upload(sample.ledger) { _ in sample.entries }
      let object: LedgerObject = LedgerObject(
        ledger: sample.ledger, key: archive.engine.keys.key(of: sample.ledger), store: archive.objects)
      #expect(try await object.readIndex().blocks.count == blocks)
      #expect(
        try await archive.read(sample.ledger, from: sample.ledger.entries - 1, maxEntries: 1, maxBytes: 1).last
          == sample.entries.last)
    }
  }

  @Test("any topic name gives a valid key that identifies it byte for byte")
  func keys() {
    let keys: ObjectKeys = ObjectKeys(incarnation: 1)
    let short: [String] = [
      "a/b/persistent/c%20d", "persistent://a/b/c", "../.x/", "\u{e9}", "e\u{301}", "~long", "~", "", "a\n",
    ]
    let long: [String] = [String(repeating: "x", count: 201), String(repeating: "abcdefg/", count: 200)]
    for topic in short + long {
      let key: String = keys.key(
        of: ArchivedLedger(topic: topic, ledgerID: 5, entries: 1, size: 1, token: .max, store: ""))
      let segments: [Substring] = key.split(separator: "/", omittingEmptySubsequences: false)
      #expect(key.utf8.count < 1024 && segments.allSatisfy { (1...255).contains($0.utf8.count) && $0.first != "." })
      #expect(keys.parse(key)?.topic.map(Name.init) == (long.contains(topic) ? nil : Name(topic)))
      #expect(keys.parse(key)?.ledgerID == 5 && keys.parse(key)?.token == .max)
      #expect(keys.parse(key + ".bak") == nil && ObjectKeys(incarnation: 11).parse(key) == nil)
    }
    for foreign in ["", "t/", "5-1.ledger", "t/05-1.ledger", "t/5-1.backup", "t~zz/5-1.ledger"] {
      #expect(keys.parse(keys.prefix + foreign) == nil)
    }
  }
}
