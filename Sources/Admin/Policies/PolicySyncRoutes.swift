import Access
import AdminAPI
import Bytes
import Catalog
import Inputs
import JSONCoding

/// `/meridian/v1/namespaces/{tenant}/{namespace}/sync`: policy sync with other regions, and local overrides.
struct PolicySyncRoutes {
  var services: AdminServices

  private var store: PolicySyncStore { PolicySyncStore(services.policies) }

  func register(_ routes: inout RouteBuilder) {
    let one = "/meridian/v1/namespaces/:tenant/:namespace/sync"
    routes.get(one, needs: .administer) { request in
      try .json(await report(of: request.namespace, withTopics: request.flag("topics")))
    }
    routes.put(one, needs: .operate) { request in
      let body = try request.json(PolicySyncRequest.self, "regions to sync")
      try await enable(request.namespace, body)
      var answer = AdminResponse.noContent
      answer.audited = body.regions.joined(separator: ",")
      return answer
    }
    routes.delete(one, needs: .operate) { request in
      try await store.disable(request.namespace)
      return .noContent
    }
    routes.put("\(one)/overrides", needs: .administer) { try await setOverride(true, $0) }
    routes.delete("\(one)/overrides", needs: .administer) { try await setOverride(false, $0) }
  }

  private func report(of namespace: NamespaceName, withTopics: Bool) async throws -> PolicySyncReport {
    let policies = try await services.policies.policies(for: namespace)
    let synced = policies.synced(in: services.localCluster)
    var (values, topics) = (synced.sharedValues, NameMap<PolicySyncReport.Topic>())
    for role in linkRoles { values[PolicySyncKey.grant(role: role).description] = nil }
    for (topic, values, overrides) in withTopics ? store.topicValues(in: namespace) : [] {
      topics[topic.description] = .init(values: try values.mapValues(Self.value), overrides: overrides.sorted())
    }
    return PolicySyncReport(
      regions: synced.state.regions, values: try values.mapValues(Self.value),
      overrides: synced.state.overrides.keys.sorted(), hasHistory: policies.hasSyncHistory,
      topics: withTopics ? topics : nil)
  }

  private func enable(_ namespace: NamespaceName, _ body: PolicySyncRequest) async throws {
    try services.policies.requireNoWitness(among: body.regions)
    var topics: [TopicName: NameMap<String>] = [:]
    for (name, values) in body.topics ?? [:] {
      topics[try Self.topic(name, in: namespace)] = try values.mapValues(Self.text)
    }
    try await store.enable(
      namespace, regions: body.regions, values: try body.values?.mapValues(Self.text),
      topics: body.topics == nil ? nil : topics, localRoles: linkRoles)
  }

  private func setOverride(_ isOn: Bool, _ request: AdminRequest) async throws -> AdminResponse {
    let namespace = try request.namespace
    guard let key = request.query["key"] else { throw PolicyError(.badRequest, "The query parameter key is missing") }
    let topic = try request.query["topic"].map { try Self.topic($0, in: namespace) }
    if topic == nil,
      PolicyTable.all.contains(where: { $0.facts.isForSuperusers && $0.facts.namespace?.syncName == key })
    {
      try services.configuration.doorkeeper.require(Permission(.operate), of: request.principal, by: services.policies)
    }
    try await store.setOverride(isOn, key: key, of: namespace, topic: topic)
    return .noContent
  }

  /// The roles that the links of other regions authenticate with. Their grants belong to this region.
  private var linkRoles: [String] {
    services.configuration.doorkeeper.settings.replicators.compactMap {
      $0.split(separator: "=", maxSplits: 1).dropFirst().first.map(String.init)
    }
  }

  private static func topic(_ name: String, in namespace: NamespaceName) throws -> TopicName {
    let topic = try TopicName(name).requiringWhole()
    guard topic.namespace == namespace else {
      throw PolicyError(.badRequest, "Topic \(name.shown) is not in namespace \(namespace)")
    }
    return topic
  }

  private static func value(_ json: String) throws -> JSONValue {
    try PolicyJSON.decode(JSONValue.self, from: Array(json.utf8), what: "policy")
  }

  private static func text(_ value: JSONValue) throws -> String {
    String(decoding: try PolicyJSON.encode(value), as: UTF8.self)
  }
}

extension AdminRequest {
  /// A change of one key. With `?local=true` it overrides the key in this region.
  func edit(of key: PolicySyncKey) throws -> PolicyEdit { PolicyEdit(key, isLocal: try flag("local")) }
}
