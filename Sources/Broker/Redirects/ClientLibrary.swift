/// How a client library reacts to lookups and to being sent to another region.
struct ClientLibrary: Sendable {
  private enum Family { case java, cPlusPlus, meridian, other }

  private let family: Family
  private let release: [Int]

  /// - Parameter version: the `client_version` of CONNECT, or an HTTP `User-Agent`.
  init(version: String) {
    // Java clients before 3.0 send only their version number.
    if version.hasPrefix("Pulsar-Java") || version.first?.isNumber == true {
      family = .java
    } else if ["Pulsar-CPP", "Pulsar-Python", "Pulsar-Node"].contains(where: version.hasPrefix) {
      family = .cPlusPlus
    } else {
      family = version.lowercased().hasPrefix("meridian") ? .meridian : .other
    }
    release = version.split { !$0.isNumber }.prefix(2).compactMap { Int($0) }
  }

  /// Replicators use these libraries, and do not say what they are until they open a producer.
  var isUsedByReplicators: Bool { family == .java || family == .meridian }

  /// Whether `proxy_through_service_url` means the address that answered the lookup. Go and early C++ clients take it for their
  /// own service URL, and would return to the standby region that redirected them.
  var staysAtRedirectTarget: Bool {
    family == .meridian || family != .other && !release.lexicographicallyPrecedes([3, 2])
  }

  /// Whether it sends a request again after `TransactionCoordinatorNotFound`.
  var repeatsCoordinatorRequests: Bool { family == .java || family == .meridian }

  /// Whether it reconnects after that error, but never sends the request again over TLS. It waits for another response.
  var losesCoordinatorRequestsOverTLS: Bool { family == .java }

  /// These clients give up at once only after `NotAllowedError`.
  var retriesInvalidTopicName: Bool { family == .cPlusPlus }

  /// Java uses the URL of TOPIC_MIGRATED permanently, in place of its own failover, and accepts several hosts in it.
  var keepsMigrationURL: Bool { family == .java && !release.lexicographicallyPrecedes([3, 3]) }

  /// The C++ client aborts its process when it formats the debug line for TOPIC_MIGRATED, which it always does with a Python
  /// `logger`. Earlier Java clients may skip the lookup after the command.
  func followsMigration(protocolVersion: Int32) -> Bool {
    protocolVersion >= 20 && (keepsMigrationURL || family == .meridian || family == .other)
  }
}
