import Glibc
import TestSupport
import Testing

@testable import Bookie

@Suite("Journal: how a file grows", .oneCore)
struct JournalGrowthTests {
  @Test(
    "By what 64 such records need, within the limits, and always by enough; in KiB",
    arguments: zip([4, 16, 128, 3072], [512, 1024, 2048, 3072]))
  func grows(record: Int, by expected: Int) throws {
    let directory = try TemporaryDirectory()
    defer { directory.remove() }
    var file = try JournalFile(
      directory: directory.path, firstSequence: 1, recycled: nil, growth: (512 << 10)...(2 << 20), mode: .write,
      environment: .real)
    let seen = try StorageEnvironment.real.files.open(file.path, .read)
    let first = try seen.size()
    #expect(first - JournalFormat.headerSize == 524_288)
    while file.offset < first - JournalFormat.alignment {
      try file.reserve(4096)
      try file.sync(4096)
    }
    #expect(try seen.size() == first)
    try file.reserve(record << 10)
    #expect(try (seen.size() - first) >> 10 == expected)
  }

  /// One journal whose file is full of records, the last of which was just answered.
  private func filled() throws -> (rig: StorageRig, size: () -> Int) {
    let rig = try StorageRig { $0.journalDirectories = ["/j"] }
    for entry in 0..<3 { #expect(rig.addNow(1, Int64(entry)) == .ok) }
    return (rig, { rig.disk.bytes("/j/" + JournalFormat.fileName(first: 1)).count - JournalFormat.headerSize })
  }

  @Test("In a pause, so that the next add costs one write and one sync")
  func growsInAPause() throws {
    let (rig, size) = try filled()
    #expect(size() == 16 << 10)
    rig.pass(JournalWriter.growthDelay)
    #expect(size() == 32 << 10)
    let before = rig.disk.operations
    #expect(rig.addNow(1, 4) == .ok)
    #expect(rig.disk.operations - before == 2)
  }

  @Test("Without a pause, when the room is needed")
  func growsWhenNeeded() throws {
    let (rig, size) = try filled()
    #expect(rig.addNow(1, 4) == .ok)
    rig.pass(JournalWriter.growthDelay)
    #expect(size() == 32 << 10)
  }

  @Test("A full disk in the pause harms nobody, and is not tried again and again")
  func fullDiskInAPause() throws {
    let (rig, _) = try filled()
    rig.disk.fault = { _, _ in ENOSPC }
    let before = rig.disk.operations
    for _ in 0..<3 { rig.pass(JournalWriter.growthDelay) }
    #expect(rig.disk.operations - before == 1)
    rig.disk.fault = nil
    #expect(rig.addNow(1, 4) == .ok)
    #expect(rig.reports.isEmpty)
  }

  @Test("A sync that fails in the pause ends the journal")
  func failedSyncInAPause() throws {
    let (rig, _) = try filled()
    rig.disk.fault = { action, _ in action == "Syncing" ? EIO : nil }
    rig.pass(JournalWriter.growthDelay)
    #expect(rig.reports.count == 1)
    rig.disk.fault = nil
    #expect(rig.addNow(1, 4) != .ok)
  }
}
