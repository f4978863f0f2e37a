import Catalog
import EventLoops
import LinkWire
import Protobuf
import PulsarClient
import Telemetry
import Transport

/// Sends requests through relays, and passes on those of other regions. Thread-safe.
///
/// The source chooses the whole path. A relay that cannot reach the next region reports that link, and the source tries a
/// path without it. Relays therefore keep no routes, and a request cannot loop.
final class RequestRouter: Sendable {
  private typealias Hop = RouteFinder.Hop

  /// This broker's own requests in flight to one destination. Further ones wait.
  private static let requestsPerDestination: Int = 128
  /// All routed requests in flight on one link. It is below the number at which a broker stops reading a connection.
  private static let requestsPerLink: Int = 512

  private struct State {
    var finder: RouteFinder = RouteFinder()
    var slots: [String: ConcurrencyLimit] = [:]
    var inFlight: [String: Int] = [:]
  }

  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  /// Throws `NoRouteError` if every path fails.
  func request<Request: RoutableMessage>(
    _ message: Request, to region: String, in namespace: NamespaceName, over service: ReplicationService
  ) async throws -> Request.Reply {
    let routed: LinkRouted = try .with {
      ($0.namespace, $0.sourceIncarnation) = (namespace.description, service.incarnation)
      ($0.kind, $0.body) = (Request.kind.rawValue, try message.serializedData())
    }
    let slots: ConcurrencyLimit = state.withLockedValue { state in
      let slots: ConcurrencyLimit = state.slots[region] ?? ConcurrencyLimit(Self.requestsPerDestination)
      state.slots[region] = slots
      return slots
    }
    let reply: LinkRoutedReply = try await slots.withSlot {
      try await self.tryPaths(routed, to: region, in: namespace, over: service)
    }
    guard !reply.hasError else { throw LinkError(Self.reason(reply)) }
    service.link(to: region).reachedThroughRelays(incarnation: reply.incarnation)
    return try Request.Reply(serializedBytes: reply.body)
  }

  private func tryPaths(
    _ message: LinkRouted, to region: String, in namespace: NamespaceName, over service: ReplicationService
  ) async throws -> LinkRoutedReply {
    guard let plan = service.policies.replicationPlan(in: namespace), let topology = plan.relay else {
      throw NoRouteError(to: region, reason: "namespace \(namespace) has no relays")
    }
    let ends: Hop = Hop(from: service.region, to: region)
    var message: LinkRouted = message
    var broken: [Hop: String] = state.withLockedValue { $0.finder.recentFailures(in: namespace, now: .now()) }
    while let path = RouteFinder.path(ends, in: topology, avoiding: broken.keys, excluding: plan.withheldClusters) {
      try Task.checkCancellation()
      message.path = path
      let link: Link = service.link(to: path[1])
      let reply: LinkRoutedReply = await send(message, over: link, to: 1)
      guard reply.hasUnreached else { return reply }
      let index: Int = min(max(1, Int(reply.unreached)), path.count - 1)
      let (hop, reason): (Hop, String) = (Hop(from: path[index - 1], to: path[index]), Self.reason(reply))
      broken[hop] = reason
      // A link of this broker that is down costs nothing to try again.
      if link.status.isUp {
        state.withLockedValue { $0.finder.failed(hop, in: namespace, reason: reason, now: .now()) }
      }
    }
    let reasons: [String] = broken.map { "\($0.from)→\($0.to): \($1)" }.sorted()
    throw NoRouteError(
      to: region,
      reason: reasons.isEmpty
        ? "every path leads through a region that the policies exclude" : reasons.prefix(3).joined(separator: "; "))
  }

  /// Sends a request one hop, to the region at `index` of its path.
  func send(_ message: LinkRouted, over link: Link, to index: Int) async -> LinkRoutedReply {
    let count: Int = state.withLockedValue { state in
      state.inFlight[link.remote, default: 0] += 1
      return state.inFlight[link.remote, default: 0]
    }
    defer { state.withLockedValue { $0.inFlight[link.remote, default: 0] -= 1 } }
    do {
      guard count <= Self.requestsPerLink else { throw LinkError("too many relayed requests are in flight") }
      let connection: PulsarConnection = try await Self.connection(of: link)
      return try await link.eventLoop.perform {
        // A frame may exceed maxMessageSize by 10 KiB. A larger one would close the connection, with its streams.
        guard message.body.count <= connection.maxMessageSize + 4096 else {
          return link.eventLoop.makeSucceededFuture(
            LinkRoutedReply.with { $0.error = "the request exceeds the maxMessageSize of \(link.remote)" })
        }
        return connection.request(message, timeout: link.configuration.requestTimeout)
      }.get()
    } catch {
      return .with { ($0.unreached, $0.error) = (UInt32(index), ErrorText.describe(error)) }
    }
  }

  /// A connection of the streams. On the control connection, the reports of many topics would delay the heartbeats.
  private static func connection(of link: Link) async throws -> PulsarConnection {
    let (endpoint, connections) = try link.entrance(on: link.eventLoop)
    return try await link.eventLoop.perform {
      connections.connection(to: endpoint.answeringHost ?? endpoint.target.address, options: endpoint.options)
        .flatMapThrowing { connection in
          try link.verify(connection)
          return connection
        }
    }.get()
  }

  private static func reason(_ reply: LinkRoutedReply) -> String {
    String(decoding: reply.error.utf8.prefix(500), as: UTF8.self)
  }
}
