import Bytes
import EventLoops
import Ledgers
import ObjectStore
import TestSupport
import TopicLog

@testable import Offload

/// A closed ledger with random payloads.
struct SampleLedger: Sendable {
  let entries: LedgerEntries
  let ledger: ArchivedLedger

  init(id: Int64 = 7, sizes: [Int] = Array(repeating: 96, count: 50)) {
    var entries: LedgerEntries = []
    var length: Int64 = 0
    for size in sizes {
      length += Int64(size)
      let payload: ByteBuffer = ByteBuffer(bytes: (0..<size).map { _ in Chance.number(in: UInt8.min ... .max) })
      entries.append(
        LedgerEntry(ledgerID: id, entryID: Int64(entries.count), cumulativeLength: length, payload: payload))
    }
    self.entries = entries
    ledger = ArchivedLedger(
      topic: "public/default/persistent/t", ledgerID: id, entries: Int64(sizes.count), size: length, token: 0xABC,
      store: "sim")
  }

  /// The source returns batches of random length.
  func upload(to archive: ObjectArchive) async throws {
    try await archive.upload(ledger) { first in
      entries.part(Int(first)..<min(entries.count, Int(first) + Chance.number(in: 1...9)))
    }
  }

  func readAll(from archive: ObjectArchive) async throws -> LedgerEntries {
    var all: LedgerEntries = []
    while all.count < entries.count {
      all.append(contentsOf: try await archive.read(ledger, from: Int64(all.count), maxEntries: 100, maxBytes: .max))
    }
    return all
  }
}

extension ObjectStore {
  /// The archive of a new broker. Its blocks hold two entries of the default sample.
  func archive(_ configure: (inout OffloadEngine.Configuration) -> Void = { _ in }) -> ObjectArchive {
    var configuration: OffloadEngine.Configuration = .init()
    configuration.blockBytes = 200
    configure(&configuration)
    return OffloadEngine(incarnation: 1, configuration: configuration, on: testLoops).archive(in: self, store: name)
  }
}

extension SimulatedObjectStore.Request {
  var isRead: Bool { if case .read = self { true } else { false } }
  var isPart: Bool { if case .part = self { true } else { false } }
}

let outage: ObjectStoreError = ObjectStoreError(.unavailable, "injected")
