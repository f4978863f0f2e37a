import Broker
import Catalog
import EventLoops
import Failover

/// Stands for the failover and refill routes of a region's admin API. Each request goes to any running broker.
struct RemoteSite: FailoverSite, RefillSite, @unchecked Sendable {
  let region: RegionLife
  /// Where the command runs.
  let caller: Machine

  func state(of namespace: NamespaceName) async throws -> FailoverState {
    try await call(within: .seconds(1)) { try await $0.failover.state(of: namespace) }
  }

  func decide(_ decision: FailoverDecision, of namespace: NamespaceName) async throws -> FailoverState {
    try await call { try await $0.failover.decide(decision, of: namespace) }
  }

  func settle(_ home: NamespaceHome, of namespace: NamespaceName) async throws -> FailoverState {
    try await call { try await $0.failover.settle(home, of: namespace) }
  }

  func discardHeld(of namespace: NamespaceName) async throws -> FailoverState {
    try await call { try await $0.failover.discardHeld(of: namespace) }
  }

  func sendSchemas(_ request: SchemaPreparation, of namespace: NamespaceName) async throws -> Bool {
    try await call { try await $0.failover.sendSchemas(request, of: namespace) }
  }

  var refill: (any RefillSite)? { self }

  func refillState(of namespace: NamespaceName, to target: String) async throws -> RefillState {
    try await call { try await $0.refill.refillState(of: namespace, to: target) }
  }

  func store(_ order: RefillOrder, in namespace: NamespaceName) async throws -> RefillState {
    try await call { try await $0.refill.store(order, in: namespace) }
  }

  func removeOrder(_ id: Int64, in namespace: NamespaceName, restored incarnation: String?) async throws -> RefillState
  {
    try await call { try await $0.refill.removeOrder(id, in: namespace, restored: incarnation) }
  }

  func refillTopics(in namespace: NamespaceName, after: TopicName?) async throws -> RefillListing {
    try await call { try await $0.refill.refillTopics(in: namespace, after: after) }
  }

  func perform(_ steps: [RefillStep], in namespace: NamespaceName) async throws -> [RefillAnswer] {
    try await call { try await $0.refill.perform(steps, in: namespace) }
  }

  /// The request or its response can be lost, and the broker can carry it out after the caller has given up.
  private func call<Answer: Sendable>(
    within timeout: TimeAmount = .seconds(3), _ body: @escaping @Sendable (Broker) async throws -> Answer
  ) async throws -> Answer {
    let (stage, internet) = (region.stage, region.internet)
    guard !region.isLost, let host = stage.network.pick(1, of: region.brokers.filter { $0.core != nil }).first,
      let broker = host.core?.broker, let far = host.machine
    else { throw BrokerError.notReady("no broker is running") }
    let (answers, answer) = AsyncThrowingStream.makeStream(of: Answer.self)
    stage.after(timeout) { answer.finish() }
    if let there = internet.delay(from: caller, to: far) {
      stage.after(there) {
        far.run {
          do {
            let state = try await body(broker)
            guard let back = region.internet.delay(from: far, to: caller) else { return }
            stage.after(back) { answer.yield(state) }
          } catch {
            answer.finish(throwing: error)
          }
        }
      }
    }
    for try await state in answers { return state }
    throw BrokerError.notReady("\(host.name) does not answer")
  }
}
