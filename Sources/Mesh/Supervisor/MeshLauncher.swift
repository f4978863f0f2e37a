import DataDirectories
import MeshOperations
import EventLoops
import FoundationEssentials
import Glibc
import Transport

/// Brings a local mesh up from a command: starts the supervisor if none runs, and has it start what is missing.
public struct MeshLauncher: Sendable {
  private let directory: MeshDirectory
  private let group: any EventLoopGroup

  /// A launcher for the mesh in `directory`.
  public init(directory: MeshDirectory, group: any EventLoopGroup) {
    self.directory = directory
    self.group = group
  }

  /// Brings the mesh of a topology file up; returns when every region serves and every link is connected.
  ///
  /// - Parameter topologyFile: nil starts the directory's mesh again, or two example regions if it has none.
  /// - Parameter progress: receives a line for each step.
  /// - Throws: ``TopologyError`` or ``MeshError``; then nothing runs that did not run before.
  public func up(topologyFile: String?, progress: @escaping @Sendable (String) -> Void) async throws -> MeshStatus {
    do {
      _ = try SocketAddress(unixDomainSocketPath: directory.controlSocket)
    } catch {
      throw MeshError("\(error); specify a shorter directory with --data")
    }
    let source: TopologySource =
      try topologyFile.map(TopologySource.read) ?? TopologySource.standard(in: directory, progress: progress)
    let topology: Topology = try TopologyFile.parse(source.text, file: source.file, rules: .current)
    for warning in topology.warnings { progress("warning: \(warning)") }
    let isNew = !FileManager.default.fileExists(atPath: directory.path)
    try DataDirectory.create(directory.path)
    let wanted = MeshState(topologyText: source.text, topologyFile: source.file)
    let supervisor = try await startSupervisor(wanted, topology, progress)
    do {
      guard case .status(let status) = try await client.call(.up, progress: progress) else {
        throw MeshError("unexpected response from the mesh supervisor; use the same version of meridian on both ends")
      }
      return status
    } catch {
      if let supervisor {
        // This task may have been cancelled, and could not wait then.
        let mesh = LocalMesh(directory: directory, group: group)
        // The failure that led here is the one to report.
        _ = try? await Task(on: group.next()) { try await mesh.down() }.value
        if isNew { await removeUnused(supervisor) }
      }
      if error is ControlClient.Absence {
        throw MeshError("the mesh supervisor stopped responding; see \(directory.supervisorLog)")
      }
      throw error
    }
  }

  private var client: ControlClient { ControlClient(directory: directory, group: group) }

  /// Starts a supervisor if none takes orders. It takes over the regions that run.
  ///
  /// - Returns: its process; nil if something of the mesh ran before, which then goes on whatever happens.
  private func startSupervisor(
    _ wanted: MeshState, _ topology: Topology, _ progress: @Sendable (String) -> Void
  ) async throws -> ProcessIdentity? {
    // Two that start the same mesh at once would each start one.
    let lock = try await takeLock()
    defer { withExtendedLifetime(lock) {} }
    let file = MeshStateFile(directory: directory)
    let old = try file.load()
    let isReachable = await client.isReachable()
    try Task.checkCancellation()
    var state = wanted
    if let old {
      // Other comments or line ends are no other mesh.
      if old.topologyText == wanted.topologyText
        || (try? TopologyFile.parse(old.topologyText, file: wanted.topologyFile)) == topology
      {
        state = old
      } else if isReachable || !old.processes.isEmpty {
        throw MeshError(
          "a mesh with a different topology is running in \(directory.path); stop it first with `meridian mesh down`")
      }
    } else {
      state.processes = try MeshProcessSearch(directory: directory).regions()
    }
    if isReachable { return nil }
    if let silent = old?.supervisor {
      if await client.isReachable() { return nil }
      // Whoever is cancelled gets no answer either.
      try Task.checkCancellation()
      progress("the mesh supervisor is not responding; replacing it")
      // Asked to end, it would stop the regions.
      await MeshProcess.kill(["supervisor": silent])
    }
    try file.save(state)
    let supervisor = try MeshProcess.start(
      ChildProcess.ownExecutable(), directory.supervisorArguments, log: directory.supervisorLog)
    do {
      let deadline = ContinuousClock.now + .seconds(20)
      while await !client.isReachable() {
        guard supervisor?.isRunning == true, ContinuousClock.now < deadline else {
          throw MeshError("the mesh supervisor failed to start; see \(directory.supervisorLog)")
        }
        try await pause(for: .milliseconds(20))
      }
    } catch {
      if let supervisor {
        await Task(on: group.next()) { await MeshProcess.kill(["supervisor": supervisor]) }.value
      }
      throw error
    }
    return state.processes.isEmpty ? supervisor : nil
  }

  private func takeLock() async throws -> DataDirectoryLock {
    let deadline = ContinuousClock.now + .seconds(30)
    while ContinuousClock.now < deadline {
      if let lock = try DataDirectoryLock(ifFree: directory.path) { return lock }
      try await pause(for: .milliseconds(50))
    }
    return try DataDirectoryLock(directory: directory.path)
  }

  /// A mesh that was refused before any region was started leaves nothing behind; after that, logs and data stay.
  private func removeUnused(_ supervisor: ProcessIdentity) async {
    let deadline = ContinuousClock.now + .seconds(5)
    while supervisor.isRunning, ContinuousClock.now < deadline {
      await pauseUnlessCancelled(for: .milliseconds(20))
    }
    let files = (try? FileManager.default.contentsOfDirectory(atPath: directory.path)) ?? []
    guard Set(files).isSubset(of: ["lock", "mesh.json", "mesh.log", "mesh.sock"]) else { return }
    for file in files { unlink(directory.path + "/" + file) }
    rmdir(directory.path)
  }
}
