import AdminClient
import Catalog
import EventLoops
import JSONCoding

/// The admin API of a region, in memory: clusters, tenants, and namespaces with the policies of the table.
final class StoringRegion: AdminTransport {
  struct State {
    var clusters: [String: ClusterData] = [:]
    var peers: [String: PeerRegion] = [:]
    var tenants: [String: TenantInfo] = [:]
    var namespaces: [String: NamespacePolicies] = [:]
    var settings: [String: String] = [:]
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
        let path = request.target.prefix { $0 != "?" }.split(separator: "/").dropFirst(2).map(String.init)
        if path.last == "check" { return .init(status: 200, body: try PolicyJSON.encode(state.linkFaults)) }
        guard request.method == "GET" else {
          guard state.writesLeft > 0 else { throw CancellationError() }
          try write(request, path, &state)
          state.writesLeft -= 1
          state.writes.append("\(request.method) \(path.joined(separator: "/"))")
          return .init(status: 204, body: [])
        }
        guard let answer = read(path, state) else { return .init(status: 404, body: []) }
        return .init(status: 200, body: try PolicyJSON.encode(answer))
      }
    } catch {
      throw .unreachable(url: endpoint.adminURL, reason: "\(error)")
    }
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
    default: nil
    }
  }

  private func write(_ request: AdminTransportRequest, _ path: [String], _ state: inout State) throws {
    func body<Value: Decodable>(_ type: Value.Type = Value.self) throws -> Value? {
      try request.body.map { try PolicyJSON.decode(type, from: $0, what: "body") }
    }
    switch path[0] {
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
      for field in PolicyTable.all where field.facts.namespace?.path == route { try set(field) }
      policies.offloadPolicies = policies.offloadPolicies?.keepingSecrets(of: stored)
      if route == "replication" { policies.replicationClusters = try body([String].self) ?? [] }
      if route == "backlogQuota" { policies.backlogQuotaMap[BacklogQuota.destinationStorage] = try body() }
      if path[3] == "permissions" {
        var auth = policies.authPolicies ?? AuthPolicies()
        auth.namespaceAuth[path[4]] = try body([String].self)
        policies.authPolicies = auth
      }
      guard policies.replicationQuorum?.regions ?? 0 <= policies.replicationClusters.count else {
        throw PolicyError(.preconditionFailed, "the quorum needs more regions")
      }
      state.namespaces[namespace] = policies
    }
  }
}
