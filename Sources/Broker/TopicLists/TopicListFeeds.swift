import Bytes
import Catalog
import EventLoops
import Telemetry

/// A broker's topic list feeds. A feed exists only while it has watchers. Thread-safe.
final class TopicListFeeds: Sendable {
  /// One watcher's place in a feed.
  struct Membership: Sendable {
    let id: UInt64
    fileprivate let key: Key
  }

  fileprivate struct Key: Hashable, Sendable {
    let namespace: NamespaceName
    let expression: Name
  }

  private struct State {
    var feeds: [Key: (feed: TopicListFeed, watchers: Int)] = [:]
    var lastID: UInt64 = 0
  }

  private let context: BrokerContext
  private let catalog: TopicCatalog
  private let queries: ClientQueries
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(context: BrokerContext, catalog: TopicCatalog, queries: ClientQueries) {
    (self.context, self.catalog, self.queries) = (context, catalog, queries)
  }

  /// - Parameter receive: called on the feed's loop, with the id of the membership.
  func join(
    _ pattern: TopicPattern, in namespace: NamespaceName,
    _ receive: @escaping @Sendable (UInt64, TopicListFeed.Event) -> Void
  ) throws -> Membership {
    let key: Key = Key(namespace: namespace, expression: pattern.expression)
    let limit: Int = context.configuration.maxWatchedTopicPatterns
    let (feed, id): (TopicListFeed, UInt64) = try state.withLockedValue { state in
      guard state.feeds[key] != nil || limit == 0 || state.feeds.count < limit else {
        Limit.watchedPatterns.reached()
        throw BrokerError(.notAllowed, "Reached the maximum number of watched topic patterns (\(limit))")
      }
      let feed: TopicListFeed =
        state.feeds[key]?.feed
        ?? TopicListFeed(pattern, in: namespace, context: context, catalog: catalog, queries: queries)
      state.feeds[key, default: (feed, 0)].watchers += 1
      state.lastID += 1
      return (feed, state.lastID)
    }
    feed.add(id) { receive(id, $0) }
    return Membership(id: id, key: key)
  }

  func leave(_ membership: Membership) {
    let before: (feed: TopicListFeed, watchers: Int)? = state.withLockedValue { state in
      guard let entry = state.feeds[membership.key] else { return nil }
      state.feeds[membership.key] = entry.watchers > 1 ? (entry.feed, entry.watchers - 1) : nil
      return entry
    }
    before?.feed.remove(membership.id, isLast: before?.watchers == 1)
  }
}
