import Access
import Catalog
import Failover
import MeshHealth

/// Checks that the target of a failover accepts the credentials that the other regions issue.
enum CredentialCheck {
  static func check(_ plan: FailoverInspection) async throws -> [PlanCheck] {
    guard plan.settings["authenticationEnabled"] == "true" else {
      return [.checked("credentials (\(plan.target.name) requires none)")]
    }
    guard let target = try await plan.target.client.credentials(of: plan.namespace) else {
      return [unknown("the credentials of other regions", because: "\(plan.target.name) runs an earlier release", plan)]
    }
    var checks: [PlanCheck] = []
    for source in plan.sources {
      if let theirs = try await source.client.credentials(of: plan.namespace) {
        checks += compare(theirs, with: target, plan)
      } else {
        checks.append(unknown("the credentials of \(source.name)", because: "it runs an earlier release", plan))
      }
    }
    return checks
      + plan.survey.unreachable.keys.sorted().map { name in
        target.accepted[name] == nil
          ? unknown("the credentials of \(name)", because: "it is unreachable, and has not shared them", plan)
          : .checked("the credentials that \(name) last shared")
      }
  }

  private static func compare(_ source: RegionCredentials, with target: RegionCredentials, _ plan: FailoverInspection)
    -> [PlanCheck]
  {
    var findings: [Finding] = []
    let refused: [String] = target.refusedKinds(of: source)
    if !refused.isEmpty {
      findings.append(
        plan.finding(
          .credentials, .warning, "\(target.name) does not accept all credentials of \(source.name)", items: refused,
          remedy: target.accepted[source.name] == nil ? remedy(plan) : ""))
    }
    let needsSharing: Bool =
      RegionCredentials(name: target.name, offer: target.offer).refusedKinds(of: source) != refused
    if needsSharing, case let roles = ungranted(plan.facts[source.name]?.clients ?? [], plan), !roles.isEmpty {
      findings.append(
        plan.finding(
          .credentials, .warning, "with credentials of \(source.name), connected clients lack grants in \(target.name)",
          items: roles, remedy: "A shared credential is never a superuser or tenant admin. Use a role with grants."))
    }
    return [.checked("the public keys and CAs of \(source.name)", findings)]
      + source.offer.credentials.unshared.filter { !refused.contains($0) }.map {
        unknown("the \($0) of \(source.name)", because: "they cannot be shared or compared", plan)
      }
  }

  private static func ungranted(_ clients: [FailoverFacts.Client], _ plan: FailoverInspection) -> [String] {
    let access: AccessConfiguration = AccessConfiguration(runtime: plan.settings)
    let refusals: [String] = clients.compactMap { client in
      guard let permission = client.permission,
        !access.wouldAllowGuest(client.role, permission, namespace: plan.policies)
      else { return nil }
      return "\(client.role) may not \(permission)"
    }
    return Set(refusals).sorted()
  }

  /// With `--as`, a real credential is tried in place of the comparison.
  private static func unknown(_ subject: String, because reason: String, _ plan: FailoverInspection) -> PlanCheck {
    let warning: Finding = plan.finding(
      .credentials, .warning, "\(plan.target.name) may not accept \(subject)",
      remedy: "Test an application's token with `meridian failover plan --as TOKEN_FILE`.")
    return .unchecked(subject, because: reason, plan.application == nil ? [warning] : [])
  }

  private static func remedy(_ plan: FailoverInspection) -> String {
    let regions: [String] = ([plan.target.name] + plan.sources.map(\.name) + plan.survey.unreachable.keys).sorted()
    return
      "Run: meridian replication enable \(plan.namespace) --regions \(regions.joined(separator: ",")) --share-credentials"
  }
}

extension FailoverFacts.Client {
  var permission: Permission? {
    (try? TopicName(topic)).map { Permission(action == "produce" ? .produce : .consume, $0) }
  }
}
