import Catalog

extension ClientArrival {
  package var summary: String { "\(left) left; \(arrived) arrived in \(region)" }

  /// Nil if all have arrived.
  package var finding: Finding? {
    guard missing != .zero else { return nil }
    return Finding(
      .missingClients, .warning, of: .init(region: region, namespace: "\(namespace)"),
      "\(missing) of \(namespace) have not arrived in \(region) since the failover",
      remedy: "Check their address, credentials and trusted CAs. If they were stopped on purpose, run: "
        + "meridian failover dismiss \(namespace)",
      headline: "clients of \(namespace) have not arrived in \(region)")
  }
}
