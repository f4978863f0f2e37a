import Access
import Broker
import Catalog
import Failover
import FoundationEssentials
import LinkWire
import MeshHealth

/// Answers a ``ReadinessCall``. Only the regions that the namespace is replicated to, or an active one, may ask.
struct ReadinessResponder: Sendable {
  private static let maximumBytes: Int = 4 << 20
  private static let mostRefusals: Int = 100

  let broker: Broker

  func receive(_ message: LinkReadiness, from sender: LinkSender) async throws -> LinkReadiness {
    guard let namespace = try? NamespaceName(message.namespace), message.body.count <= Self.maximumBytes else {
      throw BrokerError.badRequest("Invalid readiness call: expected a namespace name and at most 4 MiB")
    }
    try broker.linkAdmission.requireReplicator(sender, into: namespace)
    let home: NamespaceHome = broker.resolver.home(of: namespace)
    guard home.isActive(sender.region) || broker.resolver.destinations(of: namespace).contains(sender.region) else {
      throw BrokerError(.notAllowed, "Namespace \(namespace) is not replicated to \(sender.region)")
    }
    let body: [UInt8]
    switch try PolicyJSON.decode(ReadinessCall.self, from: Array(message.body), what: "readiness call") {
    case .inspect(let question): body = try PolicyJSON.encode(await answer(question, about: namespace))
    case .schemas(let after):
      body = try PolicyJSON.encode(await broker.verification.schemas(in: namespace, after: after))
    case .expect(let left, let epoch):
      guard epoch == home.epoch, home.isActive(sender.region) else {
        throw BrokerError(.conflict, "Region \(sender.region) does not serve \(namespace) in epoch \(epoch)")
      }
      let arrivals: ClientArrivals = ClientArrivals(of: broker)
      let present: ClientCount = try await arrivals.clients(of: namespace, minimumAgeMs: 0).connected
      try await arrivals.expect(ClientMove(epoch: epoch, left: left, present: present), in: namespace)
      body = try PolicyJSON.encode(true)
    case .topics(let after):
      guard home.region == sender.region else { throw Self.notActive(sender.region, in: namespace) }
      body = try PolicyJSON.encode(await broker.refill.refillTopics(in: namespace, after: after))
    case .examine(let steps):
      guard home.region == sender.region else { throw Self.notActive(sender.region, in: namespace) }
      guard steps.allSatisfy({ if case .examine = $0.action { true } else { false } }) else {
        throw BrokerError(.notAllowed, "A link may examine topics, but not refill them")
      }
      body = try PolicyJSON.encode(await broker.refill.perform(steps, in: namespace))
    }
    var reply: LinkReadiness = LinkReadiness()
    (reply.namespace, reply.body) = (message.namespace, Data(body))
    return reply
  }

  private static func notActive(_ region: String, in namespace: NamespaceName) -> BrokerError {
    BrokerError(.notAllowed, "Region \(region) is not the active region of \(namespace)")
  }

  private func answer(_ question: ReadinessCall.Question, about namespace: NamespaceName) async throws
    -> ReadinessCall.Answer
  {
    let policies: NamespacePolicies = try await broker.policies.policies(for: namespace)
    let own: Standby = Standby(namespace: namespace, region: broker.policies.localCluster)
    var state: FailoverState = try await broker.failover.state(of: namespace)
    state.auto?.decisions = []
    var answer: ReadinessCall.Answer = ReadinessCall.Answer(
      state: state, facts: await TopicGlance(at: [own]).facts(around: broker)[0], quorum: policies.replicationQuorum,
      refill: policies.refill)
    answer.examinesTopics = true
    if question.testsStorage { answer.facts.storageProblem = await broker.failover.testStorage() }
    let access: AccessConfiguration = broker.configuration.doorkeeper.settings
    let tenant: TenantInfo? = broker.policies.cachedTenant(namespace.tenant)
    let comparison: Readiness.Observation = .comparing(
      question.grants, FailoverFacts(topics: [], clients: question.clients, problems: []), in: namespace,
      regions: Set(question.regions)
    ) { access.wouldAllow($0, $1, tenant: tenant, namespace: policies) }
    if case .refusals(let clients, let grants) = comparison {
      answer.refusedClients = Array(clients.sorted().prefix(Self.mostRefusals))
      answer.missingGrants = Array(grants.sorted().prefix(Self.mostRefusals))
    }
    if var source = question.credentials {
      let doorkeeper: Doorkeeper = broker.configuration.doorkeeper
      var offer: CredentialOffer = doorkeeper.offer(incarnation: broker.configuration.incarnation)
      if let theirs = question.authorities {
        source.authorities = theirs
        offer.credentials.authorities = try await broker.clientAuthorities()
      }
      let forecast: CredentialForecast = CredentialForecast(
        from: source.withinLimits(), to: own.region, offer,
        shared: doorkeeper.sharedCredentials(in: namespace))
      answer.refusedCredentials = Array(
        forecast.refusals(of: question.clients, access, policies).prefix(Self.mostRefusals))
    }
    return answer
  }
}
