import Access
import AdminClient
import Catalog
import Credentials
import EventLoops
import Failover
import Inputs
import MeshHealth
import Statistics

/// What a failover of one namespace would do and put at risk: what `meridian failover plan --json` prints.
package struct FailoverPlan: Encodable, Sendable {
  private enum CodingKeys: String, CodingKey {
    case namespace, to, home, address, unreachable, refusal, atRisk, findings, needsCredentials, checked, unchecked
    case sharedAddress
    case messageIDs = "messageIds"
  }

  package let namespace: NamespaceName
  package let to: String
  package let home: NamespaceHome
  /// Where clients are sent.
  package let address: BrokerAddress
  /// The namespace's shared address after the run, as `host:port`.
  package let sharedAddress: String?
  /// The regions that did not answer, with the reasons.
  package let unreachable: [String: String]
  /// Why the failover cannot start, whatever the findings are.
  package private(set) var refusal: String?
  package private(set) var atRisk: [FailoverRisk] = []
  package private(set) var findings: [Finding] = []
  /// Whether the target authenticates its clients.
  package private(set) var needsCredentials: Bool = false
  package private(set) var checked: [String] = []
  package private(set) var unchecked: [PlanCheck] = []
  package let messageIDs: MessageIDReport
  let addressing: SharedAddressPlan
  /// The finding that a lost region may have continued alone.
  private(set) var soleCopy: Finding?
  private(set) var hasVoters: Bool = false

  package var hasProblems: Bool { findings.contains { $0.severity == .critical } }
  var hasWarnings: Bool { findings.contains { $0.severity >= .warning } }

  /// Changes nothing, apart from what the background audit would store.
  /// - Parameters:
  ///   - comparesCopies: whether a planned move gets a pass of the audit, instead of the result of the last one.
  ///   - serviceURLs: where clients reach the target, if the operator says so.
  ///   - choice: nil keeps the stored one.
  ///   - addressChoice: nil keeps the stored shared address.
  ///   - patience: how long a region may make no progress with its unloaded topics. A forced failover does not wait.
  package init(
    _ namespace: NamespaceName, to target: FailoverRegion, in mesh: FailoverMesh, isForced: Bool, serviceURLs: [String],
    application: ClientCredential? = nil, acceptsExemptions: Bool = false, patience: Duration = .seconds(30),
    messageIDs choice: MessageIDChoice? = nil, sharedAddress addressChoice: SharedAddressChoice? = nil,
    comparesCopies: Bool = false, acceptsLoss: Bool = false, overrules: Bool = false,
    onWait: (String) -> Void = { _ in }
  ) async throws {
    let first: FailoverSurvey = try await mesh.survey(of: namespace, around: target.name)
    var audits: [PlanCheck] = []
    if comparesCopies, !isForced, first.home.region != target.name, first.home.transition == nil,
      (try? first.check(to: target.name, isForced: false)) != nil
    {
      audits = await mesh.audit(namespace, in: target.name, first.states)
    }
    let survey: FailoverSurvey = audits.isEmpty ? first : try await mesh.survey(of: namespace, around: target.name)
    guard let state = survey.states[target.name] else {
      throw MeshError(survey.unreachable[target.name] ?? "region \(target.name) did not answer")
    }
    (self.namespace, to, home, unreachable) = (namespace, target.name, survey.home, survey.unreachable)
    let current = survey.home.region == target.name ? survey.home.address : nil
    address = try (current ?? state.clientAddress(seenFrom: target.client.endpoint)).replacing(serviceURLs)
    do { try survey.check(to: to, isForced: isForced) } catch { refusal = Self.explain(error, namespace) }
    var options: FailoverCoordinator.Options = FailoverCoordinator.Options()
    (options.isForced, options.messageIDs) = (isForced, choice)
    let ids: MessageIDPlan = await mesh.coordinator(of: namespace, around: target.name)
      .messageIDPlan(to: target.name, options, survey: survey)
    messageIDs = MessageIDReport(
      ids.outlook, choice: choice ?? survey.home.messageIDs, takesEpoch: ids.takesEpoch, of: namespace, in: target.name)
    let addressing: SharedAddressPlan = try await SharedAddressPlan(
      addressChoice, of: namespace, survey, in: mesh, isForced: isForced, redirects: address)
    (self.addressing, sharedAddress) = (addressing, addressing.address?.description)
    refusal = refusal ?? ids.refusal ?? addressing.refusal

    let settings: [String: String] = try await target.client.settings()
    let tenant: TenantInfo = try await target.client.get(AdminPath.pulsar(["tenants", namespace.tenant]))
    let policies: NamespacePolicies = try await target.client.get(AdminPath.namespace(namespace))
    let access = AccessConfiguration(runtime: settings)
    needsCredentials = settings["authenticationEnabled"] == "true"

    let members = Set(survey.states.keys).union(unreachable.keys)
    let reports: [MeshReports] = members.sorted().compactMap { mesh[$0]?.reports }
    if isForced, refusal == nil, home.region != to,
      let origin = OriginRules(of: "\(namespace)", in: reports)
        .origin(forbidding: to, among: Set(unreachable.keys), survivors: Set(survey.states.keys))
    {
      refusal =
        "a rule of \(origin) keeps its messages out of \(to), but the failover would collect them from the other "
        + "regions. Fail over to one of those instead"
    }
    var situation: Readiness = Readiness(namespace, to: to, isForced: isForced, in: Readiness.Mesh(reports))
    situation.endsElections = isForced && overrules && survey.electedRegion != nil
    hasVoters = survey.auto != nil
    if let lost = SoleCopyRisk.suspect(in: survey, target: target.name) {
      // A witness can know more than the target.
      let all: [AutoFailoverStatus?] = await AutoFailoverStatus.all(
        of: [survey], in: mesh, mesh.reach, timeout: .seconds(2))
      let risk: SoleCopyRisk? = SoleCopyRisk(lost: lost, target: target.name, voters: all[0], overrules: overrules)
      soleCopy = risk?.finding(in: namespace)
      if refusal == nil, !acceptsLoss, !overrules { refusal = risk?.refusal }
    }
    let trustsQuorum: Bool = soleCopy == nil
    var known: [String: FailoverFacts] = [:]
    let wait: Duration = isForced || refusal != nil ? .zero : patience
    for name in members.sorted() where name != to {
      var facts: FailoverFacts?
      defer { atRisk.append(mesh.risk(of: namespace, from: name, to: to, facts: facts, trustsQuorum: trustsQuorum)) }
      guard unreachable[name] == nil, let source = mesh[name] else {
        if home.isActive(name) { situation.add(.lastReport(mesh.lastReport(of: name)?.status), of: name) }
        continue
      }
      do {
        facts = try await source.checkedFacts(of: namespace, to: to, patience: wait, onWait: onWait)
        known[name] = facts
        guard let facts, home.isActive(name), survey.states[name]?.destinations.isEmpty == false else { continue }
        situation.add(.topics(facts), of: name)
        let own: NamespacePolicies = try await source.client.get(AdminPath.namespace(namespace))
        let refusals: Readiness.Observation = .comparing(
          own.authPolicies ?? AuthPolicies(), facts, in: namespace, regions: members
        ) {
          access.wouldAllow($0, $1, tenant: tenant, namespace: policies)
        }
        situation.add(refusals, of: name)
      } catch {
        known[name] = nil
        situation.add(.failure("\(error)"), of: name)
      }
    }
    let targetFacts: FailoverFacts
    do {
      // The steps check the target's unloaded topics too. Asking about a way back does that before clients are stopped.
      if wait > .zero, home.region != to, let source = atRisk.first?.region {
        _ = try await target.checkedFacts(of: namespace, to: source, patience: wait, onWait: onWait)
      }
      targetFacts = try await target.checkedFacts(of: namespace, to: to, patience: wait, onWait: onWait)
    } catch let error where isForced {
      targetFacts = FailoverFacts(topics: [], clients: [], problems: ["\(error)"])
    }
    situation.target = .init(survey: survey, facts: targetFacts, policies: policies)
    known[to] = targetFacts
    (situation.topics, situation.acceptsExemptions) = (known, acceptsExemptions)
    let inspection: FailoverInspection = FailoverInspection(
      namespace: namespace, target: target,
      sources: survey.states.keys.sorted().filter { $0 != target.name }.compactMap { mesh[$0] }, survey: survey,
      address: address, isForced: isForced, settings: settings, policies: policies, facts: known,
      application: application, group: mesh.group)
    let checks: [PlanCheck] =
      await coverage(of: members, inspection) + audits + inspection.run() + backups(of: members, state, in: mesh)
    let renumbering: [Finding] = MessageIDCheck(report: messageIDs, plan: inspection, changing: ids.changingPartitions)
      .findings
    var votes: [Finding] = isForced ? Self.missingMajority(of: state) : Self.missingVotes(in: survey, of: namespace)
    if situation.endsElections, home.region == to { votes += Self.unheardEpochs(in: survey, for: to) }
    let found: [Finding] = votes + situation.findings + checks.flatMap(\.findings) + renumbering + addressing.findings
    findings = ([soleCopy].compactMap { $0 } + found).worstFirst
    (checked, unchecked) = (checks.filter { $0.reason == nil }.map(\.subject), checks.filter { $0.reason != nil })
  }

  private static func missingMajority(of target: FailoverState) -> [Finding] {
    guard let auto = target.auto, auto.needsLease, auto.silentVoters.count > 1 else { return [] }
    return [
      Finding(
        .vote, .notice, of: .init(region: target.region),
        "no other voter answers \(target.region), so it cannot be elected",
        remedy: "If both are lost, the failover needs --without-majority, which turns automatic failover off.")
    ]
  }

  /// A region that is active by its own record takes no new epoch, and could not know which one would be high enough.
  private static func unheardEpochs(in survey: FailoverSurvey, for target: String) -> [Finding] {
    survey.unreachable.keys.sorted().map {
      Finding(
        .vote, .warning, of: .init(region: $0),
        "if \($0) knows of a later failover, that one applies again when \($0) returns, and \(target) stops serving",
        remedy: "When \($0) is back, check the active region with `meridian failover status`.")
    }
  }

  private static func missingVotes(in survey: FailoverSurvey, of namespace: NamespaceName) -> [Finding] {
    guard let auto = survey.auto, auto.policy.mode != .off else { return [] }
    return auto.policy.regions.filter { name in
      survey.states[name].map { $0.auto?.isVoteLost ?? ($0.auto == nil) } == true
    }.map {
      Finding(
        .vote, .critical, of: .init(region: $0), "\($0) answers, but has no vote",
        remedy: VoteRemedy.text(for: $0, in: "\(namespace)", auto.policy, active: auto.activeRegion))
    }
  }

  private func backups(of members: Set<String>, _ target: FailoverState, in mesh: FailoverMesh) -> [PlanCheck] {
    BackupCheck(namespace: namespace, target: to, receivers: target.destinations.filter { unreachable[$0] == nil })
      .run(on: members.sorted().compactMap { mesh[$0]?.reports.local ?? mesh.lastReport(of: $0)?.status })
  }

  /// What the findings of a ``Readiness`` cover.
  private func coverage(of members: Set<String>, _ inspection: FailoverInspection) -> [PlanCheck] {
    func check(_ subject: String, in region: String) -> PlanCheck {
      guard let facts = inspection.facts[region] else { return .unchecked(subject, because: "it did not answer") }
      return facts.problems.isEmpty ? .checked(subject) : .unchecked(subject, because: "some topics did not answer")
    }
    let left: [String] = members.sorted().filter {
      $0 != to && home.isActive($0) && inspection.survey.states[$0]?.destinations.isEmpty != true
    }
    let storage: PlanCheck =
      inspection.facts[to]?.storageProblem == nil
      ? .unchecked("the storage of \(to)", because: "it made no test write") : .checked("the storage of \(to)")
    let hasTransactions: Bool = inspection.facts.values.contains { $0.topics.contains { $0.transactions != nil } }
    return left.map { check("the topics, subscriptions and grants of \($0)", in: $0) }
      + [check("the links, history, retention and replication quorum of \(to)", in: to), storage]
      + (hasTransactions ? [.checked("transactions")] : [])
  }

  /// The error with what to do about it.
  package static func explain(_ error: FailoverError, _ namespace: NamespaceName) -> String {
    switch error.kind {
    case .unreachable: "\(error) If the region is lost, add --force."
    case .held: "\(error). See `meridian failover divergence \(namespace)`."
    case .refused, .timedOut, .superseded: "\(error)"
    }
  }

  /// The topics and subscriptions whose consumers would skip messages, fetched again.
  func skippingSubscriptions(in mesh: FailoverMesh, timeout: Duration, acceptsExemptions: Bool) async throws
    -> [Finding]
  {
    var situation: Readiness = Readiness(
      namespace, to: to, in: Readiness.Mesh(([to] + atRisk.map(\.region)).compactMap { mesh[$0]?.reports }))
    situation.acceptsExemptions = acceptsExemptions
    var deadline: ProgressDeadline = ProgressDeadline(TimeAmount(timeout), now: .now())
    for name in atRisk.map(\.region) where home.isActive(name) {
      // A region that only receives has nothing to move.
      guard try mesh.region(name).listed.contains(where: { $0.namespace == "\(namespace)" && !$0.destinations.isEmpty })
      else { continue }
      var facts: FailoverFacts = try await mesh.region(name).facts(of: namespace, to: to)
      while let problem = facts.problems.first {
        guard !deadline.hasPassed(remaining: facts.uncheckedTopics, now: .now()) else {
          throw MeshError("failed to check the subscriptions of \(name): \(problem)")
        }
        try await pause(for: .milliseconds(100))
        facts = try await mesh.region(name).facts(of: namespace, to: to)
      }
      situation.add(.topics(facts), of: name)
    }
    return situation.problems
  }

  /// What a forced failover has left behind, including the messages collected from other survivors.
  /// A region's own count is used only once it is fenced and cannot grow.
  package func loss(after outcome: FailoverCoordinator.Outcome, in mesh: FailoverMesh) async throws -> [FailoverRisk] {
    var loss: [FailoverRisk] = []
    for name in outcome.home.takeover?.regions ?? [] {
      let fenced = outcome.unconfirmed[name] == nil ? mesh[name] : nil
      let facts = try? await fenced?.facts(of: namespace, to: to)
      loss.append(mesh.risk(of: namespace, from: name, to: to, facts: facts, trustsQuorum: soleCopy == nil))
    }
    return loss
  }
}
