import AdminClient
import Bytes
import Catalog
import EventLoops
import Failover
import JSONCoding
import Statistics

/// The admin API of a region, in memory: clusters, tenants, and namespaces with the policies of the table.
final class StoringRegion: AdminTransport {
  struct State {
    var clusters: [String: ClusterData] = [:]
    var peers: [String: PeerRegion] = [:]
    var tenants: [String: TenantInfo] = [:]
    var namespaces: [String: NamespacePolicies] = [:]
    var settings: [String: String] = [:]
    /// By tenant or namespace.
    var enforced: [String: [String]] = [:]
    var topics: [TopicName: TopicPolicyEntry] = [:]
    /// The messages that each namespace has not replicated for an hour.
    var backlogs: [String: UInt64] = [:]
    /// Requests that start so, such as `POST namespaces/a/b`, get an error.
    var refused: String?
    var answeredBytes = 0
    var isClosed = false
    var isDown = false
    var linkFaults: [LinkFault] = []
    /// After so many writes, it stops answering.
    var writesLeft = Int.max
    var writes: [String] = []
  }

  let name: String
  private let box = NIOLockedValueBox(State())

  init(_ name: String) {
    self.name = name
    var own = ClusterData()
    own.brokerServiceUrlTls = "pulsar+ssl://\(name).invalid:6651"
    state.clusters[name] = own
  }

  var state: State {
    get { box.withLockedValue { $0 } }
    set { box.withLockedValue { $0 = newValue } }
  }

  var endpoint: RegionEndpoint {
    RegionEndpoint(name: name, adminURL: "http://\(name).invalid", identity: AdminIdentity(over: self))
  }

  func send(_ request: AdminTransportRequest) async throws(AdminClientError) -> AdminClient.Response {
    do {
      return try box.withLockedValue { state in
        guard !state.isDown else { throw CancellationError() }
        let path = request.target.prefix { $0 != "?" }.split(separator: "/").dropFirst(2).map(Self.decoded)
        if let refused = state.refused, "\(request.method) \(path.joined(separator: "/"))".hasPrefix(refused) {
          return .init(status: 412, body: [])
        }
        if path.last == "check" { return .init(status: 200, body: try PolicyJSON.encode(state.linkFaults)) }
        guard request.method == "GET" else {
          guard state.writesLeft > 0 else { throw CancellationError() }
          try write(request, path, &state)
          state.writesLeft -= 1
          state.writes.append("\(request.method) \(path.joined(separator: "/"))")
          return .init(status: 204, body: [])
        }
        guard let answer = read(path, state) else { return .init(status: 404, body: []) }
        let body = try PolicyJSON.encode(answer)
        state.answeredBytes += body.count
        return .init(status: 200, body: body)
      }
    } catch {
      throw .unreachable(url: endpoint.adminURL, reason: "\(error)")
    }
  }

  private static func decoded(_ part: Substring) -> String { TopicName.decodeLocalName(part) ?? "" }

  private func lag(_ state: State) -> LagReport {
    var report = LagReport(region: name, incarnation: 1, asOfMs: 0, links: [], namespaces: [])
    for other in state.clusters.keys where other != name {
      report.links.append(LinkLag(to: other, state: .ok, reason: "", sinceMs: 0, connected: true))
      report.namespaces += state.namespaces.keys.map {
        NamespaceLag(
          namespace: $0, to: other, behindSeconds: 3600, behindMessages: state.backlogs[$0] ?? 0, behindBytes: nil,
          worstTopic: nil, phase: .streaming, reason: "", topics: 1)
      }
    }
    return report
  }

  private func read(_ path: [String], _ state: State) -> (any Encodable)? {
    switch (path[0], path.count) {
    case ("brokers", 3): state.settings.merging(["clusterName": name]) { $1 }
    case ("trust", 1): RegionTrust(authorities: [], inUse: ["ca"], trusted: ["ca"], linkNames: [name])
    case ("peers", 1): state.peers
    case ("clusters", 1): state.clusters.keys.sorted()
    case ("clusters", 2): state.clusters[path[1]]
    case ("tenants", 1): state.tenants.keys.sorted()
    case ("tenants", 2): state.tenants[path[1]]
    case ("namespaces", 2): state.namespaces.keys.filter { $0.hasPrefix(path[1] + "/") }.sorted()
    case ("namespaces", 3): state.namespaces["\(path[1])/\(path[2])"]?.hidingSecrets
    case ("lag", 1): lag(state)
    case ("closure", 1): RegionClosure(isClosed: state.isClosed)
    case ("topic-policies", 3): state.topics.filter { "\($0.key.namespace)" == "\(path[1])/\(path[2])" }.map(\.value)
    case _ where path.last == "enforcedResidencyDeny":
      state.enforced[path.dropFirst().dropLast().joined(separator: "/")]
    default: nil
    }
  }

  private func write(_ request: AdminTransportRequest, _ path: [String], _ state: inout State) throws {
    func body<Value: Decodable>(_ type: Value.Type = Value.self) throws -> Value? {
      try request.body.map { try PolicyJSON.decode(type, from: $0, what: "body") }
    }
    let json = request.body.map { String(decoding: $0, as: UTF8.self) }
    let quota = PolicySyncKey.backlogQuota(type: String(request.target.split(separator: "=").last ?? ""))
    switch path[0] {
    case _ where path.last == "enforcedResidencyDeny":
      let regions: [String]? = try body()
      state.enforced[path.dropFirst().dropLast().joined(separator: "/")] = regions == [] ? nil : regions
    case "persistent", "non-persistent":
      let topic = try TopicName("\(path[0])://\(path[1])/\(path[2])/\(path[3])")
      guard path[4] != "permissions" else {
        try state.namespaces["\(topic.namespace)"]?.setShared(
          .topicGrant(topic: "\(topic)", role: path[5]), to: json, in: name)
        return
      }
      var entry = state.topics[topic] ?? TopicPolicyEntry(topic: "\(topic)", local: TopicPolicies())
      let scope: WritableKeyPath<TopicPolicyEntry, TopicPolicies> =
        request.target.contains("isGlobal=true") ? \.global : \.local
      func set<Field: PolicyDeclaration>(_ field: Field) throws {
        entry[keyPath: scope][field] = try body(Field.Value.self)
      }
      for field in PolicyTable.all where field.facts.topic?.path == path[4] { try set(field) }
      if path[4] == "backlogQuota" { try entry[keyPath: scope].setShared(quota, to: json, in: name) }
      if path.count == 6 {
        var rates = entry[keyPath: scope].dispatchRateBySubscription ?? [:]
        rates[path[4]] = try body(DispatchRate.self)
        entry[keyPath: scope].dispatchRateBySubscription = rates.isEmpty ? nil : rates
      }
      state.topics[topic] = entry.local.isEmpty && entry.global.isEmpty ? nil : entry
    case "clusters": state.clusters[path[1]] = try body()
    case "peers": state.peers[path[1]] = try body()
    case "tenants": state.tenants[path[1]] = try body()
    default:
      let (namespace, route) = ("\(path[1])/\(path[2])", path.dropFirst(3).joined(separator: "/"))
      guard var policies = state.namespaces[namespace], path.count > 3 else {
        return state.namespaces[namespace] = try body()
      }
      let stored = policies.offloadPolicies
      func set<Field: PolicyDeclaration>(_ field: Field) throws {
        policies[field, in: name] = try body(Field.Value.self)
      }
      for field in PolicyTable.all where field.facts.namespace?.path == route && route != "properties" {
        try set(field)
      }
      policies.offloadPolicies = policies.offloadPolicies?.keepingSecrets(of: stored)
      switch (path[3], path.count) {
      case ("replication", _): policies.replicationClusters = try body([String].self) ?? []
      case ("allowedClusters", _): policies.allowedClusters = try body([String].self) ?? []
      case ("backlogQuota", _): try policies.setShared(quota, to: json, in: name)
      case ("properties", _): policies.properties.merge(try body(NameMap<String>.self) ?? [:]) { $1 }
      case ("property", 5): policies.properties[path[4]] = nil
      case ("unset", _):
        if let key = try body(String.self).flatMap(PolicySyncKey.init) {
          try policies.setShared(key, to: nil, in: name)
        }
      case ("permissions", 5): try policies.setShared(.grant(role: path[4]), to: json, in: name)
      case ("permissions", 6) where json == nil:
        try policies.setShared(.subscriptionGrant(subscription: path[4], role: path[5]), to: nil, in: name)
      case ("permissions", 6):
        policies.authPolicies = policies.authPolicies ?? AuthPolicies()
        policies.authPolicies?.subscriptionAuthRoles[path[5]] = try body([String].self)
      default: break
      }
      guard policies.allowedClusters.isEmpty || Set(policies.replicationClusters).isSubset(of: policies.allowedClusters)
      else {
        throw PolicyError(.badRequest, "a replication cluster is not allowed")
      }
      guard policies.replicationQuorum?.regions ?? 0 <= policies.replicationClusters.count else {
        throw PolicyError(.preconditionFailed, "the quorum needs more regions")
      }
      state.namespaces[namespace] = policies
    }
  }
}
