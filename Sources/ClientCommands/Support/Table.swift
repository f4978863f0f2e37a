import MeshHealth

package typealias Table = FittingTable

/// Short forms for the tables of commands.
extension FittingTable {
  package enum Alignment { case left, right }

  /// The table for the fields of one object.
  static let fields: Table = Table("FIELD", "VALUE")

  package init(_ columns: [(String, Alignment)]) {
    self.init(columns: columns.map { Column(title: $0.0, isRight: $0.1 == .right) })
  }

  package init(_ columns: String...) { self.init(columns.map { ($0, .left) }) }

  package mutating func add(_ cells: String...) { rows.append(cells) }

  package mutating func add(_ cells: [String]) { rows.append(cells) }

  /// The lines for a screen that has no table options.
  var lines: [String] { lines(.standard) }

  package func print(_ layout: TableLayout = .standard) { Output.lines(lines(layout)) }
}

extension TableLayout {
  /// Fits the terminal. In a pipe every row is one complete line, because scripts parse it.
  package static var standard: TableLayout {
    TableLayout(width: Terminal.isOutputTerminal ? Terminal.size.columns : nil)
  }
}
