import Catalog

/// Decides which pages of one namespace are worth writing, so that many topics share the cost of each write.
struct IdlePageSchedule: Sendable {
  /// The changes that make a page due at once.
  let threshold: Int
  /// Changed topics whose pages have not been looked up yet.
  private var names: [TopicName] = []
  /// The number of changes of each page, by the start of its range.
  private var changes: [String: Int] = [:]
  private var isAllDue: Bool = false

  init(threshold: Int) { self.threshold = threshold }

  var isEmpty: Bool { names.isEmpty && changes.isEmpty && !isAllDue }

  /// Whether some page may have reached the threshold.
  var isUrgent: Bool { isAllDue || names.count >= threshold || changes.values.contains { $0 >= threshold } }

  mutating func note(_ name: TopicName) { names.append(name) }

  mutating func note(_ count: Int, after start: String) { changes[start, default: 0] += count }

  mutating func noteAll() { isAllDue = true }

  /// Takes the pages that have reached the threshold, and up to `spare` others with the most changes.
  mutating func takeDue(among ranges: [IdlePageRange], spare: inout Int) -> [IdlePageRange] {
    var counts: [String: Int] = [:]
    // Pages may have been split or removed since.
    for (start, count) in changes { counts[IdlePageRange.find(start + "!", in: ranges).after, default: 0] += count }
    for name in names { counts[IdlePageRange.find(name.encodedLocalName, in: ranges).after, default: 0] += 1 }
    let others: [(key: String, value: Int)] = counts.filter { $0.value < threshold }
      .sorted { ($1.value, $0.key) < ($0.value, $1.key) }
    let chosen: Set<String> = Set(others.prefix(spare).map(\.key))
    spare -= chosen.count
    let due: [IdlePageRange] = ranges.filter {
      isAllDue || counts[$0.after, default: 0] >= threshold || chosen.contains($0.after)
    }
    for range in due { counts[range.after] = nil }
    (names, changes, isAllDue) = ([], counts, false)
    return due
  }
}
