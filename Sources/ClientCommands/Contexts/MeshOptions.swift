import AdminClient
import Commands
import MeshOperations

/// How a command that spans regions finds them.
struct MeshOptions: ParsableArguments {
  @Option(
    name: .customLong("admin-url"),
    help: ArgumentHelp(
      "Admin URL of a region. Repeat for each region.",
      discussion: "Default: MERIDIAN_ADMIN_URL, MERIDIAN_CONTEXT, the local mesh, or all stored contexts.",
      valueName: "url"))
  var adminURLs: [String] = []

  @Option(
    name: .customLong("context"),
    help: ArgumentHelp(
      "Name of a stored context, or of a region in the local mesh. Repeat for each region.", valueName: "name"))
  var contexts: [String] = []

  @OptionGroup var localMesh: MeshDataOption

  /// Whether regions were named with `--admin-url` or `--context`.
  var isExplicit: Bool { !adminURLs.isEmpty || !contexts.isEmpty }

  /// The directory of the local mesh.
  var data: String { localMesh.data ?? RegionResolver.defaultData }

  /// The regions, each with its own identity; at least one.
  /// - Parameters:
  ///   - localMeshFirst: whether a running local mesh takes precedence over `MERIDIAN_ADMIN_URL`.
  ///   - orLocalhost: whether to use the default admin URL, instead of failing, if nothing names a region.
  func regions(localMeshFirst: Bool = false, orLocalhost: Bool = false) throws -> [RegionEndpoint] {
    let resolver = RegionFinder.resolver(data: localMesh.data)
    let regions = try resolver.regions(
      urls: adminURLs, contexts: Arguments.items(contexts), localMeshFirst: localMeshFirst)
    guard regions.isEmpty else { return regions }
    guard orLocalhost else { throw RegionResolver.noRegion(data: localMesh.data) }
    return [try resolver.region(at: RegionAddress.admin.defaultURL, .admin, preferring: nil)]
  }

  /// A region that another one knows by this name and admin URL.
  func peer(named name: String, at url: String?) throws -> RegionEndpoint? {
    if let stored = try region(named: name) { return stored }
    // Another region may be run by someone else, so it is not sent a credential that was not meant for it.
    guard let url, let endpoint = try? RegionFinder.region(name: name, adminURL: url) else { return nil }
    return endpoint.identity.credential == nil ? endpoint : nil
  }

  /// A stored context, or a region of the local mesh in `--data`.
  func region(named name: String) throws -> RegionEndpoint? {
    try RegionFinder.resolver(data: localMesh.data).region(named: name)
  }
}

/// `--data` for commands that can talk to a local mesh.
struct MeshDataOption: ParsableArguments {
  @Option(
    name: .customLong("data"),
    help: ArgumentHelp("Data directory of a local mesh (default: .meridian).", valueName: "dir"))
  var directory: PathArgument?

  /// The directory, if one was given.
  var data: String? { directory?.path }
}

/// `--context` for commands that talk to one region.
struct ContextOption: ParsableArguments {
  @Option(
    name: .customLong("context"),
    help: ArgumentHelp(
      "Name of a stored context, or of a region in the local mesh.",
      discussion: "Default: MERIDIAN_CONTEXT, then the current context.", valueName: "name"))
  var name: String?
}
