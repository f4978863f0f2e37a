import Catalog
import EventLoops
import Failover
import Ownership
import Statistics
import TopicLog
import Topics

/// Finds what could stop the failovers of some namespaces, without loading a topic. The facts have a few examples of each
/// flaw, and no other topics, so their size does not grow with a namespace.
package struct TopicGlance: Codable, Sendable {
  private enum Flaw {
    case unreplicatedTopic, unreplicatedSubscription, exemptSubscription, wouldSkip, refusedCopy, rolledBack,
      transactions
  }

  private static let examples: Int = 10
  /// Of the unloaded topics, so many are looked up in the metadata store.
  private static let mostReads: Int = 50
  private static let mostClients: Int = 2000

  private let targets: [Standby]

  /// - Parameter targets: this region itself stands for a failover to it.
  package init(at targets: [Standby]) { self.targets = targets }

  /// Asks every broker of the region. Returns the facts for each target, in order.
  package func facts(around broker: Broker) async -> [FailoverFacts] {
    var all: [FailoverFacts] = await answer(by: broker)
    let others: [[FailoverFacts]] = await (broker.ownership?.others ?? []).concurrentMap { other in
      do {
        return try await withTimeout(.seconds(3), on: broker.context.group.any()) {
          try await broker.peers.ask(other, .glance(at: self))
        }
      } catch {
        let failure: FailoverFacts = FailoverFacts(
          topics: [], clients: [], problems: ["broker \(other.broker): \(error)"])
        return targets.map { _ in failure }
      }
    }
    for (index, facts) in others.flatMap({ zip(all.indices, $0) }) {
      all[index].topics += facts.topics
      all[index].clients += facts.clients
      all[index].libraries = ConnectedLibrary.examples(of: (all[index].libraries ?? []) + (facts.libraries ?? []))
      all[index].problems += facts.problems
      all[index].admission?.add(facts.admission?.holds ?? [])
    }
    return all
  }

  func answer(by broker: Broker) async -> [FailoverFacts] {
    let left: Set<NamespaceName> = Set(targets.filter { $0.region != broker.policies.localCluster }.map(\.namespace))
    var clients: [NamespaceName: Set<FailoverFacts.Client>] = [:]
    var libraries: [NamespaceName: [ConnectedLibrary]] = [:]
    if !left.isEmpty {
      let found: [(NamespaceName, [ConnectedLibrary])] = await broker.sessions.collect { session in
        left.intersection(session.topicUses.map(\.topic.namespace)).map { ($0, session.libraries(in: $0)) }
      }
      for (namespace, some) in found { libraries[namespace, default: []] += some }
      for use in await broker.sessions.collect({ $0.failoverClients.filter { left.contains($0.namespace) } }) {
        clients[use.namespace, default: []].insert(use.client)
      }
    }
    var all: [FailoverFacts] = []
    for target in targets {
      var facts: FailoverFacts = FailoverFacts(
        topics: await Self.loaded(for: target, broker), clients: [], problems: [])
      if left.contains(target.namespace) { await Self.addUnloaded(for: target, broker, to: &facts) }
      facts.admission = ProducerHolds(of: target.namespace, in: broker)
      if target.region == broker.policies.localCluster {
        await HoldSearch(namespace: target.namespace, broker: broker).add(to: &facts)
      }
      Self.add(clients[target.namespace] ?? [], to: &facts)
      facts.libraries = ConnectedLibrary.examples(of: libraries[target.namespace] ?? [])
      var counts: [Flaw: Int] = [:]
      facts.topics = facts.topics.sorted { $0.name < $1.name }.filter { topic in
        guard (try? TopicName(topic.name)).flatMap(broker.policies.restoreOrder)?.importer == nil else { return false }
        let flaws: [Flaw] = Self.flaws(of: topic)
        for flaw in flaws { counts[flaw, default: 0] += 1 }
        return flaws.contains { counts[$0, default: 0] <= Self.examples }
      }
      all.append(facts)
    }
    return all
  }

  /// The roles take turns, so that one with many topics does not hide the others.
  private static func add(_ clients: Set<FailoverFacts.Client>, to facts: inout FailoverFacts) {
    let groups: [[String]: [FailoverFacts.Client]] = Dictionary(grouping: clients) { [$0.role, $0.action] }
    let share: Int = clients.count <= mostClients ? .max : max(1, mostClients / groups.count)
    facts.clients = Array(groups.values.flatMap { $0.sorted { $0.topic < $1.topic }.prefix(share) }.prefix(mostClients))
    guard facts.clients.count < clients.count else { return }
    facts.problems.append("the grants for \(clients.count - facts.clients.count) more topics in use were not compared")
  }

  private static func flaws(of topic: FailoverFacts.Topic) -> [Flaw] {
    let local: [FailoverFacts.Subscription] = topic.subscriptions.filter { !$0.isReplicated && topic.isReplicated }
    let all: [(flaw: Flaw, isPresent: Bool)] = [
      (.unreplicatedTopic, !topic.isReplicated),
      (.unreplicatedSubscription, local.contains { $0.isExempt != true }),
      (.exemptSubscription, local.contains { $0.isExempt == true }),
      (.wouldSkip, topic.subscriptions.contains { $0.copy?.wouldSkip == true }),
      (.refusedCopy, topic.subscriptions.contains(where: \.isStuck)),
      (.rolledBack, topic.isRolledBack == true), (.transactions, topic.transactions != nil),
    ]
    return all.filter(\.isPresent).map(\.flaw)
  }

  private static func loaded(for target: Standby, _ broker: Broker) async -> [FailoverFacts.Topic] {
    var topics: [Topic] = []
    for case .persistent(let topic) in broker.directory.all(in: target.namespace) where !topic.name.isSystemTopic {
      topics.append(topic)
    }
    let isOwn: Bool = target.region == broker.policies.localCluster
    return await topics.flatMap(on: \.eventLoop) { topic in
      var facts: FailoverFacts.Topic = topic.failoverFacts(to: target.region)
      facts.transactions?.removeAll()
      facts.subscriptions.removeAll { isOwn || $0.isReplicated && $0.copy?.wouldSkip != true && !$0.isStuck }
      if isOwn { facts.isReplicated = true }
      return flaws(of: facts).isEmpty ? [] : [facts]
    }
  }

  /// The index knows which topics have a flaw, and their cursors say whether it is intended.
  private static func addUnloaded(for target: Standby, _ broker: Broker, to facts: inout FailoverFacts) async {
    let local: [TopicName] = broker.idleTopics.names(in: target.namespace, limit: examples) {
      $0.destinations?.contains(target.region) == false
    }.names
    facts.topics += local.filter { !$0.isSystemTopic }.map { FailoverFacts.Topic(name: $0.description) }
    let found: (names: [TopicName], total: Int) = broker.idleTopics.names(in: target.namespace, limit: mostReads) {
      $0.destinations?.contains(target.region) == true && $0.replicatedSubscriptions < $0.subscriptions
    }
    if found.total > found.names.count {
      facts.problems.append("\(found.total - found.names.count) more unloaded topics have unreplicated subscriptions")
    }
    for name in found.names.sorted() {
      do {
        guard let policies = broker.resolver.cachedEffectivePolicies(of: name),
          let log = try await StoredLog.read(name: name.storagePath, metadata: broker.context.metadata)
        else { continue }
        var topic: FailoverFacts.Topic = FailoverFacts.Topic(name: name.description)
        (topic.isReplicated, topic.subscriptions) = (
          true, IdleTopic(log, idleSinceMs: 0).unreplicatedSubscriptions(policies)
        )
        facts.topics.append(topic)
      } catch { facts.problems.append("\(name): \(error)") }
    }
  }
}
