import Bytes
import EventLoops
import Ledgers
import ObjectStore
import TestSupport
import Testing
import TopicLog

@testable import Offload

@Suite("Uploads of ledgers", .oneCore, .virtualTime)
struct LedgerUploadTests {
  let store: SimulatedObjectStore = SimulatedObjectStore()
  let sample: SampleLedger = SampleLedger()

  private func interrupt(at part: Int) async {
    let failing: SimulatedObjectStore = store.hooked { request, _ in if request == .part(part) { throw outage } }
    await #expect(throws: outage) { try await sample.upload(to: failing.archive()) }
  }

  @Test("resume after a failure before or after any request, and send no part twice")
  func resumes() async throws {
    for step in 0... {
      let store: SimulatedObjectStore = SimulatedObjectStore()
      let steps: ManagedAtomic<Int> = ManagedAtomic(0)
      let failing: SimulatedObjectStore = store.hooked { _, _ in
        if steps.loadThenWrappingIncrement(ordering: .relaxed) == step { throw outage }
      }
      if (try? await sample.upload(to: failing.archive())) != nil {
        #expect(step > 30 && steps.load(ordering: .relaxed) == step)
        return
      }
      try await sample.upload(to: store.archive())
      #expect(store.takeRequests().filter(\.isPart) == (1...6).map { .part($0) }, "step \(step)")
      #expect(store.unfinished == 0 && store.keys.count == 1)
      #expect(try await sample.readAll(from: store.archive()) == sample.entries)
    }
  }

  @Test("fail verification if a stored part is wrong, and replace the object in the next attempt")
  func verifies() async throws {
    await interrupt(at: 3)
    let upload: MultipartUpload = try await store.listUploads(prefix: "", page: nil).items[0].upload
    _ = try await store.uploadPart(2, of: upload, ByteBuffer(repeating: 0, count: 1000))
    #expect(await #expect(throws: OffloadError.self) { try await sample.upload(to: store.archive()) }?.kind == .damaged)
    try await sample.upload(to: store.archive())
    #expect(try await sample.readAll(from: store.archive()) == sample.entries)
  }

  @Test("replace a well-formed object whose content differs from the bookies'")
  func comparesWithSource() async throws {
    try await SampleLedger().upload(to: store.archive())
    try await sample.upload(to: store.archive())
    #expect(try await sample.readAll(from: store.archive()) == sample.entries)
  }

  @Test("fail if the store acknowledges an object and does not keep it")
  func lostObject() async throws {
    let forgetful: SimulatedObjectStore = store.hooked { request, _ in
      if request == .complete { store.state.withLockedValue { $0.objects = [:] } }
    }
    #expect(
      await #expect(throws: OffloadError.self) { try await sample.upload(to: forgetful.archive()) }?.kind == .missing)
  }

  @Test("discard parts that the store refuses to join")
  func refusedParts() async throws {
    let refusing: SimulatedObjectStore = store.hooked { request, _ in
      if request == .complete { throw ObjectStoreError(.invalid, "InvalidPart") }
    }
    await #expect(throws: ObjectStoreError.self) { try await sample.upload(to: refusing.archive()) }
    #expect(store.unfinished == 0)
  }

  @Test("store nothing if the source skips an entry, ends early or has another size")
  func wrongSource() async throws {
    for batch in [sample.entries.part(1..<50), [], SampleLedger(sizes: Array(repeating: 9, count: 50)).entries] {
      let error: OffloadError? = await #expect(throws: OffloadError.self) {
        try await store.archive().upload(sample.ledger) { _ in batch }
      }
      #expect(error?.kind == .invalid && store.keys.isEmpty)
    }
  }

  @Test("choose parts within the store's limits")
  func partSizes() {
    let s3: PartLimits = PartLimits(minimumSize: 5 << 20, maximumSize: 5 << 30, maximumCount: 10_000)
    #expect(PartWriter.partBytes(maximumSize: 2 << 30, limits: s3) == 8 << 20)
    #expect(PartWriter.partBytes(maximumSize: 100_000_000_001, limits: s3) == 10_000_001)
    #expect(PartWriter.partBytes(maximumSize: 1 << 60, limits: s3) == nil)
  }

  @Test("share one rate, which includes verification")
  func throttles() async throws {
    let archive: ObjectArchive = store.archive { $0.uploadBytesPerSecond = 1000 }
    let start: NIODeadline = .now()
    let other: Task<Void, any Error> = Task(on: testLoops.next()) { try await SampleLedger(id: 8).upload(to: archive) }
    try await sample.upload(to: archive)
    try await other.value
    #expect(.now() - start > .seconds(19) && .now() - start <= .seconds(20))
  }

  @Test("wait for a free slot, and stop when cancelled, whether running or waiting")
  func cancels() async throws {
    let archive: ObjectArchive = store.archive { ($0.uploadBytesPerSecond, $0.concurrentUploads) = (1000, 1) }
    let tasks: [Task<Void, any Error>] = (1...2).map { id in
      Task(on: testLoops.next()) { try await SampleLedger(id: id).upload(to: archive) }
    }
    try await pause(for: .seconds(2))
    #expect(store.unfinished == 1)
    for task in tasks.reversed() {
      task.cancel()
      await #expect(throws: CancellationError.self) { try await task.value }
    }
    #expect(store.keys.isEmpty)
    try await sample.upload(to: archive)
  }

  @Test("are deleted with their unfinished parts")
  func deletes() async throws {
    await interrupt(at: 2)
    try await store.archive().delete(sample.ledger)
    #expect(store.unfinished == 0)
    try await sample.upload(to: store.archive())
    for _ in 0..<2 { try await store.archive().delete(sample.ledger) }
    #expect(store.keys.isEmpty)
  }
}
