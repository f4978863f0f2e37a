import EventLoops
import FoundationEssentials
import Glibc
import Inputs
import MeshOperations

/// Reads and writes the state of a local mesh.
struct MeshStateFile {
  let directory: MeshDirectory

  /// The file as it is. The numbers of processes are given again, so when each began stands beside them; what earlier
  /// versions wrote lacks that.
  private struct Stored: Codable {
    var version = 1
    var topologyText: String
    var topologyFile: String
    var supervisor: Int32?
    var supervisorBirth: String?
    var processes: [String: Int32]
    var births: [String: String]?
    var proxies: [MeshState.Proxy]
  }

  /// The state; nil if no mesh was ever started here.
  /// - Throws: an error with the reason if there may be one that cannot be read.
  func load() throws -> MeshState? {
    var status = stat()
    if lstat(directory.stateFile, &status) != 0, errno == ENOENT { return nil }
    let bytes = try TextFile.bytes(directory.stateFile)
    guard let stored = try? JSONDecoder().decode(Stored.self, from: Data(bytes)) else {
      throw MeshError("\(directory.stateFile) is damaged; move it elsewhere and run `meridian mesh up` again")
    }
    var state = MeshState(topologyText: stored.topologyText, topologyFile: stored.topologyFile)
    state.proxies = stored.proxies
    let search = MeshProcessSearch(directory: directory)
    if let number = stored.supervisor {
      state.supervisor = try search.recorded(number, stored.supervisorBirth, directory.supervisorArguments)
    }
    state.processes = try search.regions()
    for (name, number) in stored.processes where state.processes[name] == nil {
      state.processes[name] = try search.recorded(number, stored.births?[name], directory.regionArguments(name))
    }
    return state
  }

  func save(_ state: MeshState) throws {
    let stored = Stored(
      topologyText: state.topologyText, topologyFile: state.topologyFile, supervisor: state.supervisor?.number,
      supervisorBirth: state.supervisor?.birth, processes: state.processes.mapValues(\.number),
      births: state.processes.mapValues(\.birth), proxies: state.proxies)
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
    try encoder.encode(stored).write(to: URL(fileURLWithPath: directory.stateFile), options: .atomic)
  }
}
