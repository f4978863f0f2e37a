import Catalog
import Failover
import MeshHealth

/// A change to the failover state of a namespace that needs no draining.
package struct HomeOperation: MeshOperation {
  package enum Change: Sendable {
    /// Abandons the failover in progress.
    case cancel
    /// Makes all regions active.
    case release
    /// Ends the hold of a forced failover.
    case endHold(discarding: Bool)
    /// Starts the next cycle of epochs.
    case resetEpochs(isForced: Bool)
  }

  package struct Plan: OperationPlan {
    package let survey: FailoverSurvey
    package let steps: [String]
    package let findings: [Finding]
  }

  /// Whether to release although that exposes void transactions.
  package var ignoresProblems: Bool = false

  private let change: Change
  private let namespace: NamespaceName
  private let mesh: FailoverMesh

  package init(_ change: Change, of namespace: NamespaceName, in mesh: FailoverMesh) {
    (self.change, self.namespace, self.mesh) = (change, namespace, mesh)
  }

  package func plan() async throws -> Plan {
    let survey: FailoverSurvey = try await mesh.survey(of: namespace)
    let steps: [String]
    var (refusals, problems): ([String], [Finding]) = ([], [])
    switch change {
    case .cancel:
      steps = ["Cancel the failover in progress", "Serve clients in the regions that were active before"]
      if let target = survey.electedTarget {
        refusals = ["The voters are already moving the namespace to \(target). See `meridian failover status`."]
      } else if let active = survey.electedRegion {
        if survey.home.transition != nil, survey.states[active] == nil {
          refusals = ["The active region \(active) must be reachable. If it is lost, the voters elect a standby."]
        }
      } else if let target = survey.home.transition?.to, survey.states[target] == nil {
        refusals = ["The target \(target) must be reachable. Force a failover to a surviving region instead."]
      }
    case .release:
      steps = ["Accept producers and consumers in every region"]
      do throws(FailoverError) {
        try survey.requireNoHold()
        try survey.requireNoElections(of: namespace)
        try survey.requireStandbysOfSeries()
      } catch { refusals = [FailoverPlan.explain(error, namespace)] }
      if refusals.isEmpty, !ignoresProblems {
        problems = await ReleaseCheck(namespace: namespace, survey: survey, mesh: mesh).problems()
      }
    case .resetEpochs: steps = ["Start message ids at the lowest epoch again"]
    case .endHold(let discarding): steps = ["\(discarding ? "Discard" : "Replicate") the held messages"]
    }
    let subject: Finding.Subject = Finding.Subject(namespace: "\(namespace)")
    return Plan(
      survey: survey, steps: steps,
      findings: refusals.map { Finding(.operation, .critical, of: subject, $0) } + problems)
  }

  /// The coordinator asks the regions again, and refuses a change that does not fit their state by then.
  package func run(_ plan: Plan, progress: @escaping @Sendable (FailoverCoordinator.Event) -> Void) async throws
    -> FailoverResult
  {
    let problems: [Finding] = plan.findings.filter { $0.code == .voidTransactions }
    guard problems.isEmpty || ignoresProblems else {
      throw MeshError(
        lines: ["nothing was changed"] + problems.flatMap(\.lines) + ["To release anyway, add --ignore-problems."])
    }
    var coordinator: FailoverCoordinator = mesh.coordinator(of: namespace)
    coordinator.onEvent = { progress($0) }
    let outcome: FailoverCoordinator.Outcome =
      switch change {
      case .cancel: try await coordinator.cancel()
      case .release: try await coordinator.release()
      case .resetEpochs(let isForced): try await coordinator.resetEpochs(isForced: isForced)
      case .endHold(let discarding): try await coordinator.endHold(discarding: discarding)
      }
    var result: FailoverResult = FailoverResult(namespace, outcome)
    if plan.survey.home.series != nil, outcome.home.series == nil {
      result.messageIDs = MessageIDReport(
        SeriesRules(outcome.home).present, choice: outcome.home.messageIDs, of: namespace,
        in: outcome.home.region ?? "REGION")
    }
    return result
  }
}
