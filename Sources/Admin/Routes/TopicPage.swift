import Catalog

/// A request for one page of a namespace's persistent topics. A page with fewer than `limit` topics is the last one.
struct TopicPage {
  private static let limits: ClosedRange<Int> = 1...100_000

  private let namespace: NamespaceName
  private let after: TopicName?
  private let limit: Int

  /// Nil if the request has neither `limit` nor `after`.
  init?(_ request: AdminRequest) throws {
    guard request.query["limit"] != nil || request.query["after"] != nil else { return nil }
    namespace = try request.namespace
    limit = try request.queryNumber("limit") ?? 1000
    after = try request.query["after"].map { try TopicName($0) }
    guard Self.limits.contains(limit) else {
      throw BrokerError.badRequest("invalid limit \(limit): expected 1 to \(Self.limits.upperBound)")
    }
    if let after, after.namespace != namespace {
      throw BrokerError.badRequest("invalid after \"\(after)\": expected the full name of a topic in \(namespace)")
    }
  }

  func read(_ services: AdminServices, where isShown: (TopicName) -> Bool) async throws -> [TopicName] {
    var (topics, last): ([TopicName], TopicName?) = ([], after)
    while topics.count < limit {
      let page: [TopicName] = try await services.broker.catalog.listTopics(
        in: namespace, after: last, limit: limit - topics.count)
      guard !page.isEmpty else { break }
      topics += page.filter { name in
        isShown(name) && (name.partition == nil || !services.policies.isBeingDeleted(name))
      }
      last = page.last
    }
    return topics
  }
}
