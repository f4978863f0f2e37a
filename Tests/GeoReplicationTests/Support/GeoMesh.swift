import EventLoops
import Foundation
import GeoReplication
import Statistics
import TestSupport
import Topics
import Transport

@testable import Broker
@testable import Catalog

/// Regions that replicate the namespace `demo/orders` over chosen links. Regions without a link know only each other's names.
final class GeoMesh: Sendable {
  /// Links, each written as `a-b`.
  static let hub = ["us-ap", "ap-eu"]
  static let triangle = ["us-ap", "ap-eu", "us-eu"]
  static let chain = ["us-ap", "ap-sa", "sa-eu"]
  static let ring = ["us-ap", "ap-eu", "eu-sa", "sa-us"]

  static func topic(_ name: String) throws -> TopicName { try GeoPair.topic(name) }

  let topology: RelayTopology
  let namespace: NamespaceName
  private let policies: NamespacePolicies
  private let directory: TemporaryDirectory
  private let make: @Sendable (String) async throws -> GeoRegion
  private let members = NIOLockedValueBox<[String: GeoRegion]>([:])
  /// By sender and receiver.
  private let paths = NIOLockedValueBox<[[String]: TCPRelay]>([:])
  private let faults = NIOLockedValueBox<(cut: Set<Set<String>>, dead: Set<String>)>(([], []))

  private init(
    _ topology: RelayTopology, _ policies: NamespacePolicies, in directory: TemporaryDirectory,
    make: @escaping @Sendable (String) async throws -> GeoRegion
  ) throws {
    (self.topology, self.policies, self.directory, self.make) = (topology, policies, directory, make)
    namespace = try NamespaceName(GeoPair.namespace)
  }

  /// Runs `body` with the regions of `links`, and ends them. The namespace has deduplication and unlimited retention.
  static func with(
    _ links: [String], relays: Bool = true, delay: TimeAmount? = nil,
    namespace: (inout NamespacePolicies) -> Void = { _ in },
    broker: @escaping @Sendable (inout BrokerConfiguration) -> Void = { _ in },
    replication: @escaping @Sendable (inout ReplicationConfiguration) -> Void = { _ in },
    body: (GeoMesh) async throws -> Void
  ) async throws {
    var neighbors: [String: [String]] = [:]
    for ends in links.map({ $0.split(separator: "-").map(String.init) }) {
      neighbors[ends[0], default: []].append(ends[1])
      neighbors[ends[1], default: []].append(ends[0])
    }
    let topology = RelayTopology(links: neighbors)
    var policies = NamespacePolicies()
    policies.replicationClusters = .init(neighbors.keys.sorted())
    policies.deduplicationEnabled = true
    policies.retentionPolicies = RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: -1)
    if relays { policies.relay = topology }
    namespace(&policies)
    try await TemporaryDirectory.with { directory in
      let authority = try CertificateAuthority()
      let mesh = try GeoMesh(topology, policies, in: directory) {
        try await GeoRegion($0, in: directory, authority: authority, configureBroker: broker, replication)
      }
      do {
        try await mesh.start(delay: delay)
        try await body(mesh)
      } catch {
        try? await mesh.end()
        throw error
      }
      try await mesh.end()
    }
  }

  var names: [String] { topology.links.keys.sorted() }
  /// The regions that are running, ordered by name.
  var regions: [GeoRegion] { names.map { self[$0] }.filter(\.isRunning) }

  /// The current incarnation of a region.
  subscript(name: String) -> GeoRegion {
    guard let region = members.withLockedValue({ $0[name] }) else { preconditionFailure("no region \(name)") }
    return region
  }

  /// The network path that `sender` connects through, for faults in one direction.
  func path(from sender: String, to receiver: String) -> TCPRelay {
    guard let path = paths.withLockedValue({ $0[[sender, receiver]] }) else { preconditionFailure("no such link") }
    return path
  }

  func link(from sender: String, to receiver: String) async -> LinkLag? {
    await self[sender].replication.lag().links.first { $0.to == receiver }
  }

  /// Changes the namespace in every running region.
  func update(_ change: @escaping @Sendable (inout NamespacePolicies) -> Void) async throws {
    for region in regions { try await region.policies.updateNamespace(namespace) { change(&$0) } }
  }

  /// Breaks a link in both directions. If `silently`, its connections stay open and carry nothing.
  func cut(_ a: String, _ b: String, silently: Bool = false) async throws {
    if silently { return try await setSilent(true, a, b) }
    faults.withLockedValue { _ = $0.cut.insert([a, b]) }
    try await applyFaults()
  }

  func heal(_ a: String, _ b: String) async throws {
    faults.withLockedValue { _ = $0.cut.remove([a, b]) }
    try await setSilent(false, a, b)
    try await applyFaults()
  }

  /// Disconnects a region and then stops it, so that it sends nothing while it shuts down. Its data stays.
  func kill(_ name: String) async throws {
    faults.withLockedValue { _ = $0.dead.insert(name) }
    try await applyFaults()
    try await self[name].stop()
  }

  /// Starts a region again with its data; kills it first if it is running.
  func restart(_ name: String) async throws {
    try await kill(name)
    try await self[name].start()
    try await reconnect(name)
  }

  /// Replaces a region by a new incarnation without data. Its namespace has the initial policies, changed by `namespace`.
  func rebuild(_ name: String, namespace: (inout NamespacePolicies) -> Void = { _ in }) async throws {
    try await kill(name)
    try await members.withLockedValue { $0.removeValue(forKey: name) }?.end()
    try FileManager.default.removeItem(atPath: directory.file(name))
    try await add(name)
    var policies = policies
    namespace(&policies)
    try await provision(name, policies)
    for peer in topology.links[name] ?? [] { try await path(from: peer, to: name).setTarget(self[name].tlsPort) }
    try await reconnect(name)
  }

  private func start(delay: TimeAmount?) async throws {
    for name in names { try await add(name) }
    for name in names {
      for peer in topology.links[name] ?? [] {
        let path = try await TCPRelay.start(to: self[peer].tlsPort, delay: delay)
        paths.withLockedValue { $0[[name, peer]] = path }
      }
    }
    for name in names { try await provision(name, policies) }
  }

  private func add(_ name: String) async throws {
    let region = try await make(name)
    members.withLockedValue { $0[name] = region }
    try await region.start()
  }

  private func provision(_ name: String, _ policies: NamespacePolicies) async throws {
    for peer in names where peer != name {
      if topology.isLinked(name, peer) {
        try await self[name].know(self[peer], through: path(from: name, to: peer).port)
      } else {
        try await self[name].policies.createCluster(peer, ClusterData())
      }
    }
    try await self[name].policies.createTenant("demo", TenantInfo(allowedClusters: .init(names)))
    try await self[name].policies.createNamespace(namespace, policies)
  }

  private func reconnect(_ name: String) async throws {
    faults.withLockedValue { _ = $0.dead.remove(name) }
    try await applyFaults()
  }

  private func setSilent(_ isSilent: Bool, _ a: String, _ b: String) async throws {
    for path in [path(from: a, to: b), path(from: b, to: a)] { try await path.setSilent(isSilent) }
  }

  private func applyFaults() async throws {
    let (cut, dead) = faults.withLockedValue { $0 }
    for name in names {
      for peer in topology.links[name] ?? [] {
        let isDown = cut.contains([name, peer]) || dead.contains(name) || dead.contains(peer)
        try await path(from: name, to: peer).setRefusing(isDown)
        if isDown { try await path(from: name, to: peer).reset() }
      }
    }
  }

  private func end() async throws {
    for path in paths.withLockedValue({ $0 }).values { try await path.stop() }
    for region in members.withLockedValue({ $0 }).values { try await region.end() }
  }
}
