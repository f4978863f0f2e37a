import Bytes
import Catalog
import Glibc
import JSONCoding
import MeshHealth

/// Prints listings that are too long for one response.
extension AdminSession {
  private static let pageSize: Int = 10_000

  /// Prints a list of names as ``printNames(_:json:title:layout:)`` does, one page at a time.
  ///
  /// Apache Pulsar and earlier releases ignore `limit` and `after`. Their first response is the whole list.
  func printPagedNames(_ call: AdminCall, json: Bool, title: String, layout: TableLayout) async throws {
    var page: [JSONValue] = try await names(call, after: nil)
    if layout.sort != nil {
      var table: Table = Table(title)
      while !page.isEmpty {
        table.rows += page.map { [$0.text] }
        ProgressLine.step("Listing", "\(table.rows.count) names")
        page = try await names(call, following: page)
      }
      return table.print(layout)
    }
    ProgressLine.end()
    if json, page.isEmpty { return try JSONOutput.print(JSONValue.array([])) }
    Output.line(json ? "[" : title)
    while !page.isEmpty {
      if json { try Self.printElements(page) } else { Self.printLines(page) }
      fflush(nil)
      let next: [JSONValue] = try await names(call, following: page)
      if json { Output.line(next.isEmpty ? "" : ",") }
      page = next
    }
    if json { Output.line("]") }
  }

  private func names(_ call: AdminCall, after: String?) async throws -> [JSONValue] {
    var paged: AdminCall = call
    paged.query.append(("limit", String(Self.pageSize)))
    if let after { paged.query.append(("after", after)) }
    return try await send(paged).array
  }

  /// The next page, which is empty after the last one.
  private func names(_ call: AdminCall, following page: [JSONValue]) async throws -> [JSONValue] {
    guard page.count == Self.pageSize, let last = page.last else { return [] }
    let next: [JSONValue] = try await names(call, after: last.text)
    // A server without paging repeats a list that happens to have the length of a page.
    let printed: Set<Name> = Set(page.map { Name($0.text) })
    return next.contains { printed.contains(Name($0.text)) } ? [] : next
  }

  private static func printLines(_ names: [JSONValue]) {
    var table: Table = Table("")
    for name in names { table.add(name.text) }
    Output.lines(Array(table.lines.dropFirst()))
  }

  /// Prints the elements of an indented array, and leaves the last line open for a comma.
  private static func printElements(_ names: [JSONValue]) throws {
    let document: [UInt8] = try PolicyJSON.encode(JSONValue.array(names), isIndented: true)
    Output.json(String(decoding: document.dropFirst("[\n".count).dropLast("\n]".count), as: UTF8.self), terminator: "")
  }
}
