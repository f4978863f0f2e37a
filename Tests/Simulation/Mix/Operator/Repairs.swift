import AdminClient
import Catalog
import EventLoops
import Failover
import MeshOperations

/// The manual's procedures for adding, rebuilding and refilling a region.
final class Repairs: @unchecked Sendable {
  private let sites: Deployment
  private let judge: Judge
  private let commands: Commands
  private let workload: Workload
  /// The regions that were rebuilt, and are not yet refilled and set up.
  private var empty: Set<String> = []
  /// The regions whose disks an operator is working on.
  private var claimed: Set<String> = []
  private var hasLastRegion: Bool = false

  init(_ sites: Deployment, _ judge: Judge, _ commands: Commands, _ workload: Workload) {
    (self.sites, self.judge, self.commands, self.workload) = (sites, judge, commands, workload)
  }

  private var mix: Mix { sites.mix }

  /// The requests that accept the values which a refill has left in compacted topics, so that the region can open.
  static func acceptance(of namespace: NamespaceName) -> [(method: String, path: String)] {
    [
      ("POST", "/meridian/v1/namespaces/\(namespace)/copy/accepted-loss"),
      ("POST", "/meridian/v1/closure/refilled/\(namespace)"),
    ]
  }

  /// Runs a disaster and its repair, unless no intact region would be left.
  func claim(_ region: RegionLife, _ body: () async throws -> Void) async throws {
    let others: [RegionLife] = sites.regions.filter { $0 !== region && !claimed.union(empty).contains($0.name) }
    guard !region.isLost, !claimed.union(empty).contains(region.name),
      others.contains(where: { hasLastRegion || sites.mesh.shape.initialRegions(of: $0.name).count > 1 })
    else { throw Violation("\(region.name) is being repaired, or is the last intact region") }
    claimed.insert(region.name)
    defer { claimed.remove(region.name) }
    try await body()
  }

  /// Sets the policies that each region has for itself.
  func setUp(_ region: String) async throws {
    if mix.has(.protection) {
      try await commands.set("protection", to: NamespaceProtection(keepSeconds: 20), in: region)
    }
    if let backup = sites.mesh.shape.backup { try await commands.set("backup", to: backup.policy, in: region) }
  }

  func addRegion() async throws {
    guard !hasLastRegion else { return }
    guard empty.isEmpty else { throw Violation("a region must be refilled first") }
    sites.members = sites.mesh.shape.regions
    for namespace in mix.namespaces { try await commands.enableReplication(of: namespace) }
    try await setUp(sites.members[2])
    (hasLastRegion, workload.client.regions) = (true, sites.members)
    try await commands.enableElections()
  }

  func rebuild(_ region: RegionLife) async throws {
    try await claim(region) {
      judge.willDamage(judge.messages, in: region, by: .operation(.rebuild))
      sites.mesh.rebuild(region, staysEmpty: true)
      let next: RegionLife = sites.region(region.name)
      next.startsClosed = true
      empty.insert(region.name)
      let start: () -> Void = Outage.kill.begin(in: next, of: sites.mesh)
      defer { start() }
      try await leave(region.name)
    }
    try await pause(for: TimeAmount.seconds(1))
    // With and without a mesh file.
    let hasFile: Bool = sites.stage.now.uptimeNanoseconds / 1_000_000 % 2 == 0
    try await commands.repeating { try await hasFile ? complete(region.name) : refill(region.name) }
    try await commands.enableElections()
  }

  /// `meridian mesh rebuild`, with a file that has only the members and their links.
  private func complete(_ region: String) async throws {
    let life: RegionLife = sites.region(region)
    try await commands.run("rebuild \(region)") { [self] in
      var spec = MeshSpec()
      let names: [String] = $0.endpoints.compactMap(\.name)
      spec.members = names.map { MeshSpec.Member($0, isWitness: $0 == MeshShape.witness) }
      spec.links = names.filter { $0 != region }.map { MeshSpec.Link(region, $0) }
      let members = try await MeshMembers(
        connecting: zip(names, $0.endpoints).map { (name: $0, endpoint: $1) }, group: $0.machine.process)
      var operation = RebuildOperation(spec, of: region, in: members)
      operation.stallTimeout = .seconds(30)
      let plan: RebuildPlan = try await operation.plan()
      let refilled: [NamespaceName] = plan.namespaces.filter { $0.refill != nil }.map(\.name)
      let check: () -> Void = judge.willRefill(
        judge.messages.filter { refilled.contains($0.topic.namespace) }, in: life,
        from: sites.regions.filter { $0.name != region })
      do {
        try await operation.run(plan) { self.sites.stage.note("OPERATOR: \($0)") }
      } catch {
        // The repeated command then finishes.
        for namespace in refilled {
          let parts: [Substring] = "\(error)".split(separator: "\(namespace) is not finished: ")
          guard parts.count > 1, Self.isFinal(parts[1], in: region) else { continue }
          try await acceptValues(of: namespace, in: region)
        }
        throw error
      }
      check()
    }
    try await setUp(region)
    if !life.isLost { empty.remove(region) }
  }

  private func leave(_ lost: String) async throws {
    if sites.hasElections { try await sites.wait(.seconds(20)) { sites.home.region != lost } }
    try await commands.repeating {
      guard sites.home.region == lost, let heir = sites.standbys.first(where: { !empty.contains($0.name) }) else {
        return
      }
      try await commands.failOver(to: heir.name, isForced: true, acceptsLoss: sites.hasElections)
    }
  }

  func refill(_ region: String, without omitted: [String] = []) async throws {
    let life: RegionLife = sites.region(region)
    for namespace in mix.namespaces {
      var request = RefillRequest(namespace)
      request.omitted = omitted
      try await run(request, in: region)
    }
    guard empty.contains(region) else { return }
    try await commands.joinWitness(region)
    try await setUp(region)
    if !life.isLost { empty.remove(region) }
  }

  func replace(_ topic: TopicName, in region: String) async throws {
    var request = RefillRequest(topic.namespace)
    (request.topic, request.options.replaces) = (topic, true)
    defer { if sites.home.isActive(region) { workload.restartReaders(of: topic) } }
    do {
      try await run(request, in: region)
    } catch let error where "\(error)".contains("may have been the sender") {
      request.omitted = sites.members.filter { "\(error)".contains("add --without \($0),") }
      try await run(request, in: region)
      let senders: [String] = exchange(&request.omitted, with: [])
      for sender in senders { try await run(request, in: sender) }
    } catch let error where "\(error)".contains("keep their inputs acknowledged") {
      for input in workload.topics where "\(error)".contains("\(input)") {
        var first: RefillRequest = request
        first.topic = input.partitionedTopic
        try await run(first, in: region)
      }
      try await run(request, in: region)
    } catch let error where "\(error)".contains("each have some that the other lacks") {
      request.options.allowsLoss = true
      try await run(request, in: region, hasSavedCopy: true)
    } catch let error
      where "\(error)".contains("could bring back old values")
      || sites.home.region == region && "\(error)".contains("verdict is unknown")
    {
      // Every other refusal comes first.
      request.options.allowsLoss = true
      try await run(request, in: region)
    }
  }

  static func otherValues(in region: String) -> String { "the refill has ended, but \(region) has other values" }

  /// Whether the refill's failure offers no repair, but only to accept the result.
  private static func isFinal(_ failure: Substring, in region: String) -> Bool {
    failure.hasPrefix(otherValues(in: region))
      || failure.contains("No refill can restore those") && !failure.contains("--replace")
  }

  /// The final reading judges the tables.
  private func acceptValues(of namespace: NamespaceName, in region: String) async throws {
    let client: AdminClient = try commands.client(of: region)
    for (method, path) in Self.acceptance(of: namespace) { _ = try await client.send(method, path) }
  }

  func cancelRefill() async throws {
    guard let order = orders(of: Mix.namespace).first else { throw Violation("no refill is running") }
    try await commands.run("cancel the refill") {
      var request = RefillRequest(Mix.namespace)
      request.topic = try order.topic.map { try TopicName($0) }
      _ = try await RefillCancellation(request, of: order.region, in: $0.regions).run { _ in }
    }
    // As its plan says.
    if let topic = order.topic { try await replace(TopicName(topic), in: order.region) }
  }

  func finishRefills() async throws {
    for order in mix.namespaces.compactMap({ orders(of: $0).first }) {
      if let topic = order.topic {
        try await replace(TopicName(topic), in: order.region)
      } else {
        try await refill(order.region)
      }
    }
    for region in empty.sorted() { try await refill(region) }
  }

  private func orders(of namespace: NamespaceName) -> [RefillOrder] {
    sites.regions.compactMap { sites.policies(of: namespace, in: $0)?.refill }.filter { $0.purpose == .refill }
  }

  private func run(_ request: RefillRequest, in region: String, hasSavedCopy: Bool = false) async throws {
    try await commands.run("refill \(request.topic?.localName ?? "\(request.namespace)") in \(region)") {
      [self] context in
      var operation = RefillOperation(request, of: region, in: context.regions)
      operation.stallTimeout = .seconds(30)
      let covered: [Promise] =
        request.topic.map(judge.messages) ?? judge.messages.filter { $0.topic.namespace == request.namespace }
      let sources: [RegionLife] = sites.regions.filter { $0.name != region && !request.omitted.contains($0.name) }
      let check: () -> Void = judge.willRefill(covered, in: sites.region(region), from: sources)
      let plan: RefillRequest.Proposal = try await operation.plan()
      if request.options.replaces {
        // The command must first replicate what only this copy has, so it excuses no loss.
        judge.willDamage(
          covered.filter { hasSavedCopy || judge.holders(of: $0).count > 1 }, in: sites.region(region),
          by: .operation(.replace))
      }
      do {
        _ = try await operation.run(plan) { self.sites.stage.note("OPERATOR: \($0)") }
      } catch let error where Self.isFinal("\(error)", in: region) {
        try await acceptValues(of: request.namespace, in: region)
        let opening: RegionOpening = RegionOpening(region, in: context.regions)
        let closure: RegionOpening.Plan = try await opening.plan()
        if closure.findings.isEmpty { try await opening.run(closure) { _ in } }
      }
      check()
    }
  }
}
