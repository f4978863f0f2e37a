import Bytes
import Statistics
import Transport

/// Formats the reports about links. Text is escaped before it is measured.
enum LinkText {
  static let width: Int = 100
  private static let nameWidth: Int = 28
  private static let labelWidth: Int = 22

  static func paragraph(_ text: String) -> [String] { TextLines.wrap(text.printable, to: width, indent: 2) }

  /// An indented label, and its values one below the other. Without values, there is no line.
  static func field(_ label: String, _ values: [String?]) -> [String] {
    values.compactMap { $0 }.flatMap { TextLines.wrap($0.printable, to: width - labelWidth) }.enumerated().map {
      let start: String = $0 == 0 ? "  \(label.printable) " : ""
      return start + String(repeating: " ", count: max(0, labelWidth - start.count)) + $1
    }
  }

  /// Joins the sections that are not empty with blank lines.
  static func sections(_ all: [[String]]) -> [String] { Array(all.filter { !$0.isEmpty }.joined(separator: [""])) }

  static func omissions(_ unknown: [UnknownSource], notAsked: [String]) -> [String] {
    let note: String =
      "Links from \(notAsked.joined(separator: ", ")) are not included: pass --context or --admin-url for each Meridian region."
    return (unknown.map(\.description) + (notAsked.isEmpty ? [] : [note])).flatMap(paragraph)
  }

  /// A table row whose first cell continues on further rows if it is longer than `limit`.
  static func rows(_ row: [String], _ layout: TableLayout) -> [[String]] {
    // On a terminal, the table wraps names as far as it must.
    guard !layout.isWide, layout.width == nil, let name = row.first else { return [row] }
    let cells: [String] = Array(row.dropFirst())
    return TextLines.wrap(name.printable, to: nameWidth).enumerated().map {
      [$1] + ($0 == 0 ? cells : cells.map { _ in "" })
    }
  }

  static func time(_ ms: Int64) -> String { ISO8601.string(ms: ms).map { $0.dropLast(5) + "Z" } ?? "an unknown time" }

  static func describe(_ certificate: CertificateSummary) -> String {
    "\"\(certificate.subject)\", issued by \"\(certificate.issuer)\", expires \(time(certificate.expiresAtMs))"
  }

  /// Powers of 1000, in which networks are measured.
  static func decimal(_ amount: Double, _ unit: String) -> String {
    var (value, prefixes): (Double, ArraySlice<String>) = (amount, ["", "k", "M", "G", "T", "P", "E"])
    while value >= 999.5, prefixes.count > 1 { (value, prefixes) = (value / 1000, prefixes.dropFirst()) }
    let digits: Int = value == amount || value >= 99.95 ? 0 : value >= 9.995 ? 1 : 2
    return "\(Humanize.fixed(value, digits: digits)) \(prefixes.first ?? "")\(unit)"
  }
}
