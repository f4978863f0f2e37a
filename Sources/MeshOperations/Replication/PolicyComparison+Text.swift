import Catalog
import JSONCoding
import MeshHealth

extension [PolicyComparison.Difference] {
  package static let table: FittingTable = FittingTable(columns: ["KEY", "REGION", "VALUE"].map { .init(title: $0) })

  /// A row for each key and region. Keys and values come from the regions, so control characters are written out.
  package func lines(_ layout: TableLayout) -> [String] {
    var table = Self.table
    for difference in prefix(Self.shownKeys) {
      var label = [difference.topic, difference.key].compactMap { $0 }.joined(separator: " ")
      for (region, value) in difference.values.sorted(by: { $0.key < $1.key }) {
        let json = String(decoding: (try? PolicyJSON.encode(value)) ?? [], as: UTF8.self)
        // Sorting can separate the rows of a key.
        table.rows.append([
          layout.sort == nil ? exchange(&label, with: "") : label, region, value == .null ? "(not set)" : json,
        ])
      }
    }
    let rest = count - Self.shownKeys
    return table.lines(layout)
      + (rest > 0 ? ["and \(rest) more; run `meridian replication status --json` to list them all"] : [])
  }

  private static var shownKeys: Int { 30 }
}
