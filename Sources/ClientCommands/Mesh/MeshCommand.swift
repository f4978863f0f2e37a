import Commands
import EventLoops
import FoundationEssentials
import Mesh

/// `meridian mesh`: several regions on this machine, with an emulated WAN between them, and meshes in files.
struct MeshCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "mesh", abstract: "Run a whole mesh on this machine, or declare one in a file.",
    discussion: """
      Example:

        meridian mesh up --detach
        meridian mesh wan us eu --rtt 150ms
        meridian mesh down
        meridian mesh apply mesh.yaml --dry-run
      """,
    subcommands: [
      MeshUpCommand.self, Status.self, Down.self, MeshWANCommand.self, MeshDescribeCommand.self,
      MeshApplyCommand.self, MeshRebuildCommand.self, MeshExportCommand.self, MeshSuperviseCommand.self,
      MeshProvisionCommand.self,
    ])

  struct Status: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Show the regions and links of the mesh.", discussion: "Example: meridian mesh status --json")
    @OptionGroup var mesh: LocalMeshOptions
    @Flag(help: "Print JSON.") var json = false
    @OptionGroup var tables: TableOptions = TableOptions(MeshStatusOutput.regions, MeshStatusOutput.links)

    func run() async throws {
      let status = try await mesh.local.status()
      if json { try JSONOutput.print(status) } else { MeshStatusOutput.print(status, layout: tables.layout) }
    }
  }

  struct Down: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Stop all regions. Their data is kept.", discussion: "Example: meridian mesh down")
    @OptionGroup var mesh: LocalMeshOptions

    func run() async throws {
      ProgressLine.begin("Stopping the mesh", json: false)
      let regions = try await mesh.local.down()
      let list = "\(regions.count == 1 ? "region" : "regions") \(regions.joined(separator: ", ")) and "
      print("Stopped \(regions.isEmpty ? "" : list)the mesh supervisor. The data remains in \(mesh.data).")
    }
  }
}

/// Which mesh a command is about.
struct LocalMeshOptions: ParsableArguments {
  @Option(name: .customLong("data"), help: ArgumentHelp("Data directory of the mesh.", valueName: "dir"))
  var place = PathArgument(".meridian")

  /// The directory, as it was given.
  var data: String { place.path }

  var directory: MeshDirectory {
    MeshDirectory(path: URL(fileURLWithPath: data).standardizedFileURL.path)
  }

  var local: LocalMesh {
    LocalMesh(directory: directory, group: MultiThreadedEventLoopGroup.singleton)
  }
}
