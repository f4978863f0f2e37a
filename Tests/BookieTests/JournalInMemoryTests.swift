import BookieWire
import EventLoops
import Foundation
import Telemetry
import TestSupport
import Testing

@testable import Bookie

@Suite("Journal: in memory, whoever adds may write", .oneCore)
struct JournalInMemoryTests {
  /// Its journal's thread waits, and has room for four small records.
  private func rig(isInMemory: Bool = true) throws -> StorageRig {
    let disk = MemoryDisk()
    disk.isInMemory = isInMemory
    let rig = try StorageRig(disk: disk) { $0.journalDirectories = ["/j"] }
    rig.settle()
    return rig
  }

  /// The answers that came without a turn of the journal's thread.
  private func add(_ entries: Range<Int64>, _ rig: StorageRig) -> Answers {
    let answers = Answers()
    for entry in entries { rig.add(1, entry, to: answers) }
    return answers
  }

  @Test("Never on a disk", arguments: [true, false])
  func answersAtOnce(isInMemory: Bool) throws {
    let rig = try rig(isInMemory: isInMemory)
    #expect(add(0..<2, rig).codes.map(\.code) == (isInMemory ? [.ok, .ok] : []))
  }

  @Test("What was answered is synced", arguments: 1...8 as ClosedRange<UInt64>)
  func survives(seed: UInt64) throws {
    let rig = try rig()
    #expect(add(0..<3, rig).codes.count == 3)
    var random = SeededRandom(seed)
    try rig.crash(&random)
    #expect((0..<3).allSatisfy { rig.has(1, $0) })
  }

  @Test("The thread is woken for the first marker, and not for each add")
  func marker() throws {
    let rig = try rig()
    let journal = try #require(rig.storage?.journals[0])
    _ = add(0..<1, rig)
    rig.settle()
    _ = add(1..<2, rig)
    #expect(!journal.mailbox.hasMail)
    rig.pass(.seconds(1))
    #expect(journal.statistics.markers == 1)
  }

  @Test("Only the thread makes the file grow, and the order stays")
  func growth() throws {
    let rig = try rig()
    let answers = add(0..<7, rig)
    #expect(answers.codes.count == 4)
    rig.settle()
    #expect(answers.codes.map(\.entryID) == [0, 1, 2, 3, 4, 5, 6])
  }

  @Test("A large add is the thread's")
  func large() throws {
    let journal = try #require(rig().storage?.journals[0])
    #expect(journal.idleWriter(for: JournalWriter.briefBytes) != nil)
    #expect(journal.idleWriter(for: JournalWriter.briefBytes + 1) == nil)
  }

  @Test("After a failed sync nobody is answered")
  func failedSync() throws {
    let rig = try rig()
    rig.disk.fault = { action, _ in action == "Syncing" ? EIO : nil }
    let first = add(0..<1, rig)
    rig.disk.fault = nil
    let second = add(1..<2, rig)
    rig.settle()
    #expect(rig.reports.count == 1)
    #expect(first.codes.isEmpty && second.codes.isEmpty)
  }

  @Test("Threads that add side by side get each answer once and in order")
  func sideBySide() async throws {
    let directory = "/dev/shm/meridian-test-\(UInt64.random(in: 0...UInt64.max))"
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let configuration = BookieConfiguration(bookieID: "b", directory: directory)
    for path in configuration.journalDirectories + configuration.ledgerDirectories {
      try configuration.environment.files.createDirectory(path)
    }
    try CheckpointFile.write([JournalMark()], configuration: configuration)
    let storage = try BookieStorage.open(
      configuration: configuration, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() },
      onFailure: { Issue.record("\($0)") })
    defer { storage.close(checkpoint: false) }
    #expect(storage.journals[0].idleWriter(for: 1) != nil)
    let all = (0..<3).map { _ in Answers() }
    for (ledger, answers) in all.enumerated() {
      SystemThread {
        var session = BookieSession(storage: storage)
        for entry in 0..<1000 as Range<Int64> {
          let add = BookieHarness.add(Int64(ledger), entry, StorageRig.payload(0, entry), id: UInt64(entry), flags: [])
          _ = session.receive(add, from: answers, capacity: 256)
          session.flush(to: answers)
          // Mostly the journal is idle when the next one comes.
          let limit = NIODeadline.now() + .seconds(10)
          while entry % 4 != 0, answers.codes.count <= entry, .now() < limit { sched_yield() }
        }
      }
    }
    await eventually { all.allSatisfy { $0.codes.count == 1000 } }
    for answers in all { #expect(answers.codes.map(\.entryID) == Array(0..<1000)) }
  }
}
