import Catalog
import Election
import Failover
import MeshHealth

/// Enables, reconfigures or disables the automatic failover of a namespace.
package struct AutoFailoverOperation: MeshOperation {
  package struct Settings: Sendable {
    /// The cluster name or context name of the region that serves clients.
    package var active: String
    /// Needed with two regions, unless the namespace already has one.
    package var witness: String?
    /// Whether `active` applies only to a namespace that has no active region yet.
    package var keepsActiveRegion: Bool = false
    package var observes: Bool = false
    package var continuesAlone: Bool = false
    package var allowsLoss: Bool = false
    package var failsBack: Bool = false
    /// Nil keeps the stored choice.
    package var messageIDs: MessageIDChoice?
    /// Nil keeps the stored address.
    package var sharedAddress: SharedAddressChoice?
    /// The policies to turn on where they are unset.
    package var policies: [AutoFailoverPolicy] = [.replicateSubscriptions, .relay]

    package init(active: String, witness: String? = nil) { (self.active, self.witness) = (active, witness) }
  }

  package enum Change: Sendable {
    case enable(Settings)
    case disable
  }

  /// For the first answers of the regions and the witness.
  package var timeout: Duration = .seconds(5)
  /// How long each step may take, such as a standby's catching up.
  package var stepTimeout: Duration = .seconds(60)

  private let change: Change
  private let namespace: NamespaceName
  private let regions: RegionSet

  /// - Parameter regions: must also lead to the witness.
  package init(_ change: Change, of namespace: NamespaceName, in regions: RegionSet) {
    (self.change, self.namespace, self.regions) = (change, namespace, regions)
  }

  package func plan() async throws -> AutoFailoverPlan {
    let mesh: FailoverMesh = try await FailoverMesh(regions, timeout: timeout)
    guard case .enable(var settings) = change else {
      let survey: FailoverSurvey = try await mesh.survey(of: namespace)
      let voters: AutoFailoverVoters = await .init(
        of: namespace, survey, witness: nil, in: mesh, regions, timeout: timeout)
      let status: AutoFailoverStatus = await voters.status()
      return AutoFailoverPlan(namespace, .disabling(status, of: namespace), voters: voters, mesh: mesh)
    }
    settings.active = try mesh.region(settings.active).name
    let survey: FailoverSurvey = try await mesh.survey(of: namespace, around: settings.active)
    if settings.keepsActiveRegion, let current = survey.home.region { settings.active = current }
    let voters: AutoFailoverVoters = await .init(
      of: namespace, survey, witness: settings.witness, in: mesh, regions, timeout: timeout)
    settings.witness = settings.witness.map(voters.clusterName)
    var policies: [String: NamespacePolicies] = [:]
    for name in survey.states.keys.sorted() {
      let own: NamespacePolicies = try await mesh.region(name).client.get(AdminPath.namespace(namespace))
      policies[name] = own
    }
    let status: AutoFailoverStatus = await voters.status()
    var course: AutoFailoverCourse = .enabling(settings, of: namespace, survey, policies: policies, status)
    course.include(await emptyRegions(in: survey, mesh), refusal: nil)
    course.choose(settings.messageIDs, active: settings.active, survey)
    let addressing: SharedAddressPlan = try await SharedAddressPlan(
      settings.sharedAddress, of: namespace, survey, in: mesh)
    course.include(addressing.findings, refusal: addressing.refusal)
    for target in course.targetsToCheck {
      var move: FailoverOperation = FailoverOperation(namespace, to: target, in: mesh)
      move.acceptsExemptions = true
      let failover: FailoverPlan = try await move.plan()
      // An election treats message IDs differently from a planned failover, so only the move's own outlook applies.
      let showsIDs: Bool = target == settings.active && settings.messageIDs == nil
      let remaining: [Finding] = failover.findings.filter { showsIDs || $0.code != .messageIDs }.filter {
        !course.replicatesSubscriptions || $0.code != .unreplicatedSubscription || $0.severity == .notice
      }.filter { $0.code != .sharedAddress && $0.code != .vote }
      // Clients move only to the active region now. For a standby, this is a notice in health too.
      let rated: [Finding] = remaining.map {
        $0.code == .refusedCredentials && target != settings.active ? $0.rated(.notice) : $0
      }
      course.include(rated, refusal: failover.refusal)
      if let own = survey.states[target]?.address {
        course.compareAddresses(of: target, own: own, planned: failover.address)
      }
    }
    return AutoFailoverPlan(namespace, course, voters: voters, mesh: mesh, addressing: addressing)
  }

  /// A region that answers without the namespace has no vote, and unlike an unreachable one it will not get it back.
  private func emptyRegions(in survey: FailoverSurvey, _ mesh: FailoverMesh) async -> [Finding] {
    var found: [Finding] = []
    for name in survey.unreachable.keys.sorted() {
      guard let client = mesh[name]?.client else { continue }
      do { if try await client.regions(of: namespace) != nil { continue } } catch { continue }
      found.append(
        Finding(
          .operation, .critical, of: .init(namespace: "\(namespace)"),
          "\(name) answers, but does not have \(namespace), so it cannot vote", remedy: RepairCommand.rebuilding(name)))
    }
    return found
  }

  /// Enabling returns when the active region has its lease and a standby is eligible. Warnings do not stop it.
  package func run(_ plan: AutoFailoverPlan, progress: @escaping @Sendable (String) -> Void) async throws
    -> AutoFailoverStatus
  {
    guard !plan.hasProblems else {
      throw MeshError(lines: plan.findings.filter { $0.severity == .critical }.flatMap(\.lines))
    }
    let run: AutoFailoverRun = AutoFailoverRun(voters: plan.voters, stepTimeout: stepTimeout)
    plan.addressing?.steps.forEach(progress)
    try await plan.addressing?.run()
    for step in plan.course.steps {
      progress(step.text)
      switch step {
      case .takeOver(let region): try await run.takeOver(in: region)
      case .turnOff: try await run.turnOff()
      case .forget: try await run.forget()
      case .turnOn(let policy, let names, let election):
        try await plan.clients.apply(names.map { try change(turningOn: policy, in: $0, election) }) { _ in }
      case .move(let region):
        var move: FailoverOperation = FailoverOperation(namespace, to: region, in: plan.mesh)
        (move.stepTimeout, move.acceptsExemptions, move.messageIDs) = (stepTimeout, true, plan.course.messageIDs)
        try await move.run { $0.lines.forEach(progress) }.messageIDs?.resultLines.forEach(progress)
      case .choose(let choice, let active):
        try await choose(choice, active: active).forEach(progress)
        try await run.awaitStandby()
      case .enrol(let policy, let active):
        for standby in policy.regions where standby != active {
          try await plan.mesh.audit(namespace, in: standby).forEach(progress)
        }
        try await run.enrol(policy, active: active)
      case .rejoin(let region):
        try await plan.mesh.audit(namespace, in: region).forEach(progress)
        try await run.rejoin(region)
      case .configure(let policy, let active): try await run.configure(policy, active: active)
      case .awaitStandby: try await run.awaitStandby()
      }
    }
    return await plan.voters.status()
  }

  private func choose(_ choice: MessageIDChoice, active: String) async throws -> [String] {
    var setup: MessageIDSetup = MessageIDSetup(choice, firstRegion: active)
    setup.stepTimeout = stepTimeout
    do { return try await setup.apply(to: namespace, in: regions) } catch {
      throw MeshError(lines: ((error as? MeshError)?.lines ?? ["\(error)"]) + ["Automatic failover is enabled."])
    }
  }

  private func change(turningOn policy: AutoFailoverPolicy, in region: String, _ election: ElectionPolicy) throws
    -> RegionChange
  {
    switch policy {
    case .relay:
      try RegionChange(region, relay: RelayTopology(regions: election.regions) { _, _ in true }, of: namespace)
    case .replicateSubscriptions:
      try RegionChange(region, "", "POST", AdminPath.namespace(namespace, policy.rawValue), true)
    }
  }
}
