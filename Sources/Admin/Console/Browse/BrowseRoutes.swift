import Access
import Catalog
import Inputs
import MeshHealth

/// The console's routes for namespaces, topics, subscriptions and messages.
///
/// Names are in the query, so each handler checks the permission itself, before it reveals whether a name exists.
struct BrowseRoutes {
  private let services: AdminServices
  private let region: RegionTopics

  init(services: AdminServices) { (self.services, region) = (services, RegionTopics(services)) }

  func register(_ routes: inout RouteBuilder) {
    let base: String = ConsoleRoutes.base
    routes.get("\(base)/namespaces", needs: .enter) { try .json(await namespaces($0)) }
    routes.get("\(base)/namespace", needs: .enter) { try .json(await namespace($0)) }
    routes.get("\(base)/topics", needs: .enter) { try .json(await lists($0).all()) }
    routes.get("\(base)/blocked", needs: .enter) { request in
      _ = try required("to", request)
      return try .json(await lists(request).blocked(for: ConsoleScope(request, services)))
    }
    routes.get("\(base)/topic", needs: .enter) { try .json(await inspect($0).details) }
    routes.get("\(base)/subscriptions", needs: .enter) { try .json(await inspect($0).subscriptions(ListQuery($0))) }
    routes.get("\(base)/subscription", needs: .enter) { request in
      let name: String = try required("subscription", request)
      return try .json(await inspect(request, subscription: name).subscription(name))
    }
    routes.get("\(base)/messages", needs: .enter) { try .json(await messages($0)) }
    guard services.ownership != nil else { return }
    routes.get(RegionTopics.peerPath, needs: .observe) { request in
      // Checked here, because the audit log records every call of a route that needs `operate`.
      try require(Permission(.operate), request)
      let query: RegionTopics.Query = try PolicyJSON.decode(
        RegionTopics.Query.self, from: Array(required("query", request).utf8), what: WireText.brokerRequest.rawValue)
      if case .messages(let peek) = query { audit(peek, request) }
      return try .json(await region.answer(query))
    }
  }

  private func namespaces(_ request: AdminRequest) async throws -> ListPage<NamespaceDirectory.Row> {
    let (scope, query): (ConsoleScope, ListQuery) = (ConsoleScope(request, services), try ListQuery(request))
    let (from, to): (String?, String?) = (try regionName("from", request), try regionName("to", request))
    let directory: NamespaceDirectory = await directory(for: scope)
    // A tenant of the same name can have other admins in another region.
    let rows: [NamespaceDirectory.Row] = directory.rows(from: from, to: to) {
      query.search.matches($0.description) && scope.sees($0.tenant)
    }.filter { $0.isLocal || scope.observes }
    let used: Set<String> = Set(rows.flatMap(\.regions))
    return try query.page(
      of: rows, problems: directory.problems { from ?? $0 == $0 && (scope.observes || used.contains($0)) })
  }

  private func namespace(_ request: AdminRequest) async throws -> NamespaceDirectory.Details {
    let name: NamespaceName = try NamespaceName(required("namespace", request))
    let scope: ConsoleScope = ConsoleScope(request, services)
    if !scope.observes { try require(Permission(.administer, name), request) }
    guard let details = await directory(for: scope).details(of: name) else {
      throw BrokerError.namespaceNotFound(name)
    }
    return details
  }

  private func directory(for scope: ConsoleScope) async -> NamespaceDirectory {
    let reports: MeshReports? = await services.sources.mesh?.recentReports()
    return NamespaceDirectory(
      reports.map { MeshView($0, at: "").members } ?? [], policies: services.policies, observes: scope.observes)
  }

  private func lists(_ request: AdminRequest) async throws -> TopicLists {
    let (scope, query): (ConsoleScope, ListQuery) = (ConsoleScope(request, services), try ListQuery(request))
    var selection: TopicSelection = TopicSelection(to: try regionName("to", request), search: query.search)
    if let namespace = try request.nonEmpty("namespace").map({ try NamespaceName($0) }) {
      if !scope.observes { try require(Permission(.lookUp, namespace), request) }
      _ = try await services.policies.policies(for: namespace)
      selection.namespace = namespace
    } else if !scope.observes {
      selection.tenants = services.policies.tenants().filter(scope.administers)
    }
    return TopicLists(region: region, selection: selection, query: query)
  }

  private func inspect(_ request: AdminRequest, subscription: String? = nil) async throws -> TopicInspection {
    let topic: TopicName = try TopicName(required("topic", request))
    let scope: ConsoleScope = ConsoleScope(request, services)
    if !scope.observes { try require(Permission(.lookUp, topic), request) }
    return try await TopicInspection(
      topic, partitions: partitions(ofExisting: topic), subscription: subscription, in: region, for: scope)
  }

  private func messages(_ request: AdminRequest) async throws -> ListPage<MessagePreview> {
    let (topic, query): (TopicName, ListQuery) = (try TopicName(required("topic", request)), try ListQuery(request))
    let starts: [String] = ["subscription", "position", "to"].compactMap(request.nonEmpty)
    guard starts.count <= 1 else { throw BrokerError.badRequest("Specify only one of subscription, position and to") }
    var peek: MessagePeek = MessagePeek(
      topic: topic, subscription: request.nonEmpty("subscription"), to: try regionName("to", request),
      start: try query.parsedCursor(MessagePeek.ID.init), isNewestFirst: starts.isEmpty, search: query.search,
      limit: query.limit)
    if peek.start == nil, let text = request.nonEmpty("position") {
      guard let id = MessagePeek.ID(text) else {
        throw BrokerError.badRequest("invalid position \(text.shown): expected LEDGER:ENTRY or LEDGER:ENTRY:INDEX")
      }
      (peek.start, peek.startsAtClientID) = (id, true)
    }
    try require(peek.permission, request)
    audit(peek, request)
    guard topic.isPersistent else {
      throw BrokerError(.notAllowed, "\(topic) is not persistent: it stores no messages")
    }
    guard try await partitions(ofExisting: topic) == nil else {
      throw BrokerError(
        .notAllowed, "Topic \(topic) is partitioned: specify a partition, such as \(topic.partition(0))")
    }
    return try await region.messages(peek)
  }

  /// Nil for a partition, and for a topic without partitions. Throws `topicNotFound`.
  private func partitions(ofExisting topic: TopicName) async throws -> Int? {
    _ = try await services.policies.policies(for: topic.namespace)
    if let count = try await services.policies.partitions(of: topic.partitionedTopic)?.partitions {
      guard let index = topic.partition else { return count }
      if index < count { return nil }
    }
    guard try await services.topicHost.catalog.exists(topic) else { throw BrokerError.topicNotFound(topic) }
    return nil
  }

  private func require(_ permission: Permission, _ request: AdminRequest) throws {
    try services.initialConfiguration.doorkeeper.require(
      permission, of: request.principal, by: services.policies, for: action(of: request))
  }

  private func audit(_ peek: MessagePeek, _ request: AdminRequest) {
    services.initialConfiguration.doorkeeper.audit?.record(
      request.principal, action(of: request), .allowed, "\(peek.permission)")
  }

  /// Without the query, because a search can quote a payload.
  private func action(of request: AdminRequest) -> String { "\(request.method) \(request.target.prefix { $0 != "?" })" }

  private func required(_ name: String, _ request: AdminRequest) throws -> String {
    guard let value = request.nonEmpty(name) else {
      throw BrokerError.badRequest("The query parameter \(name) is missing")
    }
    return value
  }

  private func regionName(_ name: String, _ request: AdminRequest) throws -> String? {
    guard let value = request.nonEmpty(name) else { return nil }
    guard NamespaceName.isValidPart(value) else {
      throw BrokerError.badRequest("invalid \(name) \(value.shown): expected the name of a region")
    }
    return value
  }
}
