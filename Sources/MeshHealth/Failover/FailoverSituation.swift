import Catalog
import Failover

/// What the regions have said about a namespace before its failover.
package struct FailoverSituation: Sendable {
  /// What is known about a region that clients leave.
  package enum Observation: Sendable {
    case topics(FailoverFacts)
    /// The connected clients, and the grants, that the target would refuse.
    case refusals(clients: [String], grants: [String])
    /// The region does not answer.
    case lastReport(RegionStatus?)
    case failure(String)
  }

  /// The region that clients move to, and its place in the mesh.
  package struct Target: Sendable {
    let survey: FailoverSurvey
    let facts: FailoverFacts
    let policies: NamespacePolicies

    package init(survey: FailoverSurvey, facts: FailoverFacts, policies: NamespacePolicies) {
      (self.survey, self.facts, self.policies) = (survey, facts, policies)
    }
  }

  let namespace: NamespaceName
  let to: String
  let isForced: Bool
  /// Of the regions that answered.
  let reports: [MeshReports]
  private(set) var sources: [(region: String, observation: Observation)] = []
  /// Nil if only sources were asked.
  package var target: Target?

  package init(_ namespace: NamespaceName, to: String, isForced: Bool = false, reports: [MeshReports] = []) {
    (self.namespace, self.to, self.isForced, self.reports) = (namespace, to, isForced, reports)
  }

  package mutating func add(_ observation: Observation, of region: String) { sources.append((region, observation)) }

  /// What would stop clients or make them miss messages, the worst first.
  package var findings: [Finding] {
    let view: MeshView = MeshView(reports.map { MeshView.Answer(name: nil, adminURL: "", reports: $0) })
    let lag: MeshLag = view.lag(asOfMs: reports.first?.local.report.asOfMs ?? 0)
    var facts: HealthFacts = HealthFacts(lag.filtered(link: nil, namespace: namespace.description))
    facts.failover = self
    // Consumers would pass over the messages that the target lacks, although a refill can still fetch them.
    let stopsAtLoss: Bool = !isForced && target?.survey.home.region != to
    return Finding.all(in: facts).with(
      .incomplete, .linkDown, .missingGrant, .unreplicatedTopic, .unreplicatedSubscription, .wouldSkip,
      .staleSubscription, .noRetention, .missingKeys, .noWayBack, .quorum, .pulsarCluster, .otherSurvivor, .refill,
      .closed, .gap, .loss,
      .relayedLoss, .blockedRelay
    ).filter { $0.subject.to == to }.atLeast(.warning)
      .map { $0.code == .loss && stopsAtLoss ? $0.rated(.critical) : $0 }.worstFirst
  }
}
