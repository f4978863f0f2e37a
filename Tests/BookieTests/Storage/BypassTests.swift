import BookieWire
import Glibc
import TestSupport
import Testing

@testable import Bookie

@Suite("Storage: large runs bypass the journal", .oneCore) struct BypassTests {
  private static func rig(
    sharesDevice: Bool = true, _ adjust: (inout BookieConfiguration) -> Void = { _ in }
  ) throws -> StorageRig {
    let disk = MemoryDisk()
    disk.deviceOf = { sharesDevice || $0.hasPrefix("/l") ? 1 : 2 }
    return try StorageRig(disk: disk) {
      $0.journalBypassThreshold = 700
      adjust(&$0)
    }
  }

  /// Adds entries that share a sync.
  private static func add(_ rig: StorageRig, _ ledgers: [Int64], _ entries: Range<Int64>) {
    let answers = Answers()
    for entry in entries {
      for ledger in ledgers { rig.add(ledger, entry, to: answers) }
    }
    rig.settle()
    rig.pass(.milliseconds(2))
    #expect(answers.codes.map(\.code) == Array(repeating: .ok, count: ledgers.count * entries.count))
  }

  private static func logs(_ rig: StorageRig) throws -> [String] {
    try ["/l1", "/l2"].flatMap { directory in
      try rig.disk.list(directory).filter { $0.hasSuffix(".log") }.map { directory + "/" + $0 }
    }
  }

  @Test("Short runs bypass only while one ledger has the log to itself") func policy() {
    var policy = BypassPolicy(threshold: 100)
    #expect(policy.choose([1: 99]) == [])
    #expect(policy.choose([1: 100]) == [])
    #expect(policy.choose([1: 100, 2: 99]) == [1])
    #expect(policy.choose([2: 100]) == [])
    #expect(policy.choose([1: 299]) == [])
    #expect(policy.choose([3: 300, 2: 300, 4: 299]) == [2, 3])
    #expect(policy.choose([2: 300, 4: 100]) == [4, 2])
  }

  @Test("Each byte is written once, even if the cache fills up ahead of the journal", arguments: [true, false])
  func writtenOnce(sharesDevice: Bool) throws {
    let rig = try Self.rig(sharesDevice: sharesDevice) { $0.journalMaxGroupBytes = 4096 }
    Self.add(rig, [2], 0..<100)
    rig.checkpoint()
    let statistics = try #require(rig.storage?.statistics())
    let inLogs = try Self.logs(rig).reduce(0) { $0 + rig.disk.bytes($1).count }
    #expect(Double(inLogs) < 1.05 * Double(statistics.addedBytes))
    #expect(statistics.journalBypassedBytes == (sharesDevice ? statistics.addedBytes + 8 * 100 : 0))
    #expect((statistics.journalBytes < statistics.addedBytes / 2) == sharesDevice)
    #expect((0..<100).allSatisfy { rig.has(2, $0) })
  }

  @Test("The runs of a group are sorted by ledger") func sorted() throws {
    let rig = try Self.rig()
    Self.add(rig, [2, 4], 0..<14)
    rig.checkpoint()
    for ledger: Int64 in [2, 4] {
      #expect(try rig.storage?.index.run(ledgerID: ledger, entryID: 0)?.items.count == 14)
    }
  }

  @Test("A crash before the flush loses nothing, and neither does a second one") func crash() throws {
    let rig = try Self.rig()
    Self.add(rig, [2], 0..<14)
    var random = SeededRandom(1)
    for _ in 0..<2 {
      try rig.crash(&random)
      // The collector looks for logs that the index does not name.
      rig.settle()
      #expect((0..<14).allSatisfy { rig.has(2, $0) })
    }
    #expect(rig.storage?.statistics().isInLimbo == false)
  }

  @Test("Damage to an entry that only the journal names is no torn write") func damage() throws {
    let rig = try Self.rig()
    Self.add(rig, [2], 0..<14)
    let log = try #require(try Self.logs(rig).first)
    rig.disk.flip(log, at: rig.disk.bytes(log).count - 1)
    var random = SeededRandom(1)
    try rig.crash(&random)
    #expect(rig.storage?.statistics().isInLimbo == true)
    #expect((0..<13).allSatisfy { rig.has(2, $0) })
    #expect(rig.read(2, 13)?.code == .unknownLedgerState)
  }

  @Test("A log that cannot be read for a while fails the start, and gives up no entry") func unreadable() throws {
    let rig = try Self.rig()
    Self.add(rig, [2], 0..<14)
    rig.disk.readFault = { $0.hasSuffix(".log") ? EIO : nil }
    var random = SeededRandom(1)
    #expect(throws: BookieError.self) { try rig.crash(&random) }
    rig.disk.readFault = nil
    try rig.open()
    #expect((0..<14).allSatisfy { rig.has(2, $0) })
    #expect(rig.storage?.statistics().isInLimbo == false)
  }

  @Test("The journal takes what an entry log fails to", arguments: ["Writing", "Syncing"])
  func fallback(action: String) throws {
    let rig = try Self.rig()
    Self.add(rig, [2], 0..<7)
    rig.disk.fault = { $0 == action && $1.hasSuffix(".log") ? EIO : nil }
    Self.add(rig, [2], 7..<14)
    rig.disk.fault = nil
    var random = SeededRandom(1)
    try rig.crash(&random)
    #expect((0..<14).allSatisfy { rig.has(2, $0) })
    #expect(rig.reports.isEmpty && rig.storage?.statistics().isInLimbo == false)
  }

  @Test("A full log is removed with its ledger once the checkpoint has passed it") func removal() throws {
    let rig = try Self.rig { $0.entryLogSizeLimit = 4096 }
    Self.add(rig, [2], 0..<14)
    let first = try #require(try Self.logs(rig).first)
    Self.add(rig, [4], 0..<14)
    rig.checkpoint()
    rig.delete([2])
    rig.pass(.seconds(1))
    #expect(try !Self.logs(rig).contains(first))
    #expect((0..<14).allSatisfy { rig.has(4, $0) })
  }

  @Test("The cookie's note changes the role that earlier releases read, and no other") func cookie() throws {
    var cookie = Cookie(bookieID: "b", instance: "1", role: "journal 1 of 2")
    cookie.isBypassed = true
    #expect(Cookie(encoded: cookie.encoded) == cookie)
    #expect(!String(decoding: cookie.encoded, as: UTF8.self).contains("role: journal 1 of 2\n"))
  }
}
