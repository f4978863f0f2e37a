import Access
import Broker
import Catalog

extension AdminServices {
  /// Lets a Pulsar cluster that is not a tenant admin create the topics that its replicator's producer could. Pulsar 5 opens
  /// that producer only after it has created the topic.
  func authorizeCreation(of topic: TopicName, hasProperties: Bool, _ request: AdminRequest) throws {
    guard !request.replicatorOf.isEmpty else { return }
    let refusal: PolicyError = PolicyError(.forbidden, "\(request.principal) may not \(Permission(.administer, topic))")
    guard let broker = sources.member, !hasProperties else { throw refusal }
    let reason: String? =
      broker.resolver.allowsAutoCreation(in: topic.namespace) ? nil : "automatic topic creation is disabled"
    for cluster in request.replicatorOf {
      broker.replicatorRefusals.note(.creation, of: topic, by: cluster, reason: reason)
    }
    if let reason { throw PolicyError(.forbidden, "\(refusal.reason), and \(reason)") }
  }
}
