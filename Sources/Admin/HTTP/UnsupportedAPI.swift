import AdminAPI

/// A part of Pulsar's REST API that Meridian lacks. It is consulted when no route matches.
///
/// If Pulsar can run without the feature, the status and the first sentence are Pulsar's, because clients recognize them.
struct UnsupportedAPI: Sendable {
  /// The beginnings of its paths; `*` stands for any one component.
  let prefixes: [String]
  let code: AdminErrorCode
  let reason: String

  /// The first match applies.
  static let all: [UnsupportedAPI] = [
    UnsupportedAPI(
      prefixes: ["admin/v3/packages"], code: .unavailable,
      reason: "Package Management Service is not enabled in the broker. Meridian does not support package management."),
    UnsupportedAPI(
      prefixes: ["admin/v2/broker-stats/mbeans", "admin/v2/broker-stats/allocator-stats"], code: .notImplemented,
      reason: "JVM statistics are not available, because Meridian has no JVM: use /metrics"),
    UnsupportedAPI(
      prefixes: ["admin/v2/broker-stats/bookieops"], code: .notImplemented,
      reason: "Pending bookie operations are not counted for each topic: use /metrics"),
    UnsupportedAPI(
      prefixes: ["admin/v2/broker-stats/broker-resource-availability"], code: .conflict,
      reason: "The load manager does not support this operation: get the load of each broker from /meridian/v1/brokers"),
    UnsupportedAPI(
      prefixes: ["admin/v2/namespaces/*/*/scanOffloadedLedgers"], code: .notImplemented,
      reason: "Scanning tiered storage is not supported: a topic's internalStats show its offloaded ledgers"),
    UnsupportedAPI(
      prefixes: ["proxy-stats"], code: .routeNotFound,
      reason: "Proxy statistics for each connection and topic are not supported: use the proxy's /metrics"),
    UnsupportedAPI(
      prefixes: [
        "admin/clusters", "admin/properties", "admin/namespaces", "admin/persistent", "admin/non-persistent",
        "admin/brokers", "admin/broker-stats", "admin/resource-quotas", "admin/schemas", "lookup/v2/destination",
      ], code: .routeNotFound,
      reason: "The V1 REST API is not supported: use /admin/v2, and names without a cluster (tenant/namespace/topic)"),
  ]

  static func find(_ components: [String]) -> UnsupportedAPI? {
    all.first { feature in
      feature.prefixes.contains { components.starts(with: $0.split(separator: "/")) { $1 == "*" || $0 == $1 } }
    }
  }
}
