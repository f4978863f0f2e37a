import Broker
import Catalog
import Election
import EventLoops
import LinkWire
import MeshHealth
import Ownership
import Telemetry

/// What a broker does for failovers by itself, apart from elections: it audits copies, watches the standbys and its public address, fails
/// back, and hands over before it stops. Thread-safe.
package final class FailoverAutomation: Sendable {
  private let broker: Broker
  private let reports: (any MeshReporting)?
  private let loop: any EventLoop
  private let audit: CopyAudit
  private let voidOutput: VoidOutputWatch
  private let voteChanges: ChangeSignal
  private let failbacks: AsyncStream<Standby>
  private let task: NIOLockedValueBox<Task<Void, Never>?> = NIOLockedValueBox(nil)

  /// Before the broker starts, so that it announces the capability.
  package init(of broker: Broker, reports: (any MeshReporting)?, on loop: any EventLoop) {
    (self.broker, self.reports, self.loop, voteChanges) = (broker, reports, loop, ChangeSignal(on: loop))
    audit = CopyAudit(of: broker, on: loop)
    voidOutput = VoidOutputWatch(broker, on: loop)
    let orders: AsyncStream<Standby>.Continuation
    (failbacks, orders) = AsyncStream.makeStream()
    broker.linkInbox.register(LinkReadiness.self) { try await ReadinessResponder(broker: broker).receive($0, from: $1) }
    broker.votes.observe { [voteChanges] _, _ in voteChanges.signal() }
    broker.elector.handleTasks { namespace, task in
      if case .failBack(let region) = task { orders.yield(Standby(namespace: namespace, region: region)) }
    }
  }

  package func start() {
    let running: Task<Void, Never> = Task(on: loop) { [self] in
      await withDiscardingTaskGroup { group in
        group.addTask { [audit] in await audit.run() }
        guard !broker.configuration.isWitness else { return }
        group.addTask { [self] in
          var watch: ReadinessWatch = ReadinessWatch(broker, reports, voidOutput)
          defer { voidOutput.keep(only: []) }
          await whileVoting(every: .seconds(1)) { await watch.tick() }
        }
        group.addTask { [self] in
          var watch: AddressWatch = AddressWatch(broker, reports, on: loop)
          await whileVoting(every: .seconds(2)) { await watch.tick() }
        }
        group.addTask { [self] in await HostWatch(broker, on: loop).run() }
        group.addTask { [self] in await whileVoting(every: .seconds(1)) { await cancelAbandonedMoves() } }
        // The elector orders at most one for a namespace in ten minutes.
        for await standby in failbacks { group.addTask { await self.failBack(standby.namespace, to: standby.region) } }
      }
    }
    task.withLockedValue { $0 = running }
  }

  package func stop() { task.withLockedValue { $0.take() }?.cancel() }

  /// Call it before anything else is stopped.
  package func handOver() async {
    broker.elector.note { $0.isStopping = true }
    guard !broker.configuration.isWitness else { return }
    await ShutdownHandover(broker, reports).run()
  }

  func failBack(_ namespace: NamespaceName, to region: String) async {
    var move: PlannedMove = PlannedMove(namespace, to: region, .failback, broker, reports)
    move.voidOutput = voidOutput
    do {
      try await move.requireReady()
      try await move.run()
    } catch {
      broker.logger.warning("failed to fail back", metadata: ["namespace": "\(namespace)", "reason": "\(error)"])
      await broker.elector.report(.failbackFailed(to: region, reason: "\(error)"), in: namespace)
    }
  }

  private func cancelAbandonedMoves() async {
    guard broker.elector.view != nil else { return }
    for namespace in broker.heldMandates.keys.sorted() {
      await broker.logger.attempt("cancel the abandoned failover of \(namespace)") {
        try await UnattendedMove.cancelIfAbandoned(in: namespace, by: broker)
      }
    }
  }

  private func whileVoting(every interval: Duration, _ step: () async -> Void) async {
    while !Task.isCancelled {
      guard await voteChanges.wait(atMost: .seconds(86_400), for: { !broker.votes.isEmpty }) else { continue }
      await step()
      await pauseUnlessCancelled(for: interval)
    }
  }
}

extension Broker {
  /// Of the namespaces that this region serves with automatic failover.
  var heldMandates: [NamespaceName: NamespaceMandate] {
    votes.all.filter { !$0.value.isLost }.mapValues(\.mandate).filter { _, mandate in
      mandate.holder == policies.localCluster && mandate.policy.mode != .off && mandate.takeover == nil
        && mandate.successor == nil
    }
  }
}
