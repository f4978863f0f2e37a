import TestSupport
import Testing

@testable import Bookie

#if canImport(Glibc)
  import Glibc
#endif

@Suite("Files that cannot be seen are not taken for absent, and nothing that exists is replaced", .oneCore)
struct UnseenFilesTests {
  /// A storage with entries in entry logs and in journals, and what it holds.
  private func filled() throws -> (rig: StorageRig, check: () -> Bool) {
    let rig = try StorageRig()
    for ledger in Int64(1)...4 { #expect(rig.addNow(ledger, 0) == .ok) }
    rig.checkpoint()
    for ledger in Int64(1)...4 { #expect(rig.addNow(ledger, 1) == .ok) }
    return (rig, { (1...4).allSatisfy { rig.has($0, 0) && rig.has($0, 1) } })
  }

  @Test(
    "A directory whose listing fails ends the start, and the next one has everything",
    arguments: ["/j1", "/j2", "/l1", "/l2"])
  func failedListing(directory: String) throws {
    let (rig, isWhole) = try filled()
    rig.disk.listFault = { $0 == directory ? EIO : nil }
    #expect(throws: BookieError.io(action: "Listing", path: directory, errno: EIO)) { try rig.open() }
    rig.disk.listFault = nil
    try rig.open()
    #expect(isWhole())
  }

  @Test("A journal that the listing does not show is not replaced")
  func hiddenJournal() throws {
    let rig = try StorageRig()
    #expect(rig.addNow(1, 0) == .ok && rig.addNow(2, 0) == .ok)
    rig.disk.isHidden = { $0.hasSuffix(".journal") }
    #expect(throws: BookieError.self) { try rig.open() }
    rig.disk.isHidden = { _ in false }
    try rig.open()
    #expect(rig.has(1, 0) && rig.has(2, 0))
  }

  @Test("Entry logs that the listing does not show are not replaced")
  func hiddenLogs() throws {
    let (rig, isWhole) = try filled()
    rig.disk.isHidden = { $0.hasSuffix(".log") }
    try rig.open()
    rig.checkpoint()
    rig.disk.isHidden = { _ in false }
    try rig.open()
    #expect(isWhole())
  }

  @Test("On a real disk: an error ends a listing with an error, and names that are taken stay with their files")
  func realDisk() throws {
    #expect(throws: BookieError.io(action: "Listing", path: "/x", errno: EIO)) {
      try PosixFiles.names(in: "/x") {
        errno = EIO
        return nil
      }
    }
    try TemporaryDirectory.with { directory in
      let files = PosixFiles()
      for (name, byte) in [("a", UInt8(1)), ("b", 2)] {
        try [byte].withUnsafeBytes { try files.open(directory.file(name), .create).write($0, at: 0) }
      }
      #expect(try files.list(directory.path) == ["a", "b"])
      #expect(throws: BookieError.self) { try files.open(directory.file("b"), .create) }
      #expect(throws: BookieError.self) { try files.rename(directory.file("a"), to: directory.file("b")) }
      #expect(try files.read(directory.file("b")) == [2])
      try files.rename(directory.file("a"), to: directory.file("b"), replaces: true)
      #expect(try files.read(directory.file("b")) == [1])
      try files.rename(directory.file("b"), to: directory.file("c"))
      #expect(try files.list(directory.path) == ["c"])
      #expect(try !files.exists(directory.file("b")))
      let long = String(repeating: "x", count: 300)
      #expect(throws: BookieError.self) { try files.exists(directory.file(long)) }
    }
  }
}
