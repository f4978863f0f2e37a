import Catalog
extension Broker {
  /// Takes what another region has set for all regions. One that cannot be taken does not keep the others out; throws the
  /// first reason.
  func takeGlobalPolicies(_ text: String, from region: String) async throws {
    var failure: (any Error)?
    do {
      let all = try PolicyJSON.decode([GlobalTopicPolicies].self, from: Array(text.utf8), what: "global policies")
      for told in all {
        do {
          let topic = try TopicName(told.topic)
          try await requireAccepted(region, of: topic)
          try await policies.take(told, on: topic)
        } catch {
          failure = failure ?? error
        }
      }
    } catch {
      failure = error
    }
    if let refusal = failure as? PolicyError { throw BrokerError(refusal) }
    if let failure { throw failure }
  }
}
