import Catalog
import Failover
import FoundationEssentials
import MetadataStore

/// Stores the subscriptions of a replaced copy, from before its deletion until a refill has created them again.
struct SavedSubscriptions {
  static let root: String = "/refill-subscriptions/"

  private let metadata: any MetadataStore
  private let prefix: String

  init(of topic: TopicName, in metadata: any MetadataStore) {
    (self.metadata, prefix) = (metadata, "\(Self.root)\(topic.storagePath)/")
  }

  func all() async throws -> [RefillTopic.Subscription] {
    try await metadata.list(prefix: prefix).map {
      try PolicyJSON.decode(RefillTopic.Subscription.self, from: $0.value, what: "saved subscription")
    }
  }

  func add(_ subscriptions: [RefillTopic.Subscription]) async throws {
    for subscription in subscriptions {
      try await metadata.put(key(subscription.name), PolicyJSON.encode(subscription), expected: .any, lease: nil)
    }
  }

  func remove(_ name: String) async throws { try await metadata.delete(key(name)) }

  private func key(_ name: String) -> String {
    prefix + String(Data(name.utf8).base64EncodedString().map { $0 == "/" ? "_" : $0 })
  }
}
