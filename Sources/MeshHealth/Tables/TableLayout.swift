/// How the tables of one command are printed.
package struct TableLayout: Sendable {
  /// The width of the terminal; nil in a pipe and with `--wide`.
  package var width: Int?
  package var sort: TableSort?
  /// Whether `--wide` was given. Without it, the tables of links wrap long names even in a pipe.
  package var isWide: Bool

  package init(width: Int? = nil, sort: TableSort? = nil, isWide: Bool = false) {
    (self.width, self.sort, self.isWide) = (isWide ? nil : width, sort, isWide)
  }

  /// The layout of a table that is printed with a margin.
  package func indented(by margin: Int) -> TableLayout {
    TableLayout(width: width.map { $0 - margin }, sort: sort, isWide: isWide)
  }
}
