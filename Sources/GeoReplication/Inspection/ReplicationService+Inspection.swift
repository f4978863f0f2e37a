import Catalog
import Statistics

extension ReplicationService {
  /// Each namespace costs a test one round trip.
  private static let maximumTestedNamespaces: Int = 20

  /// This broker's links.
  package func linkDetails() async -> [LinkDetails] {
    await links().compactMap { lag in
      guard var details = existingLink(to: lag.to)?.details(with: lag) else { return nil }
      details.limitBytesPerSecond = policies.cachedBandwidthLimit(to: lag.to)?.bytesPerSecond
      details.namespaceLimits = namespaces(sentTo: lag.to).reduce(into: [String: Int64]()) {
        $0[$1.description] = policies.cachedPolicies(for: $1)?.replicationBandwidth?.bytesPerSecond
      }
      return details
    }
  }

  /// Tests new connections to a region. The running link is not affected.
  /// - Parameter namespace: nil tests the namespaces that use the link.
  package func testLink(to remote: String, namespace: NamespaceName?) async -> [LinkTestStep] {
    let all: [NamespaceName] = namespace.map { [$0] } ?? namespaces(sentTo: remote)
    let tested: [NamespaceName] = Array(all.prefix(Self.maximumTestedNamespaces))
    let steps: [LinkTestStep] = await LinkProbe(to: remote, from: self).test(tested)
    guard all.count > tested.count else { return steps }
    return steps + [LinkTestStep("lookup", .skipped, "only \(tested.count) of \(all.count) namespaces were tested")]
  }

  private func namespaces(sentTo remote: String) -> [NamespaceName] {
    policies.namespaces().filter { name in
      if let relay = policies.cachedPolicies(for: name)?.relay { return relay.links[region]?.contains(remote) == true }
      return policies.replicationPlan(in: name)?.remoteClusters.contains(remote) == true
    }.sorted { $0.description < $1.description }
  }
}
