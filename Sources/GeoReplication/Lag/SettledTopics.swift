import Statistics
import Topics

/// The unloaded topics of one link. They have no backlog, unless the remote region has been rebuilt since they were closed.
struct SettledTopics {
  /// The number of topics that the remote region stores completely.
  private(set) var current: Int = 0
  /// The number of topics that only an earlier incarnation stores. Their lag is unknown until they are loaded.
  private(set) var outdated: Int = 0
  private var namespaces: [String: (topics: Int, isKnown: Bool)] = [:]

  /// - Parameter incarnation: the one that the link leads to; nil if it has not been up.
  init(_ groups: [UnloadedReplicas.Group], current incarnation: UInt64?) {
    for group in groups {
      let isCurrent: Bool = incarnation ?? group.incarnation == group.incarnation
      if isCurrent { current += group.topics } else { outdated += group.topics }
      let before: (topics: Int, isKnown: Bool) = namespaces[group.namespace.description] ?? (0, true)
      namespaces[group.namespace.description] = (before.topics + group.topics, before.isKnown && isCurrent)
    }
  }

  func contains(_ namespace: String) -> Bool { namespaces[namespace] != nil }

  /// The namespace has other unloaded topics, whose backlog is unknown.
  mutating func markUnknown(_ namespace: String) { namespaces[namespace, default: (0, false)].isKnown = false }

  /// Adds these topics to the lag of the loaded ones. The result is ordered by namespace.
  func adding(to loaded: [NamespaceLag], remote: String) -> [NamespaceLag] {
    var all: [String: NamespaceLag] = Dictionary(loaded.map { ($0.namespace, $0) }) { first, _ in first }
    for (name, part) in namespaces {
      var lag: NamespaceLag =
        all[name]
        ?? NamespaceLag(
          namespace: name, to: remote, behindSeconds: 0, behindMessages: 0, behindBytes: 0, worstTopic: nil,
          phase: .streaming, reason: "", topics: 0, blockedTopics: 0)
      lag.topics += part.topics
      if !part.isKnown { (lag.behindSeconds, lag.behindMessages, lag.behindBytes) = (nil, nil, nil) }
      all[name] = lag
    }
    return all.values.sorted { $0.namespace < $1.namespace }
  }
}
