import Bytes
import Catalog
import TestSupport
import Testing
import TopicLog

@testable import Admin

@Suite(.oneCore) struct BrowseTests {
  private struct Generator: RandomNumberGenerator {
    var state: UInt64

    mutating func next() -> UInt64 {
      state = state &* 6_364_136_223_846_793_005 &+ 1
      return state ^ state >> 32
    }
  }

  /// Follows the cursors through a sorted list of keys.
  private func pages(_ selection: TopicSelection, of topics: [TopicName], limit: Int, from start: String = "0:") throws
    -> [[TopicName]]
  {
    let keys = topics.map { "/topics/" + $0.storagePath }.sorted()
    let namespaces = Array(Set(topics.map(\.namespace)))
    var (pages, next): ([[TopicName]], String?) = ([], start)
    while let text = next {
      let cursor = try #require(TopicNameScan.Cursor(text))
      var (scan, count) = (TopicNameScan(selection, namespaces: namespaces, from: cursor, limit: limit), 0)
      while let read = scan.nextRead {
        let after = read.after ?? ""
        let found = keys.filter { $0.hasPrefix(read.prefix) && $0 > after }.prefix(read.limit)
        count += found.count
        scan.add(Array(found)) { _ in true }
      }
      #expect(count <= TopicNameScan.maximumKeys && scan.names.count <= limit)
      pages.append(scan.names)
      next = scan.next?.description
    }
    return pages
  }

  @Test func pagesListEveryMatchExactlyOnce() throws {
    var random = Generator(state: 38)
    func word(_ lengths: ClosedRange<Int>) -> String {
      String((0..<Int.random(in: lengths, using: &random)).map { _ in "aAbÜü/%: ".randomElement(using: &random)! })
    }
    for round in 0..<120 {
      let spaces = ["a/b", "a/ba", "a-b/x"]
      let topics = try Array(Set((0..<50).map { try TopicName(spaces[$0 % 3] + "/" + word(1...4)) }))
      var selection = TopicSelection(search: SearchText((round % 5 == 0 ? "a/b/" : "") + word(0...2)))
      if round % 3 == 1 { selection.namespace = try NamespaceName("a/b") }
      if round % 3 == 2 { selection.tenants = ["a"] }
      let listed = try pages(selection, of: topics, limit: 1 + round % 7).joined().sorted()
      let expected = topics.filter { selection.includes($0) }.sorted()
      #expect(listed == expected, "\(selection)")
    }
  }

  @Test func aSearchIsBoundedAndFindsAPrefixInItsFirstPage() throws {
    let names = (0..<TopicNameScan.maximumKeys).map { "t\($0)" } + ["y-ZEBRA", "zebra"]
    let topics = try names.map { try TopicName(domain: .persistent, namespace: .publicDefault, localName: $0) }
    let found = try pages(TopicSelection(search: SearchText("zebra")), of: topics, limit: 25)
    #expect(found.map { $0.map(\.localName) } == [["zebra"], ["y-ZEBRA"]])
  }

  @Test func neitherACursorNorASearchReachesAnotherTenant() throws {
    let topics = try ["a/n/secret", "b/n/own"].map { try TopicName($0) }
    #expect(try pages(TopicSelection(tenants: ["b"]), of: topics, limit: 5, from: "0:/topics/a/") == [[topics[1]]])
    #expect(try pages(TopicSelection(tenants: ["b"], search: SearchText("a/n/secret")), of: topics, limit: 5) == [[]])
  }

  @Test func blockedTopicsComeFirstAndUnknownLagIsNeverZero() throws {
    let lags = [
      RowLag(state: .unknown), RowLag(state: .behind, behindSeconds: 5), RowLag(state: .down, behindSeconds: 90),
      RowLag(state: .blocked, behindSeconds: 2),
    ]
    let entries = try lags.enumerated().map { TopicRanking.Entry(topic: try TopicName("t\($0)"), lag: $1) }
    let ranking = TopicRanking(entries + entries, limit: 3)
    #expect(ranking.entries.map(\.topic.localName) == ["t3", "t2", "t1"])
    #expect(ranking.omitted == 1)
    #expect(RowLag(uniting: [.settled, lags[0]]) == lags[0])
    let partlyKnown = RowLag(uniting: [lags[0], lags[2]])
    #expect(partlyKnown == RowLag(state: .down, behindSecondsAtLeast: 90))
    #expect(partlyKnown.urgency.1 == 90)
    #expect(RowLag(uniting: [lags[2], lags[3]]) == RowLag(state: .blocked, behindSeconds: 90))
  }

  @Test func randomInputIsRejectedOrShownAsUndecodable() {
    var random = Generator(state: 38)
    for round in 0..<1000 {
      let text = String((0..<round % 8).map { _ in "019::-x".randomElement(using: &random)! })
      if let id = MessagePeek.ID(text) { #expect(MessagePeek.ID("\(id)") == id) }
      if let cursor = TopicNameScan.Cursor(text) { #expect(TopicNameScan.Cursor("\(cursor)") == cursor) }
      let bytes = (0..<round % 40).map { _ in UInt8.random(in: 0...255, using: &random) }
      let entry = LogEntry(position: .earliest, payload: ByteBuffer(bytes: bytes), cumulativeLength: 0)
      let preview = EntryContents(entry).preview(0)
      #expect(preview.note == .undecodable)
      #expect(preview.hex?.count == 2 * bytes.count)
    }
  }
}
