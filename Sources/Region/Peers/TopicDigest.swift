import Access
import Broker
import Catalog
import EventLoops
import MeshHealth
import Statistics
import Topics

/// What a survey needs of the loaded topics. Every report visits all of them, so an ordinary topic only adds to sums.
struct TopicDigest: Sendable {
  struct Sums: Sendable {
    var count: TopicSurvey.Result.Count = TopicSurvey.Result.Count()
    /// For each destination, the durable subscriptions without a copy there, except those of notable topics.
    var uncopied: [String: Int] = [:]
    var clients: ClientCount = .zero
  }

  /// The topics that hold entries of one origin.
  struct Received: Sendable {
    struct Item: Sendable {
      let topic: Topic
      let firstEntry: OriginPosition?
      let last: TopicInventory.Origin
    }

    var items: [Item] = []
    var newestMs: Int64?
    var hasStream: Bool = false
    var namespaces: Set<NamespaceName> = []
  }

  private(set) var namespaces: [NamespaceName: Sums] = [:]
  /// The topics that have more to report than sums can say.
  private(set) var notable: [TopicInventory] = []
  private(set) var received: [OriginID: Received] = [:]

  /// Visits each event loop once.
  static func of(_ broker: Broker) async -> TopicDigest {
    let local: String = broker.policies.localCluster
    var digest: TopicDigest = TopicDigest()
    for (_, group) in Dictionary(grouping: broker.directory.all, by: { $0.eventLoop.id }).sorted(by: { $0.key < $1.key }
    ) {
      digest = await group[0].eventLoop.perform { [digest] in
        group.reduce(into: digest) { $0.add($1, local: local) }
      }
    }
    return digest
  }

  mutating func add(_ inventory: TopicInventory) {
    let isNotable: Bool =
      !inventory.copies.isEmpty || inventory.quorum != nil || !inventory.relays.isEmpty
      || !inventory.inboundGaps.isEmpty || !inventory.stalledConsumers.isEmpty || !inventory.stuckProducers.isEmpty
      || !inventory.unservedCursors.isEmpty
      || !inventory.inheritedTransactions.isEmpty
    if isNotable { notable.append(inventory) }
    func count(in sums: inout Sums) {
      sums.count.topics += 1
      if !inventory.keepsMessages { sums.count.unkept += 1 }
      for (region, count) in inventory.uncopied where !isNotable { sums.uncopied[region, default: 0] += count }
    }
    count(in: &namespaces[inventory.name.namespace, default: Sums()])
  }

  /// On the topic's loop.
  private mutating func add(_ loaded: LoadedTopic, local: String) {
    let clients: ClientCount = loaded.clientCount(connectedByMs: .max)
    if clients != .zero {
      let namespace: NamespaceName = loaded.name.namespace
      let before: ClientCount = namespaces[namespace]?.clients ?? .zero
      namespaces[namespace, default: Sums()].clients = before + clients
    }
    guard case .persistent(let topic) = loaded else { return }
    let inventory: TopicInventory = topic.inventory
    add(inventory)
    // The local origin is the region's own history, which a refill has returned.
    for last in inventory.origins where last.key.region != local && NamespaceName.isValidPart(last.key.region) {
      func note(in part: inout Received) {
        part.items.append(Received.Item(topic: topic, firstEntry: inventory.firstEntry, last: last))
        part.newestMs = max(part.newestMs ?? .min, last.storedAtMs)
        part.hasStream = part.hasStream || last.hasStream
        part.namespaces.insert(inventory.name.namespace)
      }
      note(in: &received[OriginID(region: last.key.region, incarnation: last.key.incarnation), default: Received()])
    }
  }
}
