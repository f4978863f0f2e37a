import Catalog
import EventLoops

/// The schema histories that one region may lack, and when to send them.
struct SchemaBacklog: Sendable {
  /// What to send of one namespace.
  struct Work: Sendable, Equatable {
    /// Nil for all topics.
    fileprivate(set) var topics: Set<TopicName>?
    fileprivate var due: NIODeadline = .distantPast
    fileprivate var failures: Int = 0
  }

  /// Beyond this, the whole namespace is sent, so that memory stays bounded in an outage.
  private static let mostTopics: Int = 1000

  private var waiting: [NamespaceName: Work] = [:]

  mutating func add(_ namespace: NamespaceName) { waiting[namespace] = Work() }

  mutating func add(_ topic: TopicName) { add(Work(topics: [topic]), to: topic.namespace) }

  mutating func takeDue(at now: NIODeadline) -> [(key: NamespaceName, value: Work)] {
    defer { waiting = waiting.filter { $0.value.due > now } }
    return waiting.filter { $0.value.due <= now }.sorted { $0.key < $1.key }
  }

  /// - Parameter isRefused: the region has answered, so the next attempt is unlikely to succeed soon.
  mutating func retry(_ work: Work, of namespace: NamespaceName, isRefused: Bool, now: NIODeadline) {
    let failures: Int = min(work.failures + 1, isRefused ? 6 : 1)
    add(Work(topics: work.topics, due: now + .seconds(1 << Int64(failures - 1)), failures: failures), to: namespace)
  }

  private mutating func add(_ work: Work, to namespace: NamespaceName) {
    guard var merged = waiting.removeValue(forKey: namespace) else { return waiting[namespace] = work }
    merged.topics?.formUnion(work.topics ?? [])
    if work.topics == nil || merged.topics?.count ?? 0 > Self.mostTopics { merged.topics = nil }
    (merged.due, merged.failures) = (min(merged.due, work.due), max(merged.failures, work.failures))
    waiting[namespace] = merged
  }
}
