import Access
import AdminClient
import Catalog
import Failover
import Inputs
import MeshHealth
import Statistics

/// What a failover of one namespace would do and put at risk: what `meridian failover plan --json` prints.
package struct FailoverPlan: Encodable, Sendable {
  package let namespace: NamespaceName
  package let to: String
  package let home: NamespaceHome
  /// Where clients are sent.
  package let address: BrokerAddress
  /// The regions that did not answer, with the reasons.
  package let unreachable: [String: String]
  /// Why the failover cannot start, whatever the findings are.
  package private(set) var refusal: String?
  package private(set) var atRisk: [FailoverRisk] = []
  package private(set) var findings: [FailoverFinding] = []
  /// Whether the target authenticates its clients.
  package private(set) var needsCredentials: Bool = false

  package var hasProblems: Bool { findings.contains { $0.severity == .problem } }

  /// Changes nothing.
  /// - Parameter serviceURLs: where clients reach the target, if the operator says so.
  package init(
    _ namespace: NamespaceName, to target: FailoverRegion, in mesh: FailoverMesh, isForced: Bool, serviceURLs: [String]
  ) async throws {
    let survey = try await mesh.survey(of: namespace, around: target.name)
    guard let state = survey.states[target.name] else {
      throw MeshError(survey.unreachable[target.name] ?? "region \(target.name) did not answer")
    }
    (self.namespace, to, home, unreachable) = (namespace, target.name, survey.home, survey.unreachable)
    let current = survey.home.region == target.name ? survey.home.address : nil
    address = try (current ?? state.address.seen(from: target.client.endpoint)).replacing(serviceURLs)
    do { try survey.check(to: to, isForced: isForced) } catch { refusal = Self.explain(error, namespace) }

    let settings: [String: String] = try await target.client.settings()
    let tenant: TenantInfo = try await target.client.get(AdminPath.pulsar(["tenants", namespace.tenant]))
    let policies: NamespacePolicies = try await target.client.get(AdminPath.namespace(namespace))
    let access = AccessConfiguration(runtime: settings)
    needsCredentials = settings["authenticationEnabled"] == "true"

    var checks = FailoverChecks(namespace, to: to)
    let members = Set(survey.states.keys).union(unreachable.keys)
    for name in members.sorted() where name != to {
      var facts: FailoverFacts?
      defer { atRisk.append(target.risk(of: namespace, from: name, facts: facts)) }
      guard unreachable[name] == nil, let source = mesh[name] else {
        if home.isActive(name) { checks.checkSubscriptions(lastReported: target.lastStatus(of: name), in: name) }
        continue
      }
      do {
        facts = try await source.facts(of: namespace, to: to)
        guard let facts, home.isActive(name), survey.states[name]?.destinations.isEmpty == false else { continue }
        checks.checkSubscriptions(facts, in: name, isForced: isForced)
        let own: NamespacePolicies = try await source.client.get(AdminPath.namespace(namespace))
        checks.checkGrants(own.authPolicies ?? AuthPolicies(), facts, in: name, regions: members) {
          access.wouldAllow($0, $1, tenant: tenant, namespace: policies)
        }
      } catch {
        checks.add(
          isForced ? .warning : .problem, .incomplete, "failed to inspect \(name)", items: ["\(error)"],
          remedy: "Check the region: meridian doctor --context \(name)")
      }
    }
    let available = state.destinations.count(where: { unreachable[$0] == nil && target.outage(to: $0) == nil })
    let targetFacts: FailoverFacts
    do {
      targetFacts = try await target.facts(of: namespace, to: to)
    } catch let error where isForced {
      targetFacts = FailoverFacts(topics: [], clients: [], problems: ["\(error)"])
    }
    checks.checkTarget(targetFacts, policies, available: available + 1)
    if let order = policies.refill, order.purpose == .refill {
      checks.add(
        order.region == to && home.region != to ? .problem : .warning, .refill, order.conflict(in: namespace),
        remedy: "Until then, \(order.region) lacks messages, and a forced failover cannot collect from other survivors."
      )
    }
    checkLinks(survey, state, mesh, isForced: isForced, &checks)
    findings = checks.findings.filter { $0.severity == .problem } + checks.findings.filter { $0.severity == .warning }
  }

  /// The error with what to do about it.
  package static func explain(_ error: FailoverError, _ namespace: NamespaceName) -> String {
    switch error.kind {
    case .unreachable: "\(error) If the region is lost, add --force."
    case .held: "\(error). See `meridian failover divergence \(namespace)`."
    case .refused, .timedOut, .superseded: "\(error)"
    }
  }

  /// The subscriptions whose consumers would skip messages, fetched again.
  package func skippingSubscriptions(in mesh: FailoverMesh) async throws -> [FailoverFinding] {
    var checks = FailoverChecks(namespace, to: to)
    for name in atRisk.map(\.region) where home.isActive(name) {
      checks.checkSubscriptions(try await mesh.region(name).facts(of: namespace, to: to), in: name)
    }
    return checks.findings.filter { $0.code == .wouldSkip }
  }

  /// An upper bound of what a forced failover has left behind: it includes the messages collected from other survivors.
  /// A region's own count is used only once it is fenced and cannot grow.
  package func loss(after outcome: FailoverCoordinator.Outcome, in mesh: FailoverMesh) async throws -> [FailoverRisk] {
    var loss: [FailoverRisk] = []
    for name in outcome.home.takeover?.regions ?? [] {
      let fenced = outcome.unconfirmed[name] == nil ? mesh[name] : nil
      let facts = try? await fenced?.facts(of: namespace, to: to)
      loss.append(try mesh.region(to).risk(of: namespace, from: name, facts: facts))
    }
    return loss
  }

  private func checkLinks(
    _ survey: FailoverSurvey, _ target: FailoverState, _ mesh: FailoverMesh, isForced: Bool,
    _ checks: inout FailoverChecks
  ) {
    let sources = survey.states.values.filter { $0.destinations.contains(to) }.map(\.region)
    checks.add(
      isForced || home.region == to ? .warning : .problem, .linkDown, "these links to \(to) are down and cannot drain",
      items: sources.compactMap { name in mesh[name]?.outage(to: to).map { "from \(name): \($0)" } },
      remedy: isForced ? "Their backlog stays behind until they return." : "Repair the links, or add --force.")
    checks.add(
      .warning, .noWayBack, "\(to) does not replicate the namespace to these regions",
      items: atRisk.map(\.region).filter { !target.destinations.contains($0) },
      remedy: "A failback needs that direction: see `meridian replication enable`.")
    checks.add(
      .warning, .pulsarCluster, "Apache Pulsar clusters cannot be fenced",
      items: survey.states.values.flatMap(\.pulsarClusters), remedy: "Their clients keep publishing and consuming.")
    guard unreachable.keys.contains(where: home.isActive) else { return }
    checks.add(
      .warning, .otherSurvivor, "these regions may have messages of a lost region that \(to) lacks",
      items: survey.states.keys.filter { $0 != to },
      remedy: "A forced failover collects them first, and reports what it could not collect.")
  }
}

extension FailoverRegion {
  fileprivate func lastStatus(of other: String) -> RegionStatus? {
    reports.others.first { $0.status.region == other }?.status
  }

  /// Why its link to another region is down; nil if it is not.
  fileprivate func outage(to other: String) -> String? {
    reports.local.report.links.first { $0.to == other && $0.state == .down }?.reason
  }

  fileprivate func risk(of namespace: NamespaceName, from source: String, facts: FailoverFacts?) -> FailoverRisk {
    FailoverRisk(
      of: namespace.description, from: source, to: name, facts: facts,
      contact: contacts.first { $0.origin.region == source }, status: lastStatus(of: source))
  }
}
