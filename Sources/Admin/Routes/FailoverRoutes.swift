import Broker
import Catalog
import Failover
import Inputs
import TopicLog

/// `/meridian/v1/namespaces/{tenant}/{namespace}/failover`: this region's side of a failover.
struct FailoverRoutes {
  var services: AdminServices

  private var broker: Broker {
    get throws {
      guard let broker = services.sources.member else {
        throw AdminFailure(503, "Region \(services.localCluster) is not running the replication service")
      }
      return broker
    }
  }

  func register(_ routes: inout RouteBuilder) {
    let one = "/meridian/v1/namespaces/:tenant/:namespace/failover"
    SharedAddressRoutes(services: services).register(&routes)
    routes.get("/meridian/v1/failover", needs: .observe) { _ in
      try .json(await broker.elector.completing(broker.failover.states))
    }
    routes.get(one, needs: .observe) { try .json(await broker.failover.state(of: $0.namespace)) }
    routes.post("\(one)/decide", needs: .operate) { request in
      let decision = try request.json(FailoverDecision.self, "failover decision")
      return try audited(await broker.failover.decide(decision, of: request.namespace))
    }
    routes.post("\(one)/settle", needs: .operate) { request in
      let home = try request.json(NamespaceHome.self, "failover record")
      return try audited(await broker.failover.settle(home, of: request.namespace))
    }
    routes.post("\(one)/schemas", needs: .operate) { request in
      let preparation: SchemaPreparation = try request.json(SchemaPreparation.self, "request for schemas")
      let isDone: Bool = try await broker.failover.sendSchemas(preparation, of: request.namespace)
      return try .json(SchemaPreparation.Answer(isDone: isDone))
    }
    routes.post("\(one)/discard", needs: .operate) { try audited(await broker.failover.discardHeld(of: $0.namespace)) }
    routes.get("\(one)/facts", needs: .administer) { request in
      var facts: FailoverFacts = try await broker.failover.facts(of: request.namespace, to: query("to", request))
      facts.crossNamespaceTransactions = try await broker.transactions.crossing(of: request.namespace)
      return try .json(facts)
    }
    routes.get("\(one)/clients", needs: .administer) { request in
      let ageMs: Int64 = Int64(try request.queryNumber("minimumAgeMs") ?? 0)
      return try .json(await ClientArrivals(of: broker).clients(of: request.namespace, minimumAgeMs: ageMs))
    }
    routes.put("\(one)/clients", needs: .operate) { request in
      let move: ClientMove = try request.json(ClientMove.self, "expected clients")
      try await ClientArrivals(of: broker).expect(move, in: request.namespace)
      return .noContent
    }
    routes.delete("\(one)/clients", needs: .operate) { request in
      try await ClientArrivals(of: broker).expect(nil, in: request.namespace)
      return .noContent
    }
    routes.get("\(one)/cuts", needs: .administer) { try .json(await broker.failover.cuts(of: $0.namespace)) }
    routes.post("\(one)/divergence", needs: .administer) { request in
      let cuts = try request.json([FailoverCut].self, "list of cuts")
      return try .json(await broker.failover.divergence(of: request.namespace, cuts: cuts))
    }
    routes.post("\(one)/divergence/batch", needs: .administer) { request in
      let batch: DivergenceRequest = try request.json(DivergenceRequest.self, "batch of topics")
      return try .json(await broker.failover.answer(batch, in: request.namespace))
    }
    routes.post("\(one)/watermarks", needs: .operate) { request in
      let topics: [TopicName] = try request.json([TopicName].self, "list of topics")
      return try .json(await broker.failover.savedWatermarks(of: topics, in: request.namespace))
    }
    routes.post("\(one)/series", needs: .operate) { request in
      let call: SeriesCall = try request.json(SeriesCall.self, "step of a comparison")
      return try .json(await broker.failover.series(call, in: request.namespace))
    }
    routes.get("\(one)/divergence/entries", needs: .administer) { try .json(await entries($0)) }
    routes.post("\(one)/divergence/void", needs: .administer) { request in
      let query: VoidQuery = try request.json(VoidQuery.self, "query")
      guard try query.topic.namespace == request.namespace else {
        throw PolicyError(.badRequest, "Topic \(query.topic) is not in namespace \(try request.namespace)")
      }
      return try .json(await broker.failover.voidPage(query))
    }
    // A witness has no namespaces, so it cannot grant anything to applications.
    let isWitness: Bool = services.sources.member?.configuration.isWitness == true
    routes.get("\(one)/service-url", needs: isWitness ? .probe : .lookUp) {
      try .json(["serviceUrl": await serviceURL($0)])
    }
    routes.get("\(one)/active", needs: .probe) { request in
      // One answer for every reason, because the caller has no credentials.
      guard try broker.router.isActive(request.namespace) else {
        throw AdminFailure(503, "The namespace is not active in this region")
      }
      return .text("ok")
    }
  }

  private func audited(_ state: FailoverState) throws -> AdminResponse {
    var response = try AdminResponse.json(state)
    response.audited = state.home.summary
    return response
  }

  private func query(_ name: String, _ request: AdminRequest) throws -> String {
    guard let value = request.query[name], !value.isEmpty else {
      throw PolicyError(.badRequest, "The query parameter \(name) is missing")
    }
    return value
  }

  private func entries(_ request: AdminRequest) async throws -> DivergencePage {
    let (topic, namespace) = (try TopicName(query("topic", request)), try request.namespace)
    guard topic.namespace == namespace else {
      throw PolicyError(.badRequest, "Topic \(topic) is not in namespace \(namespace)")
    }
    let after = try query("after", request)
    let parts = after.split(separator: ":", omittingEmptySubsequences: false)
    guard parts.count == 2, let ledger = Int64(parts[0]), let entry = Int64(parts[1]) else {
      throw PolicyError(.badRequest, "\(after.shown) is not a position: expected LEDGER:ENTRY (after)")
    }
    return try await broker.failover.divergentEntries(of: topic, after: Position(ledgerID: ledger, entryID: entry))
  }

  /// What Java's `ControlledClusterFailover` polls: the active region, or this one if all are active.
  private func serviceURL(_ request: AdminRequest) async throws -> String {
    let active: (name: String, address: BrokerAddress) = try await activeRegion(of: request.namespace)
    let isTLS: Bool = try request.flag("tls", default: request.isTLS)
    let url = isTLS ? active.address.serviceURLTLS : active.address.serviceURL
    guard !url.isEmpty else {
      throw PolicyError(
        .preconditionFailed,
        "Region \(active.name) has no \(isTLS ? "TLS" : "plaintext") service URL: use tls=\(!isTLS)")
    }
    return url
  }

  private func activeRegion(of namespace: NamespaceName) async throws -> (name: String, address: BrokerAddress) {
    let broker: Broker = try broker
    if broker.configuration.isWitness {
      guard let home = broker.router.electedHome(of: namespace), let name = home.region, let address = home.address
      else { throw PolicyError(.notFound, "This witness does not vote on namespace \(namespace)") }
      return (name, address)
    }
    if broker.router.isClosed(for: namespace) { throw broker.clientGate.refusal }
    // A region that has just returned or lost its lease must not call the clients back.
    if broker.router.awaitsElection(in: namespace) {
      try await broker.router.awaitElection(in: namespace)
    } else if broker.resolver.home(of: namespace).transition == nil {
      _ = await broker.router.awaitClientAccess(to: namespace, for: .producer)
    }
    let state: FailoverState = try await broker.failover.state(of: namespace)
    return (state.home.region ?? state.region, state.home.address ?? state.address)
  }
}
