import Catalog
import EventLoops
import MetadataStore
import Telemetry

/// Keeps a restore's topics closed in every region of a namespace with a quorum, until one region ends the restore.
///
/// Regions exchange their orders and the outcomes of earlier ones. Closed topics have nothing that the backup lacks, so the
/// winner of a failover can discard them and start again.
package struct SharedRestore: Sendable {
  /// The names are on the wire.
  struct News: Codable, Sendable {
    var order: RestoreOrder?
    /// Whether the topics were opened, by ``RestoreOrder/startedAtMs``.
    var outcomes: [String: Bool]
    var freeBytes: Int64?
  }

  static let root: String = "/restore-outcomes/"
  private static let mostOutcomes: Int = 64

  private let namespace: NamespaceName
  private let broker: Broker
  private var host: RestoreHost { RestoreHost(broker) }
  private var prefix: String { "\(Self.root)\(namespace)/" }
  private var peers: [String] { broker.resolver.destinations(of: namespace).sorted() }

  package init(_ namespace: NamespaceName, in broker: Broker) { (self.namespace, self.broker) = (namespace, broker) }

  /// The regions that cannot keep the topics closed, because they run an earlier release.
  package func earlierReleases() async -> [String] {
    await peers.concurrentMap { peer in
      do {
        _ = try await CopyCall.restore(news: News(outcomes: [:])).send(to: peer, about: namespace, from: broker) as News
        return nil
      } catch { return error is CopyCall.Unsupported ? peer : nil }
    }.compactMap { $0 }
  }

  /// The free space of the other regions that answer, which receive a restore by replication.
  package func freeBytes() async -> [String: Int64] {
    let names: [String] = peers
    let found: [Int64?] = await names.concurrentMap { peer -> Int64? in
      let reply: News? = try? await withTimeout(.seconds(5), on: broker.context.group.any()) { () -> News in
        try await CopyCall.restore(news: News(outcomes: [:])).send(to: peer, about: namespace, from: broker)
      }
      return reply?.freeBytes
    }
    return Dictionary(uniqueKeysWithValues: zip(names, found)).compactMapValues { $0 }
  }

  /// Returns why some regions have not taken part.
  /// - Parameter opening: an order that they should open. This region follows the first that does.
  @discardableResult
  package func exchange(opening: RestoreOrder? = nil) async throws -> [String] {
    var own: News = try await news()
    if let opening, own.outcomes[opening.tag] == nil { own.outcomes[opening.tag] = true }
    return await peers.concurrentMap { [own] peer -> String? in
      do {
        let reply: News = try await withTimeout(.seconds(5), on: broker.context.group.any()) {
          try await CopyCall.restore(news: own).send(to: peer, about: namespace, from: broker)
        }
        _ = try await receive(reply, from: peer)
        return nil
      } catch { return "\(peer): \(error)" }
    }.compactMap { $0 }
  }

  func receive(_ theirs: News, from peer: String) async throws -> News {
    let own: News = try await news()
    var offered: RestoreOrder? = theirs.order.flatMap {
      $0.importer == peer && $0.stage == .importing && own.outcomes[$0.tag] ?? theirs.outcomes[$0.tag] == nil
        && broker.resolver.home(of: namespace).isActive(peer) ? $0 : nil
    }
    offered?.isReplicating = true
    if let order = own.order, let isOpened = own.outcomes[order.tag] ?? theirs.outcomes[order.tag] {
      try await end(
        order, isOpened: isOpened,
        successor: offered?.topics == order.topics && order.stage != .reserving ? offered : nil)
    } else if let offered, own.order?.tag != offered.tag || own.order?.stage == .reserving {
      try await close(for: offered)
    }
    return try await news()
  }

  /// The first outcome that this region has stored applies.
  /// - Parameter successor: keeps the topics closed after they were discarded.
  package func end(_ order: RestoreOrder, isOpened: Bool, successor: RestoreOrder? = nil) async throws {
    do {
      try await host.metadata.put(prefix + order.tag, Array("\(isOpened)".utf8), expected: .absent)
    } catch MetadataError.versionMismatch {}
    let isKept: Bool = try await wasOpened(order.tag)
    let stored: RestoreOrder? = try await broker.policies.updateNamespace(namespace) {
      guard $0.restore?.tag == order.tag else { return }
      if isKept || $0.restore?.stage == .reserving { $0.restore = nil } else { $0.restore?.stage = .abandoning }
    }.restore
    if let stored, stored.tag == order.tag { _ = try await host.removeTopics(of: stored, in: namespace) }
    // A concurrent call may have removed the order already.
    if !isKept {
      try await broker.policies.updateNamespace(namespace) {
        if $0.restore?.tag ?? order.tag == order.tag { $0.restore = successor }
      }
    }
    broker.logger.info(isKept ? "restore finished" : "restore abandoned", metadata: ["namespace": "\(namespace)"])
  }

  package func wasOpened(_ tag: String) async throws -> Bool {
    try await host.metadata.get(prefix + tag)?.value == Array("true".utf8)
  }

  /// A stream of a restore that was started again would deliver every message twice.
  /// - Parameter tag: of the order that covers the topic in the sender.
  func admitStream(of topic: TopicName, tag: String?) async throws {
    let own: String? = broker.policies.restoreOrder(of: topic)?.tag
    guard tag != own else { return }
    guard own == nil, let tag, Int64(tag) != nil, try await wasOpened(tag) else {
      throw RestoreOrder.refusal(of: topic)
    }
  }

  /// A region that was cut off, or whose command has died, learns the outcome this way. Until the task is cancelled.
  static func follow(in broker: Broker) async {
    var known: (revision: UInt64, namespaces: [NamespaceName])?
    while !Task.isCancelled {
      if case let revision = broker.policies.revision, known?.revision != revision {
        known = (
          revision,
          broker.policies.namespaces().filter { broker.policies.cachedPolicies(for: $0)?.restore?.importer != nil }
        )
      }
      for namespace in known?.namespaces ?? [] where broker.ownership?.isLeader != false {
        await broker.logger.attempt("follow the restore into \(namespace)", level: .debug) {
          try await SharedRestore(namespace, in: broker).exchange()
        }
      }
      await pauseUnlessCancelled(for: .seconds(2))
    }
  }

  private func close(for offered: RestoreOrder) async throws {
    guard let topics = offered.topics, topics.count <= RestoreOrder.maximumListedTopics,
      topics.allSatisfy({ $0.namespace == namespace }), offered.id.utf8.count + offered.source.utf8.count <= 1 << 17
    else { throw BrokerError.badRequest("Invalid restore order: expected topics of \(namespace)") }
    var order: RestoreOrder = offered
    order.stage = .reserving
    let stored: RestoreOrder? = try await broker.policies.updateNamespace(namespace) {
      $0.restore = $0.restore ?? order
    }.restore
    guard stored?.tag == order.tag else {
      throw BrokerError(.conflict, "Another restore into \(namespace) is unfinished")
    }
    if stored == order { try await host.confirm(order, in: namespace) }
  }

  private func news() async throws -> News {
    let order: RestoreOrder? = try await broker.policies.policies(for: namespace).restore
    let outcomes: [(String, Bool)] = try await host.metadata.list(prefix: prefix).suffix(Self.mostOutcomes).map {
      (String($0.key.dropFirst(prefix.count)), $0.value == Array("true".utf8))
    }
    return News(
      order: order?.importer == nil ? nil : order, outcomes: Dictionary(uniqueKeysWithValues: outcomes),
      freeBytes: broker.freeBytes(for: namespace))
  }
}
