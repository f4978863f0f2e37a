import AdminClient
import Commands
import EventLoops
import Mesh
import MeshOperations

/// `meridian mesh export`.
struct MeshExportCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "export", abstract: "Print the mesh file that describes running regions.",
    discussion: """
      `meridian mesh apply` reads the file. It has no keys, tokens or offload
      credentials, and no active region. Regions and witnesses that are joined to the
      selected ones are included if they have a context of their name.

      Notes on standard error list the policies that the file omits. Broker settings,
      revoked tokens and replication pauses are never part of the file.

      Example: meridian mesh export --context us > mesh.yaml
      """)

  @OptionGroup var mesh: MeshOptions

  func run() async throws {
    ProgressLine.begin("Reading the regions", json: true)
    let export: MeshExport = try await MeshExport(reading: members(), parse: TopologyFile.spec)
    print(export.lines)
    for note in export.notes { Output.note("Note: \(note)\n") }
    let differences: [String]
    do {
      differences = try export.differences(from: TopologyFile.spec(ofExport: export.lines.joined(separator: "\n")))
    } catch {
      throw CommandFailure(lines: ["a mesh file cannot describe these regions exactly; correct it by hand", "\(error)"])
    }
    for line in differences { Output.note("Note: the regions are not set up alike, so `mesh apply` would: \(line)\n") }
  }

  private func members() async throws -> MeshMembers {
    let selected: [RegionEndpoint] = try mesh.regions()
    let resolver: RegionResolver = RegionFinder.resolver(data: mesh.localMesh.data)
    var named: [(name: String, endpoint: RegionEndpoint)] = selected.map { ($0.name ?? $0.adminURL, $0) }
    while true {
      let members: MeshMembers = try await MeshMembers(connecting: named, group: MultiThreadedEventLoopGroup.singleton)
      var peers: Set<String> = []
      for client in members.clients { peers.formUnion(try await client.otherMembers()) }
      let count: Int = named.count
      for name in peers.subtracting(members.clients.map(\.name) + named.map(\.name)).sorted() {
        if let endpoint = try resolver.peer(named: name, of: selected) { named.append((name, endpoint)) }
      }
      if named.count == count { return members }
    }
  }
}
