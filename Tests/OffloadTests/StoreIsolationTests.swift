import EventLoops
import Ledgers
import ObjectStore
import TestSupport
import Testing
import TopicLog

@testable import Offload

@Suite("Stores that hang or misbehave", .oneCore, .virtualTime)
struct StoreIsolationTests {
  let store: SimulatedObjectStore = SimulatedObjectStore()
  let sample: SampleLedger = SampleLedger()
  let requests: NIOLockedValueBox<Int> = NIOLockedValueBox(0)

  /// Each request times out after two minutes.
  private var hanging: SimulatedObjectStore {
    store.hooked { _, _ in
      requests.withLockedValue { $0 += 1 }
      try await pause(for: .minutes(2))
      throw outage
    }
  }

  enum Work: CaseIterable, Sendable { case upload, read, delete }

  private func start(_ work: Work, id: Int, in namespace: String, on archive: ObjectArchive) -> Task<Void, any Error> {
    let ledger: ArchivedLedger = ArchivedLedger(
      topic: "\(namespace)/persistent/t", ledgerID: Int64(id), entries: 1, size: 1, token: 1, store: archive.store)
    return Task(on: testLoops.next()) {
      switch work {
      case .upload: try await archive.upload(ledger) { _ in sample.entries }
      case .read: _ = try await archive.read(ledger, from: 0, maxEntries: 1, maxBytes: 1)
      case .delete: try await archive.delete(ledger)
      }
    }
  }

  @Test("take only their tenant's share, however many there are", arguments: Work.allCases, [1, 4, 10])
  func manyStores(work: Work, tenants: Int) async throws {
    let archive: ObjectArchive = store.archive { ($0.concurrentUploads, $0.concurrentReads) = (4, 2) }
    var stuck: [Task<Void, any Error>] = []
    for id in 0..<100 {
      stuck.append(
        start(
          work, id: id, in: "greedy\(id * tenants / 100)/\(id)", on: archive.engine.archive(in: hanging, store: "\(id)")
        ))
    }
    try await pause(for: .seconds(1))
    #expect(
      tenants > 4
        ? (64..<74).contains(requests.withLockedValue { $0 }) : requests.withLockedValue { $0 } == 16 * tenants)
    let began: NIODeadline = .now()
    try await sample.upload(to: archive)
    #expect(try await sample.readAll(from: archive) == sample.entries)
    try await archive.delete(sample.ledger)
    #expect(NIODeadline.now() - began < .seconds(1))
    for task in stuck { await #expect(throws: ObjectStoreError.self) { try await task.value } }
  }

  @Test("fail the waiting uploads together with the first ones")
  func waiters() async throws {
    let archive: ObjectArchive = hanging.archive()
    let stuck: [Task<Void, any Error>] = (0..<20).map { start(.upload, id: $0, in: "a/ns", on: archive) }
    for task in stuck { await #expect(throws: ObjectStoreError.self) { try await task.value } }
    #expect(requests.withLockedValue { $0 } == 2)
  }

  @Test("cannot keep a deletion busy with an endless listing")
  func endlessListing() async throws {
    var endless: SimulatedObjectStore = store
    endless.hasEndlessListings = true
    let archive: ObjectArchive = endless.archive()
    await #expect(throws: ObjectStoreError.self) { try await archive.delete(sample.ledger) }
    #expect(store.takeRequests().count == 100)
  }

  @Test("cannot make the broker read a block that is larger than any entry")
  func largeBlock() async throws {
    try await sample.upload(to: store.archive())
    // Blocks of more than 100 bytes are then too large.
    let archive: ObjectArchive = store.archive { $0.largestEntryBytes = 100 - (2 << 20) }
    await #expect(throws: OffloadError.self) { try await sample.readAll(from: archive) }
  }

  @Test("delay no other store's periodic job, and fail their own at its time limit")
  func periodicJobs() async throws {
    let jobs: StoreJobs = StoreJobs(timeLimit: .seconds(60), on: testLoops)
    let events: NIOLockedValueBox<[String]> = NIOLockedValueBox([])
    func round() {
      for name in ["endless", "removed", "healthy"] {
        let duration: TimeAmount = name == "healthy" ? .seconds(1) : .hours(24)
        jobs.start(
          for: SlotOwner(path: "\(name)/ns", store: name),
          work: {
            try await pause(for: duration)
            events.withLockedValue { $0.append(name) }
          },
          onFailure: { _ in events.withLockedValue { $0.append("\(name) failed") } })
      }
    }
    for _ in 0..<2 {
      round()
      try await pause(for: .seconds(2))
    }
    jobs.keep(stores: ["endless", "healthy"])
    try await pause(for: .seconds(120))
    #expect(events.withLockedValue { $0 } == ["healthy", "healthy", "endless failed"])
  }
}
