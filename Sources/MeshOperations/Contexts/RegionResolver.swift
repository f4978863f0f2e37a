import AdminClient
import Inputs
import Transport

/// Decides which regions a command talks to, and with which identity. docs/guides/configure.md lists the rules.
///
/// Stored credentials go only to the addresses stored with them, unless `--context` is combined with another address.
/// The resolver does no I/O itself, and asks for contexts and the local mesh only when the answer depends on them.
package struct RegionResolver {
  private let variables: RegionVariables
  private let data: String?
  private let contexts: () throws -> ContextSet
  private let mesh: () throws -> LocalMeshRegions?
  private let note: (String) -> Void

  /// The directory of a local mesh without `--data`.
  package static let defaultData: String = ".meridian"

  /// - Parameters:
  ///   - data: the value of `--data`, if given.
  ///   - note: reports a choice that the user might not expect.
  package init(
    variables: RegionVariables, data: String?, contexts: @escaping () throws -> ContextSet,
    mesh: @escaping () throws -> LocalMeshRegions?, note: @escaping (String) -> Void
  ) {
    self.variables = variables
    self.data = data
    self.contexts = contexts
    self.mesh = mesh
    self.note = note
  }

  // MARK: - One region

  /// The region of a command that talks to one region.
  /// - Parameters:
  ///   - address: the address that the command connects to. The result always has it.
  ///   - url: the value of `--admin-url` or `--service-url`.
  ///   - context: the value of `--context`.
  package func region(_ address: RegionAddress, url: String?, context: String?) throws -> RegionEndpoint {
    let given = url ?? variables.url(address)
    if let context {
      var region = try require(context)
      guard let given else { return try requiring(address, of: region) }
      if url == nil, !address.isURL(given, within: region[address]) {
        note("\(address.variable) overrides the address of context \(context); unset it to use that context's region")
      }
      region[address] = given
      return region
    }
    if let given { return try region(at: given, address, preferring: nil) }
    if let name = variables.context { return try requiring(address, of: require(name.trimmedText)) }
    if data != nil { return try withVariables(namedMesh()[0]) }

    // If only the other address is set, the current context could be a different region.
    let other: RegionAddress = address == .admin ? .service : .admin
    if let otherURL = variables.url(other) {
      if let context = matching(otherURL, other, preferring: nil), context.url(address) != nil {
        return try withVariables(context.endpoint())
      }
      let local = try runningMesh()?.first { other.isURL(otherURL, within: $0[other]) }
      return try local.map(withVariables) ?? region(at: address.defaultURL, address, preferring: nil)
    }

    let stored = try contexts()
    if let context = stored.current.flatMap({ stored[$0] }) {
      if (try? runningMesh()) != nil {
        note("using the current context \(context.name); pass --data \(Self.defaultData) to use the local mesh")
      }
      return try requiring(address, of: withVariables(context.endpoint()))
    }
    return try runningMesh()?.first.map(withVariables) ?? region(at: address.defaultURL, address, preferring: nil)
  }

  /// A stored context, or else a region of the local mesh. With `--data`, the local mesh comes first.
  package func region(named name: String) throws -> RegionEndpoint? {
    let local = { try self.mesh()?.member(named: name) }
    let stored = { try self.contexts()[name]?.endpoint() }
    return try (data == nil ? stored() ?? local() : local() ?? stored()).map(withVariables)
  }

  /// Like `region(named:)`, but throws an error that lists the known names.
  package func require(_ name: String) throws -> RegionEndpoint {
    if let region = try region(named: name) { return region }
    throw try contexts().notFound(name, others: mesh()?.regions.compactMap(\.name) ?? [])
  }

  /// An explicit address, with the settings of a context only if that context has the same address.
  /// - Parameter name: chooses among several contexts with that address.
  package func region(at url: String, _ address: RegionAddress, preferring name: String?) throws -> RegionEndpoint {
    var region = RegionEndpoint(adminURL: RegionAddress.admin.defaultURL)
    if let context = matching(url, address, preferring: name) {
      region = try context.endpoint()
      region.name = nil
      if variables.credentialVariable != nil {
        region.identity = AdminIdentity(tls: TLSConfiguration(trustRootsFile: context.tlsTrust))
      }
    }
    // Reports name the region by this address. One with a password is invalid, and stays so when it is masked.
    region[address] = url.lastIndex(of: "@").map { "***\(url[$0...])" } ?? url
    return try withVariables(region)
  }

  // MARK: - Several regions

  /// The regions of a command that spans regions; empty if nothing names one.
  package func regions(urls: [String], contexts names: [String]) throws -> [RegionEndpoint] {
    if !urls.isEmpty || !names.isEmpty {
      let named = try require(all: names)
      return try named
        + urls.filter { url in !named.contains { RegionAddress.admin.isURL(url, within: $0.adminURL) } }
        .map { try region(at: $0, .admin, preferring: nil) }
    }
    if data != nil { return try namedMesh().map(asMeshSuperuser) }
    let addresses = variables.adminURLs
    if !addresses.isEmpty {
      // A command with an explicit address does not depend on the files of a local mesh.
      if let local = try? mesh(), local.isRunning, addresses.allSatisfy(local.contains) {
        return try local.regions.map(asMeshSuperuser)
      }
      return try addresses.map { try region(at: $0, .admin, preferring: nil) }
    }
    if let names = variables.context { return try require(all: ListText.read(names)) }
    let local = try mesh()
    if let local, local.isRunning { return try local.regions.map(asMeshSuperuser) }
    let stored = try contexts()
    guard !stored.contexts.isEmpty else { return try local?.regions.map(asMeshSuperuser) ?? [] }
    // Two contexts with the same address are two identities for one region.
    let ordered = stored.contexts.filter { $0.name == stored.current } + stored.contexts
    return try ordered.reduce(into: [RegionEndpoint]()) { regions, context in
      guard !regions.contains(where: { RegionAddress.admin.isURL(context.adminUrl, within: $0.adminURL) }) else {
        return
      }
      regions.append(try withVariables(context.endpoint()))
    }
  }

  /// A region that `join` or `leave` gives by name. Throws if that would select the local mesh despite an explicit address.
  package func member(named name: String) throws -> RegionEndpoint? {
    guard let region: RegionEndpoint = try region(named: name) else { return nil }
    if try contexts()[name] == nil, let local = try mesh(), !variables.adminURLs.allSatisfy(local.contains) {
      throw MeshError(
        "\(name) is a region of the local mesh, but \(RegionAddress.admin.variable) points elsewhere: "
          + "unset the variable, or give the region as \(name)=URL")
    }
    return region
  }

  /// A peer of the selected regions. The local mesh can have the same names as another mesh, so the two are not mixed.
  package func peer(named name: String, of selected: [RegionEndpoint]) throws -> RegionEndpoint? {
    guard data == nil else { return try region(named: name) }
    let stored: RegionEndpoint? = try contexts()[name]?.endpoint()
    guard let local = try? mesh(), local.isRunning, selected.contains(where: { local.contains($0.adminURL) }),
      !local.contains(stored?.adminURL ?? "")
    else { return try stored.map(withVariables) }
    return try (local.member(named: name) ?? stored).map(withVariables)
  }

  // MARK: - Parts

  private func require(all names: [String]) throws -> [RegionEndpoint] {
    var seen: Set<String> = []
    return try names.filter { seen.insert($0).inserted }.map(require)
  }

  /// The context for an address. If several have it and none is selected, no credentials are guessed.
  private func matching(_ url: String, _ address: RegionAddress, preferring name: String?) -> StoredContext? {
    let stored: ContextSet
    do {
      stored = try contexts()
    } catch {
      // A command with an explicit address does not depend on the context file.
      note("ignoring stored contexts: \(error)")
      return nil
    }
    let matches = stored.contexts.filter { address.isURL(url, within: $0.url(address)) }
    for case let selected? in [name, variables.context?.trimmedText, stored.current] {
      if let match = matches.first(where: { $0.name == selected }) { return match }
    }
    guard matches.count > 1 else { return matches.first }
    note("contexts \(matches.map(\.name).joined(separator: ", ")) have the same address; choose one with --context")
    return nil
  }

  private func runningMesh() throws -> [RegionEndpoint]? {
    try mesh().flatMap { $0.isRunning ? $0.regions : nil }
  }

  /// The regions of the mesh in `--data`; at least one.
  private func namedMesh() throws -> [RegionEndpoint] {
    guard let regions = try mesh()?.regions, !regions.isEmpty else { throw Self.noRegion(data: data) }
    return regions
  }

  /// The error for a command that found no region.
  package static func noRegion(data: String?) -> MeshError {
    MeshError(
      "no local mesh was found in \(data ?? defaultData), and no region was specified: pass --context or --admin-url, "
        + "add a context with `meridian context add`, or start a local mesh with `meridian mesh up`")
  }

  private func withVariables(_ region: RegionEndpoint) throws -> RegionEndpoint {
    var region = region
    region.identity = try variables.identity(over: region.identity)
    return region
  }

  /// Commands that inspect a whole local mesh use its superuser even if the shell exports an application's token.
  private func asMeshSuperuser(_ region: RegionEndpoint) throws -> RegionEndpoint {
    try region.identity.credential == nil ? withVariables(region) : region
  }

  private func requiring(_ address: RegionAddress, of region: RegionEndpoint) throws -> RegionEndpoint {
    guard region[address] == nil else { return region }
    throw MeshError(
      "context \(region.name ?? "") has no service URL: pass --service-url, or add the context again with --service-url"
    )
  }
}

extension RegionEndpoint {
  fileprivate subscript(address: RegionAddress) -> String? {
    get { address == .admin ? adminURL : serviceURL }
    set { if address == .admin { adminURL = newValue ?? adminURL } else { serviceURL = newValue } }
  }
}

extension String {
  fileprivate var trimmedText: String { String(trimmed) }
}
