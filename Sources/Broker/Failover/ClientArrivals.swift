import Catalog
import EventLoops
import Ownership
import Telemetry
import Topics

/// Counts the clients of a region, and compares them with those that a failover has sent here.
package struct ClientArrivals: Sendable {
  private let broker: Broker

  package init(of broker: Broker) { self.broker = broker }

  /// The namespaces whose clients have not all arrived.
  package var awaited: [NamespaceName] { broker.policies.namespaces().filter { move(of: $0)?.isComplete == false } }

  /// Asks every broker.
  /// - Parameter minimumAgeMs: leaves out the clients that have connected more recently.
  package func clients(of namespace: NamespaceName, minimumAgeMs: Int64) async throws -> NamespaceClients {
    _ = try await broker.policies.policies(for: namespace)
    let others: [ClientCount] = try await (broker.ownership?.others ?? []).concurrentMap {
      try await broker.peers.ask($0, .clients(namespace: namespace, minimumAgeMs: minimumAgeMs))
    }
    let connected: ClientCount = others.reduce(await ownClients(of: namespace, minimumAgeMs: minimumAgeMs), +)
    let arrival: ClientArrival? = arrival(in: namespace, connected: connected)
    await confirm(connected, in: namespace)
    return NamespaceClients(connected: connected, arrival: arrival)
  }

  func ownClients(of namespace: NamespaceName, minimumAgeMs: Int64) async -> ClientCount {
    let limit: Int64 = minimumAgeMs > 0 ? WallClock.nowMs() - minimumAgeMs : .max
    return await Self.count(broker.directory.all(in: namespace), connectedByMs: limit)["\(namespace)"] ?? .zero
  }

  private static func count(_ topics: [LoadedTopic], connectedByMs limit: Int64) async -> [String: ClientCount] {
    var sums: [NamespaceName: ClientCount] = [:]
    for group in Dictionary(grouping: topics, by: { $0.eventLoop.id }).values {
      let counts: [ClientCount] = await group[0].eventLoop.perform {
        group.map { $0.clientCount(connectedByMs: limit) }
      }
      sums.merge(zip(group, counts).lazy.filter { $1 != .zero }.map { ($0.name.namespace, $1) }, uniquingKeysWith: +)
    }
    return Dictionary(sums.map { ("\($0)", $1) }, uniquingKeysWith: +)
  }

  /// - Parameter move: nil to expect no more clients.
  package func expect(_ move: ClientMove?, in namespace: NamespaceName) async throws {
    try await broker.policies.updateNamespace(namespace) { policies in
      let next: ClientMove? = move?.resuming(policies.clientMove, in: policies.home ?? NamespaceHome())
      policies.clientMove = next?.left == .zero ? nil : next
    }
  }

  package func arrival(in namespace: NamespaceName, connected: ClientCount) -> ClientArrival? {
    move(of: namespace).map {
      ClientArrival(
        namespace: namespace, region: broker.policies.localCluster, left: $0.left,
        arrived: $0.arrived(connected: connected))
    }
  }

  /// Stores that all producers or all consumers have arrived, if they have.
  package func confirm(_ connected: ClientCount, in namespace: NamespaceName) async {
    guard let move = move(of: namespace), move.observing(connected: connected) != move else { return }
    await broker.context.logger.attempt("record the arrival of the clients of \(namespace)") {
      _ = try await broker.policies.updateNamespace(namespace) { policies in
        guard let stored = policies.clientMove, stored.epoch == move.epoch else { return }
        policies.clientMove = stored.observing(connected: connected)
      }
    }
  }

  private func move(of namespace: NamespaceName) -> ClientMove? {
    guard let policies = broker.policies.cachedPolicies(for: namespace), let move = policies.clientMove,
      let home = policies.home, move.led(to: home, in: broker.policies.localCluster)
    else { return nil }
    return move
  }
}
