import AdminClient
import Catalog
import EventLoops
import Inputs

/// The regions that an operation can reach: those that the operator selected, and the peers that they lead to.
package struct RegionSet: Sendable {
  let selected: [RegionEndpoint]
  let group: any EventLoopGroup
  private let configured: @Sendable (String) throws -> RegionEndpoint?
  private let recorded: @Sendable (_ name: String, _ url: String) throws -> RegionEndpoint?
  private var unasked: [RegionEndpoint]
  private var connected: [RegionClient] = []
  /// Why regions whose cluster names are not known could not be asked.
  private var failures: [any Error] = []

  /// - Parameters:
  ///   - configured: the endpoint that the operator has for a peer of this name, such as a context.
  ///   - recorded: the endpoint for the admin URL that another region has recorded for a peer.
  package init(
    _ selected: [RegionEndpoint], group: any EventLoopGroup,
    configured: @escaping @Sendable (String) throws -> RegionEndpoint? = { _ in nil },
    recorded: @escaping @Sendable (_ name: String, _ url: String) throws -> RegionEndpoint? = { _, _ in nil }
  ) {
    (self.selected, unasked, self.group) = (selected, selected, group)
    (self.configured, self.recorded) = (configured, recorded)
  }

  /// A region that another one knows by this name and admin URL.
  func peer(named name: String, at url: String?) throws -> RegionEndpoint? {
    try configured(name) ?? url.flatMap { try? anonymous(name, at: $0) }
  }

  /// The region with this cluster name or context name. It connects to no more regions than it must.
  package mutating func region(_ name: String) async throws -> RegionClient {
    if let known = known(name) { return known }
    if let index = unasked.firstIndex(where: { $0.name == name }) {
      return try await connect(unasked.remove(at: index))
    }
    // An address without a name was given by a flag or a variable, and those take precedence over contexts.
    while let index = unasked.firstIndex(where: { $0.name == nil }) {
      if await ask(index)?.name == name, let known = known(name) { return known }
    }
    if let endpoint = try configured(name) { return try await connect(endpoint) }
    while !unasked.isEmpty {
      if await ask(0)?.name == name, let known = known(name) { return known }
    }
    for admin in connected {
      guard let url = try await admin.adminURL(of: name), let endpoint = try anonymous(name, at: url) else { continue }
      return try await connect(endpoint, expecting: name)
    }
    let remedy = "add it with `meridian context add`, or give its address with --admin-url"
    throw MeshError(
      lines: ["region \(name.shown) was not found: \(remedy)"] + failures.map { "\($0)" })
  }

  /// The first region that answers and satisfies `condition`; nil if none does. Throws if no region answers.
  package mutating func first(where condition: (RegionClient) async throws -> Bool) async throws -> RegionClient? {
    for admin in connected where try await condition(admin) { return admin }
    while !unasked.isEmpty {
      if let admin = await ask(0), try await condition(admin) { return admin }
    }
    if let failure = failures.first { throw failure }
    return nil
  }

  /// All regions of a namespace: those that any of them replicates or syncs it with.
  /// - Parameter withIssuers: also those whose credentials any of them accepts.
  package mutating func regions(
    of namespace: NamespaceName, withIssuers: Bool = false
  ) async throws -> (admins: [RegionClient], unavailable: [(name: String, reason: String)]) {
    // A destination of one-way replication does not list its source.
    let replicating = try? await first { try await $0.regions(of: namespace)?.count ?? 0 > 1 }
    var start = replicating
    if start == nil { start = try await first { try await $0.regions(of: namespace) != nil } }
    guard let start else { throw MeshError("namespace \(namespace) does not exist in any region that was asked") }
    var (admins, unavailable) = ([RegionClient](), [(name: String, reason: String)]())
    var (queue, seen) = ([start.name], Set([start.name]))
    while let name = queue.popLast() {
      do {
        let admin = try await region(name)
        queue += try await admin.regions(of: namespace)?.filter { seen.insert($0).inserted } ?? []
        if withIssuers {
          queue += try await admin.sharedIssuers(of: namespace).keys.sorted().filter { seen.insert($0).inserted }
        }
        admins.append(admin)
      } catch {
        unavailable.append((name, "\(error)"))
      }
    }
    return (admins.sorted { $0.name < $1.name }, unavailable)
  }

  /// Another region may be run by someone else, so it is not sent a credential that was not meant for it.
  private func anonymous(_ name: String, at url: String) throws -> RegionEndpoint? {
    try recorded(name, url).flatMap { $0.identity.credential == nil ? $0 : nil }
  }

  private func known(_ name: String) -> RegionClient? {
    connected.first { $0.name == name } ?? connected.first { $0.endpoint.name == name }
  }

  private mutating func ask(_ index: Int) async -> RegionClient? {
    do { return try await connect(unasked.remove(at: index)) } catch {
      failures.append(error)
      return nil
    }
  }

  private mutating func connect(_ endpoint: RegionEndpoint, expecting name: String? = nil) async throws -> RegionClient
  {
    let admin = try await RegionClient(endpoint, expecting: name, group: group)
    connected.append(admin)
    return admin
  }
}
