import Catalog
import EventLoops
import MetadataStore
import TestSupport
import Testing

@testable import Ownership

@Suite(.oneCore) struct BundleTests {
  private func record(_ bytes: [UInt8], version: Int64 = 1) -> MetadataRecord {
    MetadataRecord(
      key: RegionKeys.owners(of: .publicDefault), value: bytes, version: MetadataVersion(rawValue: version))
  }

  @Test func aTopicIsWherePulsarPutsIt() throws {
    #expect(try TopicName("persistent://public/default/t").bundleHash == 2_185_025_833)
    let map = BundleMap(BundlesData(count: 4))
    #expect(map.range(of: 0x4000_0000).description == "0x40000000_0x80000000")
    #expect(map.range(of: .max - 1).description == "0xc0000000_0xffffffff")
  }

  @Test func onlyABundleIsSplitAndOnlyWithinIt() throws {
    let map = BundleMap(BundlesData(count: 2))
    #expect(try BundleMap(map.splitting(map.ranges[0], at: [9, 5, 9])).bounds == [0, 5, 9, 0x8000_0000, .max])
    #expect(throws: PolicyError.self) { try map.splitting(.whole, at: [5]) }
    for cut in [0, 0x8000_0000] as [UInt32] {
      #expect(throws: PolicyError.self) { try map.splitting(map.ranges[0], at: [cut]) }
    }
  }

  @Test func eachAlgorithmCutsBetweenTopics() {
    let topics = ([10: 90, 11: 20, 20: 20, 30: 70] as [UInt32: Int]).mapValues { Traffic(messagesPerSecond: $0) }
    let cuts = SplitAlgorithm.allCases.map {
      $0.cuts(of: HashRange(0, 100), topics: topics, limit: Traffic(messagesPerSecond: 100), positions: [7])
    }
    #expect(cuts == [[50], [16], [7], [11, 25]])
  }

  @Test(arguments: [
    Traffic(topics: 600), Traffic(sessions: 600), Traffic(messagesPerSecond: 20_000), Traffic(bytesPerSecond: 60 << 20),
  ])
  func aBundleIsSplitAfterThreeReportsInARow(half: Traffic) {
    var splitter = Splitter()
    let (over, under): ([UInt32: Traffic], [UInt32: Traffic]) = ([1: half, 2: half], [1: half, 2: Traffic()])
    let splits = [over, over, under, over, over, over].map {
      splitter.round([BundleName(.publicDefault, .whole): $0], .init()).count
    }
    #expect(splits == [0, 0, 0, 0, 0, 1])
  }

  @Test func coverHasNoHole() {
    #expect(HashRange.coverAll([HashRange(5, .max), HashRange(0, 7)]))
    #expect(!HashRange.coverAll([HashRange(8, .max), HashRange(0, 7)]) && !HashRange.coverAll([]))
  }

  @Test func aTableIsReadAsItWasWrittenAndDamageCrashesNothing() throws {
    var dice = Dice()
    for _ in 0..<300 {
      var table = OwnerTable().divided(BundleMap(BundlesData(count: .random(in: 1...20, using: &dice))))
      table.update { $1 = .init(owner: "s\(dice.next() % 3)", next: dice.next() % 4 == 0 ? "n" : nil) }
      let read = try OwnerTable(record(table.encoded))
      #expect(table.spans.allSatisfy { read[$0.lower] == $1 && read[$0.upper - 1] == $1 })
      var bytes = table.encoded
      bytes[.random(in: bytes.indices, using: &dice)] = .random(in: 0...127, using: &dice)
      if let other = try? OwnerTable(record(bytes)) { #expect(HashRange.coverAll(other.spans.map(\.range))) }
    }
  }

  @Test func aLateAnswerDoesNotBringAKeyBack() throws {
    var map = RegionMap()
    let late = record(OwnerTable().encoded)
    _ = try map.apply(late.key, nil, version: MetadataVersion(rawValue: 2))
    _ = try map.apply(late.key, late, version: late.version)
    #expect(map.tables.isEmpty)
  }
}
