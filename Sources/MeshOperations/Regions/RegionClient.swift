import AdminClient
import Catalog
import EventLoops
import Inputs

/// The admin API of one region that has answered, with errors that name the region.
package struct RegionClient: Sendable {
  /// The region did not answer at all.
  package struct Unreachable: Error, CustomStringConvertible {
    package let description: String
  }

  /// Decides which credential an error asks for, and how it refers to the region.
  enum Purpose {
    case setup, failover, verify

    /// - Parameter region: nil if the caller says which region it is.
    func failure(_ error: AdminClientError, in region: String? = nil) -> MeshError {
      let (label, remedy): (String?, String) =
        switch self {
        case .setup:
          (
            region.map { "region \($0): " },
            "This command needs superuser permission in each region. "
              + "`meridian context add` stores a separate credential for each."
          )
        case .failover:
          (region.map { "\($0): " }, "Store a superuser credential for each region with `meridian context add`.")
        case .verify: (nil, "Store a tenant admin or superuser credential with `meridian context add`.")
        }
      let isDenied: Bool = error.status == 401 || error.status == 403
      var failure = MeshError("\(label ?? "")\(error)\(isDenied ? ". \(remedy)" : "")")
      failure.isConflict = error.status == 409
      failure.isUnsupported = error.status == 405
      return failure
    }
  }

  private static let settingsPath: String = "/admin/v2/brokers/configuration/runtime"
  /// Calls load topics and wait for brokers. Checking a link takes several connection timeouts if packets are dropped.
  private static let callTimeout: Duration = .seconds(30)

  /// The cluster name, which can differ from the name of the context.
  package let name: String
  package let endpoint: RegionEndpoint
  /// For callers that act on the status or code of an error.
  package let client: AdminClient
  private let purpose: Purpose

  /// A region that has reported its name.
  init(
    _ endpoint: RegionEndpoint, named name: String, for purpose: Purpose, timeout: Duration = callTimeout,
    group: any EventLoopGroup
  ) throws {
    (self.name, self.endpoint, self.purpose) = (name, endpoint, purpose)
    client = try AdminClient(
      url: endpoint.adminURL, as: endpoint.identity, timeout: max(timeout, Self.callTimeout), group: group)
  }

  /// Asks the region for its name.
  /// - Parameter expected: the cluster name that it must have, if any.
  /// - Throws: ``Unreachable`` or ``MeshError``.
  package init(_ endpoint: RegionEndpoint, expecting expected: String?, group: any EventLoopGroup) async throws {
    let label: String = endpoint.label
    let settings: [String: String]
    do {
      let first: AdminClient = try AdminClient(
        url: endpoint.adminURL, as: endpoint.identity, timeout: .seconds(10), group: group)
      defer { first.close() }
      settings = try await first.get(Self.settingsPath)
    } catch let error as AdminClientError {
      switch error {
      case .unreachable, .timeout: throw Unreachable(description: "region \(label): \(error)")
      default: throw Purpose.setup.failure(error, in: label)
      }
    } catch {
      throw MeshError("region \(label): \(error)")
    }
    guard let name = settings["clusterName"], NamespaceName.isValidPart(name) else {
      throw MeshError("\(endpoint.adminURL) did not report a valid cluster name")
    }
    if let expected, name != expected { throw MeshError("\(endpoint.adminURL) is region \(name), not \(expected)") }
    try self.init(endpoint, named: name, for: .setup, group: group)
  }

  /// Throws if two arguments lead to regions of the same name.
  package static func requireDistinct(_ regions: [RegionClient]) throws(MeshError) {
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

  /// The witnesses that it has a record of. A witness lists itself.
  package func witnesses() async throws -> [String] { try await find(AdminPath.meridian(["witnesses"])) ?? [] }

  /// The names of the other regions and of the witnesses.
  package func otherMembers() async throws -> [String] {
    let regions: [String] = try await otherClusters()
    return try await regions + witnesses().filter { $0 != name }
  }

  /// The broker's settings, under Pulsar's names.
  func settings() async throws -> [String: String] { try await get(Self.settingsPath) }

  func get<Value: Decodable>(_ path: String, query: [String: String] = [:], as type: Value.Type = Value.self)
    async throws -> Value
  {
    do { return try await client.get(path, query: query) } catch { throw failure(error) }
  }

  func post<Value: Decodable>(_ path: String, _ body: (any Encodable)? = nil) async throws -> Value {
    try decode(await send(RegionChange(name, "", "POST", path, body)))
  }

  /// Nil if the region has no such thing, or no such route.
  func find<Value: Decodable>(_ path: String, query: [String: String] = [:]) async throws -> Value? {
    do { return try await client.get(path, query: query, as: Value.self) } catch {
      guard error.status == 404 else { throw failure(error) }
      return nil
    }
  }

  /// Whether the region's release has a route, whose answer may be empty.
  func hasRoute(_ path: String) async throws -> Bool {
    do { _ = try await client.send("GET", path, body: nil) } catch {
      guard error.status == 404 || error.status == 405 else { throw failure(error) }
      return false
    }
    return true
  }

  @discardableResult
  func send(_ change: RegionChange) async throws -> [UInt8] {
    do { return try await client.send(change.method, change.path, query: change.query, body: change.body).body } catch {
      throw failure(error)
    }
  }

  func decode<Value: Decodable>(_ body: [UInt8]) throws -> Value {
    try PolicyJSON.decode(Value.self, from: body, what: "answer of region \(name)")
  }

  func failure(_ error: AdminClientError) -> MeshError { purpose.failure(error, in: name) }
}
