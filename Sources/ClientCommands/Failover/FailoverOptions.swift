import AdminClient
import Catalog
import Commands
import Inputs
import MeshOperations

/// How the failover commands find their regions and print their results.
struct FailoverOptions: ParsableArguments {
  @Flag(help: "Print JSON.") var json: Bool = false
  @OptionGroup var mesh: MeshOptions
  @OptionGroup var timeout: RegionTimeout

  func connect() async throws -> FailoverMesh {
    ProgressLine.begin("Asking the regions", json: json)
    let endpoints = try mesh.regions(localMeshFirst: true, orLocalhost: true)
    return try await FailoverMesh(endpoints, timeout: timeout.duration(), find: mesh.peer)
  }
}

/// One namespace, or `--all`.
struct FailoverScope: ParsableArguments {
  @Argument(help: "Namespace, as tenant/namespace.") var namespace: NamespaceArgument?
  @Flag(help: "Act on every replicated namespace.") var all: Bool = false

  func validate() throws {
    guard all == (namespace == nil) else { throw ValidationError("specify either a namespace or --all") }
  }

  func namespaces(in mesh: FailoverMesh) throws -> [NamespaceName] {
    let names = try namespace.map { [try NamespaceName($0.name)] } ?? mesh.namespaces()
    guard !names.isEmpty else { throw CommandFailure("no namespace is replicated") }
    return names
  }

  /// An array with `--all`, and otherwise its only element.
  func printJSON(_ values: [some Encodable]) throws {
    try all ? JSONOutput.print(values) : JSONOutput.print(values[0])
  }
}

/// The options that `plan` and `run` share.
struct FailoverTarget: ParsableArguments {
  @Option(help: ArgumentHelp("Region or context that becomes the active region.", valueName: "region")) var to: String
  @Flag(help: "Continue without regions that cannot be reached or drained. Their unreplicated messages stay behind.")
  var force: Bool = false
  @Option(
    name: .customLong("service-url"),
    help: ArgumentHelp(
      "URL of the target that clients are sent to. Repeat for each scheme that clients use.",
      discussion: "Default: the URLs of the target's context, unless they are loopback; then its own cluster record.",
      valueName: "url"))
  var serviceURLs: [String] = []

  func plans(_ scope: FailoverScope, in mesh: FailoverMesh) async throws -> [FailoverPlan] {
    let target = try mesh.region(to)
    let namespaces = try scope.namespaces(in: mesh).filter { namespace in
      if !scope.all || mesh.members(of: namespace, around: target.name).count > 1 { return true }
      Output.note("Note: skipping \(namespace), which \(target.name) does not share with another Meridian region\n")
      return false
    }
    guard !namespaces.isEmpty else { throw CommandFailure("no namespace is replicated to \(target.name)") }
    let plans = await namespaces.results { [force, serviceURLs] in
      try await FailoverPlan($0, to: target, in: mesh, isForced: force, serviceURLs: serviceURLs)
    }
    return try plans.map { try $0.get() }
  }
}
