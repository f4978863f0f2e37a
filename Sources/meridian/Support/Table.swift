import MeshHealth

typealias Table = FittingTable

/// Short forms for the tables of commands.
extension FittingTable {
  enum Alignment { case left, right }

  /// The table for the fields of one object.
  static let fields: Table = Table("FIELD", "VALUE")

  init(_ columns: [(String, Alignment)]) {
    self.init(columns: columns.map { Column(title: $0.0, isRight: $0.1 == .right) })
  }

  init(_ columns: String...) { self.init(columns.map { ($0, .left) }) }

  mutating func add(_ cells: String...) { rows.append(cells) }

  mutating func add(_ cells: [String]) { rows.append(cells) }

  /// The lines for a screen that has no table options.
  var lines: [String] { lines(.standard) }

  func print(_ layout: TableLayout = .standard) { Output.lines(lines(layout)) }
}

extension TableLayout {
  /// Fits the terminal. In a pipe every row is one complete line, because scripts parse it.
  static var standard: TableLayout { TableLayout(width: Terminal.isOutputTerminal ? Terminal.size.columns : nil) }
}
