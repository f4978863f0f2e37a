import Access
import Catalog
import EventLoops
import Ownership
import Telemetry
import Topics

/// Applies changed policies and defaults to topics and sessions. Thread-safe.
package final class PolicyUpdater: Sendable {
  private let context: BrokerContext
  private let directory: TopicDirectory
  private let sessions: ClientSessions
  private let resolver: PolicyResolver
  private let indexer: IdleIndexer

  init(
    context: BrokerContext, directory: TopicDirectory, sessions: ClientSessions, resolver: PolicyResolver,
    indexer: IdleIndexer
  ) {
    (self.context, self.directory) = (context, directory)
    (self.sessions, self.resolver, self.indexer) = (sessions, resolver, indexer)
  }

  func policyChanged(_ change: PolicyChange) async {
    switch change {
    case .namespace, .tenant:
      if context.configuration.doorkeeper.settings.authorizes { sessions.forEachSession { $0.rightsChanged() } }
    default: break
    }
    if case .namespace(let namespace) = change, resolver.homeEpoch(of: namespace) > 0 {
      sessions.forEachSession { $0.failoverChanged(in: namespace) }
    }
    // A new namespace needs owners, and a replicated one is searched for topics.
    switch change {
    case .namespace, .tenant: context.ownership?.watch.changes.signal()
    default: break
    }
    switch change {
    case .namespace(let namespace): await policiesChanged(namespace)
    case .topicPolicies(let topic):
      indexer.recheckIdleTopic(topic)
      for loaded in directory.all(in: topic.namespace) where loaded.name.partitionedTopic == topic {
        await refresh(loaded)
      }
    case .cluster(let name):
      for case .persistent(let topic) in directory.all {
        topic.eventLoop.execute {
          // Pauses are reported as a change of the local cluster.
          if name == topic.localCluster { topic.relay?.policyChanged() }
          for replicator in topic.runningReplicators.values { replicator.policyChanged() }
        }
      }
    case .tenant(let tenant):
      for namespace in context.policies.namespaces(of: tenant) { await policiesChanged(namespace) }
    case .partitionedTopic: break
    }
  }

  /// Brings the policies of a namespace to its topics. The broker notices changes by itself: this is for callers that
  /// want them in force when it returns.
  package func policiesChanged(_ namespace: NamespaceName) async {
    indexer.recheckIdleTopics(in: namespace)
    for topic in directory.all(in: namespace) { await refresh(topic) }
  }

  /// Returns when the loaded topics have the broker's new defaults.
  func defaultsChanged() async {
    for namespace in context.policies.namespaces() { indexer.recheckIdleTopics(in: namespace) }
    await withTaskGroup(of: Void.self) { tasks in
      for (index, topic) in directory.all.enumerated() {
        if index >= 64 { await tasks.next() }
        tasks.addTask { await self.refresh(topic) }
      }
    }
  }

  func refresh(_ topic: LoadedTopic) async {
    do {
      var applied: EffectivePolicies?
      // Two changes may be on their way at once: the last one to arrive leaves what holds now.
      while true {
        let now = try await resolver.effectivePolicies(topic.name, resolver.namespacePolicies(topic.name.namespace))
        guard now != applied else { return }
        await topic.apply(now)
        applied = now
      }
    } catch {
      context.logger.debug("failed to read policies", metadata: ["topic": "\(topic.name)", "reason": "\(error)"])
    }
  }
}
