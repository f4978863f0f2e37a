import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct FittingTableTests {
  private struct SeededGenerator: RandomNumberGenerator {
    var seed: UInt64

    mutating func next() -> UInt64 {
      seed = seed &* 6_364_136_223_846_793_005 &+ 1
      return seed ^ seed >> 32
    }
  }

  private func table(_ titles: [String], _ rows: [[String]]) -> FittingTable {
    var table = FittingTable(columns: titles.map { .init(title: $0) })
    table.rows = rows
    return table
  }

  private func sorted(_ cells: [String], by sort: String) -> [String] {
    Array(table(["A B"], cells.map { [$0] }).lines(TableLayout(sort: TableSort(sort))).dropFirst())
  }

  @Test(arguments: [
    ["-10.5", "-2", "0", "+0.25", "0.3", "9", "10"], ["9B", "1023B", "1.00K", "≥900K", "1.20M", "3.00G"],
    ["75ms", "0.21s", ">=41.0s", "6m10s ago", "3h05m", "2d04h", "never"], ["999 B", "1.50 kB", "20.0 MB", "1.00 GB"],
    ["bookie-2", "Bookie-3", "bookie-10"], ["0x09000000_0x0a000000", "0x0a000000_0x40000000", "0xc0000000_0xffffffff"],
    ["2026-01-31T12:00:00Z", "2026-02-01T09:00:00Z"], ["9007199254740992", "9007199254740993"],
    ["0.5->9", "200→0", "1.20K->0"],
  ])
  func cellsSortByValueWithUnknownOnesLast(cells: [String]) {
    let reversed = Array(cells.reversed())
    #expect(sorted(["?", "-"] + reversed, by: "a-b") == cells + ["?", "-"])
    #expect(sorted(["?", "-"] + cells, by: "A B:DESC") == reversed + ["?", "-"])
  }

  @Test(arguments: ["", ":", ":desc", "size:", "size:down", "-size"])
  func aMalformedSortIsRefused(text: String) { #expect(TableSort(text) == nil) }

  @Test func printedFiguresKeepTheirOrder() {
    var random = SeededGenerator(seed: 38)
    let values = (0..<300).map { _ in Double(random.next() >> UInt64.random(in: 16...63, using: &random)) }.sorted()
    let formats: [(Double) -> String] = [
      Humanize.bytes, { Humanize.count(UInt64($0)) }, { Humanize.seconds($0 / 100) }, { LinkText.decimal($0, "bit/s") },
    ]
    for cells in formats.map({ values.map($0) }) { #expect(sorted(cells.shuffled(using: &random), by: "a-b") == cells) }
  }

  @Test func randomTablesFitAndLoseNoText() {
    var random = SeededGenerator(seed: 38)
    let alphabet = Array("abms019.K/-,  注文🚀e\u{301}")
    func content(_ texts: [String]) -> [Character] { texts.joined().filter { $0 != " " && $0 != "T" }.sorted() }
    func cell() -> String {
      String((0..<Int.random(in: 0...70, using: &random)).compactMap { _ in alphabet.randomElement(using: &random) })
    }
    for width in 10...110 {
      let titles = Array(repeating: "T", count: Int.random(in: 2...7, using: &random))
      let table = table(titles, (0..<2).map { _ in titles.map { _ in cell() } })
      let lines = table.lines(TableLayout(width: width, sort: TableSort("t")))
      #expect(lines.allSatisfy { TextWidth.of($0) <= width })
      #expect(content(lines) == content(table.rows.flatMap { $0 }))
      #expect(table.lines(TableLayout(width: width, isWide: true)).count == 3)
    }
  }

  @Test func anAddressIsNotSplitWithinItsPort() {
    let table = table(["A", "B"], [["us", "pulsar+ssl://127.0.0.1:16651"]])
    #expect(table.lines(TableLayout(width: 31)) == ["A  B", "us pulsar+ssl://127.0.0.1:16651"])
    #expect(table.lines(TableLayout(width: 30)) == ["A   B", "us  pulsar+ssl://", "    127.0.0.1:16651"])
  }

  @Test func wideCharactersStayAligned() {
    let lines = table(["A", "B"], [["注文", "x"], ["🚀", "y"], ["e\u{301}", "z"]]).lines(TableLayout())
    #expect(lines == ["A     B", "注文  x", "🚀    y", "e\u{301}     z"])
  }

  @Test func theSortedColumnStaysAndTheLimitAppliesAfterSorting() {
    var table = FittingTable(columns: [.init(title: "A"), .init(title: "B", rank: 1), .init(title: "C", rank: 2)])
    (table.rows, table.limit) = ([["x", "1", "c"], ["y", "2", "c"]], 1)
    #expect(table.lines(TableLayout(width: 4)) == ["A  C", "x  c"])
    #expect(table.lines(TableLayout(width: 4, sort: TableSort("b:desc"))) == ["A  B", "y  2"])
  }
}
