import Catalog
import EventLoops

/// Bounds the number of parked topics that are loaded to send their backlogs, so that a slow link cannot fill the memory.
///
/// A topic has a place from the start of its load until it has nothing that it could send.
struct DrainWindow: Sendable {
  /// The places of a namespace even if others have filled the window, because their links may be slower.
  static let reservedPlaces: Int = 8
  /// A namespace that sends nothing for so long gets that many places back, and then again after twice as long. The topics
  /// that wait may be able to send although the loaded ones cannot.
  private static let patience: TimeAmount = .seconds(10)

  private struct Part {
    var loading: Set<TopicName> = []
    /// The entries that each loaded topic could send; `.max` until that has been asked.
    var unsent: [TopicName: Int64] = [:]
    var movedAt: NIODeadline
    var patience: TimeAmount = DrainWindow.patience

    var count: Int { loading.count + unsent.count }
  }

  private var parts: [NamespaceName: Part] = [:]
  private var count: Int = 0

  /// The topics to report on, in no order.
  var loaded: [TopicName] { parts.values.flatMap(\.unsent.keys) }

  /// - Parameter limit: 0 for none.
  func admits(_ namespace: NamespaceName, limit: Int) -> Bool {
    limit <= 0 || count < limit || parts[namespace]?.count ?? 0 < Self.reservedPlaces
  }

  mutating func beginLoading(_ name: TopicName, now: NIODeadline) {
    if parts[name.namespace]?.unsent.removeValue(forKey: name) != nil { count -= 1 }
    if parts[name.namespace, default: Part(movedAt: now)].loading.insert(name).inserted { count += 1 }
  }

  mutating func endLoading(_ name: TopicName) {
    if parts[name.namespace]?.loading.remove(name) != nil { parts[name.namespace]?.unsent[name] = .max }
  }

  /// - Parameter unsent: the entries that each of the ``loaded`` topics could send.
  mutating func report(_ unsent: [TopicName: Int64], now: NIODeadline) {
    for (name, entries) in unsent {
      guard let before: Int64 = parts[name.namespace]?.unsent[name] else { continue }
      parts[name.namespace]?.unsent[name] = entries > 0 ? entries : nil
      guard entries == 0 || entries < before && before < .max else { continue }
      parts[name.namespace]?.movedAt = now
      parts[name.namespace]?.patience = Self.patience
    }
    for index in parts.values.indices where now - parts.values[index].movedAt >= parts.values[index].patience {
      for name in parts.values[index].unsent.keys.sorted().prefix(Self.reservedPlaces) {
        parts.values[index].unsent[name] = nil
      }
      parts.values[index].movedAt = now
      parts.values[index].patience = .nanoseconds(parts.values[index].patience.nanoseconds * 2)
    }
    // A namespace that has just got all its places back keeps its patience until they are taken again.
    parts = parts.filter {
      $0.value.count > 0 || $0.value.patience > Self.patience && now - $0.value.movedAt < .seconds(1)
    }
    count = parts.values.reduce(0) { $0 + $1.count }
  }
}
