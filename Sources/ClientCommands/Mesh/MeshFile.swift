import AdminClient
import Commands
import EventLoops
import Glibc
import Inputs
import Mesh
import MeshOperations

/// The mesh file that a command names, and the running regions that it describes.
struct MeshFile {
  /// `-` is standard input.
  let file: PathArgument
  /// The directory of a local mesh; nil for contexts.
  let data: PathArgument?

  func connect(json: Bool, _ adapt: (Topology) throws -> Topology = { $0 }) async throws -> (MeshSpec, MeshMembers) {
    let isPiped: Bool = file.path == "-"
    let text: String = try isPiped ? standardInput() : TextFile.read(file.path)
    let topology: Topology = try adapt(TopologyFile.parse(applying: text, file: isPiped ? "standard input" : file.path))
    let endpoints: [(name: String, endpoint: RegionEndpoint)] = try endpoints(of: topology)
    for warning in warnings(of: topology) { Output.note("Warning: \(warning).\n") }

    ProgressLine.begin("Reading the regions", json: json)
    let members: MeshMembers = try await MeshMembers(
      connecting: endpoints, group: MultiThreadedEventLoopGroup.singleton)
    let wanted: Topology = data == nil ? topology : topology.local
    return (try wanted.spec(naming: members.clusterName), members)
  }

  /// Contexts and a local mesh are never mixed: a file that is tried out locally must not change real regions.
  private func endpoints(of topology: Topology) throws -> [(name: String, endpoint: RegionEndpoint)] {
    guard let directory = data else {
      let stored: ContextSet? = try RegionFinder.contextFile?.load()
      return try topology.contexts.map { name, context in
        guard stored?[context] != nil, let endpoint = try RegionFinder.region(named: context) else {
          throw CommandFailure(
            "region \(name) has no context \(context.shown); add it with `meridian context add`, or pass --data for a "
              + "local mesh. Nothing was changed")
        }
        return (name, endpoint)
      }
    }
    guard let local = try LocalMeshRegions(in: MeshDirectory(path: directory.absolute)) else {
      throw CommandFailure("there is no mesh in \(directory.path); start one with `meridian mesh up`")
    }
    return try topology.contexts.map { name, _ in
      guard let endpoint = local.member(named: name) else {
        throw CommandFailure("the mesh in \(directory.path) has no region \(name); `meridian mesh up` starts regions")
      }
      return (name, endpoint)
    }
  }

  private func warnings(of topology: Topology) -> [String] {
    guard data == nil, topology.links.contains(where: { $0.bandwidth != nil }) else {
      return topology.warnings
    }
    return topology.warnings + ["`bandwidth` only shapes the WAN of a local mesh; `replicationBandwidth` limits a link"]
  }

  /// Reads the descriptor itself, because /dev/stdin cannot be opened if it is a socket or another user's pipe.
  private func standardInput() throws -> String {
    var (bytes, chunk): ([UInt8], [UInt8]) = ([], [UInt8](repeating: 0, count: 1 << 16))
    while bytes.count <= 64 << 20 {
      let count: Int = chunk.withUnsafeMutableBytes { read(STDIN_FILENO, $0.baseAddress, $0.count) }
      if count == 0 { return TextFile.decode(bytes) }
      guard count > 0 || errno == EINTR else { throw CommandFailure("cannot read standard input") }
      bytes += chunk.prefix(max(0, count))
    }
    throw CommandFailure("standard input is larger than the limit of 64 MiB")
  }
}
