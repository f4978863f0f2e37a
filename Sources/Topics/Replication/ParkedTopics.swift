import Catalog
import EventLoops

/// The backlogs of unloaded topics, with sums that are kept up to date. Times are milliseconds of the loops' clock.
package struct ParkedTopics: Sendable {
  /// What the topics of a group have in common, besides their namespace.
  package struct Route: Hashable, Sendable {
    package let region: String
    /// The incarnation that the backlog was measured against; nil if nothing has been sent to the region.
    package let incarnation: UInt64?
    package let isPaused: Bool
    fileprivate var hasMessages: Bool = false
    /// False if the backlog was measured at a time that was in the future when it was first read.
    package fileprivate(set) var isAgeKnown: Bool = true

    package init(region: String, incarnation: UInt64?, isPaused: Bool) {
      (self.region, self.incarnation, self.isPaused) = (region, incarnation, isPaused)
    }
  }

  /// The backlog of one or more topics of a namespace.
  package struct Sum: Sendable {
    package let route: Route
    /// The topic with the oldest message.
    package let worst: TopicName
    package let topics: Int
    package let entries: Int64
    package let messages: UInt64
    package let bytes: UInt64
    /// When the oldest message was stored.
    package let bornAtMs: Int64
  }

  private struct Entry {
    let entries: Int64
    let messages: UInt64
    let bytes: UInt64
    let measuredAtMs: Int64
    let bornAtMs: Int64
    let isAgeKnown: Bool
  }

  private struct Group {
    var entries: [String: Entry] = [:]
    var logEntries: Int64 = 0
    var messages: UInt64 = 0
    var bytes: UInt64 = 0
    /// Nil if it must be searched for.
    var oldest: (bornAtMs: Int64, name: String)?

    mutating func add(_ name: String, _ entry: Entry) {
      entries[name] = entry
      logEntries &+= entry.entries
      (messages, bytes) = (messages &+ entry.messages, bytes &+ entry.bytes)
      if let known = oldest, (entry.bornAtMs, name) < known { oldest = (entry.bornAtMs, name) }
    }

    mutating func remove(_ name: String) -> Entry? {
      guard let entry = entries.removeValue(forKey: name) else { return nil }
      (messages, bytes) = (messages &- entry.messages, bytes &- entry.bytes)
      logEntries &-= entry.entries
      if oldest?.name == name { oldest = nil }
      return entry
    }

    mutating func sum(_ route: Route, in namespace: NamespaceName) -> Sum? {
      if oldest == nil { oldest = entries.lazy.map { (bornAtMs: $0.value.bornAtMs, name: $0.key) }.min { $0 < $1 } }
      guard let oldest, let worst = topic(oldest.name, in: namespace) else { return nil }
      return Sum(
        route: route, worst: worst, topics: entries.count, entries: logEntries, messages: messages, bytes: bytes,
        bornAtMs: oldest.bornAtMs)
    }
  }

  private var namespaces: [NamespaceName: [Route: Group]] = [:]

  package init() {}

  package var regions: Set<String> { Set(namespaces.values.lazy.flatMap(\.keys).map(\.region)) }

  /// Replaces the backlogs of a topic.
  /// - Parameter wallMs: the wall clock at `now`.
  package mutating func set(_ name: TopicName, _ backlogs: [Route: ParkedBacklog], now: NIODeadline, wallMs: Int64) {
    let before: [String: Entry] = remove(name)
    for (var route, backlog) in backlogs {
      route.hasMessages = backlog.messages > 0
      var bornAtMs: Int64 = Int64(now.uptimeNanoseconds / 1_000_000) - backlog.ageMs(nowMs: wallMs)
      route.isAgeKnown = backlog.messages == 0 || backlog.measuredAtMs <= wallMs + WallClock.toleratedSkewMs
      // The wall clock may have been set back since the same backlog was last read.
      if let known = before[route.region], known.measuredAtMs == backlog.measuredAtMs {
        bornAtMs = min(bornAtMs, known.bornAtMs)
        route.isAgeKnown = known.isAgeKnown
      }
      let entry: Entry = Entry(
        entries: backlog.entries, messages: backlog.messages, bytes: backlog.bytes, measuredAtMs: backlog.measuredAtMs,
        bornAtMs: bornAtMs, isAgeKnown: route.isAgeKnown)
      namespaces[name.namespace, default: [:]][route, default: Group()].add(name.localName, entry)
    }
  }

  package mutating func forget(_ name: TopicName) { _ = remove(name) }

  package mutating func keep(_ wanted: Set<NamespaceName>) {
    namespaces = namespaces.filter { wanted.contains($0.key) }
  }

  package func only(_ wanted: Set<NamespaceName>) -> ParkedTopics {
    var part: ParkedTopics = self
    part.keep(wanted)
    return part
  }

  /// One sum for each group, ordered by their worst topics.
  package mutating func sums(to region: String) -> [Sum] {
    var all: [Sum] = []
    for namespace in Array(namespaces.keys) {
      for route in (namespaces[namespace] ?? [:]).keys.filter({ $0.region == region }) {
        if let sum = namespaces[namespace]?[route]?.sum(route, in: namespace) { all.append(sum) }
      }
    }
    return all.sorted { $0.worst < $1.worst }
  }

  /// The wanted topics with the oldest backlogs, one sum for each. It visits every topic.
  package func oldest(to region: String, limit: Int, where isWanted: (TopicName) -> Bool) -> [Sum] {
    var found: [Sum] = []
    func trim() {
      found.sort { ($0.messages > 0 ? $0.bornAtMs : .max, $0.worst) < ($1.messages > 0 ? $1.bornAtMs : .max, $1.worst) }
      found.removeLast(max(0, found.count - limit))
    }
    for (namespace, groups) in namespaces {
      for (route, group) in groups where route.region == region {
        for (local, entry) in group.entries {
          guard let name = Self.topic(local, in: namespace), isWanted(name) else { continue }
          found.append(
            Sum(
              route: route, worst: name, topics: 1, entries: entry.entries, messages: entry.messages,
              bytes: entry.bytes,
              bornAtMs: entry.bornAtMs))
          if found.count / 4 > limit { trim() }
        }
      }
    }
    trim()
    return found
  }

  /// Returns the topic's entries by region.
  private mutating func remove(_ name: TopicName) -> [String: Entry] {
    guard let routes: [Route] = namespaces[name.namespace].map({ Array($0.keys) }) else { return [:] }
    var removed: [String: Entry] = [:]
    for route in routes {
      guard let entry = namespaces[name.namespace]?[route]?.remove(name.localName) else { continue }
      removed[route.region] = entry
      if namespaces[name.namespace]?[route]?.entries.isEmpty == true { namespaces[name.namespace]?[route] = nil }
    }
    if namespaces[name.namespace]?.isEmpty == true { namespaces[name.namespace] = nil }
    return removed
  }

  private static func topic(_ localName: String, in namespace: NamespaceName) -> TopicName? {
    // Only valid names are added.
    try? TopicName(domain: .persistent, namespace: namespace, localName: localName)
  }
}

/// The broker's parked topics, as its lag reports read them. Thread-safe.
package protocol ParkedTopicSource: Sendable {
  var parkedTopics: ParkedTopics { get }
  func parkedSums(to region: String) -> [ParkedTopics.Sum]
}

/// A replicator factory whose topics can be unloaded with a backlog.
package protocol ParkedTopicAccount: AnyObject, Sendable {
  func countParkedTopics(of source: any ParkedTopicSource)
  /// Nil if the topic could send to the region.
  func obstacle(for topic: TopicName, to region: String) -> ReplicationObstacle?
  /// Whether an obstacle that was found earlier certainly still exists.
  func persists(_ obstacle: ReplicationObstacle, to region: String) -> Bool
}
