import Broker
import Catalog
import EventLoops
import Failover
import MetadataStore

/// `/meridian/v1/namespaces/{tenant}/{namespace}/copy`: what operations add to the background audit.
struct CopyRoutes {
  /// Well within the timeout of a command's request.
  private static let timeLimit: TimeAmount = .seconds(8)

  let services: AdminServices

  private var broker: Broker {
    get throws {
      guard let broker = services.sources.member else {
        throw AdminFailure(503, "Region \(services.localCluster) is not running the replication service")
      }
      return broker
    }
  }

  /// A restored region would give a new copy the ledger IDs of the messages that the refill returns.
  private func skipLostLedgers(_ known: [Int64]) async throws {
    let store: PolicyStore = try broker.policies
    let limit: Int64 = try await LedgerNumbers.highest(in: store.metadata)
    guard let last = known.filter({ $0 > 0 && $0 < limit }).max() else { return }
    try await LedgerNumbers.follow(last, in: store.metadata)
  }

  func register(_ routes: inout RouteBuilder) {
    let one: String = "/meridian/v1/namespaces/:tenant/:namespace/copy"
    routes.post("\(one)/audit", needs: .operate) { request in
      guard let to = request.query["to"], try broker.resolver.destinations(of: request.namespace).contains(to) else {
        throw PolicyError(.badRequest, "The query parameter to must be a region that the namespace is replicated to")
      }
      var check = CopyCheck(to: to)
      var pass = try CopyPass(of: request.namespace, in: to, by: broker, until: .now() + Self.timeLimit)
      let begunMs: Int64 = WallClock.nowMs()
      check.problem = await pass.run()
      if check.problem == nil { check.checkedAtMs = begunMs }
      return try .json(check)
    }
    routes.post("\(one)/refill", needs: .operate) { request in
      let (namespace, refill): (NamespaceName, RefillComparison) = try (
        request.namespace, request.json(RefillComparison.self, "comparison")
      )
      let sources: Set<String> = try broker.resolver.destinations(of: namespace).intersection(refill.sources)
      let named: [[TopicName]] = [refill.different, refill.unsent].flatMap { ($0 ?? [:]).values }
      guard named.joined().allSatisfy({ $0.namespace == namespace }) else {
        throw PolicyError(.badRequest, "Invalid comparison: expected topics of \(namespace)")
      }
      try await skipLostLedgers(refill.lastLedgers ?? [])
      let known: [String] = try refill.sources.filter { try broker.policies.cachedCluster($0) != nil }
      let unsent: [String: [TopicName]] = try (refill.unsent ?? [:]).filter {
        try broker.policies.cachedCluster($0.key) != nil
      }
      let found = Shortfall.Entry(ledgerID: -1, entryID: -1, storedAtMs: WallClock.nowMs())
      return try await .json(
        broker.policies.updateCopy(of: namespace) {
          for (peer, topics) in unsent {
            for topic in topics { $0.add(Shortfall(.different, in: topic, last: found), heldBy: peer) }
          }
          guard let different = refill.different else { return $0.awaitComparison(with: sources) }
          $0.concludeRefill(
            of: refill.topic, from: known, different: different, otherValues: Set(refill.otherValues ?? []),
            nowMs: WallClock.nowMs())
        })
    }
    routes.post("\(one)/accepted-loss", needs: .operate) { request in
      try await .json(broker.policies.updateCopy(of: request.namespace) { $0.acceptLoss() })
    }
  }
}
