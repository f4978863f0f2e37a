import EventLoops
import FoundationEssentials
import MeshOperations

/// A local mesh as those see it who command it. Its supervisor may have been killed: then what was written down tells
/// which regions run.
public struct LocalMesh: Sendable {
  private let directory: MeshDirectory
  private let group: any EventLoopGroup
  private let client: ControlClient

  /// The mesh whose data are in `directory`.
  public init(directory: MeshDirectory, group: any EventLoopGroup) {
    self.directory = directory
    self.group = group
    client = ControlClient(directory: directory, group: group)
  }

  /// How its regions and links are.
  /// - Throws: ``MeshError`` if nothing of it runs.
  public func status() async throws -> MeshStatus {
    do {
      guard case .status(let status) = try await client.call(.status) else { throw otherVersion }
      return status
    } catch let absence as ControlClient.Absence {
      let state = try running()
      let topology = try TopologyFile.parse(state.topologyText, file: state.topologyFile)
      let inspection = MeshInspection(topology: topology, probe: RegionProbe(directory, group: group))
      var status = await inspection.status(state.processes, served: Set(state.processes.keys)) { from, to in
        topology.link(from, to)?.shape
      }
      status.problem = problem(absence, state)
      return status
    }
  }

  /// Stops every region and the supervisor.
  /// - Returns: the regions that were running.
  /// - Throws: ``MeshError`` if the mesh is not running, or if a process does not stop.
  @discardableResult
  public func down() async throws -> [String] {
    let processes = (try? MeshStateFile(directory: directory).load())?.processes.keys.map { $0 } ?? []
    try await stop()
    // A process is named `us` or `us.broker-1`.
    return Set(processes.map { String($0.prefix { $0 != "." }) }).sorted()
  }

  private func stop() async throws {
    do {
      try await client.call(.down)
    } catch let absence as ControlClient.Absence {
      // One that went without a word may have done as it was told.
      let left = absence == .lost ? try MeshStateFile(directory: directory).load() : try running()
      guard var state = left else { return }
      // A supervisor that does not answer does not stop anything either.
      if let supervisor = state.supervisor { await MeshProcess.stop(["supervisor": supervisor], within: .seconds(2)) }
      await MeshProcess.stop(state.processes)
      if let (name, process) = state.processes.first(where: { $0.value.isRunning }) {
        throw MeshError("region \(name) failed to stop (process \(process.number))")
      }
      state.supervisor = nil
      state.processes = [:]
      try MeshStateFile(directory: directory).save(state)
      // The next start replaces a socket that is left.
      try? FileManager.default.removeItem(atPath: directory.controlSocket)
    }
  }

  /// Changes the WAN between two regions.
  /// - Returns: what it is now, for a person.
  public func change(_ change: WANChange) async throws -> String {
    do {
      guard case .done(let text) = try await client.call(.wan(change)) else { throw otherVersion }
      return text
    } catch let absence as ControlClient.Absence {
      throw MeshError(problem(absence, try running()))
    }
  }

  private let otherVersion = MeshError(
    "unexpected response from the mesh supervisor; use the same version of meridian on both ends")

  /// What was written down, if any of it still runs.
  private func running() throws -> MeshState {
    let state = try MeshStateFile(directory: directory).load()
    guard let state, state.supervisor != nil || !state.processes.isEmpty else {
      throw MeshError("no mesh is running in \(directory.path); start one with `meridian mesh up TOPOLOGY`")
    }
    return state
  }

  private func problem(_ absence: ControlClient.Absence, _ state: MeshState) -> String {
    let what = absence == .silent && state.supervisor != nil ? "is not responding" : "has exited"
    return "the mesh supervisor \(what), so the regions are disconnected; "
      + "`meridian mesh up \(state.topologyFile)` starts another one"
  }
}
