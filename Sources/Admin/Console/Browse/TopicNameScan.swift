import Catalog

/// Decides which keys of the metadata store to read for one page of topic names, within a fixed budget.
///
/// A search first reads the names that begin with its text, which the store finds without a scan, and then all others.
struct TopicNameScan {
  struct Cursor: Equatable, LosslessStringConvertible {
    fileprivate var range: Int = 0
    fileprivate var after: String = ""

    init() {}

    init?(_ text: String) {
      let parts: [Substring] = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
      guard parts.count == 2, let range = UInt32(parts[0]) else { return nil }
      (self.range, after) = (Int(range), String(parts[1]))
    }

    var description: String { "\(range):\(after)" }
  }

  static let maximumKeys: Int = 20_000
  private static let maximumReads: Int = 128
  private static let maximumPrefixes: Int = 100
  private static let root: String = "/topics/"

  private let selection: TopicSelection
  /// Key prefixes. The first `prefixRanges` of them hold the names that begin with the search text.
  private let ranges: [String]
  private let prefixRanges: Int
  /// Occurs in the key of every match without escapes, so most keys need not be parsed.
  private let keyFilter: SearchText
  private let limit: Int
  private var cursor: Cursor
  private var keys: Int = 0
  private var reads: Int = 0
  private var isFull: Bool = false
  private(set) var names: [TopicName] = []

  init(_ selection: TopicSelection, namespaces: [NamespaceName], from cursor: Cursor, limit: Int) {
    (self.selection, self.cursor, self.limit) = (selection, cursor, limit)
    let text: String = selection.search.text
    var starts: [TopicName] = []
    if text.contains("/"), let full = try? TopicName(text), selection.includes(full.namespace) {
      starts = [full]
    } else if !text.isEmpty {
      starts = namespaces.filter(selection.includes).sorted().prefix(Self.maximumPrefixes)
        .compactMap { try? TopicName(domain: .persistent, namespace: $0, localName: text) }
    }
    let wholes: [String] =
      selection.namespace.map { ["\($0)/persistent/"] } ?? selection.tenants?.sorted().map { "\($0)/" } ?? [""]
    (ranges, prefixRanges) = ((starts.map(\.storagePath) + wholes).map { Self.root + $0 }, starts.count)
    keyFilter = SearchText(String(text.split(separator: "/", omittingEmptySubsequences: false).last ?? ""))
  }

  /// Where the next page begins; nil after the last name.
  var next: Cursor? { cursor.range < ranges.count ? cursor : nil }

  /// Nil once the page is complete or the budget is spent.
  var nextRead: (prefix: String, after: String?, limit: Int)? {
    guard next != nil, !isFull, keys < Self.maximumKeys, reads < Self.maximumReads else { return nil }
    let prefix: String = ranges[cursor.range]
    // Reads grow quickly, because etcd's cost for each of them depends on the size of the whole range.
    let count: Int = min(max(2 * limit + 10, 20 * keys), 10_000, Self.maximumKeys - keys)
    return (prefix, cursor.after.utf8.starts(with: prefix.utf8) ? cursor.after : nil, count)
  }

  /// Accepts the result of ``nextRead``.
  mutating func add(_ found: [String], where isWanted: (TopicName) -> Bool) {
    guard let read = nextRead else { return }
    (keys, reads) = (keys + found.count, reads + 1)
    for key in found {
      if let name = match(key), isWanted(name) {
        isFull = names.count == limit
        if isFull { return }
        names.append(name)
      }
      cursor.after = key
    }
    if found.count < read.limit { (cursor.range, cursor.after) = (cursor.range + 1, "") }
  }

  private func match(_ key: String) -> TopicName? {
    guard keyFilter.matches(key) || key.utf8.contains(UInt8(ascii: "%")),
      cursor.range < prefixRanges || !ranges.prefix(prefixRanges).contains(where: key.hasPrefix)
    else { return nil }
    let parts: [String] = key.utf8.split(separator: UInt8(ascii: "/")).map { String(Substring($0)) }
    guard parts.count == 5, parts[3] == TopicDomain.persistent.rawValue,
      let local = TopicName.decodeLocalName(parts[4]),
      let name = try? TopicName(
        domain: .persistent, namespace: NamespaceName(tenant: parts[1], localName: parts[2]), localName: local)
    else { return nil }
    return selection.includes(name) ? name : nil
  }
}
