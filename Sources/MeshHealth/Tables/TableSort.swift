/// The value of `--sort`: a column, optionally followed by `:asc` or `:desc`.
///
/// Numbers, sizes and durations sort by their displayed value, `bookie-2` comes before `bookie-10`, and empty and
/// unknown values always come last.
package struct TableSort: Equatable, Sendable {
  package let column: String
  package let isDescending: Bool

  package init?(_ text: String) {
    let parts: [Substring] = text.lowercased().split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    let direction: Substring = parts.count == 2 ? parts[1] : "asc"
    (column, isDescending) = (Self.name(of: String(parts[0])), direction == "desc")
    // In other tools `-size` is descending, so it must not pass for `size`.
    guard !column.isEmpty, !text.hasPrefix("-"), isDescending || direction == "asc" else { return nil }
  }

  /// A heading in a form that needs no quotes in a shell: `LAST ENTRY` is `last-entry`.
  package static func name(of title: String) -> String {
    title.lowercased().split { !$0.isLetter && !$0.isNumber }.joined(separator: "-")
  }

  /// Equal rows keep their order, and unknown values come last. A table without the column keeps its order.
  func apply<Row>(to rows: [Row], columns: [FittingTable.Column], cells: (Row) -> [String]) -> [Row] {
    guard let index = columns.firstIndex(where: { $0.name == column }) else { return rows }
    let values: [CellValue?] = rows.map { cells($0).dropFirst(index).first.flatMap(CellValue.init) }
    let order: [Int] = rows.indices.sorted { first, second in
      guard let left = values[first] else { return false }
      guard let right = values[second] else { return true }
      return isDescending ? right < left : left < right
    }
    return order.map { rows[$0] }
  }
}
