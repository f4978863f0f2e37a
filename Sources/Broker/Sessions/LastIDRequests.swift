import Catalog
import EventLoops
import Failover

/// Examples of the clients that have recently asked this broker for a last message ID. They may have stored it, and have
/// often disconnected by the time a failover is planned. Thread-safe.
package final class LastIDRequests: Sendable {
  private struct Request {
    let client: ConnectedLibrary
    let atMs: Int64
  }

  static let maximumNamespaces: Int = 1024
  static let maximumClients: Int = 8
  static let lifetimeMs: Int64 = 24 * 3_600_000

  /// The latest request of a namespace is last.
  private let requests: NIOLockedValueBox<[NamespaceName: [Request]]> = NIOLockedValueBox([:])

  /// Keeps one topic for each library and role, so that a client of many topics displaces no other.
  package func note(_ client: ConnectedLibrary, in namespace: NamespaceName, nowMs: Int64 = WallClock.nowMs()) {
    requests.withLockedValue { all in
      var known: [Request] = all.removeValue(forKey: namespace) ?? []
      known.removeAll { $0.client.version == client.version && $0.client.role == client.role }
      if known.count == Self.maximumClients { known.removeFirst() }
      known.append(Request(client: client, atMs: nowMs))
      if all.count == Self.maximumNamespaces,
        let oldest = all.min(by: { Self.latestMs($0.value) < Self.latestMs($1.value) })
      {
        all[oldest.key] = nil
      }
      all[namespace] = known
    }
  }

  func clients(in namespace: NamespaceName, nowMs: Int64 = WallClock.nowMs()) -> [ConnectedLibrary] {
    requests.withLockedValue { $0[namespace] ?? [] }.filter { nowMs - $0.atMs < Self.lifetimeMs }.map(\.client)
  }

  private static func latestMs(_ requests: [Request]) -> Int64 { requests.last?.atMs ?? 0 }
}
