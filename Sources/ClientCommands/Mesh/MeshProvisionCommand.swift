import Commands
import Inputs
import Mesh
import MeshOperations

/// `meridian mesh provision`: `meridian mesh apply` for the regions of `docker/mesh.sh`, which has a context for each.
struct MeshProvisionCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "provision", abstract: "Run `mesh apply` on the regions of docker/mesh.sh.", shouldDisplay: false)

  @OptionGroup var apply: MeshApplyCommand
  @Flag(help: "Skip the changes that can discard stored messages.") var keepData: Bool = false
  @Option(help: "A namespace, a region and its destinations, separated by commas. Repeat it for each region.")
  var sendTo: [String] = []

  func run() async throws {
    try await apply.run(for: keepData ? .containers : .apply) { (file: Topology) throws -> Topology in
      var topology: Topology = file.local
      for index in topology.regions.indices { topology.regions[index].context = nil }
      for index in topology.links.indices { topology.links[index].bandwidth = nil }
      for text in sendTo {
        let names: [String] = ListText.read(text)
        guard names.count >= 2 else {
          throw ValidationError("invalid --send-to \(text.shown): expected e.g. demo/orders,eu,us")
        }
        try topology.send(names[0], from: names[1], to: Array(names.dropFirst(2)))
      }
      return topology
    }
  }
}
