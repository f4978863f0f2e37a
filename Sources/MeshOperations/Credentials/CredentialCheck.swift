import Access
import Bytes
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
        guard plan.survey.home.isActive(source.name), plan.facts[source.name] != nil else { continue }
        let forecast: CredentialForecast = CredentialForecast(
          from: theirs.offer.credentials, to: target.name, target.offer, shared: target.accepted.mapValues(\.all))
        checks.append(try await checkRoles(of: source, forecast, plan))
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
    return [.checked("the public keys and CAs of \(source.name)", findings)]
      + source.offer.credentials.unshared.filter { !refused.contains($0) }.map {
        unknown("the \($0) of \(source.name)", because: "they cannot be shared or compared", plan)
      }
  }

  private static func checkRoles(of source: FailoverRegion, _ forecast: CredentialForecast, _ plan: FailoverInspection)
    async throws -> PlanCheck
  {
    let access: AccessConfiguration = AccessConfiguration(runtime: plan.settings)
    let clients: [FailoverFacts.Client] = plan.facts[source.name]?.clients ?? []
    var readiness: Readiness = Readiness(plan.namespace, to: plan.target.name, isForced: plan.isForced)
    readiness.add(.credentials(refused: forecast.refusals(of: clients, access, plan.policies)), of: source.name)

    let path: String = AdminPath.pulsar(["tenants", plan.namespace.tenant])
    let here: TenantInfo = try await source.client.get(path)
    let there: TenantInfo = try await plan.target.client.get(path)
    let demoted: [String] = here.adminRoles.filter { role in
      var credentials: [CredentialOrigin?] = clients.filter { Name($0.role) == Name(role) }.map(\.credential)
      // A grant shows that the role belongs to an application, which may not be running.
      if credentials.isEmpty, plan.policies.authPolicies?.namespaceAuth[role] != nil { credentials = [nil] }
      let isAdmin: Bool = access.wouldAllow(
        role, Permission(.administer, plan.namespace), tenant: there, namespace: plan.policies)
      return credentials.contains { !isAdmin || forecast.standing(of: $0) != .own }
    }
    let warning: Finding = plan.finding(
      .tenantAdmin, .warning, "these tenant admins of \(source.name) lose their admin rights in \(plan.target.name)",
      items: demoted.sorted(),
      remedy: "An application that creates topics when it starts would fail. Create its topics beforehand, or make its "
        + "role a tenant admin in \(plan.target.name) and give it a token of that region.")
    return .checked("the roles in use in \(source.name)", readiness.findings + (demoted.isEmpty ? [] : [warning]))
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
