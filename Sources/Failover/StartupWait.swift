import Catalog
import EventLoops

/// How long a starting broker keeps clients waiting, because another region may have taken over while it was down.
package struct StartupWait: Sendable {
  /// The limit where a takeover is less likely, because all regions are active.
  private static let shortLimit: Duration = .seconds(2)

  private var unheard: Set<String>
  private var down: Set<String> = []
  private let end: NIODeadline
  private let shortEnd: NIODeadline

  package init(peers: Set<String>, at start: NIODeadline, limit: Duration) {
    unheard = peers
    (end, shortEnd) = (start + TimeAmount(limit), start + TimeAmount(min(limit, Self.shortLimit)))
  }

  package func isRunning(at now: NIODeadline) -> Bool { !unheard.isEmpty && now < end }

  /// The peer's records are stored here, or it has none. Returns whether that is news.
  package mutating func heard(_ peer: String) -> Bool { unheard.remove(peer) != nil }

  /// An attempt to reach the peer failed. Returns whether that is news.
  package mutating func failed(_ peer: String) -> Bool { unheard.contains(peer) && down.insert(peer).inserted }

  /// One of a namespace's peers that its clients still wait for.
  package func awaited(among peers: Set<String>, _ home: NamespaceHome, at now: NIODeadline) -> String? {
    peers.intersection(unheard).sorted().first { peer in
      home.region != nil ? now < end : now < shortEnd && !down.contains(peer)
    }
  }
}
