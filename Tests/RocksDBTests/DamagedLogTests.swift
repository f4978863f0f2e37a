import Foundation
import TestSupport
import Testing

@testable import RocksDB

@Suite("RocksDB: a log that is damaged, and one that a crash has torn", .oneCore, .timeLimit(.minutes(2)))
struct DamagedLogTests {
  /// What a crash leaves of a database with `count` synced values, the last of them large; and the path of its log.
  private func crashed(_ directory: TemporaryDirectory, count: UInt8) throws -> (path: String, log: String) {
    let database = try RocksDatabase(path: directory.file("db"))
    defer { database.close() }
    for key in 0..<count - 1 { try database.put([key], Array("value of \(key)".utf8), .synced) }
    try database.put([count - 1], (0..<10_000).map { UInt8(truncatingIfNeeded: $0 % 251 + 1) }, .synced)
    let copy = directory.file("copy")
    try FileManager.default.copyItem(atPath: directory.file("db"), toPath: copy)
    let names = try DirectoryListing.names(in: copy).filter { $0.hasSuffix(".log") }
    return (copy, copy + "/" + (try #require(names.first)))
  }

  private func bytes(_ path: String) throws -> [UInt8] { try Array(Data(contentsOf: URL(fileURLWithPath: path))) }

  private func write(_ bytes: some Sequence<UInt8>, _ path: String) throws {
    try Data(bytes).write(to: URL(fileURLWithPath: path))
  }

  private func keys(_ path: String, _ options: RocksOptions = RocksOptions()) throws -> Int {
    let database = try RocksDatabase(path: path, options: options)
    defer { database.close() }
    var count = 0
    try database.forEach(prefix: []) { _, _ in
      count += 1
      return true
    }
    return count
  }

  @Test(
    "Any flipped bit is damage, and is found; any missing end, and any missing sectors of the last record, are a torn write"
  )
  func verdicts() throws {
    try TemporaryDirectory.with { directory in
      let log = try bytes(crashed(directory, count: 20).log)
      let last = log.count - 10_000
      var unharmed = log
      #expect(log.withUnsafeBytes(LogScan.examine) == .whole)
      #expect((log + [UInt8](repeating: 0, count: 5000)).withUnsafeBytes(LogScan.examine) != .damaged(log.count))
      let change = LogScan.mend(&unharmed, at: 0)
      #expect(change == nil && unharmed == log)
      var wrong: [String] = []
      for at in Array(0..<last) + stride(from: last, to: log.count, by: 97) {
        var damaged = log
        damaged[at] ^= 1 << UInt8(at % 8)
        if case .damaged(let offset) = damaged.withUnsafeBytes(LogScan.examine),
          LogScan.mend(&damaged, at: offset) == at, damaged == log
        {
          continue
        }
        wrong.append("flipped at \(at)")
      }
      for count in stride(from: 0, to: log.count, by: 7) {
        if case .damaged = log[..<count].withUnsafeBytes(LogScan.examine) { wrong.append("cut at \(count)") }
      }
      for sector in (last / 512 + 1)...(log.count / 512) {
        var torn = log
        for at in sector * 512..<min(sector * 512 + 512, log.count) { torn[at] = 0 }
        guard case .torn = torn.withUnsafeBytes(LogScan.examine) else {
          wrong.append("without sector \(sector)")
          continue
        }
      }
      #expect(wrong == [])
    }
  }

  @Test("A database does not open without what was acknowledged, unless that is accepted", arguments: [4, 5, 9])
  func damaged(at place: Int) throws {
    try TemporaryDirectory.with { directory in
      let (path, file) = try crashed(directory, count: 20)
      var log = try bytes(file)
      // The size or the contents of the second record, and more of it than can be put right.
      let second = 7 + Int(log[4])
      log[second + place] ^= 0x40
      log[second + 12] ^= 0x02
      try write(log, file)
      let error = #expect(throws: RocksError.self) { try RocksDatabase(path: path) }
      #expect(
        error?.isDamage == true && error?.description.contains(URL(fileURLWithPath: file).lastPathComponent) == true)
      #expect(try bytes(file) == log)
      var options = RocksOptions()
      options.acceptsLoss = true
      #expect(try keys(path, options) == 1)
      #expect(try keys(path) == 1)
    }
  }

  @Test("Single flipped bits are put right, and nothing is lost", arguments: [0, 4, 5, 6, 9])
  func flipped(at place: Int) throws {
    try TemporaryDirectory.with { directory in
      let (path, file) = try crashed(directory, count: 20)
      var log = try bytes(file)
      log[7 + Int(log[4]) + place] ^= 0x40
      log[log.count - 5] ^= 1
      try write(log, file)
      #expect(try keys(path) == 20)
    }
  }

  @Test("After a torn write it opens with all that was acknowledged before", arguments: [true, false])
  func torn(isShort: Bool) throws {
    try TemporaryDirectory.with { directory in
      let (path, file) = try crashed(directory, count: 20)
      var log = try bytes(file)
      if isShort {
        log.removeLast(3000)
      } else {
        for at in log.count / 4096 * 4096..<log.count { log[at] = 0 }
      }
      try write(log, file)
      #expect(try keys(path) == 19)
      #expect(try keys(path) == 19)
    }
  }

  @Test("Without the file that names the manifest it is not made anew")
  func withoutCurrent() throws {
    try TemporaryDirectory.with { directory in
      let (path, _) = try crashed(directory, count: 3)
      let current = try bytes(path + "/CURRENT")
      try FileManager.default.removeItem(atPath: path + "/CURRENT")
      let error = #expect(throws: RocksError.self) { try RocksDatabase(path: path) }
      #expect(error?.isDamage == true)
      try write(current, path + "/CURRENT")
      #expect(try keys(path) == 3)
    }
  }
}
