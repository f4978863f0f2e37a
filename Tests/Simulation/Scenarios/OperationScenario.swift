import Catalog
import EventLoops
import MeshOperations

/// Runs an operation during the faults, where it can fail or be killed, and repeats it afterwards. `verify` must then agree
/// with the ``History``.
final class OperationScenario: Scenario, @unchecked Sendable {
  private static let namespace: NamespaceName = MeshShape.Kind.plain.name.namespace

  private let mesh: TopicSimulation
  private let plot: OperationPlot
  private let admin: Operator
  private let steps: RelayOperator
  private let verifier: VerifyCheck
  /// Completes the operation after the faults.
  private var conclude: () throws -> Void = {}

  init(_ mesh: TopicSimulation, _ plot: OperationPlot) {
    (self.mesh, self.plot, admin, steps) = (mesh, plot, Operator(mesh), RelayOperator(mesh))
    verifier = VerifyCheck(mesh, admin)
  }

  private var stage: Stage { mesh.stage }

  func start() throws {
    switch plot {
    case .join: connect(.join) { JoinOperation($0, namespaces: [Self.namespace]) }
    case .enable: connect(.enable) { EnableOperation(Self.namespace, in: $0) }
    case .refill: try refill()
    case .gap: try acceptGap()
    case .verify:
      try steps.warmUp()
      duringFaults(verifier.beginDuringFaults)
    }
  }

  func endChanges() throws {
    try admin.awaitCommands()
    try conclude()
  }

  func finish() throws {
    if mesh.shape.keepsEverything { try verifier.expectEqual() }
    if plot == .verify { try verifier.expectDifference(steps) }
  }

  private func duringFaults(_ begin: @escaping () -> Void) {
    for time in [0...1500, 2000...3500] { stage.after(stage.milliseconds(time), begin) }
  }

  /// Every message must reach every region, including those that were published before the operation.
  private func connect<Operation: MeshOperation & Sendable>(
    _ milestone: Milestone, _ make: @escaping @Sendable ([RegionClient]) -> Operation
  ) {
    let command: Operator.Command<Void> = { [self] in _ = try await make(clients(in: $0)).run { _ in } }
    duringFaults { [self] in admin.begin(plot.rawValue, command) }
    conclude = { [self] in
      // A link gets the addresses of the brokers that are running.
      try stage.run(atMost: .seconds(60)) {
        mesh.regions.flatMap(\.brokers).first { !$0.hasSession }.map { "\($0.name) does not serve" }
      }
      try admin.complete(plot.rawValue, command)
      stage.tally.note(milestone)
      mesh.history.join()
    }
  }

  private func clients(in regions: RegionSet) async throws -> [RegionClient] {
    var (regions, clients): (RegionSet, [RegionClient]) = (regions, [])
    for name in mesh.shape.regions { clients.append(try await regions.region(name)) }
    return clients
  }

  /// The new region is empty: the operation must also restore its links, tenant and namespace.
  private func refill() throws {
    try steps.warmUp()
    let old: RegionLife = stage.dice.pick(mesh.regions)
    for other in mesh.regions where other !== old { try steps.publish(in: old, only: [other.name]) }
    try steps.settle()
    // The sources cannot know that the messages which they lack had never left the region.
    mesh.history.allowsGapRecords = true
    mesh.rebuild(old, staysEmpty: true)
    let isDone: NIOLockedValueBox<Bool> = NIOLockedValueBox(false)
    let command: Operator.Command<Void> = { [stage] regions in
      guard !isDone.withLockedValue({ $0 }) else { return }
      var operation: RefillOperation = RefillOperation(RefillRequest(Self.namespace), of: old.name, in: regions)
      operation.stallTimeout = .seconds(10)
      _ = try await operation.run { stage.note("OPERATOR: \($0)") }
      isDone.withLockedValue { $0 = true }
    }
    duringFaults { self.admin.begin("refill", command) }
    conclude = { [self] in
      try admin.complete("refill", command)
      stage.tally.note(.refill)
      try steps.checkRefill(of: old)
    }
  }

  private func acceptGap() throws {
    let gap: GapCheck = try GapCheck(mesh, admin, steps)
    let isAcceptedFirst: Bool = stage.dice.percent(50)
    try gap.expect(warning: true)
    if isAcceptedFirst { try gap.accept() }
    conclude = {
      try gap.expect(warning: !isAcceptedFirst)
      if !isAcceptedFirst { try gap.accept() }
    }
  }
}
