import Commands
import Inputs
import MeshHealth

/// `--sort` and `--wide`. They are declared with the command's empty tables, so that a wrong column is refused before the
/// command runs.
package struct TableOptions: ParsableArguments {
  @Option() private var sort: String?
  @Flag(help: "Print each table row in full on one line, even if the terminal is narrower.")
  private var wide: Bool = false
  private var names: [String] = []

  package init() {}

  package init(_ tables: Table...) { self.init(tables) }

  package init(_ tables: [Table]) {
    names = Self.names(in: tables)
    _sort = Option(
      wrappedValue: nil,
      help: ArgumentHelp(
        "Sort by a column; append :desc to reverse. Columns: \(names.joined(separator: ", ")).", valueName: "column"))
  }

  package var layout: TableLayout {
    TableLayout(width: TableLayout.standard.width, sort: sort.flatMap(TableSort.init), isWide: wide)
  }

  package func validate() throws {
    try require(names)
    // `--json` belongs to another option group, which this one cannot see.
    guard sort == nil || !CommandLine.arguments.prefix(while: { $0 != "--" }).contains("--json") else {
      throw ValidationError("--sort applies to tables, and cannot be used with --json")
    }
  }

  /// For a command whose columns depend on its other options.
  func requireColumn(in tables: [Table]) throws { try require(Self.names(in: tables)) }

  /// A name that ends in `REGION` stands for one column per region.
  private func require(_ names: [String]) throws {
    guard let sort else { return }
    let column: String = TableSort(sort)?.column ?? ""
    guard
      !names.contains(where: { $0.hasSuffix("REGION") ? column.hasPrefix($0.dropLast("REGION".count)) : $0 == column })
    else { return }
    throw ValidationError(
      "invalid --sort \(sort.shown): expected COLUMN or COLUMN:desc; the columns are \(names.joined(separator: ", "))")
  }

  private static func names(in tables: [Table]) -> [String] {
    var seen: Set<String> = []
    return tables.flatMap(\.columns).map(\.name).filter { seen.insert($0).inserted }
  }
}
