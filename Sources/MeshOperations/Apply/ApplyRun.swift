import AdminAPI
import AdminClient
import Bytes
import Catalog
import EventLoops
import MeshHealth

/// Carries out one ``ApplyPlan``. A failed step holds back only the steps that depend on it.
struct ApplyRun {
  private let steps: [ApplyPlan.Step]
  private let members: MeshMembers
  private let allowsLoss: Bool
  private let backlogTimeout: TimeAmount
  private var failed: FailedScopes = FailedScopes()
  private var backlogs: BacklogWait?
  /// Peer records and lag reports grow with the namespaces, so each link's are visited once.
  private var admitted: Set<RegionJoiner.Direction> = []
  private var connected: Set<RegionJoiner.Direction> = []

  init(_ plan: ApplyPlan, in members: MeshMembers, allowsLoss: Bool, backlogTimeout: TimeAmount) {
    (steps, self.members, self.allowsLoss, self.backlogTimeout) = (plan.work, members, allowsLoss, backlogTimeout)
  }

  /// Returns the lines of all errors.
  mutating func finish(_ progress: (SetupProgress) -> Void) async -> [String] {
    var errors: [String] = []
    for step in steps where !failed.blocks(step) {
      do {
        try await perform(step.action, progress)
        for line in step.lines { progress(.applied(line)) }
      } catch {
        errors += ["this step failed: \(step.lines.first ?? "")"] + ((error as? MeshError)?.lines ?? ["\(error)"])
        failed.insert(step.scope)
        // Otherwise every namespace would wait for its own timeout.
        guard await allMembersAnswer() else { break }
      }
    }
    return errors
  }

  private func allMembersAnswer() async -> Bool {
    await members.clients.results { try await $0.otherClusters() }.allSatisfy { (try? $0.get()) != nil }
  }

  private mutating func perform(_ action: ApplyPlan.Action, _ progress: (SetupProgress) -> Void) async throws {
    switch action {
    case .requests(let changes): for change in changes { try await members.client(change.region).send(change) }
    case .preferring(let change, let fallback): try await send(change, otherwise: fallback)
    case .awaitBacklog(let namespace, let directions): try await awaitBacklog(of: namespace, directions, progress)
    case .join(let one, let other, let join):
      let pair: [RegionClient] = try [members.client(one), members.client(other)]
      try await pair.apply(join.linkChanges) { _ in }
      try Self.require(await RegionJoiner(regions: pair, namespaces: []).checkLinks(withNamespaces: false))
    case .admit(_, let sender, let name): try await admit(RegionJoiner.Direction(from: sender, to: name))
    case .sync(let namespace, let name, let regions, let shared):
      try await startSync(of: namespace, in: members.client(name), regions: regions, shared: shared)
    case .awaitLinks(let namespace, let directions):
      progress(.awaitingLinks)
      var joiner: RegionJoiner = RegionJoiner(regions: members.clients, namespaces: [namespace])
      joiner.directions = directions
      try Self.require(await joiner.checkLinks(withNamespaces: true))
      joiner.directions = directions.subtracting(connected)
      try Self.require(await joiner.awaitLinks())
      connected.formUnion(directions)
    case .leave(let namespace, let others):
      let regions: [RegionClient] = try others.keys.sorted().map(members.client)
      let leave: LeavePlan = try await LeavePlan(
        reading: regions, others: { others[$0] ?? [] }, namespaces: namespace.map { [$0] } ?? [], countsBacklogs: false)
      try await regions.apply(leave.changes) { _ in }
      for note in leave.notes { progress(.note(note)) }
    case .sharedAddress(let namespace, let regions, let choice):
      let clients: [RegionClient] = try regions.map(members.client)
      try await clients.store(choice, of: namespace)
    case .messageIDs(let namespace, let regions, let setup):
      for line in try await setup.apply(to: namespace, in: members.regionSet(regions)) {
        progress(.note("\(namespace): \(line)"))
      }
    case .elections(let namespace, let regions, let setup):
      try await setup.apply(to: namespace, in: members.regionSet(regions)) {
        progress(.note("\(namespace): \($0.text)"))
      }
    }
  }

  private func send(_ change: RegionChange, otherwise fallback: RegionChange?) async throws {
    let region: RegionClient = try members.client(change.region)
    do { _ = try await region.client.send(change.method, change.path, body: change.body) } catch {
      guard error.status == 404 || error.status == 405, let fallback else { throw region.failure(error) }
      try await region.send(fallback)
    }
  }

  private mutating func awaitBacklog(
    of namespace: NamespaceName, _ directions: Set<RegionJoiner.Direction>, _ progress: (SetupProgress) -> Void
  ) async throws {
    var wait: BacklogWait = backlogs ?? BacklogWait(in: members, limit: backlogTimeout)
    defer { backlogs = wait }
    let remainders: [String] = try await wait.remainders(of: namespace, directions)
    guard allowsLoss || remainders.isEmpty else {
      throw MeshError(
        lines: remainders + [
          "\(namespace) was not changed. `meridian lag` shows what holds the backlog. To discard it, add --allow-loss."
        ])
    }
    for line in remainders { progress(.note("\(line); --allow-loss discards this backlog")) }
  }

  /// Adds all namespaces that the plan admits on this link.
  private mutating func admit(_ link: RegionJoiner.Direction) async throws {
    guard !admitted.contains(link) else { return }
    let region: RegionClient = try members.client(link.to)
    let peers: [String: PeerRegion] = try await region.get(AdminPath.meridian(["peers"]))
    guard var peer = peers[link.from] else { throw MeshError("\(link.to) is not joined with \(link.from)") }
    let known: Set<String> = Set(peer.namespaces)
    for step in steps where !failed.blocks(step) {
      guard case .admit(let namespace, link.from, link.to) = step.action, !known.contains("\(namespace)") else {
        continue
      }
      peer.namespaces.append("\(namespace)")
    }
    try await region.send(RegionChange(link.to, "", "PUT", AdminPath.meridian(["peers", link.from]), peer))
    admitted.insert(link)
  }

  private func startSync(
    of namespace: NamespaceName, in region: RegionClient, regions: [String], shared: [ApplyPlan.SharedValue]
  ) async throws {
    var request: PolicySyncRequest = PolicySyncRequest(regions: regions)
    // Otherwise the region would offer the others the value that it had when the override began.
    if !shared.isEmpty, let report = try await region.policySync(of: namespace) {
      request.values = report.values
      if shared.contains(where: { $0.topic != nil }) { request.topics = (report.topics ?? [:]).mapValues(\.values) }
      for one in shared {
        if let topic = one.topic {
          request.topics?[topic, default: [:]][one.key] = one.value == .null ? nil : one.value
        } else {
          request.values?[one.key] = one.value == .null ? nil : one.value
        }
      }
    }
    try await region.send(RegionChange(region.name, "", "PUT", AdminPath.sync(namespace), request))
  }

  private static func require(_ faults: [String]) throws(MeshError) {
    guard !faults.isEmpty else { return }
    throw MeshError(lines: faults + ["To connect to a region at another address, give it a `linkUrl` in the file."])
  }
}
