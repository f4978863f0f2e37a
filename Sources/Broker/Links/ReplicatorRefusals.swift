import Catalog
import EventLoops
import Statistics
import Topics

/// What this broker has recently refused to the replicators of Pulsar clusters. Thread-safe.
package final class ReplicatorRefusals: Sendable {
  package enum Request: Sendable { case creation, schema }

  private struct Key: Hashable {
    let request: Request
    let cluster: String
    let topic: TopicName
  }

  private struct Refusal {
    let reason: String
    let until: NIODeadline
    /// Pulsar does not register a refused schema again until it opens a new producer.
    weak var producer: (any AnyObject & Sendable)?

    func applies(at now: NIODeadline) -> Bool { until > now || producer != nil }
  }

  /// A replicator without a producer tries again within a minute, possibly at another broker.
  private static let lifetime: TimeAmount = .seconds(150)
  private static let capacity: Int = 100
  private static let longestReason: Int = 300

  private let refused: NIOLockedValueBox<[Key: Refusal]> = NIOLockedValueBox([:])

  /// - Parameter reason: nil if the request has succeeded, or is no longer needed.
  package func note(
    _ request: Request, of topic: TopicName, by cluster: String, reason: String?,
    producer: (any AnyObject & Sendable)? = nil, now: NIODeadline = .now()
  ) {
    let key: Key = Key(request: request, cluster: cluster, topic: request == .creation ? topic.partitionedTopic : topic)
    refused.withLockedValue { refused in
      refused = refused.filter { $0.value.applies(at: now) && $0.key != key }
      guard let reason, refused.count < Self.capacity else { return }
      refused[key] = Refusal(
        reason: String(reason.prefix(Self.longestReason)), until: now + Self.lifetime, producer: producer)
    }
  }

  func note<Version>(
    registration result: Result<Version, some Error>, in topic: TopicName, by cluster: String,
    _ producer: TopicProducer?
  ) {
    guard case .failure(let failure) = result else { return note(.schema, of: topic, by: cluster, reason: nil) }
    let error: BrokerError = BrokerError.wrap(failure)
    if error.kind == .incompatibleSchema {
      note(.schema, of: topic, by: cluster, reason: error.message, producer: producer)
    }
  }

  package func current(in region: String, now: NIODeadline = .now()) -> [ReplicatorRefusal]? {
    ReplicatorRefusal.listed(
      refused.withLockedValue { $0 }.filter { $0.value.applies(at: now) }.map { key, value in
        ReplicatorRefusal(
          from: key.cluster, to: region, namespace: "\(key.topic.namespace)", topic: "\(key.topic)",
          reason: value.reason, remedy: Self.remedy(for: key))
      })
  }

  private static func remedy(for key: Key) -> String {
    switch key.request {
    case .creation: "Create the topic, or make the link's role an admin of tenant \(key.topic.namespace.tenant)."
    case .schema:
      "Upload the schema or, if it is compatible, run `meridian namespaces set-replicator-schema-update "
        + "\(key.topic.namespace) --enable`. Then unload the topic in \(key.cluster)."
    }
  }
}
