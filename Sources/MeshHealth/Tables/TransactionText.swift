import Statistics

/// Transactions, as `meridian transactions` prints them.
package enum TransactionText {
  package static let emptyTable: FittingTable = table(
    titles: "ID", "STATE", "ROLE", "AGE", "TIME LEFT", "TOPICS", "HOLDS BACK")
  package static let emptyTopics: FittingTable = table(titles: "TOPIC", "HELD BACK")

  package static func table(_ rows: [TransactionSummary]) -> FittingTable {
    var table: FittingTable = emptyTable
    table.rows = rows.map { row in
      [
        row.id, row.state, row.role ?? "-", seconds(row.ageSeconds), seconds(row.secondsLeft), brief(row.topics),
        row.holdsBack.map { brief($0.map(\.topic)) } ?? "?",
      ]
    }
    return table
  }

  package static func fields(of row: TransactionSummary) -> FittingTable {
    let fields: [(String, String?)] = [
      ("id", row.id), ("state", row.state), ("cause", row.cause), ("role", row.role), ("origin", row.origin),
      ("age", row.ageSeconds.map(Humanize.seconds)), ("timeLeft", row.secondsLeft.map(Humanize.seconds)),
    ]
    var table: FittingTable = table(titles: "FIELD", "VALUE")
    table.rows = fields.compactMap { name, value in value.map { [name, $0] } }
    return table
  }

  package static func topics(of row: TransactionSummary) -> FittingTable {
    var table: FittingTable = emptyTopics
    table.rows = row.topics.map { topic in
      [topic, row.holdsBack.map { held in seconds(held.first { $0.topic == topic }?.seconds) } ?? "?"]
    }
    return table
  }

  /// Nil if an abort cannot make regions disagree.
  package static func abortWarning(for row: TransactionSummary) -> String? {
    guard row.state == "undecided" || row.state == "superseded" else { return nil }
    return "Transaction \(row.id) may have been committed in \(row.origin ?? "another region"), and this region would "
      + "never deliver its messages"
  }

  private static func table(titles: String...) -> FittingTable {
    FittingTable(columns: titles.map { FittingTable.Column(title: $0, isRight: false) })
  }

  private static func seconds(_ value: Double?) -> String { value.map(Humanize.seconds) ?? "-" }

  private static func brief(_ topics: [String]) -> String {
    guard let first = topics.first else { return "-" }
    let scheme: String = "persistent://"
    return first.dropFirst(first.hasPrefix(scheme) ? scheme.count : 0)
      + (topics.count > 1 ? ",+\(topics.count - 1)" : "")
  }
}
