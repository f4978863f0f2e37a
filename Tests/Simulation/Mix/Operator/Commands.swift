import AdminClient
import Backup
import Catalog
import EventLoops
import Failover
import Mesh
import MeshHealth
import MeshOperations
import Statistics

/// The operator's commands. Each runs in its own process, so that several can overlap and any can be killed.
final class Commands: @unchecked Sendable {
  /// A command's view of the mesh.
  struct Context: Sendable {
    let endpoints: [RegionEndpoint]
    let machine: Machine

    var regions: RegionSet { RegionSet(endpoints, group: machine.process) }

    func region(_ name: String) async throws -> RegionClient {
      var regions: RegionSet = regions
      return try await regions.region(name)
    }

    func failoverMesh() async throws -> FailoverMesh { try await FailoverMesh(regions, timeout: .seconds(3)) }

    func view() async -> MeshView {
      await MeshClient(endpoints.filter { $0.name != MeshShape.witness }, timeout: .seconds(5)).collector()
        .view(awaitsBacklogs: true) { WallClock.nowMs() }
    }
  }

  /// While a region is restored from a copy, the manual forbids automatic failover.
  var electionBans: Int = 0
  private let sites: Deployment
  private let judge: Judge
  private var running: [(machine: Machine, kill: () -> Void)] = []

  init(_ sites: Deployment, _ judge: Judge) { (self.sites, self.judge) = (sites, judge) }

  private var stage: Stage { sites.stage }
  private var shape: MeshShape { sites.mesh.shape }
  private var witness: String? { shape.voters.first { $0 == MeshShape.witness } }

  @discardableResult
  func run<Value: Sendable>(_ name: String, _ body: @escaping @Sendable (Context) async throws -> Value) async throws
    -> Value
  {
    let machine = Machine("command-\(running.count)", in: Operator.office, sites.active.internet)
    let (results, result) = AsyncThrowingStream.makeStream(of: Value.self)
    let names: [String] = sites.members + [witness].compactMap { $0 }
    running.append((machine, { result.finish() }))
    stage.note("OPERATOR: \(name)")
    machine.run { [self] in
      do {
        result.yield(
          try await body(
            Context(endpoints: Operator(sites.mesh, regions: names).endpoints(from: machine), machine: machine)))
        stage.note("OPERATOR has finished: \(name)")
      } catch {
        stage.note("OPERATOR failed to \(name): \(error)")
        result.finish(throwing: error)
      }
      machine.crash()
    }
    for try await value in results { return value }
    throw Violation("the command to \(name) was killed")
  }

  func killAll() {
    for (machine, kill) in running where !machine.isDead {
      stage.tally.note(.killedCommand)
      machine.crash()
      kill()
    }
  }

  /// Repeats `body` for longer than any one outage lasts.
  func repeating(for time: TimeAmount = .seconds(30), _ body: () async throws -> Void) async throws {
    let end: NIODeadline = stage.now + time
    while true {
      do { return try await body() } catch { if stage.now >= end { throw error } }
      try await pause(for: TimeAmount.seconds(3))
    }
  }

  func send(_ method: String, _ path: String, query: [String: String] = [:], body: [UInt8]? = nil, in region: String)
    async throws
  {
    try await run("\(method) \(path) in \(region)") { [self] _ in
      _ = try await client(of: region).send(method, path, query: query, body: body)
    }
  }

  /// - Parameter value: nil removes the policy.
  func set(_ policy: String, to value: (some Encodable)?, in region: String) async throws {
    try await send(
      value == nil ? "DELETE" : "POST", "/admin/v2/namespaces/\(Mix.namespace)/\(policy)",
      body: value.map { try PolicyJSON.encode($0) }, in: region)
  }

  /// Call it within a command.
  func client(of region: String) throws -> AdminClient {
    try AdminClient(url: shape.adminURL(of: region), timeout: .seconds(20))
  }

  // MARK: Failovers

  func failOver(
    to target: String, isForced: Bool = false, acceptsLoss: Bool = false, sharesIDs: Bool = false,
    address: SharedAddressChoice? = nil
  )
    async throws
  {
    if isForced { judge.forcedFailovers += 1 }
    // A region can carry out the request of a command that has ended.
    defer { if isForced { stage.after(.seconds(20)) { self.judge.forcedFailovers -= 1 } } }
    try await run("fail over to \(target)\(isForced ? " by force" : "")") { [self] in
      var operation = FailoverOperation(Mix.namespace, to: target, in: try await $0.failoverMesh())
      (operation.isForced, operation.acceptsLoss, operation.stepTimeout) = (isForced, acceptsLoss, .seconds(10))
      (operation.serviceURLs, operation.messageIDs) = ([shape.publicURL(of: target)], sharesIDs ? .shared : nil)
      operation.sharedAddress = address
      let plan: FailoverPlan = try await operation.plan()
      if let problem = plan.findings.first(where: { $0.severity == .critical }) { throw Violation("\(problem.lines)") }
      let result: FailoverResult = try await operation.run(plan) { self.stage.note("OPERATOR: \($0.lines)") }
      stage.note("OPERATOR: \(result.lines)")
    }
  }

  func setSharedAddress(isOn: Bool) async throws {
    try await failOver(to: sites.active.name, address: isOn ? .use(Mix.sharedAddress) : .off)
  }

  func cancelFailover() async throws {
    try await run("cancel the failover") {
      _ = try await HomeOperation(.cancel, of: Mix.namespace, in: $0.failoverMesh()).run { _ in }
    }
  }

  func dismissClients() async throws {
    try await run("dismiss clients") { try await MovedClients.dismiss(Mix.namespace, in: $0.failoverMesh()) }
  }

  /// Does nothing unless the mix has elections, and all voters are members.
  func enableElections() async throws {
    guard sites.mix.has(.elections), sites.members == shape.regions, electionBans == 0 else { return }
    var settings = AutoFailoverOperation.Settings(active: sites.active.name, witness: witness)
    (settings.continuesAlone, settings.allowsLoss) = (sites.mix.has(.continueAlone), !sites.mix.has(.quorum))
    try await change(.enable(settings), "enable automatic failover")
  }

  func disableElections() async throws {
    guard sites.regions.contains(where: { $0.vote != nil }) else { return }
    try await change(.disable, "disable automatic failover")
    if let voter = sites.regions.first(where: { $0.vote != nil }) {
      throw Violation("\(voter.name) still has its vote")
    }
  }

  private func change(_ change: AutoFailoverOperation.Change, _ name: String) async throws {
    try await run(name) { [stage] in
      var operation = AutoFailoverOperation(change, of: Mix.namespace, in: $0.regions)
      (operation.timeout, operation.stepTimeout) = (.seconds(3), .seconds(15))
      _ = try await operation.run { stage.note("OPERATOR: \($0)") }
    }
  }

  // MARK: Replication

  func setPaused(_ isPaused: Bool, from: String, to: String) async throws {
    try await send(isPaused ? "POST" : "DELETE", "/meridian/v1/replication/pauses", query: ["to": to], in: from)
  }

  func joinWitness(_ region: String) async throws {
    guard let witness else { return }
    try await run("join \(region) and the witness") {
      let clients: [RegionClient] = try await [region, witness].concurrentMap($0.region)
      _ = try await JoinOperation(clients, namespaces: []).run { _ in }
    }
  }

  func enableReplication(of namespace: NamespaceName) async throws {
    try await run("enable replication of \(namespace)") { [sites] in
      let clients: [RegionClient] = try await sites.members.concurrentMap($0.region)
      _ = try await JoinOperation(clients, namespaces: []).run { _ in }
      var operation = EnableOperation(namespace, in: clients)
      (operation.chosen, operation.sharesCredentials) = (sites.active.name, sites.mix.has(.sharedCredentials))
      _ = try await operation.run { _ in }
    }
  }

  /// The mesh file that `mesh export` writes.
  func exportMesh() async throws -> String {
    try await run("export the mesh") {
      try await MeshExport(reading: Self.members($0), parse: TopologyFile.spec).lines.joined(separator: "\n")
    }
  }

  func apply(_ file: String) async throws {
    try await run("apply the mesh file") { [stage] in
      try await ApplyOperation(TopologyFile.spec(ofExport: file), in: Self.members($0)).run {
        stage.note("OPERATOR: \($0)")
      }
    }
  }

  private static func members(_ context: Context) async throws -> MeshMembers {
    try await MeshMembers(connecting: context.endpoints.map { ($0.name ?? "", $0) }, group: context.machine.process)
  }

  func abandonRestore(in region: String) async throws {
    try await run("abandon the restore") { _ in
      try await RestoreTarget(self.client(of: region), namespace: Mix.namespace).abandon()
    }
  }

  // MARK: Health

  /// What `lag --subs` and `doctor` find in the regions' reports.
  func problems() async throws -> [Finding] {
    try await run("ask for health") {
      let view: MeshView = await $0.view()
      var facts = HealthFacts(view.lag(asOfMs: WallClock.nowMs(), withSubscriptions: true))
      facts.statuses = view.currentStatuses
      return Finding.all(in: facts).filter { $0.severity > .notice }
    }
  }

  /// The messages that the region's most complete destination lacks; nil if `lag` does not know.
  func backlog(of region: String) async throws -> Int? {
    try await run("ask for the lag") { _ in
      try await self.client(of: region).get("/meridian/v1/lag", as: LagReport.self).links
        .filter { $0.to != MeshShape.witness }.compactMap(\.behindMessages).min().map { Int($0) }
    }
  }

  func acceptLoss(of region: String) async throws {
    try await run("accept the loss of \(region)") {
      try await self.store($0.view().acceptances(for: region), at: "accepted-losses", in: self.sites.members)
    }
  }

  func acceptGaps(from: String, to: String) async throws {
    guard let link = LinkName("\(from):\(to)", allowsLoop: true) else { throw Violation("a gap has no link") }
    try await run("accept the gaps of \(link)") {
      try await self.store($0.view().acceptances(on: link, namespace: nil), at: "accepted-gaps", in: [from, to])
    }
  }

  private func store(_ records: [some Encodable & Sendable], at route: String, in regions: [String]) async throws {
    for client in try regions.map(client) {
      for record in records { try await client.post("/meridian/v1/mesh/\(route)", record) }
    }
  }
}
