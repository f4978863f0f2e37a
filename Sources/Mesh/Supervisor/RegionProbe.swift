import AdminClient
import EventLoops
import FoundationEssentials
import Statistics

/// Asks a region of a local mesh how it is.
struct RegionProbe {
  private let identity: AdminIdentity
  private let group: any EventLoopGroup

  init(_ directory: MeshDirectory, group: any EventLoopGroup) {
    (identity, self.group) = (MeshTokens(in: directory).identity, group)
  }

  func isServing(_ region: Topology.Region) async -> Bool {
    await get(region.url("http", \.httpPort), "/admin/v2/brokers/ready") != nil
  }

  func isServing(_ part: RegionPart) async -> Bool {
    let path = part.servesClients ? "/admin/v2/brokers/ready" : part.role == .etcd ? "/health" : "/heartbeat"
    return await get("http://127.0.0.1:\(part.role == .etcd ? part.port : part.httpPort)", path) != nil
  }

  func lag(_ region: Topology.Region) async -> LagReport? {
    guard let body = await get(region.url("http", \.httpPort), "/meridian/v1/lag") else { return nil }
    return try? JSONDecoder().decode(LagReport.self, from: Data(body))
  }

  private func get(_ url: String, _ path: String) async -> [UInt8]? {
    guard let client = try? AdminClient(url: url, as: identity, timeout: .seconds(2), group: group) else { return nil }
    defer { client.close() }
    return try? await client.send("GET", path).body
  }
}
