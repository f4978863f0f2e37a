import Catalog
import EventLoops

/// Keeps the clients of a newly replicated namespace waiting until its other regions have been asked for their records. The
/// region may have been rebuilt, and another one may be serving. A value without I/O.
package struct FirstContact: Sendable {
  /// A new region must work without its peers.
  private static let limit: TimeAmount = .seconds(3)

  /// The peers of each namespace that have been asked, or are being asked.
  private var known: [NamespaceName: Set<String>]
  /// By peer, the namespaces that wait for it, and until when.
  private var waiting: [String: [NamespaceName: NIODeadline]] = [:]

  /// - Parameter known: what was replicated when the broker started, which ``StartupWait`` covers.
  package init(known: [NamespaceName: Set<String>] = [:]) { self.known = known }

  /// Returns one of the peers that clients still wait for.
  package mutating func awaited(among peers: Set<String>, for namespace: NamespaceName, at now: NIODeadline) -> String?
  {
    for peer in peers.subtracting(known[namespace] ?? []) { waiting[peer, default: [:]][namespace] = now + Self.limit }
    known[namespace] = peers.isEmpty ? nil : peers
    return peers.filter { now < waiting[$0]?[namespace] ?? .distantPast }.min()
  }

  /// The namespaces that a request to the peer would settle, if it were sent now.
  package func unasked(of peer: String) -> Set<NamespaceName> { Set((waiting[peer] ?? [:]).keys) }

  package func isAwaited(_ peer: String, at now: NIODeadline) -> Bool {
    waiting[peer]?.values.contains { now < $0 } == true
  }

  /// If the peer did not answer, clients go on, and it is asked again later.
  package mutating func asked(_ peer: String, about namespaces: Set<NamespaceName>, hasAnswered: Bool) {
    for namespace in namespaces { waiting[peer]?[namespace] = hasAnswered ? nil : .distantPast }
  }
}
