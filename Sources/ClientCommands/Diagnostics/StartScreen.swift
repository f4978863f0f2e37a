import AdminClient
import Mesh
import MeshHealth
import MeshOperations

/// What `meridian` prints on a terminal without arguments: the current mesh, and five commands that suit its state.
enum StartScreen {
  private typealias Suggestion = (command: String, purpose: String)

  /// Enough for a TLS handshake and a request to a distant region.
  private static let timeout: Duration = .seconds(2)

  private static let forSetup: [Suggestion] = [
    ("mesh up --demo", "Run a mesh on this machine"),
    ("standalone", "Run a single region"),
    ("context add --help", "Store a region's address and credentials"),
    ("lag --admin-url <url>", "Show the lag of an existing mesh"),
    ("join <region> <region>", "Connect two regions"),
  ]
  private static let forNoAnswer: [Suggestion] = [
    ("doctor", "Find faults and suggest fixes"),
    ("lag --timeout 30s", "Wait longer, and show the full errors"),
    ("context list", "Show the stored regions"),
    ("context add --help", "Store a region's address and credentials"),
    ("mesh up <file>", "Run a mesh on this machine"),
  ]
  private static let forOperation: [Suggestion] = [
    ("lag --watch", "Follow the lag of every link"),
    ("doctor", "Find faults and suggest fixes"),
    ("links list", "Show the state of every link"),
    ("failover plan --help", "See what a failover would lose"),
    ("debug-bundle", "Collect diagnostics from all regions"),
  ]

  static func print() async {
    let suggestions: [Suggestion] = await printMesh()
    let width: Int = suggestions.map(\.command.count).max() ?? 0
    let rows: [String] = suggestions.map {
      "  meridian \($0.command)\(String(repeating: " ", count: width - $0.command.count))  \($0.purpose)"
    }
    Output.lines([""] + rows + ["", "See 'meridian --help' for all commands."])
  }

  private static func printMesh() async -> [Suggestion] {
    let regions: [RegionEndpoint]
    do {
      regions = try RegionFinder.resolver().regions(urls: [], contexts: [])
      for region in regions { _ = try RegionAddress.admin.normalized(region.adminURL) }
    } catch {
      Output.line("Failed to find the mesh: \(error)")
      return forNoAnswer
    }
    guard !regions.isEmpty else {
      Output.line("No mesh found: there is no stored context, and no local mesh in \(RegionResolver.defaultData).")
      Output.line("For a standalone region, set MERIDIAN_ADMIN_URL, such as http://localhost:8080.")
      return forSetup
    }
    let mesh: MeshClient = MeshClient(regions, timeout: timeout)
    defer { mesh.close() }
    let memory: LagMemoryFile = LagMemoryFile(data: RegionResolver.defaultData, explicit: false)
    let collector: LagCollector = mesh.collector(memory: memory.load())
    let lag: MeshLag = await collector.collect(nowMs: Clock.nowMs)
    memory.save(await collector.memory)
    let style: LagScreen.Style = .init(
      color: Terminal.supportsColor, unicode: Terminal.supportsUnicode, columns: Terminal.size.columns)
    Output.styled(MeshSummary(lag, style: style, hint: hint(lag, regions)).lines)
    return lag.regions.contains(where: \.answered) ? forOperation : forNoAnswer
  }

  private static func hint(_ lag: MeshLag, _ regions: [RegionEndpoint]) -> String? {
    let statuses: [Int] = lag.regions.compactMap(\.httpStatus)
    if statuses.contains(401) {
      return RegionFinder.variables.credentialVariable.map { "Correct or unset \($0): it overrides the contexts." }
        ?? "Store valid credentials with `meridian context add`."
    }
    if statuses.contains(403) { return "The mesh's state requires a superuser, or a role in observerRoles." }
    guard !lag.regions.contains(where: \.answered),
      let local = try? LocalMeshRegions(in: MeshDirectory(path: PathArgument(RegionResolver.defaultData).absolute)),
      !local.isRunning, local.regions.map(\.adminURL) == regions.map(\.adminURL)
    else { return nil }
    return "The local mesh is stopped. Start it with `meridian mesh up`."
  }
}
