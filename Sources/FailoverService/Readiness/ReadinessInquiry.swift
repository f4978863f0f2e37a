import Access
import Broker
import Catalog
import EventLoops
import Failover
import MeshHealth
import Verification

/// Collects the facts for a ``Readiness`` in the region that clients would leave. It reaches the target over the link, because
/// brokers have no admin credentials for other regions.
struct ReadinessInquiry: Sendable {
  private struct SchemaComparison {
    let differences: [SchemaDifference]
    let isPartial: Bool
  }

  /// A routine inquiry compares the schemas of so many topics.
  private static let routineSchemas: Int = 1000

  let namespace: NamespaceName
  let target: String
  let broker: Broker
  /// Whether it is repeated all the time, and must therefore be cheap.
  let isRoutine: Bool
  /// After this time, the schemas count as not checked.
  var schemaTimeout: TimeAmount = .seconds(4)
  /// Nil if void transactions must not stop the move.
  var voidOutput: VoidOutputWatch?

  /// - Parameters:
  ///   - facts: of this region.
  ///   - survey: has at least this region's state.
  /// - Returns: also what could not be checked.
  func run(_ facts: FailoverFacts, _ survey: FailoverSurvey, in mesh: Readiness.Mesh) async throws -> (
    readiness: Readiness, unchecked: [String]
  ) {
    let local: String = broker.policies.localCluster
    var readiness: Readiness = Readiness(namespace, to: target, in: mesh)
    readiness.add(.topics(facts), of: local)
    var question: ReadinessCall.Question = ReadinessCall.Question(
      clients: facts.clients, grants: broker.policies.cachedPolicies(for: namespace)?.authPolicies ?? AuthPolicies(),
      regions: [local] + broker.resolver.destinations(of: namespace).sorted(), testsStorage: !isRoutine,
      credentials: facts.clients.isEmpty
        ? nil : broker.configuration.doorkeeper.offer(incarnation: broker.configuration.incarnation).credentials)
    if facts.clients.contains(where: { $0.credential == .certificate }) {
      question.authorities = try await broker.clientAuthorities()
    }
    guard let answer: ReadinessCall.Answer = try await send(.inspect(question: question)) else {
      return (readiness, ["the grants and schemas of \(target), because it runs an earlier release"])
    }
    var (survey, policies): (FailoverSurvey, NamespacePolicies) = (survey, NamespacePolicies())
    survey.states[target] = answer.state
    (policies.replicationQuorum, policies.refill) = (answer.quorum, answer.refill)
    readiness.target = Readiness.Target(survey: survey, facts: answer.facts, policies: policies)
    readiness.topics = [local: facts, target: answer.facts]
    readiness.add(.refusals(clients: answer.refusedClients, grants: answer.missingGrants), of: local)
    readiness.add(.credentials(refused: answer.refusedCredentials ?? []), of: local)
    var unchecked: [String] = []
    let standby: Standby = Standby(namespace: namespace, region: target)
    if !isRoutine {
      readiness.voidOutput = try await voidOutput?.currentResult(for: standby, answer)
    } else if let result = voidOutput?.result(for: standby, answer) {
      (readiness.voidOutput, unchecked) = (result.output, result.unchecked)
    }

    do {
      let found: SchemaComparison = try await withTimeout(schemaTimeout) { try await compareSchemas() }
      readiness.schemas = found.differences
      if found.isPartial { unchecked.append("the schemas beyond the first \(Self.routineSchemas) topics") }
    } catch {
      unchecked.append("the schemas of \(target): \("\(error)".prefix(200))")
    }
    return (readiness, unchecked)
  }

  private func compareSchemas() async throws -> SchemaComparison {
    let own: [SchemaSummary] = try await schemas { try await broker.verification.schemas(in: namespace, after: $0) }
    guard !own.isEmpty else { return SchemaComparison(differences: [], isPartial: false) }
    // The target is read last, so that a version that is registered meanwhile does not look missing.
    let theirs: [SchemaSummary] = try await schemas { try await send(.schemas(after: $0)) ?? [] }
    let isPartial: Bool = isRoutine && max(own.count, theirs.count) >= Self.routineSchemas
    let all: [SchemaDifference] = SchemaDifference.all(in: target, topics: theirs, others: own)
    return SchemaComparison(differences: all.filter { !isPartial || $0.kind != .missing }, isPartial: isPartial)
  }

  private func schemas(_ page: (TopicName?) async throws -> [SchemaSummary]) async throws -> [SchemaSummary] {
    var all: [SchemaSummary] = []
    while !isRoutine || all.count < Self.routineSchemas {
      try Task.checkCancellation()
      let next: [SchemaSummary] = try await page(all.last?.topic)
      guard let last = next.last, last.topic != all.last?.topic else { break }
      all += next
    }
    return all
  }

  private func send<Value: Decodable>(_ call: ReadinessCall) async throws -> Value? {
    try await call.send(to: target, about: namespace, from: broker)
  }
}
