import AdminClient
import Catalog
import Commands
import EventLoops
import Inputs
import MeshOperations

/// Finds the admin API of regions by name, among those that `meridian lag` would ask. It connects to no more than it must.
struct RegionDirectory {
  private let options: MeshOptions
  private var unasked: [RegionEndpoint]
  private var connected: [RegionAdmin] = []
  /// Why regions whose cluster names are not known could not be asked.
  private var failures: [any Error] = []

  init(_ options: MeshOptions) throws {
    self.options = options
    unasked = try options.regions(localMeshFirst: true, orLocalhost: true)
  }

  /// The region with this cluster name or context name.
  mutating func region(_ name: String) async throws -> RegionAdmin {
    if let known = known(name) { return known }
    if let index = unasked.firstIndex(where: { $0.name == name }) {
      return try await connect(unasked.remove(at: index))
    }
    // An address without a name was given by a flag or a variable, and those take precedence over contexts.
    while let index = unasked.firstIndex(where: { $0.name == nil }) {
      if await ask(index)?.name == name, let known = known(name) { return known }
    }
    if let endpoint = try options.region(named: name) { return try await connect(endpoint) }
    while !unasked.isEmpty {
      if await ask(0)?.name == name, let known = known(name) { return known }
    }
    for admin in connected {
      guard let url = try await admin.adminURL(of: name) else { continue }
      // Another region may be run by someone else, so it is not sent a credential that was not meant for it.
      let endpoint = try RegionFinder.region(name: name, adminURL: url)
      if endpoint.identity.credential == nil { return try await connect(endpoint, expecting: name) }
    }
    let remedy = "add it with `meridian context add`, or give its address with --admin-url"
    throw CommandFailure(
      lines: ["region \(name.shown) was not found: \(remedy)"] + failures.map { "\($0)" })
  }

  /// The first region that answers and satisfies `condition`; nil if none does. Throws if no region answers.
  mutating func first(where condition: (RegionAdmin) async throws -> Bool) async throws -> RegionAdmin? {
    for admin in connected where try await condition(admin) { return admin }
    while !unasked.isEmpty {
      if let admin = await ask(0), try await condition(admin) { return admin }
    }
    if let failure = failures.first { throw failure }
    return nil
  }

  /// All regions of a namespace: those that any of them replicates or syncs it with.
  mutating func regions(
    of namespace: NamespaceName
  ) async throws -> (admins: [RegionAdmin], unavailable: [(name: String, reason: String)]) {
    // A destination of one-way replication does not list its source.
    let replicating = try? await first { try await $0.regions(of: namespace)?.count ?? 0 > 1 }
    var start = replicating
    if start == nil { start = try await first { try await $0.regions(of: namespace) != nil } }
    guard let start else { throw CommandFailure("namespace \(namespace) does not exist in any region that was asked") }
    var (admins, unavailable) = ([RegionAdmin](), [(name: String, reason: String)]())
    var (queue, seen) = ([start.name], Set([start.name]))
    while let name = queue.popLast() {
      do {
        let admin = try await region(name)
        queue += try await admin.regions(of: namespace)?.filter { seen.insert($0).inserted } ?? []
        admins.append(admin)
      } catch {
        unavailable.append((name, "\(error)"))
      }
    }
    return (admins.sorted { $0.name < $1.name }, unavailable)
  }

  private func known(_ name: String) -> RegionAdmin? {
    connected.first { $0.name == name } ?? connected.first { $0.endpoint.name == name }
  }

  private mutating func ask(_ index: Int) async -> RegionAdmin? {
    do { return try await connect(unasked.remove(at: index)) } catch {
      failures.append(error)
      return nil
    }
  }

  private mutating func connect(_ endpoint: RegionEndpoint, expecting name: String? = nil) async throws -> RegionAdmin {
    let admin = try await RegionAdmin(endpoint, expecting: name, group: MultiThreadedEventLoopGroup.singleton)
    connected.append(admin)
    return admin
  }
}
