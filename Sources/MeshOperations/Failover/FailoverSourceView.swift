import Catalog
import Failover
import MeshHealth

/// The part of a failover plan that one source region knows without the target.
package struct FailoverSourceView: Sendable {
  package let home: NamespaceHome
  package let risk: FailoverRisk
  package let findings: [Finding]

  package init(_ namespace: NamespaceName, from source: FailoverRegion, to target: String, isForced: Bool) async throws
  {
    let state: FailoverState = try await source.client.state(of: namespace)
    // Without a link there is no backlog, which would read as nothing at risk.
    guard state.destinations.contains(target) else {
      throw MeshError("region \(source.name) does not replicate \(namespace) to \(target)")
    }
    home = state.home
    let facts: FailoverFacts = try await source.facts(of: namespace, to: target)
    risk = FailoverRisk(of: "\(namespace)", from: source.name, to: target, facts: facts, contact: nil, status: nil)
    var situation: Readiness = Readiness(
      namespace, to: target, isForced: isForced, in: Readiness.Mesh([source.reports]))
    if home.isActive(source.name) { situation.add(.topics(facts), of: source.name) }
    findings = situation.findings
  }
}
