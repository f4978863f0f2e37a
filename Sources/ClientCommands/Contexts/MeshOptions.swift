import AdminClient
import Commands
import EventLoops
import MeshOperations

/// How a command that spans regions finds them.
package struct MeshOptions: ParsableArguments {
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

  package init() {}

  /// Whether regions were named with `--admin-url` or `--context`.
  package var isExplicit: Bool { !adminURLs.isEmpty || !contexts.isEmpty }

  /// The directory of the local mesh.
  var data: String { localMesh.data ?? RegionResolver.defaultData }

  /// The regions, each with its own identity; at least one.
  /// - Parameter orLocalhost: whether to use the default admin URL, instead of failing, if nothing names a region.
  func regions(orLocalhost: Bool = false) throws -> [RegionEndpoint] {
    let resolver = RegionFinder.resolver(data: localMesh.data)
    let regions = try resolver.regions(urls: adminURLs, contexts: Arguments.items(contexts))
    guard regions.isEmpty else { return regions }
    guard orLocalhost else { throw RegionResolver.noRegion(data: localMesh.data) }
    return [try resolver.region(at: RegionAddress.admin.defaultURL, .admin, preferring: nil)]
  }

  /// The same regions, and the way to their peers.
  package func regionSet(orLocalhost: Bool = true) throws -> RegionSet {
    let (selected, data): ([RegionEndpoint], String?) = (try regions(orLocalhost: orLocalhost), localMesh.data)
    return RegionSet(
      selected, group: MultiThreadedEventLoopGroup.singleton,
      configured: { try RegionFinder.resolver(data: data).peer(named: $0, of: selected) },
      recorded: { try RegionFinder.region(name: $0, adminURL: $1) })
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
