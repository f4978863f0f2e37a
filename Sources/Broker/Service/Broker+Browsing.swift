import Catalog
import Ownership
import Statistics
import TopicLog
import Topics

/// What a broker knows about one of its topics without loading it.
package struct TopicSnapshot: Sendable {
  package var isLoaded: Bool
  /// Nil until the metadata of an unloaded topic has been read.
  package var stats: TopicStats?
  /// For an unloaded topic, the incarnation of each region that stores all its entries.
  package var replicas: [String: UInt64] = [:]
}

/// Reads the entries of a loaded topic, and moves no cursor. Thread-safe.
package struct LogBrowser: Sendable {
  package enum Step: Sendable {
    case entry(Position)
    /// Many acknowledged entries were skipped, and the search continues here.
    case resume(Position)
    case end
  }

  fileprivate let topic: Topic

  package static func cursorName(to region: String) -> String { Topic.replicatorCursorName(region) }

  /// Nil if the cursor does not exist.
  package func positions(of cursor: String) async -> (markDelete: Position, read: Position)? {
    await topic.perform { $0.log.cursors[cursor].map { ($0.markDelete, $0.readPosition) } }
  }

  package func last(atOrBefore start: Position) async -> Step {
    await topic.perform { topic in
      let start: Position = min(start, topic.log.lastConfirmed)
      return (topic.log.contains(start) ? start : topic.log.position(before: start)).map(Step.entry) ?? .end
    }
  }

  package func first(atOrAfter start: Position, unacknowledgedBy name: String?) async throws -> Step {
    try await topic.onLoop { topic in
      let cursor: TopicCursor? = name.flatMap { topic.log.cursors[$0] }
      if let name, cursor == nil { throw BrokerError.subscriptionNotFound(name, topic.name) }
      var next: Position = max(start, cursor?.markDelete ?? start)
      for _ in 0..<1000 {
        guard next <= topic.log.lastConfirmed, let found = topic.log.firstPosition(atOrAfter: next) else { return .end }
        guard cursor?.isAcknowledged(found) == true else { return .entry(found) }
        next = topic.log.position(after: found)
      }
      return .resume(next)
    }
  }

  /// Nil if the entry has been trimmed.
  package func entry(at position: Position) async throws -> LogEntry? {
    try await topic.read(from: position, maxEntries: 1).first.flatMap { $0.position == position ? $0 : nil }
  }
}

extension Broker {
  /// Nil if this broker does not own the topic.
  package func snapshot(of name: TopicName, _ options: StatsOptions) async -> TopicSnapshot? {
    guard owns(name) else { return nil }
    if let stats = try? await directory.observed(name)?.stats(options) {
      return TopicSnapshot(isLoaded: true, stats: stats)
    }
    guard let idle = idleTopics[name] else { return TopicSnapshot(isLoaded: false) }
    return TopicSnapshot(
      isLoaded: false, stats: idle.summary?.stats, replicas: idle.profile.hasUnknownLag ? [:] : idle.profile.replicas)
  }

  /// Unloaded topics that wait to be loaded, because a region may lack some of their messages.
  package func unsettledTopics(to remote: String?, limit: Int, in isWanted: (NamespaceName) -> Bool) -> [TopicName] {
    var names: [TopicName] = []
    for namespace in idleTopics.listings.keys.filter(isWanted).sorted() where names.count < limit {
      names +=
        idleTopics.names(in: namespace, limit: limit - names.count) { profile in
          profile.job == .replicate && profile.hasUnknownLag
            && remote.flatMap { profile.destinations?.contains($0) } != false
        }.names
    }
    return names
  }

  /// Loads a topic, and returns false if it does not exist. Unlike other calls, it does not create an unused partition.
  package func loadIfExists(_ name: TopicName) async throws -> Bool {
    if directory.loaded(name) != nil { return true }
    guard try await exists(name) else { return false }
    try await ownership?.acquire(name)
    _ = try await topic(name, createIfMissing: false)
    return true
  }

  /// Nil unless the topic is persistent and loaded.
  package func browser(of name: TopicName) -> LogBrowser? {
    if case .persistent(let topic)? = directory.observed(name) { LogBrowser(topic: topic) } else { nil }
  }

  /// The position of a message ID that a client has seen. Throws if another region issued the ID.
  package func position(ofID id: Position, in browser: LogBrowser) async throws -> Position {
    try await requireLocal(id, in: browser.topic)
  }
}
