import Catalog
import EventLoops
import Topics

/// The policy feeds that are connected to this broker. Their sessions own them. Thread-safe.
final class PolicyFeeds: Sendable {
  private struct Reference {
    weak var feed: (any PulsarPolicyFeed)?
  }

  private let feeds: NIOLockedValueBox<[NamespaceName: [Reference]]> = NIOLockedValueBox([:])

  func add(_ feed: any PulsarPolicyFeed) {
    feeds.withLockedValue { feeds in
      feeds[feed.namespace]?.removeAll { $0.feed == nil || $0.feed === feed }
      feeds[feed.namespace, default: []].append(Reference(feed: feed))
    }
  }

  func feed(from cluster: String, in namespace: NamespaceName) -> (any PulsarPolicyFeed)? {
    feeds.withLockedValue { feeds in
      let connected: [any PulsarPolicyFeed] = feeds[namespace]?.compactMap(\.feed) ?? []
      if connected.isEmpty { feeds[namespace] = nil }
      return connected.last { $0.cluster == cluster }
    }
  }
}
