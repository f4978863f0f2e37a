import Bytes

/// A table that fits a terminal without truncating a cell.
///
/// If it is too wide, it first omits its optional columns, then wraps its widest cells, and finally prints each row as a
/// list of fields.
package struct FittingTable: Sendable {
  package struct Column: Sendable {
    let title: String
    /// The column's name for `--sort`.
    package let name: String
    let isRight: Bool
    /// The column with the lowest rank is omitted first. A column without a rank is always shown.
    let rank: Int?

    package init(title: String, name: String? = nil, isRight: Bool = false, rank: Int? = nil) {
      (self.title, self.name, self.isRight, self.rank) = (title, name ?? TableSort.name(of: title), isRight, rank)
    }
  }

  private static let gap: String = "  "
  /// The widths below which sentences, timestamps, 64-bit numbers and other cells become hard to read.
  private static let least: (sentence: Int, timestamp: Int, number: Int, cell: Int) = (20, 24, 20, 16)

  package let columns: [Column]
  package var rows: [[String]] = []
  /// The most rows to show. It applies after sorting.
  package var limit: Int = .max

  package init(columns: [Column]) { self.columns = columns }

  package func lines(_ layout: TableLayout) -> [String] {
    let sorted: [[String]] = layout.sort?.apply(to: rows, columns: columns) { $0 } ?? rows
    // Escaped first, so that the columns stay aligned.
    let all: [[String]] = ([columns.map(\.title)] + sorted.prefix(limit)).map { row in
      columns.indices.map { $0 < row.count ? row[$0].printable : "" }
    }
    // In a plain list, the second line of a name would look like another name.
    guard columns.count > 1 else { return all.map { TextLines.withoutEnd($0.joined()) } }
    var widths: [Int] = columns.indices.map { column in all.reduce(0) { max($0, TextWidth.of($1[column])) } }
    var shown: [Int] = Array(columns.indices)
    guard let width = layout.width else { return all.flatMap { lines(of: $0, shown, widths) } }

    func isTooWide(gap: String = Self.gap) -> Bool {
      shown.reduce(0) { $0 + widths[$1] } + (shown.count - 1) * gap.count > width
    }
    func shrink(to floors: [Int]) {
      while isTooWide(), let widest = shown.filter({ widths[$0] > floors[$0] }).max(by: { widths[$0] < widths[$1] }) {
        widths[widest] = min(width, widths[widest] - 1)
      }
    }
    let optional: [Int] = shown.filter { columns[$0].rank != nil && columns[$0].name != layout.sort?.column }
    for column in optional.sorted(by: { columns[$0].rank ?? 0 < columns[$1].rank ?? 0 }) where isTooWide() {
      shown.removeAll { $0 == column }
    }
    if isTooWide() {
      // Wrapping between words comes first, because a name on two lines is hard to copy.
      let words: [Int] = columns.indices.map { column in
        all.lazy.flatMap { $0[column].split(separator: " ") }.reduce(Self.least.sentence) { max($0, TextWidth.of($1)) }
      }
      shrink(to: words)
      if isTooWide(), !isTooWide(gap: " ") { return all.flatMap { lines(of: $0, shown, widths, gap: " ") } }
      let floors: [Int] = words.map { min($0, Self.least.timestamp) }
      // The first column identifies the row.
      shrink(to: [min(words[0], max(floors[0], width * 2 / 3))] + floors.dropFirst())
      shrink(to: floors)
      shrink(to: columns.map { $0.isRight ? Self.least.number : Self.least.cell })
    }
    return isTooWide() ? records(all, shown, within: width) : all.flatMap { lines(of: $0, shown, widths) }
  }

  private func lines(of row: [String], _ shown: [Int], _ widths: [Int], gap: String = Self.gap) -> [String] {
    let cells: [[String]] = shown.map { Self.wrap(row[$0], to: widths[$0]) }
    return (0..<(cells.map(\.count).max() ?? 0)).map { line in
      let parts: [String] = zip(shown, cells).map { column, pieces in
        Self.pad(line < pieces.count ? pieces[line] : "", to: widths[column], isRight: columns[column].isRight)
      }
      return TextLines.withoutEnd(parts.joined(separator: gap))
    }
  }

  private func records(_ all: [[String]], _ shown: [Int], within width: Int) -> [String] {
    let titles: [String] = all[0]
    guard all.count > 1 else { return Self.wrap(shown.map { titles[$0] }.joined(separator: " "), to: max(2, width)) }
    let label: Int = max(2, min(width / 2, shown.map { TextWidth.of(titles[$0]) }.max() ?? 0))
    let widths: [Int] = [label, max(2, width - label - Self.gap.count)]
    let fields: FittingTable = FittingTable(columns: [Column(title: ""), Column(title: "")])
    let records: [[String]] = all.dropFirst().map { row in
      shown.flatMap { fields.lines(of: [titles[$0], row[$0]], [0, 1], widths) }
    }
    return Array(records.joined(separator: [""]))
  }

  /// An indented cell keeps its margin on every line.
  private static func wrap(_ cell: String, to width: Int) -> [String] {
    guard TextWidth.of(cell) > width else { return [cell] }
    let margin: String = String(cell.prefix { $0 == " " }.prefix(width / 4))
    return TextLines.wrap(String(cell.dropFirst(margin.count)), to: width - margin.count, breakingAfter: "/,-")
      .map { margin + $0 }
  }

  private static func pad(_ text: String, to width: Int, isRight: Bool) -> String {
    let space: String = String(repeating: " ", count: max(0, width - TextWidth.of(text)))
    return isRight ? space + text : text + space
  }
}
