import Access
import Catalog
import EventLoops
import Topics

/// Decides whether another region may write to a topic or a namespace. Thread-safe.
package final class LinkAdmission: Sendable {
  private let context: BrokerContext
  private let resolver: PolicyResolver
  private let catalog: TopicCatalog

  init(context: BrokerContext, resolver: PolicyResolver, catalog: TopicCatalog) {
    (self.context, self.resolver, self.catalog) = (context, resolver, catalog)
  }

  /// The topic that a link message names. Throws unless the sender may replicate to it.
  func admittedTopic(_ text: String, from sender: LinkSender) async throws -> TopicName {
    let name = try TopicName(text)
    try context.configuration.doorkeeper.require(
      Permission(.replicate, name), of: sender.principal, by: context.policies)
    guard name.isPersistent else { throw BrokerError.badRequest("Topic \(name) is not persistent") }
    try await requireAccepted(sender.region, of: name, broughtBy: sender.principal)
    return name
  }

  /// Throws unless the policies of a topic let another region's messages in.
  func requireAccepted(_ region: String, of name: TopicName, broughtBy principal: Principal) async throws {
    let plan = try await resolver.effectivePolicies(name, resolver.namespacePolicies(name.namespace)).plan
    do { try plan.requireAccepted(region, name) } catch {
      context.configuration.doorkeeper.audit?.record(principal, "\(Permission(.replicate, name))", .refused, "\(error)")
      throw error
    }
  }

  package func requireReplicator(_ sender: LinkSender, into namespace: NamespaceName) throws {
    try context.configuration.doorkeeper.require(
      Permission(.replicate, namespace), of: sender.principal, by: context.policies)
    guard context.policies.replicationPlan(in: namespace)?.acceptedClusters?.contains(sender.region) != false else {
      throw BrokerError(.notAllowed, "Region \(sender.region) is not among the allowed clusters of \(namespace)")
    }
  }

  /// Throws while a stream of this region could bring back a topic that was deleted in all regions.
  func requireNoPendingDeletion(of name: TopicName, in region: String) async throws {
    guard let deletions = context.loader.deletions.cached(name) else { return }
    var isPending = deletions.awaits(region)
    if !isPending, deletions.forbidsCreation(by: region, nowMs: WallClock.nowMs()) {
      isPending = try await !catalog.exists(name)
    }
    if isPending {
      throw BrokerError.notReady("Topic \(name) was deleted in all regions: waiting for \(region) to delete its copy")
    }
  }
}
