import Broker
import Catalog
import EventLoops
import Topics

/// A feature that a ``TopicSimulation`` exercises and checks during its faults, in addition to the rules of ``History``.
protocol Scenario: AnyObject {
  /// False if the run ends with ``start()``.
  var hasFaults: Bool { get }
  /// Runs before the first fault, and schedules the scenario's events.
  func start() throws
  /// Checks safety. Called four times per second, outside all event loops.
  func check()
  /// Returns true if the scenario has published in place of the applications. Most faults strike at these moments.
  func burst() -> Bool
  /// Runs after the last fault, and ends whatever keeps a region from serving.
  func endChanges() throws
  /// Runs when all regions serve again, and ends whatever keeps replication from finishing.
  func recover() throws
  /// Runs when the applications' messages have been replicated.
  func finish() throws
}

extension Scenario {
  var hasFaults: Bool { true }
  func check() {}
  func endChanges() {}
  func burst() -> Bool { false }
  func recover() {}
}

/// The scenario of a seed. `Tools/simulate/mutants.py` relies on the assignment.
enum ScenarioKind {
  case subscriptions, quorum, failover, unloading, relays, operations, applications, mix

  init?(seed: UInt64) {
    switch seed % 6 {
    case 1: self = .subscriptions
    case 3: self = .quorum
    case 5: self = .failover
    case 4 where seed % 12 == 10: self = .unloading
    case 0 where seed % 24 == 18: self = .operations
    case _ where seed % 4 == 0: self = .relays
    default: return nil
    }
  }

  func make(in mesh: TopicSimulation) -> (any Scenario)? {
    switch self {
    case .subscriptions: SubscriptionScenario(mesh)
    case .quorum: mesh.shape.quorum.map { QuorumScenario(mesh, $0) }
    case .failover: FailoverScenario(mesh)
    case .unloading: UnloadingScenario(mesh)
    case .operations: mesh.shape.operation.map { OperationScenario(mesh, $0) }
    case .applications:
      mesh.shape.story.map { story -> any Scenario in
        story.election.map { ElectionScenario(mesh, story, $0) } ?? ApplicationScenario(mesh, story)
      }
    case .mix: MixScenario(mesh)
    case .relays: mesh.shape.plot.map { RelayScenario(mesh, $0) }
    }
  }
}

extension RegionLife {
  /// Repeats an admin call at the owner of a topic until it succeeds or the region is lost. Attempts never overlap.
  func operate(
    _ what: String, on kind: MeshShape.Kind = .plain, _ call: @escaping @Sendable (Broker) async throws -> Void,
    then done: @escaping () -> Void = {}
  ) {
    guard !isLost else { return done() }
    func retry() { stage.after(.milliseconds(150)) { self.operate(what, on: kind, call, then: done) } }
    guard isSetUp, let host = owner(of: kind), let broker = host.core?.broker, let machine = host.machine else {
      return retry()
    }
    stage.note("OPERATOR at \(host.name): \(what)")
    let succeeded = NIOLockedValueBox<Bool?>(nil)
    machine.run { [stage] in
      do {
        try await call(broker)
        succeeded.withLockedValue { $0 = true }
      } catch {
        stage.note("OPERATOR failed to \(what): \(error)")
        succeeded.withLockedValue { $0 = false }
      }
    }
    func poll() {
      let outcome = succeeded.withLockedValue { $0 }
      if outcome == true { return done() }
      if outcome == false || machine.isDead { return retry() }
      stage.after(.milliseconds(20), poll)
    }
    poll()
  }

  /// Like ``operate(_:on:_:then:)``, and advances time until the call has succeeded.
  func operateAndWait(
    _ what: String, on kind: MeshShape.Kind = .plain, _ call: @escaping @Sendable (Broker) async throws -> Void
  ) throws {
    var isDone = false
    operate(what, on: kind, call) { isDone = true }
    try stage.run(atMost: .seconds(30)) { isDone ? nil : "\(what) in \(name)" }
  }

  /// An operator drops the plain topic's replication backlog for a region, which leaves a gap there.
  func skipReplication(to other: String, then done: @escaping () -> Void = {}) {
    operate("skip the replication backlog for \(other)") { [self] broker in
      guard let topic = broker.topics.loadedTopic(MeshShape.Kind.plain.name) else { return }
      // A gap in the only relay would block the regions after it until a refill.
      guard shape.layout ?? .full == .full || other == shape.regions.last else { return }
      let last = try await topic.onLoop { $0.log.lastConfirmed }
      history.allowGap(from: self, to: other)
      // A skip needs the link. It finds a backlog only between the link's return and the opening of the stream.
      for _ in 0..<150 {
        if (try? await topic.skipReplication(.max, through: last, to: other)) != nil { return }
        try await pause(for: TimeAmount.milliseconds(15))
      }
    } then: {
      done()
    }
  }
}
