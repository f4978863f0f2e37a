import AdminClient
import Catalog

/// A region receives a replicated namespace but keeps nothing, because it has neither retention nor a subscription.
package struct RetentionNotice: Codable, Hashable, Sendable, CustomStringConvertible {
  /// The most topics that ``check(namespace:region:client:)`` inspects.
  private static let topicLimit: Int = 20

  package let namespace: String
  package let region: String
  /// The number of affected topics if other topics of the namespace do keep their messages; otherwise nil.
  package let topics: Int?
  /// Set if the region could not be asked, so that it may well keep the messages.
  private var failure: String?

  package init(namespace: String, region: String) { self.init(namespace: namespace, region: region, topics: nil) }

  init(namespace: String, region: String, topics: Int?) {
    (self.namespace, self.region, self.topics) = (namespace, region, topics)
  }

  /// The problem, without the remedy.
  var problem: String {
    let subject = topics.map { "\($0) topic\($0 == 1 ? "" : "s") of \(namespace)" } ?? namespace
    return "\(region) retains no messages of \(subject): with no retention and no subscription there, "
      + "replicated messages are deleted after they arrive"
  }

  var remedy: String {
    "To keep them: meridian namespaces set-retention \(namespace) --time 1d --size 10G --context \(region)"
  }

  package var description: String {
    failure.map { "failed to check whether \(region) retains the messages of \(namespace): \($0)" }
      ?? "\(problem). \(remedy)"
  }

  /// Asks a region whether it keeps the messages of a namespace. Returns nil if it does, or lacks the namespace.
  package static func check(namespace: String, region: String, client: AdminClient) async -> RetentionNotice? {
    do {
      let name = try NamespaceName(namespace)
      let path = AdminClient.path("/admin/v2/namespaces", name.tenant, name.localName)
      guard try await !hasRetention(path, client) else { return nil }
      let topics = try await client.get(path + "/topics", as: [String].self).map { try TopicName($0) }
        .filter { $0.domain == .persistent }.prefix(topicLimit)
      let unkept = try await withThrowingTaskGroup(of: Bool.self) { group in
        for topic in topics { group.addTask { try await keepsMessages(topic, client) } }
        return try await group.reduce(0) { $0 + ($1 ? 0 : 1) }
      }
      guard topics.isEmpty || unkept > 0 else { return nil }
      return RetentionNotice(namespace: namespace, region: region, topics: unkept < topics.count ? unkept : nil)
    } catch {
      guard (error as? AdminClientError)?.status != 404 else { return nil }
      var notice: RetentionNotice = RetentionNotice(namespace: namespace, region: region)
      notice.failure = "\(error)"
      return notice
    }
  }

  private static func hasRetention(_ namespacePath: String, _ client: AdminClient) async throws -> Bool {
    let own: RetentionPolicies? = try await client.getOptional(namespacePath + "/retention")
    if let own { return own.retentionTimeInMinutes != 0 }
    let settings: [String: String] = try await client.get("/admin/v2/brokers/configuration/runtime")
    return settings["defaultRetentionTimeInMinutes", default: "0"] != "0"
  }

  private static func keepsMessages(_ topic: TopicName, _ client: AdminClient) async throws -> Bool {
    if try await !client.get(AdminClient.path(of: topic) + "/subscriptions", as: [String].self).isEmpty { return true }
    let own: RetentionPolicies? = try await client.getOptional(
      AdminClient.path(of: topic.partitionedTopic) + "/retention")
    return (own?.retentionTimeInMinutes ?? 0) != 0
  }
}
