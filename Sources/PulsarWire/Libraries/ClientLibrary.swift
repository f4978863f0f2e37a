/// What some releases of a client library do with redirects, proxies and lists of hosts. Brokers, `failover client-config`,
/// `failover plan` and the manual all follow ``all``.
package struct ClientLibrary: Hashable, Sendable {
  /// What it does with TOPIC_MIGRATED.
  package enum Migration: Sendable {
    /// It must not get the command, and is moved by its next lookup.
    case unsupported
    case follows
    /// It uses the command's URL permanently, in place of its own URL and failover.
    case keepsURL
  }

  /// Where it connects after a lookup response with `proxy_through_service_url`.
  package enum ProxyChoice: Sendable {
    case answeringAddress
    /// That can be a standby which has just redirected it. Go also moves on to the next host of the URL.
    case serviceURL
    /// Not verified, and assumed to be its service URL.
    case unknown
  }

  /// How it finds another region when its own is lost.
  package enum Recovery: Sendable {
    /// It accepts a list of hosts, but does not repeat every request that went to a dead one.
    case provider
    case hostList
    /// Its URL must have a single host, so it needs a load balancer.
    case oneAddress
  }

  /// Within a family, the latest releases come first.
  package static let all: [ClientLibrary] = [
    Self("Java 3.3 or later", .java, since: [3, 3], .keepsURL, .answeringAddress, .provider),
    // Before 3.3, it may skip the lookup after TOPIC_MIGRATED.
    Self("Java 3.2", .java, since: [3, 2], .unsupported, .answeringAddress, .provider),
    Self("Earlier Java", .java, .unsupported, .unknown, .provider),
    // It aborts its process when it formats the debug line for TOPIC_MIGRATED, which it always does with a Python `logger`.
    Self("C++ 3.2 or later, Python, Node.js", .cPlusPlus, since: [3, 2], .unsupported, .answeringAddress, .hostList),
    Self("Earlier C++", .cPlusPlus, .unsupported, .unknown, .hostList),
    Self("Go 0.19 or later", .go, since: [0, 19], .keepsURL, .serviceURL, .hostList),
    // Release 0.14 verifies a whole list of hosts as one TLS name, and would keep a single host permanently.
    Self("Earlier Go", .go, .unsupported, .serviceURL, .oneAddress),
    Self("Rust", .rust, .unsupported, .serviceURL, .oneAddress),
    Self("Swift", .meridian, .follows, .answeringAddress, .hostList),
    other,
  ]
  private static let other: ClientLibrary = Self("Other clients", .other, .follows, .unknown, .oneAddress)

  package let name: String
  package let family: ClientFamily
  package let migration: Migration
  package let proxyChoice: ProxyChoice
  package let recovery: Recovery
  private let firstRelease: [Int]

  private init(
    _ name: String, _ family: ClientFamily, since firstRelease: [Int] = [], _ migration: Migration,
    _ proxyChoice: ProxyChoice, _ recovery: Recovery
  ) {
    (self.name, self.family, self.firstRelease) = (name, family, firstRelease)
    (self.migration, self.proxyChoice, self.recovery) = (migration, proxyChoice, recovery)
  }

  /// - Parameter version: the `client_version` of CONNECT, or an HTTP `User-Agent`. Without a number, it counts as early.
  package init(version: String) {
    let family = ClientFamily(version: version)
    let release: [Int] = version.split { !$0.isNumber }.prefix(2).compactMap { Int($0) }
    self = Self.all.first { $0.family == family && !release.lexicographicallyPrecedes($0.firstRelease) } ?? Self.other
  }

  package init(latest family: ClientFamily) { self = Self.all.first { $0.family == family } ?? Self.other }

  /// Replicators use these libraries, and do not say what they are until they open a producer.
  package var isUsedByReplicators: Bool { family == .java || family == .meridian }

  /// Whether `proxy_through_service_url` is known to mean the address that answered the lookup.
  package var staysAtRedirectTarget: Bool { proxyChoice == .answeringAddress }

  /// Whether it reaches another region's brokers only through a proxy that routes each command to its owner.
  package var needsRoutingProxy: Bool { proxyChoice == .serviceURL }

  /// Whether it sends a request again after `TransactionCoordinatorNotFound`.
  package var repeatsCoordinatorRequests: Bool { family == .java || family == .meridian }

  /// Whether it reconnects after that error, but never sends the request again over TLS. It waits for another response.
  package var losesCoordinatorRequestsOverTLS: Bool { family == .java }

  /// Whether it never reconnects to a coordinator if the connection ends just as the broker confirms that coordinator.
  package var losesCoordinatorAtClose: Bool { family == .java }

  /// Whether a consumer that has sought a message ID discards every lower one, even in other ledgers.
  package var dropsMessagesBelowSeek: Bool { family == .go }

  /// These clients give up at once only after `NotAllowedError`.
  package var retriesInvalidTopicName: Bool { family == .cPlusPlus }

  /// Such a library accepts several hosts in TOPIC_MIGRATED, and needs them to survive the loss of its new region.
  package var keepsMigrationURL: Bool { migration == .keepsURL }

  package func followsMigration(protocolVersion: Int32) -> Bool { protocolVersion >= 20 && migration != .unsupported }
}
