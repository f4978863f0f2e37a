import Access
import Broker
import Catalog

extension AdminServices {
  /// Nil unless the topic stands for transaction coordinators. ``Route`` admits every authenticated client to that name, so
  /// the usual permission is checked here while transactions are disabled.
  func coordinatorLookup(of topic: TopicName, for request: AdminRequest) throws -> CoordinatorLookup? {
    guard topic.isCoordinatorAssignment else { return nil }
    if let lookup = sources.member.flatMap({ CoordinatorLookup(topic, at: $0) }) { return lookup }
    try initialConfiguration.doorkeeper.require(Permission(.lookUp, topic), of: request.principal, by: policies)
    return nil
  }
}
