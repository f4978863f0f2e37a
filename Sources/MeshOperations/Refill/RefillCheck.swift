import AdminClient
import Catalog
import EventLoops
import Failover
import MeshHealth
import Verification

/// Puts the target of a refill in doubt, and afterwards compares its messages with those of the sources (R23).
struct RefillCheck {
  private static let mostListed: Int = 20

  let request: RefillRequest
  let proposal: RefillRequest.Proposal
  /// What the comparison has left out.
  private(set) var notes: [String] = []
  /// The sources that have lost their own messages, which no other source sends for them.
  private var incompleteOrigins: Set<String> = []
  /// The other sources that lack some of the same origins' messages. The first source that offers an entry sends it.
  private var incompleteSenders: Set<String> = []
  /// What a source has published and trimmed, and another still has.
  private var trimmedByOrigin: [VerifyReport.Difference] = []
  /// Whether the comparison has left out messages that a region's retention no longer has to keep.
  private var hasTrimmed: Bool = false

  init(request: RefillRequest, proposal: RefillRequest.Proposal) { (self.request, self.proposal) = (request, proposal) }

  private var target: String { proposal.plan.order.region }
  private var sources: [String] { proposal.regions.map(\.name).filter { $0 != target } }

  func begin() async throws {
    let own: [RefillTopic.Origin] = proposal.plan.topics.flatMap(\.sources.values).flatMap(\.watermarks).filter {
      $0.region == target
    }
    var start = RefillComparison(of: request.topic, from: sources)
    start.lastLedgers = Dictionary(own.map { ($0.incarnation, $0.position.ledgerID) }, uniquingKeysWith: max).values
      .sorted()
    try await tell(start, to: target)
  }

  /// Returns what to tell the operator about missing messages and outdated keys; empty if there are none.
  mutating func conclude() async throws -> [String] {
    let (missing, keys, unsent): ([VerifyReport.Difference], OutdatedKeys, UnsentMessages) = try await compare()
    let others: [String] = try await report(unsent)
    notes += others
    var result = RefillComparison(of: request.topic, from: sources)
    result.different = Dictionary(grouping: missing.prefix(1000), by: \.first.heldBy).mapValues { $0.map(\.topic) }
    keys.add(to: &result)
    let record: CopyRecord? = try await tell(result, to: target)
    if record?.shortfalls.values.contains(where: { !$0.open.isEmpty }) == true {
      notes.append(
        "\(target) still has findings that this refill has not repaired; see `meridian lag \(request.namespace)`")
    }
    let outdated: [String] = keys.lines(refilling: request.namespace)
    guard !missing.isEmpty else {
      let lines: [String] = try await discardedBacklogs() + outdated
      return lines.isEmpty ? [] : lines + others
    }
    let topics: [String] = Dictionary(grouping: missing, by: \.topic).sorted { $0.key < $1.key }.map { topic, all in
      "  \(topic): \(all.map(\.messages).reduce(0, +)) that \(all[0].first.heldBy) has"
    }
    let rest: [String] = topics.count > Self.mostListed ? ["  and \(topics.count - Self.mostListed) more topics"] : []
    var lines: [String] = ["the refill has ended, but \(target) still lacks messages or keys:"]
    lines += topics.prefix(Self.mostListed) + rest
    lines += incompleteOrigins.sorted().map {
      "\($0) lacks messages that it published, and so could not send them. Replace the copy in \($0) first."
    }
    lines += incompleteSenders.subtracting(incompleteOrigins).sorted().map {
      "\($0) lacks messages too, and may have been the sender. "
        + "With --replace, add --without \($0), and then replace the copy in \($0) too."
    }
    if proposal.plan.order.voidTransactions != nil, missing.contains(where: { $0.kind == .void }) {
      lines.append(
        "A transaction from before a forced failover stays void while any topic in \(target) hides it. For those, "
          + "delete in \(target) each topic that `meridian verify \(request.namespace)` lists as void, and refill the namespace."
      )
    }
    lines += Set(trimmedByOrigin.map(\.origin.region)).sorted().map {
      "\($0) no longer retains some messages that it published, and no other region sends them for it. No refill can restore those."
    }
    // A copy that was kept may also lack later messages, which their origin still has.
    let kept: [TopicName] = proposal.plan.topics.filter { $0.target?.isUnused == false }.map(\.name)
    if missing.count > trimmedByOrigin.count(where: { proposal.plan.replaces || !kept.contains($0.topic) }) {
      lines.append(
        "History cannot be inserted into a copy. For each topic, run `meridian replication refill TOPIC --region \(target) --replace`. "
          + "It deletes the copy in \(target), with its message IDs, the positions of its unreplicated subscriptions, and messages that no other region has."
      )
    }
    return lines
      + [
        "To go on without them: `meridian accept-loss \(target) --copy \(request.namespace)`. A region that is closed to clients then needs `meridian replication open`."
      ] + outdated + others
  }

  /// Before the target's doubt ends, so that health is never OK in between. Returns what to tell the operator.
  private func report(_ unsent: UnsentMessages) async throws -> [String] {
    var lines: [String] = unsent.notes(in: request.namespace)
    for (region, report) in unsent.reports.sorted(by: { $0.key < $1.key })
    where try await tell(report, to: region)?.isInDoubt != true {
      lines.append("`meridian lag` will not report that, because \(region) runs an earlier release.")
    }
    return lines
  }

  /// Only the audit can tell whether a source's consumers still need what a kept copy has trimmed.
  private mutating func discardedBacklogs() async throws -> [String] {
    guard hasTrimmed, request.topic == nil, proposal.plan.topics.contains(where: { $0.target?.isUnused == false }),
      let region = proposal.regions.first(where: { $0.name == target })
    else { return [] }
    for source in proposal.regions
    where proposal.plan.topics.contains(where: { $0.sources[source.name]?.destinations.contains(target) == true }) {
      let check: PlanCheck = await source.audit(request.namespace, in: target)
      if let reason = check.reason { notes.append("Not checked: \(check.subject) (\(reason))") }
    }
    let state: FailoverState = try await region.get(AdminPath.failover(request.namespace))
    let health: CopyHealth? = CopyHealth(state.copy, of: request.namespace, in: target, isActive: false)
    guard let findings = health?.discardedBacklogs, !findings.isEmpty else { return [] }
    return ["the refill has ended, but history cannot be inserted into a copy:"] + findings.flatMap(\.lines)
  }

  private mutating func compare() async throws -> ([VerifyReport.Difference], OutdatedKeys, UnsentMessages) {
    var sites: [String: any VerifySite] = [:]
    for region in proposal.regions {
      sites[region.name] = try await VerifyRegion(
        asking: region.client, { _ in region }, about: request.namespace, topic: request.topic, maximumTopics: .max)
    }
    var verifier = Verifier(sites: sites)
    // The refill has waited for all that it covers, but not for open transactions.
    verifier.wait = .seconds(5)
    let report: VerifyReport = try await verifier.verify(proposal.plan.topics.map(\.name))
    if let failure = report.notCompared.first(where: \.isFailure) {
      throw MeshError(
        "failed to compare \(failure.topic?.description ?? "the topics") in \(failure.region ?? target): \(failure.reason)"
      )
    }
    hasTrimmed = report.outside.beyondRetention > 0
    let state: FailoverState? = try await proposal.regions.first?.get(AdminPath.failover(request.namespace))
    notes = report.notCompared.filter { $0.region == target }.prefix(Self.mostListed).map {
      "\($0.topic?.description ?? target) was not fully compared: \($0.reason)"
    }
    let active: String? = state?.home.region.flatMap { sources.contains($0) ? $0 : nil }
    let ofActive: [TopicName: [VerifyReport.Difference]] = Dictionary(
      grouping: report.differences.filter { $0.region == state?.home.region }, by: \.topic)
    func isShown(_ one: VerifyReport.Difference) -> Bool {
      one.messages > ofActive[one.topic, default: []].filter { $0.origin == one.origin }.map(\.messages).reduce(0, +)
    }
    // Any source sends the messages of an earlier incarnation.
    let earlier: Set<MessageOrigin> = Set(report.origins.filter(\.isEarlierIncarnation).map(\.origin))
    let lostByOrigin: [TopicName: [VerifyReport.Difference]] = Dictionary(
      grouping: report.differences.filter { $0.region == $0.origin.region && $0.kind == .missing }, by: \.topic)
    func isLostByOrigin(_ one: VerifyReport.Difference) -> Bool {
      one.origin.region != target && one.first.heldBy != one.origin.region && !earlier.contains(one.origin)
        && lostByOrigin[one.topic, default: []].contains { $0.origin == one.origin }
    }
    let owed: [VerifyReport.Difference] = report.differences.filter { one in
      one.region == target
        && isOwed(one, isShownByActive: active != nil && isShown(one), willArrive: !isLostByOrigin(one))
    }
    incompleteOrigins = Set(owed.filter(isLostByOrigin).map(\.origin.region))
    let lacking: [TopicName: [VerifyReport.Difference]] = Dictionary(
      grouping: report.differences.filter { $0.region != target && $0.kind == .missing }, by: \.topic)
    for one in owed where one.kind == .missing && (earlier.contains(one.origin) || one.origin.region == target) {
      let others: [VerifyReport.Difference] = lacking[one.topic, default: []].filter { $0.origin == one.origin }
      incompleteSenders.formUnion(others.map(\.region).filter { $0 != one.first.heldBy })
    }
    var keys = OutdatedKeys(in: proposal.plan, among: owed)
    if state?.home.region == nil {
      keys.addOverruled(among: report.differences.filter { !mayHaveVoidOutput($0.topic) })
    }
    let missing: [VerifyReport.Difference] = owed.filter { $0.kind != .differentValue && !keys.explains($0) }
    trimmedByOrigin = missing.filter {
      $0.kind == .gap && $0.first.heldBy != $0.origin.region && sources.contains($0.origin.region)
        && !earlier.contains($0.origin) && !isLostByOrigin($0)
    }
    let hasActive: Bool = active != nil || state?.home.region == target
    let unsent: [VerifyReport.Difference] = report.differences.filter {
      // A stream that opens after the history has arrived records a gap, which does not stop a failover.
      let isGap: Bool = $0.kind == .gap && $0.reason == "lost" && !earlier.contains($0.origin)
      return $0.region != target && $0.origin.region == target
        && (isGap || [.missing, .missingKey, .differentValue].contains($0.kind)) && (hasActive || !keys.explains($0))
        && isOwed($0, isShownByActive: hasActive && isShown($0), willArrive: false)
    }
    let isLate: Bool = try await startsLate(in: Set(unsent.map(\.region)))
    return (missing, keys, UnsentMessages(unsent, of: proposal.plan, earlier: earlier, startsLate: isLate))
  }

  private func startsLate(in regions: Set<String>) async throws -> Bool {
    for region in proposal.regions where !regions.isEmpty && (region.name == target || regions.contains(region.name)) {
      let policies: NamespacePolicies = try await region.get(AdminPath.namespace(request.namespace))
      let applied = AppliedPolicies(
        topic: TopicPolicies(), namespace: policies, defaults: PolicyDefaults(), cluster: region.name)
      if applied.replicationStartPoint != .earliest { return true }
    }
    return false
  }

  private func isOwed(_ difference: VerifyReport.Difference, isShownByActive: Bool, willArrive: Bool) -> Bool {
    // A region that is left out sends its own messages when it returns.
    guard !request.omitted.contains(difference.origin.region) else { return false }
    return switch difference.kind {
    // A source can show a transaction that a failover has made void elsewhere.
    case .missing, .missingKey, .differentValue: isShownByActive || !mayHaveVoidOutput(difference.topic)
    case .void: isShownByActive
    case .changed: true
    case .gap: difference.reason != "skipped"
    case .stalled, .catchingUp: !willArrive && (isShownByActive || !mayHaveVoidOutput(difference.topic))
    case .duplicated, .outOfOrder: false
    }
  }

  private func mayHaveVoidOutput(_ topic: TopicName) -> Bool {
    proposal.plan.topics.contains { $0.name == topic && $0.sources.values.contains { $0.mayHaveVoidOutput == true } }
  }

  @discardableResult
  private func tell(_ comparison: RefillComparison, to name: String) async throws -> CopyRecord? {
    guard let region = proposal.regions.first(where: { $0.name == name }) else { return nil }
    let body: [UInt8]
    do {
      body = try await region.client.post(AdminPath.copy(of: request.namespace, "refill"), comparison).body
    } catch {
      // An earlier release stores no doubt.
      guard error.status == 404 else { throw region.failure(error) }
      return nil
    }
    return try PolicyJSON.decode(CopyRecord.self, from: body, what: "copy record")
  }
}

extension AdminPath {
  static func copy(of namespace: NamespaceName, _ action: String) -> String {
    meridian(["namespaces", namespace.tenant, namespace.localName, "copy", action])
  }
}
