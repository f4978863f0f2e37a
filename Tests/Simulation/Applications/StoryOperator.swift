import AdminClient
import Catalog
import EventLoops
import Failover
import MeshHealth
import MeshOperations
import Statistics
import Verification

/// The commands of a story. Each goes through the admin API, is repeated until it succeeds, and advances the time.
final class StoryOperator: @unchecked Sendable {
  private static let namespace: NamespaceName = Witness.topic.namespace

  /// The regions of the namespace.
  private(set) var members: [String]
  /// Nil while all regions are active.
  private(set) var active: String?
  private let mesh: TopicSimulation
  private let story: Story
  private var schemas: Int = 0
  /// The regions in which other values of keys were accepted.
  private var differing: Set<String> = []

  init(_ mesh: TopicSimulation, _ story: Story) {
    (self.mesh, self.story, members) = (mesh, story, mesh.shape.initialRegions(of: mesh.shape.regions[0]))
  }

  private var stage: Stage { mesh.stage }
  private var admin: Operator { Operator(mesh, regions: story.election == nil ? members : mesh.shape.voters) }

  var regions: [RegionLife] { members.map(region) }

  func region(_ name: String) -> RegionLife { mesh.regions.filter { $0.name == name }[0] }

  /// A conflict means that an earlier attempt has taken effect.
  func send(_ method: String, _ path: String, query: [String: String] = [:], body: String? = nil, in region: String)
    throws
  {
    try admin.complete("\(method) \(path) in \(region)") { _ in
      do {
        _ = try await self.client(of: region).send(method, path, query: query, body: body.map { Array($0.utf8) })
      } catch let error as AdminClientError where error.status == 409 {
        self.stage.note("OPERATOR: \(error)")
      }
    }
  }

  func get<Value: Decodable & Sendable>(_ path: String, in region: String) throws -> Value {
    try admin.complete("GET \(path) in \(region)") { _ in try await self.client(of: region).get(path) }
  }

  /// Returns a schema that no region knows. Before it, another one is uploaded that no message ever uses.
  func newSchema(in region: String) throws -> RecordSchema? {
    guard story.has(.schemas) else { return nil }
    schemas += 2
    let (unused, next): (RecordSchema, RecordSchema) = (.init(field: schemas - 1), .init(field: schemas))
    for schema in story.has(.uploadedSchemas) ? [unused, next] : [unused] {
      try send(
        "POST", "/admin/v2/schemas/\(Self.namespace)/\(Witness.topic.localName)/schema",
        body: #"{"type":"AVRO","schema":\#(schema.text.debugDescription),"properties":{}}"#, in: region)
    }
    return next
  }

  func compact(_ topics: [TopicName], in regions: [String]) throws {
    try admin.complete("compact in \(regions)") { [self] _ in
      for client in try regions.map(client) {
        for path in topics.map({ AdminClient.path(of: $0) + "/compaction" }) {
          try await client.put(path)
          var state: CompactionStatus = CompactionStatus(.running)
          while state.status == .running {
            try await pause(for: TimeAmount.milliseconds(100))
            state = try await client.get(path)
          }
          guard state.status == .success else { throw Violation("the compaction ends with \(state)") }
        }
      }
    }
    stage.tally.note(.compaction)
  }

  func setPaused(_ isPaused: Bool, from source: String, to target: String) throws {
    try send(isPaused ? "POST" : "DELETE", "/meridian/v1/replication/pauses", query: ["to": target], in: source)
  }

  // MARK: Failovers

  /// Gets the text of the problem that stops a failover's plan, and of each step that a failover reports.
  var onFailoverOutput: ([String]) -> Void = { _ in }

  /// Gets the plan of each failover that is about to run, and its target.
  var onPlan: (FailoverPlan, String) -> Void = { _, _ in }
  /// The choice that the next failover stores.
  var messageIDs: MessageIDChoice?
  /// The standbys that a failover has reported as missed.
  private(set) var missedSurvivors: Set<String> = []

  func failOver(to target: String, isForced: Bool = false, onStep: @escaping @Sendable () -> Void = {}) throws {
    try admin.complete("fail over to \(target)\(isForced ? " by force" : "")") { [self] regions in
      var operation: FailoverOperation = try await failover(to: target, regions)
      (operation.isForced, operation.messageIDs) = (isForced, messageIDs)
      let plan: FailoverPlan = try await operation.plan()
      // The `Reckoning` judges what the target then does with its void output.
      if let void = plan.findings.first(where: \.isVoidOutput) {
        stage.note("OPERATOR accepts: \(void.lines)")
        stage.tally.note("accepted void output")
        operation.ignoresProblems = true
      }
      if let problem = plan.findings.first(where: { $0.severity == .critical && !$0.isVoidOutput }) {
        onFailoverOutput(problem.lines)
        throw Violation("\(problem.lines)")
      }
      onPlan(plan, target)
      let result: FailoverResult = try await operation.run(plan) { [self] progress in
        stage.note("OPERATOR: \(progress.lines)")
        onFailoverOutput(progress.lines)
        if progress.event == .draining || progress.event == .activating { onStep() }
      }
      missedSurvivors.formUnion(result.missedSurvivors ?? [])
    }
    (active, messageIDs) = (target, nil)
  }

  /// The voters have made a region active.
  func noteActive(_ region: String) { active = region }

  func planFailover(to target: String) throws -> FailoverPlan {
    try admin.complete("plan a failover to \(target)") { try await self.failover(to: target, $0).plan() }
  }

  /// What `failover status` is made from.
  func survey() throws -> FailoverSurvey {
    try admin.complete("failover status") {
      try await FailoverMesh($0, timeout: .seconds(3)).survey(of: Self.namespace)
    }
  }

  func release() throws {
    guard active.take() != nil else { return }
    try admin.complete("release") {
      let regions: FailoverMesh = try await FailoverMesh($0, timeout: .seconds(3))
      var operation: HomeOperation = HomeOperation(.release, of: Self.namespace, in: regions)
      // The audit reads every region, also one that shows void output.
      operation.ignoresProblems = true
      _ = try await operation.run { _ in }
    }
  }

  private func failover(to target: String, _ regions: RegionSet) async throws -> FailoverOperation {
    let reached: FailoverMesh = try await FailoverMesh(regions, timeout: .seconds(3))
    var operation: FailoverOperation = FailoverOperation(Self.namespace, to: target, in: reached)
    operation.serviceURLs = [mesh.shape.publicURL(of: target)]
    operation.stepTimeout = .seconds(4)
    return operation
  }

  // MARK: Regions

  func refill(_ target: String, replacing topic: TopicName? = nil) throws {
    let mayLackVerdicts: Bool = story.has(.trimming) || target == active
    let mayDiffer: Bool = story.has(.allActive) || story.has(.eventTime)
    try admin.complete("refill \(target)") { [self, stage] regions in
      for allowsLoss in [false, true] {
        var request: RefillRequest = RefillRequest(Self.namespace)
        (request.topic, request.options.replaces, request.options.allowsLoss) = (topic, topic != nil, allowsLoss)
        var operation: RefillOperation = RefillOperation(request, of: target, in: regions)
        operation.stallTimeout = .seconds(15)
        do {
          let notes: [String] = try await operation.run { stage.note("OPERATOR: \($0)") }
          stage.note("OPERATOR: \(notes)")
          try await acceptAgain(after: notes.joined())
          break
        } catch {
          // The audit judges the tables.
          if mayDiffer, "\(error)".hasPrefix(Repairs.otherValues(in: target)) {
            stage.note("OPERATOR: \(error)")
            try await acceptValues(in: target)
            try await acceptAgain(after: "\(error)")
            break
          }
          // The active region has trimmed or lost the evidence.
          guard mayLackVerdicts, !allowsLoss, "\(error)".contains("verdict is unknown") else { throw error }
        }
      }
    }
  }

  private func acceptValues(in region: String) async throws {
    for (method, path) in Repairs.acceptance(of: Self.namespace) { _ = try await client(of: region).send(method, path) }
    differing.insert(region)
  }

  /// Another region's refill cannot tell accepted values from missing messages (docs/guarantees.md#known-faults).
  private func acceptAgain(after output: String) async throws {
    for region in differing.sorted() where output.contains("\(region) lacks messages that") {
      try await acceptValues(in: region)
    }
  }

  /// A refill opens the region itself, unless a fault keeps it from asking the others.
  func open(_ region: String) throws {
    try admin.complete("open \(region)") {
      let opening: RegionOpening = RegionOpening(region, in: $0)
      let plan: RegionOpening.Plan = try await opening.plan()
      if let obstacle = plan.findings.first { throw Violation(obstacle.text) }
      try await opening.run(plan) { _ in }
    }
  }

  func enable(in regions: [String]) throws {
    members = regions
    try admin.complete("enable replication") { [self] in
      let clients: [RegionClient] = try await clients(in: $0)
      // Relays use only the links that exist.
      if story.has(.relays) { _ = try await JoinOperation(clients, namespaces: []).run { _ in } }
      var operation: EnableOperation = EnableOperation(Self.namespace, in: clients)
      operation.chosen = active
      operation.sharesCredentials = story.has(.sharedCredentials)
      _ = try await operation.run { _ in }
    }
  }

  /// Does what `replication disable` does.
  func disable() throws {
    try admin.complete("disable replication") { [self] in
      let clients: [RegionClient] = try await clients(in: $0)
      let plan: LeavePlan = try await LeavePlan(
        reading: clients, others: { name in members.filter { $0 != name } }, namespaces: [Self.namespace])
      try await clients.apply(plan.changes) { _ in }
    }
  }

  // MARK: Reports

  func verify() throws -> VerifyReport {
    try admin.complete("verify") {
      var operation: VerifyOperation = VerifyOperation(Self.namespace, in: $0)
      operation.wait = .seconds(2)
      let report: VerifyReport = try await operation.run { _ in }
      // An automatic compaction can finish at any time.
      if let change = report.notCompared.first(where: { $0.reason.hasSuffix("repeat the command") }) {
        throw Violation(change.reason)
      }
      // A full disk can outlast the wait. A stall that does not end still fails the story.
      if let stall = report.differences.first(where: { $0.kind == .stalled }) { throw Violation("\(stall)") }
      return report
    }
  }

  /// What `meridian lag` reports.
  func findings() throws -> [Finding] { Finding.all(in: HealthFacts(try lag())) }

  /// Nil if `meridian lag` says OK.
  func complaint() throws -> String? {
    let lag: MeshLag = try lag()
    guard lag.verdict() != .ok else { return nil }
    // The bank holds a checkpoint open on purpose, which does not excuse a failover that fails.
    let faults: [Finding] = Finding.all(in: HealthFacts(lag)).filter {
      $0.severity > .notice && $0.code != .abandonedTransaction
    }
    return faults.isEmpty ? nil : faults.map(\.text).joined(separator: "; ")
  }

  private func lag() throws -> MeshLag {
    try admin.complete("lag") { [self] _ in
      let reports: MeshReports = try await client(of: members[0]).get("/meridian/v1/mesh/reports")
      return MeshView(reports, at: mesh.shape.adminURL(of: members[0])).lag(
        asOfMs: WallClock.nowMs(), withSubscriptions: false)
    }
  }

  private func client(of region: String) throws -> AdminClient {
    try AdminClient(url: mesh.shape.adminURL(of: region), timeout: .seconds(5))
  }

  private func clients(in regions: RegionSet) async throws -> [RegionClient] {
    var (regions, clients): (RegionSet, [RegionClient]) = (regions, [])
    for name in members { clients.append(try await regions.region(name)) }
    return clients
  }
}

extension Finding {
  fileprivate var isVoidOutput: Bool {
    code == .voidTransactions && (text.contains("would deliver the output") || text.contains("may have consumed"))
      || code == .wouldSkip && !items.isEmpty && items.allSatisfy { $0.contains("a void transaction") }
  }
}
