import Broker
import Catalog
import EventLoops
import Failover
import MeshOperations
import Ownership

/// The three voters, and an operator's commands to them. Methods that throw advance the time.
final class Electorate: @unchecked Sendable {
  /// Nil in a mesh of three regions.
  private(set) var witness: RegionLife?
  private let mesh: TopicSimulation
  private let plot: ElectionPlot

  init(_ mesh: TopicSimulation, _ plot: ElectionPlot) { (self.mesh, self.plot) = (mesh, plot) }

  private var stage: Stage { mesh.stage }
  private var admin: Operator { Operator(mesh, regions: mesh.shape.voters) }

  var voters: [RegionLife] { mesh.regions + (witness.map { [$0] } ?? []) }

  /// Starts a witness with an empty disk in place of any other, and joins it to both regions.
  func startWitness() throws {
    witness?.lose()
    let life: RegionLife = RegionLife(MeshShape.witness, mesh.shape, mesh.regions[0].internet, mesh.history)
    witness = life
    try stage.run(atMost: .seconds(10)) { life.brokers[0].core == nil ? "the witness does not start" : nil }
    for region in mesh.shape.regions {
      try admin.complete("join \(region) and the witness") {
        var regions: RegionSet = $0
        let near: RegionClient = try await regions.region(region)
        let far: RegionClient = try await regions.region(MeshShape.witness)
        _ = try await JoinOperation([near, far], namespaces: []).run { _ in }
      }
    }
  }

  func enable(_ namespaces: [NamespaceName], active: String, allowsLoss: Bool, messageIDs: MessageIDChoice? = nil)
    throws
  {
    var settings: AutoFailoverOperation.Settings = .init(active: active, witness: witness?.name)
    (settings.observes, settings.continuesAlone) = (plot.isObserving, plot.durability.continuesAlone)
    (settings.allowsLoss, settings.failsBack) = (allowsLoss, plot.steps.contains(.failBack))
    settings.messageIDs = messageIDs
    if plot.lacksRelays { settings.policies = [.replicateSubscriptions] }
    try run(.enable(settings), for: namespaces, as: "enable automatic failover with \(active) active")
  }

  /// The command keeps the votes for a voter that it cannot reach, and tells the operator to repeat it.
  func disable() throws {
    let end: NIODeadline = stage.now + .seconds(30)
    while let absent = try run(.disable, for: [Witness.topic.namespace], as: "disable automatic failover")
      .flatMap({ Array($0.unreachable.keys) + $0.voters.keys }).min()
    {
      guard stage.now < end else { throw Violation("`disable` leaves the vote of \(absent)") }
      try stage.wait(.seconds(1))
    }
  }

  /// Asks a standby to store its own activation, as a forced failover without voters does. It must have no effect.
  func bypass(activating region: RegionLife) throws {
    let present: NamespaceHome = region.home(of: .moving)
    var next: NamespaceHome = NamespaceHome()
    (next.epoch, next.sinceMs, next.region) = (present.epoch + 1, present.sinceMs + 1, region.name)
    (next.previous, next.address) = (present.region, BrokerAddress(mesh.shape.ownRecord(of: region.name)))
    next.takeover = present.region.map { NamespaceHome.Takeover(regions: [$0], lateMessages: .deliver) }
    let decision: FailoverDecision = FailoverDecision(next, basedOn: present)
    let result: Result<FailoverState, any Error> = try admin.attempt("activate \(region.name) without the voters") {
      var regions: RegionSet = $0
      return try await regions.region(region.name).decide(decision, of: Witness.topic.namespace)
    }
    if case .failure(let error) = result, !"\(error)".contains("automatic failover") {
      throw Violation("\(region.name) does not say why it refuses its activation: \(error)")
    }
  }

  /// Orders a planned handover although the region still serves its clients. It must have no effect.
  func claimDrained(_ region: RegionLife, to target: RegionLife) throws {
    let result: Result<AutoFailoverAnswer, any Error> = try admin.attempt("hand over without a drain") {
      var (regions, order): (RegionSet, AutoFailoverOrder) = ($0, AutoFailoverOrder(.handOver))
      (order.region, order.isDrained) = (target.name, true)
      return try await regions.region(region.name).obey(order, in: Witness.topic.namespace)
    }
    guard case .failure(let error) = result, "\(error)".contains("drained") else {
      throw Violation("\(region.name) answers a handover without a drain with \(result)")
    }
  }

  @discardableResult
  private func run(_ change: AutoFailoverOperation.Change, for namespaces: [NamespaceName], as name: String) throws
    -> [AutoFailoverStatus]
  {
    try admin.complete(name) { [stage] regions in
      try await namespaces.concurrentMap { namespace -> AutoFailoverStatus in
        var operation: AutoFailoverOperation = AutoFailoverOperation(change, of: namespace, in: regions)
        (operation.timeout, operation.stepTimeout) = (.seconds(3), .seconds(15))
        return try await operation.run { stage.note("OPERATOR: \($0)") }
      }
    }
  }

  func leader(of voter: RegionLife) -> BrokerHost? {
    let machine: Machine? = voter.metadata.holder(of: ElectorSeat.key)
    return voter === witness ? voter.brokers[0] : voter.brokers.first { $0.machine === machine }
  }

  /// What a voter says about itself; nil if it cannot answer. It advances the time by a moment.
  func state(of voter: RegionLife) -> AutoFailoverState? {
    guard let host = leader(of: voter), let broker = host.core?.broker, let process = host.machine?.process,
      !process.isStopped
    else { return nil }
    let answer: AutoFailoverState?? = try? stage.world.run(on: process.next(), limit: .seconds(2)) {
      try await broker.elector.state(of: Witness.topic.namespace)
    }
    return answer ?? nil
  }

  /// Each voter's stored vote, what it says about itself, and its last decisions.
  func describe() -> [String] {
    voters.flatMap { voter in
      let stored: String = "\(voter.name) stores: \(voter.vote?.summary ?? "no vote"); \(home(of: voter))"
      guard let state = state(of: voter) else { return [stored, "  it has no leader that answers with a state"] }
      let problem: String = state.takeover?.problem.map { ", takeover: \($0)" } ?? ""
      let decisions: [String] = state.decisions.suffix(6).map { "  \(Self.time($0.atMs)) ms \($0.text)" }
      return [stored, "  lease left \(state.leaseLeftMs) ms, silent voters \(state.silentVoters)\(problem)"] + decisions
    }
  }

  private func home(of voter: RegionLife) -> String {
    let home: NamespaceHome = voter.home(of: .moving)
    let step: String = home.transition.map { ", \($0.step) to \($0.to)" } ?? ""
    return voter === witness ? "it is the witness" : "its home is \(home.region ?? "all") in epoch \(home.epoch)\(step)"
  }

  /// The time of the log, from that of a world's wall clock.
  private static func time(_ wallMs: Int64) -> Int64 { wallMs - 1_700_000_000_000 + 1000 }
}
