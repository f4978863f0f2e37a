import Catalog

/// The topics that a list includes.
struct TopicSelection: Codable, Sendable {
  var namespace: NamespaceName?
  /// Nil selects all tenants.
  var tenants: [String]?
  /// Selects the topics that are replicated to this region.
  var to: String?
  var search: SearchText = SearchText("")

  func includes(_ other: NamespaceName) -> Bool {
    namespace ?? other == other && tenants?.contains(other.tenant) != false && other != CanaryName.namespace
  }

  /// Checks everything but `to`.
  func includes(_ topic: TopicName) -> Bool {
    guard includes(topic.namespace) else { return false }
    if search.matches(topic.localName) { return true }
    // The parts that all names of the list have in common count only if the search has a slash.
    if search.text.utf8.contains(UInt8(ascii: "/")) { return search.matches(topic.description) }
    return namespace == nil && search.matches(topic.namespace.description)
  }
}

/// The topics with the most lag, the worst first.
struct TopicRanking: Codable, Sendable {
  struct Query: Codable, Sendable {
    let selection: TopicSelection
    var isBlockedOnly: Bool = false
    var limit: Int = TopicRanking.maximumCount
  }

  struct Entry: Codable, Sendable {
    let topic: TopicName
    let lag: RowLag
  }

  static let maximumCount: Int = 500

  let entries: [Entry]
  /// The number of lagging topics beyond the limit.
  let omitted: Int

  init(_ candidates: [Entry], omitted: Int = 0, limit: Int) {
    let keyed: [(urgency: (Int, Double, Int), entry: Entry)] = candidates.map { ($0.lag.urgency, $0) }
    // Two brokers can report a topic while it moves.
    var seen: Set<TopicName> = []
    let all: [Entry] = keyed.sorted {
      $0.urgency == $1.urgency ? $0.entry.topic < $1.entry.topic : $0.urgency > $1.urgency
    }
    .map(\.entry).filter { seen.insert($0.topic).inserted }
    entries = Array(all.prefix(max(0, min(limit, Self.maximumCount))))
    self.omitted = omitted + all.count - entries.count
  }
}
