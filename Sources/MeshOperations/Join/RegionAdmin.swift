import AdminClient
import Catalog
import EventLoops
import Inputs

/// One call to a region's admin API that `join` or `leave` is going to make.
package struct RegionChange: Sendable {
  package var region: String
  /// Such as `new tenant acme in us, eu`.
  package var summary: String
  /// Bookkeeping that accompanies other changes, and is shown only if there are none.
  var isDetail: Bool = false
  var method: String
  /// Percent-encoded.
  var path: String
  var body: [UInt8]?

  package var writesClusterRecord: Bool { path.hasPrefix(AdminPath.pulsar(["clusters", ""])) }

  init(_ region: String, _ summary: String, _ method: String, _ path: String, _ body: (any Encodable)? = nil) throws {
    (self.region, self.summary, self.method, self.path) = (region, summary, method, path)
    self.body = try body.map { try PolicyJSON.encode($0) }
  }
}

extension [RegionChange] {
  /// Whether one of these changes is worth a line of output.
  package func shows(_ change: RegionChange) -> Bool { !change.isDetail || allSatisfy(\.isDetail) }
}

/// Paths of the admin API. Each component is percent-encoded.
enum AdminPath {
  static func pulsar(_ components: [String]) -> String { components.reduce("/admin/v2") { AdminClient.path($0, $1) } }

  static func meridian(_ components: [String]) -> String {
    components.reduce("/meridian/v1") { AdminClient.path($0, $1) }
  }

  static func namespace(_ name: NamespaceName, _ rest: String...) -> String {
    pulsar(["namespaces", name.tenant, name.localName] + rest)
  }

  static func topicPolicies(_ name: NamespaceName) -> String {
    meridian(["topic-policies", name.tenant, name.localName])
  }

  static func sync(_ name: NamespaceName) -> String { meridian(["namespaces", name.tenant, name.localName, "sync"]) }
}

/// The admin API of one region that has answered, with errors that name the region.
package struct RegionAdmin: Sendable {
  /// The region did not answer at all.
  package struct Unreachable: Error, CustomStringConvertible {
    package let description: String
  }

  /// The cluster name, which can differ from the name of the context.
  package let name: String
  package let endpoint: RegionEndpoint
  /// The broker's settings, under Pulsar's names.
  let settings: [String: String]
  let client: AdminClient

  /// Asks the region for its name.
  /// - Parameter expected: the cluster name that it must have, if any.
  /// - Throws: ``Unreachable`` or ``MeshError``.
  package init(_ endpoint: RegionEndpoint, expecting expected: String?, group: any EventLoopGroup) async throws {
    let label = endpoint.name ?? endpoint.adminURL
    do {
      let first = try AdminClient(url: endpoint.adminURL, as: endpoint.identity, timeout: .seconds(10), group: group)
      defer { first.close() }
      settings = try await first.get("/admin/v2/brokers/configuration/runtime")
      // Checking a link takes several connection timeouts if packets are dropped.
      client = try AdminClient(url: endpoint.adminURL, as: endpoint.identity, timeout: .seconds(30), group: group)
    } catch let error as AdminClientError {
      switch error {
      case .unreachable, .timeout: throw Unreachable(description: "region \(label): \(error)")
      default: throw Self.failure(error, in: label)
      }
    } catch {
      throw MeshError("region \(label): \(error)")
    }
    guard let name = settings["clusterName"], NamespaceName.isValidPart(name) else {
      throw MeshError("\(endpoint.adminURL) did not report a valid cluster name")
    }
    if let expected, name != expected { throw MeshError("\(endpoint.adminURL) is region \(name), not \(expected)") }
    (self.name, self.endpoint) = (name, endpoint)
  }

  /// Throws if two arguments lead to regions of the same name.
  package static func requireDistinct(_ regions: [RegionAdmin]) throws(MeshError) {
    for (index, region) in regions.enumerated() {
      guard let twin = regions[..<index].first(where: { $0.name == region.name }) else { continue }
      throw MeshError(
        "\(twin.endpoint.adminURL) and \(region.endpoint.adminURL) are both region \(region.name); "
          + "each region needs its own cluster name")
    }
  }

  /// The names of the other clusters that this region has a record of.
  package func otherClusters() async throws -> [String] {
    try await get(AdminPath.pulsar(["clusters"]), as: [String].self).filter { $0 != name }
  }

  func get<Value: Decodable>(_ path: String, as type: Value.Type = Value.self) async throws -> Value {
    do { return try await client.get(path) } catch { throw Self.failure(error, in: name) }
  }

  /// Nil if the region has no such thing, or no such route.
  func find<Value: Decodable>(_ path: String, query: [String: String] = [:]) async throws -> Value? {
    do { return try await client.get(path, query: query, as: Value.self) } catch {
      guard error.status == 404 else { throw Self.failure(error, in: name) }
      return nil
    }
  }

  /// Whether the region's release has a route, whose answer may be empty.
  func hasRoute(_ path: String) async throws -> Bool {
    do { _ = try await client.send("GET", path, body: nil) } catch {
      guard error.status == 404 || error.status == 405 else { throw Self.failure(error, in: name) }
      return false
    }
    return true
  }

  @discardableResult
  func send(_ change: RegionChange) async throws -> [UInt8] {
    do { return try await client.send(change.method, change.path, body: change.body).body } catch {
      throw Self.failure(error, in: name)
    }
  }

  static func failure(_ error: AdminClientError, in region: String) -> MeshError {
    guard error.status == 401 || error.status == 403 else { return MeshError("region \(region): \(error)") }
    return MeshError(
      "region \(region): \(error). This command needs superuser permission in each region. "
        + "`meridian context add` stores a separate credential for each.")
  }
}

extension [RegionAdmin] {
  /// Makes the changes in order, and reports each one that is done. Throws at the first that a region refuses.
  package func apply(_ changes: [RegionChange], progress: (RegionChange) -> Void) async throws {
    for change in changes {
      try await first { $0.name == change.region }?.send(change)
      progress(change)
    }
  }
}
