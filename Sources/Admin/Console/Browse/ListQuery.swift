import Catalog
import Inputs

/// One page of a list. It can be short, or even empty, and still have a next page.
struct ListPage<Item: Codable & Sendable>: Codable, Sendable {
  var items: [Item]
  var next: String?
  var total: Int?
  /// Why the list may be incomplete.
  var problems: [String]?
}

/// A case-insensitive search for a substring. The empty search matches everything.
struct SearchText: Codable, Sendable {
  let text: String
  private let folded: String

  init(_ text: String) { (self.text, folded) = (text, text.lowercased()) }

  func matches(_ candidate: String) -> Bool {
    guard !text.isEmpty else { return true }
    var (haystack, needle): (String, String) = (candidate, folded)
    // ASCII is folded in place, because a request can compare tens of thousands of names.
    if haystack.withUTF8({ $0.contains { $0 >= 0x80 } }) { haystack = haystack.lowercased() }
    return haystack.withUTF8 { all in
      needle.withUTF8 { wanted in
        var (start, length): (Int, Int) = (0, 0)
        while length < wanted.count, start + wanted.count <= all.count {
          let byte: UInt8 = all[start + length]
          let lower: UInt8 = byte &- UInt8(ascii: "A") < 26 ? byte | 0x20 : byte
          if lower == wanted[length] { length += 1 } else { (start, length) = (start + 1, 0) }
        }
        return length == wanted.count
      }
    }
  }
}

/// The query parameters that all lists accept.
struct ListQuery: Sendable {
  static let maximumLimit: Int = 100
  private static let maximumSearchBytes: Int = 2000

  let search: SearchText
  let limit: Int
  let cursor: String?

  init(_ request: AdminRequest) throws {
    search = SearchText(request.query["search"] ?? "")
    limit = try request.queryNumber("limit") ?? 25
    cursor = request.nonEmpty("cursor")
    guard (1...Self.maximumLimit).contains(limit) else {
      throw BrokerError.badRequest("invalid limit \(limit): expected 1 to \(Self.maximumLimit)")
    }
    guard search.text.utf8.count <= Self.maximumSearchBytes else {
      throw BrokerError.badRequest("invalid search: expected at most \(Self.maximumSearchBytes) bytes")
    }
  }

  /// Nil for the first page.
  func parsedCursor<Cursor>(_ parse: (String) -> Cursor?) throws -> Cursor? {
    guard let cursor else { return nil }
    guard let parsed = parse(cursor) else {
      throw BrokerError.badRequest("invalid cursor \(cursor.shown): expected the value of next in the previous page")
    }
    return parsed
  }

  /// Cuts the page out of a sorted list that has already been searched.
  func page<Item>(of all: [Item], problems: [String] = []) throws -> ListPage<Item> {
    let start: Int = Int(try parsedCursor { UInt32($0) } ?? 0)
    return ListPage(
      items: Array(all.dropFirst(start).prefix(limit)), next: start + limit < all.count ? String(start + limit) : nil,
      total: all.count, problems: problems.asProblems)
  }
}

extension [String] {
  /// Sorted and without duplicates; nil if empty.
  var asProblems: [String]? { isEmpty ? nil : Set(self).sorted() }
}

extension AdminRequest {
  /// A query parameter; nil if it is absent or empty.
  func nonEmpty(_ name: String) -> String? { query[name].flatMap { $0.isEmpty ? nil : $0 } }
}
