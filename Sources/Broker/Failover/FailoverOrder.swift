import Access
import Bytes
import Catalog
import EventLoops
import Failover
import Ownership
import TopicLog
import Topics

/// What every broker of a region does with its own topics of a namespace. The names are on the wire: keep them.
package enum FailoverOrder: Codable, Sendable {
  case settle, discard
  case facts(target: String)
  /// An earlier release ignores `topics`, and answers for the whole namespace.
  case cuts(topics: [TopicName]?)
  /// Counts the messages after each topic's cut.
  case divergence(cuts: NameMap<Position>, topics: [TopicName]?)
  /// An earlier release refuses it.
  case transactions(survey: TransactionSurvey)
  /// An earlier release refuses it.
  case series(job: SeriesCall.Job, topics: [TopicName], epoch: Int)
}

/// The result of a ``FailoverOrder`` for some topics.
struct FailoverPart: Codable, Sendable {
  /// The topics that the result covers, including those that failed.
  var covered: [TopicName] = []
  /// The result also covers every topic in these ranges. Absent if the broker runs an earlier release.
  var ranges: [HashRange]?
  var pending: [String] = []
  var topics: [FailoverFacts.Topic] = []
  var clients: [FailoverFacts.Client] = []
  var libraries: [ConnectedLibrary]?
  var lastIDClients: [ConnectedLibrary]?
  var cuts: [FailoverCut] = []
  var divergence: [TopicDivergence] = []
  /// The topics whose cuts or divergence are complete. Absent if the broker runs an earlier release.
  var finished: [TopicName]?
  /// The unloaded topics that later requests will check.
  var unchecked: Int?
  /// True while a broker cannot count them.
  var isListing: Bool?
  var transactions: TransactionSurvey.Page?
  var series: [SeriesAnswer.Result]?

  /// For ``FailoverState/uncheckedTopics``.
  var uncheckedTopics: Int? { isListing == true ? 0 : unchecked }

  mutating func add(_ other: FailoverPart) {
    covered += other.covered
    if let more = other.ranges { ranges = (ranges ?? []) + more }
    pending += other.pending
    topics += other.topics
    clients += other.clients
    if let more = other.libraries { libraries = (libraries ?? []) + more }
    if let more = other.lastIDClients { lastIDClients = (lastIDClients ?? []) + more }
    cuts += other.cuts
    divergence += other.divergence
    if let more = other.finished, finished?.append(contentsOf: more) == nil { finished = more }
    if let more = other.unchecked { unchecked = (unchecked ?? 0) &+ more }
    if let more = other.series, series?.append(contentsOf: more) == nil { series = more }
    isListing = isListing ?? other.isListing
    if let more = other.transactions, transactions?.add(more) == nil { transactions = more }
  }
}

extension FailoverOrder {
  /// How many topics work at a time. Most of them only wait for the network.
  private static let width: Int = 1024

  func carryOut(in namespace: NamespaceName, by broker: Broker) async throws -> FailoverPart {
    // From the store: another broker may have written it a moment ago.
    let home = try await broker.policies.policies(for: namespace).home ?? NamespaceHome()
    switch self {
    case .cuts(let topics):
      return try await DivergenceCheck(broker: broker, home: home, cuts: nil).run(on: topics, in: namespace)
    case .divergence(let cuts, let topics):
      return try await DivergenceCheck(broker: broker, home: home, cuts: cuts).run(on: topics, in: namespace)
    case .series(let job, let topics, let epoch):
      guard epoch == home.epoch, epoch == broker.resolver.home(of: namespace).epoch else {
        return FailoverPart(pending: ["it is not in failover epoch \(epoch)"])
      }
      if topics.isEmpty { await broker.policyUpdater.policiesChanged(namespace) }
      return await SeriesWork(job: job, home: home, broker: broker).run(on: topics)
    case .transactions(let survey) where survey.epoch != home.epoch:
      throw BrokerError.notReady("Namespace \(namespace) is not in failover epoch \(survey.epoch)")
    case .settle, .discard, .facts, .transactions: await broker.policyUpdater.policiesChanged(namespace)
    }
    let (selected, rest): (Set<TopicName>, FailoverPart) = try await select(in: namespace, home, by: broker)
    let names: [TopicName] = selected.filter {
      $0.isPersistent && broker.context.owns($0) && !broker.policies.isBeingDeleted($0)
    }.sorted()
    let deadline = NIODeadline.now() + .seconds(1)
    var all = await withTaskGroup(of: FailoverPart.self) { group in
      var all = FailoverPart(covered: names)
      for (index, name) in names.enumerated() {
        if index >= Self.width, let part = await group.next() { all.add(part) }
        group.addTask {
          do {
            return try await carryOut(on: broker.topics.existingTopic(name), home, until: deadline)
          } catch let error as BrokerError where error.kind == .topicNotFound {
            return FailoverPart()
          } catch {
            return FailoverPart(pending: ["\(name): \(error)"])
          }
        }
      }
      for await part in group { all.add(part) }
      return all
    }
    all.add(rest)
    all.transactions?.limit()
    if case .facts = self {
      all.libraries = ConnectedLibrary.examples(of: await broker.sessions.collect { $0.libraries(in: namespace) })
      all.lastIDClients = broker.sessions.lastIDRequests.clients(in: namespace)
      all.clients += await broker.sessions.collect {
        $0.failoverClients.filter { $0.namespace == namespace }.map(\.client)
      }
    }
    return all
  }

  private func carryOut(on topic: Topic, _ home: NamespaceHome, until deadline: NIODeadline) async throws
    -> FailoverPart
  {
    // Only `settle` waits for a failover in progress.
    var epoch = home
    epoch.transition = nil
    var part = FailoverPart()
    switch self {
    case .settle: try await topic.settle(home, until: deadline)
    case .facts(let target): part.topics = [await topic.perform { $0.failoverFacts(to: target) }]
    case .discard:
      guard home.heldRegions.contains(topic.localCluster) else { throw BrokerError.notReady("the hold has ended") }
      try await topic.settle(epoch, until: deadline)
      try await topic.discardReplicationBacklog()
    case .transactions(let survey):
      try await topic.settle(epoch, until: deadline)
      part.transactions = survey.page(of: try await topic.undecidedTransactions(in: survey.epoch))
    case .cuts, .divergence, .series: break
    }
    return part
  }
}

extension ClientSession {
  /// The topics of the producers and consumers, except for replicators.
  var topicUses: [(topic: TopicName, action: String)] {
    var uses: [(topic: TopicName, action: String)] = []
    for case .open(_, let topic, let producer, _) in producers.values where !producer.kind.isReplicator {
      uses.append((topic.name, "produce"))
    }
    for case .open(let topic, _, _, _, _) in consumers.values { uses.append((topic.name, "consume")) }
    return uses
  }

  /// Empty if the connection does not use the namespace, or has come through its shared address, where any library follows.
  func libraries(in namespace: NamespaceName) -> [ConnectedLibrary] {
    guard !usesSharedAddress(of: namespace) else { return [] }
    return topicUses.map(\.topic).filter { $0.namespace == namespace }.min().map { [connectedLibrary(using: $0)] } ?? []
  }

  func connectedLibrary(using topic: TopicName) -> ConnectedLibrary {
    ConnectedLibrary(
      version: client?.version ?? "", role: identity.principal.role?.text, topic: topic.partitionedTopic.description,
      isProxied: client?.isProxied == true)
  }

  var failoverClients: [(namespace: NamespaceName, client: FailoverFacts.Client)] {
    guard let role = identity.principal.role?.text else { return [] }
    return topicUses.map {
      (
        $0.topic.namespace,
        FailoverFacts.Client(
          role: role, topic: $0.topic.partitionedTopic.description, action: $0.action,
          credential: identity.principal.credential)
      )
    }
  }
}
