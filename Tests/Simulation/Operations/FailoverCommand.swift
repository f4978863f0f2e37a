import Catalog
import EventLoops
import Failover
import MeshOperations

/// What an operator does to the namespace that fails over.
enum FailoverCommand {
  case planned, forced, forcedWithHold, cancel, release, endHold

  struct Outcome {
    let home: NamespaceHome
    let unconfirmed: [String: String]
  }

  private static let namespace: NamespaceName = MeshShape.Kind.moving.name.namespace
  private static let stepTimeout: Duration = .seconds(3)

  var isForced: Bool { self == .forced || self == .forcedWithHold }

  /// Runs the whole operation if the mesh has admin servers, and otherwise only its coordinator, which costs less.
  /// - Parameter onEvent: an error that it throws kills the command.
  func run(
    to target: String, in mesh: TopicSimulation, on machine: Machine,
    onEvent: @escaping @Sendable (FailoverCoordinator.Event) throws -> Void
  ) async throws -> Outcome {
    let url: String = "pulsar://\(mesh.shape.hosts(of: target, port: 6650))"
    guard mesh.shape.hasAdmin else {
      var sites: [String: any FailoverSite] = [:]
      for region in mesh.regions { sites[region.name] = RemoteSite(region: region, caller: machine) }
      var coordinator: FailoverCoordinator = FailoverCoordinator(Self.namespace, sites: sites)
      (coordinator.stepTimeout, coordinator.patience) = (Self.stepTimeout, .milliseconds(500))
      coordinator.onEvent = onEvent
      let outcome: FailoverCoordinator.Outcome = try await run(coordinator, to: target, at: url)
      return Outcome(home: outcome.home, unconfirmed: outcome.unconfirmed)
    }
    let stage: Stage = mesh.stage
    let regions: FailoverMesh = try await FailoverMesh(Operator(mesh).regions(from: machine), timeout: .seconds(5))
    let result: FailoverResult = try await operate(on: regions, to: target, at: url) { event in
      do { try onEvent(event) } catch { stage.after(.zero) { machine.crash() } }
    }
    if self == .planned || isForced { stage.tally.note(isForced ? .forcedFailover : .plannedFailover) }
    return Outcome(home: result.home ?? NamespaceHome(), unconfirmed: result.unconfirmed ?? [:])
  }

  private func run(_ coordinator: FailoverCoordinator, to target: String, at url: String) async throws
    -> FailoverCoordinator.Outcome
  {
    switch self {
    case .cancel: return try await coordinator.cancel()
    case .release: return try await coordinator.release()
    case .endHold: return try await coordinator.endHold(discarding: false)
    case .planned, .forced, .forcedWithHold:
      var (options, cluster): (FailoverCoordinator.Options, ClusterData) = (.init(), .init())
      cluster.brokerServiceUrl = url
      (options.isForced, options.holds, options.address) = (isForced, self == .forcedWithHold, BrokerAddress(cluster))
      return try await coordinator.run(to: target, options)
    }
  }

  private func operate(
    on regions: FailoverMesh, to target: String, at url: String,
    onEvent: @escaping @Sendable (FailoverCoordinator.Event) -> Void
  ) async throws -> FailoverResult {
    let change: HomeOperation.Change
    switch self {
    case .cancel: change = .cancel
    case .release: change = .release
    case .endHold: change = .endHold(discarding: false)
    case .planned, .forced, .forcedWithHold:
      var operation: FailoverOperation = FailoverOperation(Self.namespace, to: target, in: regions)
      (operation.isForced, operation.holds) = (isForced, self == .forcedWithHold)
      (operation.serviceURLs, operation.stepTimeout) = ([url], Self.stepTimeout)
      return try await operation.run { $0.event.map(onEvent) }
    }
    return try await HomeOperation(change, of: Self.namespace, in: regions).run(progress: onEvent)
  }
}
