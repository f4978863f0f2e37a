import Bytes
import EventLoops
import Ledgers
import ObjectStore
import TestSupport
import Testing
import TopicLog

@testable import Offload

@Suite("Reads of offloaded ledgers", .oneCore, .virtualTime)
struct CachedReaderTests {
  let store: SimulatedObjectStore = SimulatedObjectStore()
  /// 100 blocks.
  let sample: SampleLedger = SampleLedger(sizes: Array(repeating: 96, count: 200))

  private func fill() async throws {
    try await sample.upload(to: store.archive())
    store.takeRequests()
  }

  private func slow(_ delay: TimeAmount) -> SimulatedObjectStore {
    store.hooked { _, isDone in if !isDone { try await pause(for: delay) } }
  }

  @Test("of one entry fetch only the index and its block, once for all readers")
  func seeks() async throws {
    try await fill()
    let archive: ObjectArchive = slow(.seconds(1)).archive()
    let readers: [Task<LedgerEntries, any Error>] = (0..<5).map { _ in
      Task(on: testLoops.next()) { try await archive.read(sample.ledger, from: 101, maxEntries: 1, maxBytes: .max) }
    }
    for reader in readers { #expect(try await reader.value == [sample.entries[101]]) }
    _ = try await archive.read(sample.ledger, from: 100, maxEntries: 1, maxBytes: .max)
    let requests: [SimulatedObjectStore.Request] = store.takeRequests()
    #expect(requests.count == 3 && requests.last == .read(10_000..<10_200))
    for outside in [Int64(-1), 200] {
      await #expect(throws: OffloadError.self) {
        try await archive.read(sample.ledger, from: outside, maxEntries: 1, maxBytes: 1)
      }
    }
  }

  @Test("hide the store's latency with read-ahead, and fetch each block once")
  func readsAhead() async throws {
    try await fill()
    let archive: ObjectArchive = slow(.seconds(1)).archive { ($0.readAheadBytes, $0.cacheBytes) = (16 * 200, 64 * 552) }
    let start: NIODeadline = .now()
    #expect(try await sample.readAll(from: archive) == sample.entries)
    #expect(.now() - start <= .seconds(9))
    #expect(store.takeRequests().filter(\.isRead).count == 27)
  }

  @Test("stay within the cache and the limit of requests in flight", arguments: [0, 1000, 10_000])
  func bounded(cacheBytes: Int) async throws {
    let samples: [SampleLedger] = (1...8).map { SampleLedger(id: $0) }
    for sample in samples { try await sample.upload(to: store.archive()) }
    let inFlight: ManagedAtomic<Int> = ManagedAtomic(0)
    let counting: SimulatedObjectStore = store.hooked { _, isDone in
      #expect(inFlight.wrappingIncrementThenLoad(by: isDone ? -1 : 1, ordering: .relaxed) <= 3)
      if !isDone { try await pause(for: .milliseconds(Chance.number(in: 1...50))) }
    }
    let archive: ObjectArchive = counting.archive { ($0.cacheBytes, $0.concurrentReads) = (cacheBytes, 3) }
    let readers: [Task<Void, any Error>] = samples.map { sample in
      Task(on: testLoops.next()) {
        let read: LedgerEntries = try await sample.readAll(from: archive)
        #expect(read == sample.entries)
        #expect(archive.engine.cachedBytes <= cacheBytes)
      }
    }
    for reader in readers { try await reader.value }
  }

  @Test("fail only in a damaged block, and succeed once it is restored")
  func damagedBlock() async throws {
    try await fill()
    store.edit(store.keys[0]) { $0[450] ^= 1 }
    let archive: ObjectArchive = store.archive()
    for entry in Int64(0)..<10 {
      let read: LedgerEntries? = try? await archive.read(sample.ledger, from: entry, maxEntries: 2, maxBytes: .max)
      #expect((read == nil) == (entry / 2 == 2))
    }
    store.edit(store.keys[0]) { $0[450] ^= 1 }
    try await pause(for: .seconds(1))
    #expect(try await sample.readAll(from: archive) == sample.entries)
  }

  @Test("report an outage as such, and continue after it")
  func recovers() async throws {
    try await fill()
    let flaky: SimulatedObjectStore = store.hooked { _, _ in if Chance.number(in: 0...3) == 0 { throw outage } }
    let archive: ObjectArchive = flaky.archive()
    var failures: Int = 0
    while true {
      do {
        let read: LedgerEntries = try await sample.readAll(from: archive)
        #expect(read == sample.entries)
        break
      } catch let error as ObjectStoreError where error == outage { failures += 1 }
    }
    #expect(failures > 0)
  }

  @Test("from one store do not wait for another")
  func isolatesStores() async throws {
    try await fill()
    let archive: ObjectArchive = store.archive { $0.concurrentReads = 1 }
    let stalled: ObjectArchive = archive.engine.archive(in: slow(.minutes(10)), store: "other")
    let waiting: Task<LedgerEntries, any Error> = Task(on: testLoops.next()) {
      try await SampleLedger(id: 9).readAll(from: stalled)
    }
    try await pause(for: .seconds(1))
    let start: NIODeadline = .now()
    #expect(try await sample.readAll(from: archive) == sample.entries)
    #expect(.now() - start < .seconds(1))
    await #expect(throws: OffloadError.self) { try await waiting.value }
  }
}
