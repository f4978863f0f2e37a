import Catalog
import Election
import EventLoops
import Failover
import FoundationEssentials
import LinkWire

/// Answers a ``LinkedRegion``. Only the regions that vote on a namespace may ask, but any of its regions may compare topics.
struct FailoverCallReceiver: Sendable {
  private static let maximumBytes: Int = 1 << 20

  let broker: Broker

  func receive(_ message: LinkFailover, from sender: LinkSender) async throws -> LinkFailover {
    guard let namespace = try? NamespaceName(message.namespace), message.body.count <= Self.maximumBytes else {
      throw BrokerError.badRequest("Invalid failover call: expected a namespace name and at most 1 MiB")
    }
    try broker.linkAdmission.requireReplicator(sender, into: namespace)
    let call: FailoverCall = try PolicyJSON.decode(FailoverCall.self, from: Array(message.body), what: "failover call")
    try requirePermission(for: call, in: namespace, from: sender)
    func encode(_ value: some Codable) throws -> Data { Data(try PolicyJSON.encode(value)) }
    var reply: LinkFailover = LinkFailover()
    reply.namespace = message.namespace
    reply.body = try encode(await carryOut(call, in: namespace, for: sender.region))
    return reply
  }

  private func requirePermission(for call: FailoverCall, in namespace: NamespaceName, from sender: LinkSender) throws {
    if case .series = call {
      guard !broker.resolver.destinations(of: namespace).contains(sender.region) else { return }
      throw BrokerError(.notAllowed, "Namespace \(namespace) is not replicated to region \(sender.region)")
    }
    guard sender.relayedFor == nil else { throw BrokerError(.notAllowed, "A voter's calls need a direct link") }
    guard let mandate = broker.context.votes.vote(of: namespace)?.mandate, mandate.needsLease,
      mandate.policy.regions.contains(sender.region)
    else {
      throw BrokerError(.notAllowed, "Namespace \(namespace) has no automatic failover with region \(sender.region)")
    }
  }

  private func carryOut(_ call: FailoverCall, in namespace: NamespaceName, for region: String) async throws
    -> any Codable
  {
    switch call {
    case .state: return try await broker.failover.state(of: namespace)
    case .mandate: return broker.context.votes.vote(of: namespace)?.mandate
    case .fence(let term): return try await broker.failover.fence(term, in: namespace)
    case .decide(let decision):
      try requireInRange(decision.home)
      return try await broker.failover.decide(decision, of: namespace)
    case .settle(let home):
      try requireInRange(home)
      return try await broker.failover.settle(home, of: namespace)
    case .prepare(let address):
      var order: AutoFailoverOrder = AutoFailoverOrder(.prepare)
      order.address = address
      return try await broker.autoFailover.obey(order, in: namespace)
    case .handOver(let target, let isDrained):
      guard target == region else {
        throw BrokerError(.notAllowed, "Region \(region) may request a handover only to itself")
      }
      var order = AutoFailoverOrder(.handOver)
      (order.region, order.isDrained) = (region, isDrained)
      return try await broker.autoFailover.obey(order, in: namespace)
    case .watermarks(let topics): return try await broker.failover.savedWatermarks(of: topics, in: namespace)
    case .series(let call): return try await broker.failover.series(call, in: namespace)
    case .collectionState: return try await broker.refill.refillState(of: namespace, to: region)
    case .collect(let order):
      guard order.purpose == .failover, order.region == region, order.inherited == nil, !order.holdsProducers,
        broker.context.votes.vote(of: namespace)?.mandate.holder == region
      else { throw BrokerError(.notAllowed, "Region \(region) may collect messages only after it has been elected") }
      return try await broker.refill.store(order, in: namespace)
    case .topics(let after): return try await broker.refill.refillTopics(in: namespace, after: after)
    case .progress(let order, let topics):
      return try await broker.refill.perform(
        topics.map { RefillStep($0, .progress(order: order, through: nil)) }, in: namespace)
    }
  }

  private func requireInRange(_ home: NamespaceHome) throws {
    guard !home.mayArrive(nowMs: WallClock.nowMs()) else { return }
    throw BrokerError.badRequest(
      "Invalid failover record: epoch \(home.epoch) or revision \(home.revision) is out of range")
  }
}
