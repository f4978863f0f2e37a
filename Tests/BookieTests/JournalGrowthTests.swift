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
    while file.offset < first {
      try file.reserve(4096)
      try file.sync(4096)
    }
    #expect(try seen.size() == first)
    try file.reserve(record << 10)
    #expect(try (seen.size() - first) >> 10 == expected)
  }
}
