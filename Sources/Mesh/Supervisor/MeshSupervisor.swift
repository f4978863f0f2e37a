import MeshOperations
import EventLoops
import FoundationEssentials
import Glibc
import Statistics
import Telemetry
import Transport

/// Keeps a local mesh: emulates its WAN, starts and stops its regions, and answers what runs.
///
/// Regions are processes of their own. They outlive a supervisor that dies; the next one finds them, and starts only
/// what is missing.
public actor MeshSupervisor {
  private let directory: MeshDirectory
  private let topology: Topology

  private let group: any EventLoopGroup
  private let logger: Logger
  private let wan: WANEmulator
  private var state: MeshState
  /// Regions that this supervisor saw serving since they were started.
  private var served: Set<String> = []
  /// For each cut link, the brokers at its ends that were running when it was cut.
  private var brokersDuringCut: [Set<String>: [ProcessIdentity]] = [:]
  private var isStarting = false
  private var isStopping = false
  private var tokens: MeshTokens? { topology.authenticates ? MeshTokens(in: directory) : nil }

  /// A supervisor for the mesh whose state file is in `directory`.
  public init(directory: MeshDirectory, group: any EventLoopGroup, logger: Logger) throws {
    self.directory = directory
    self.group = group
    self.logger = logger
    guard let state = try MeshStateFile(directory: directory).load() else {
      throw MeshError("there is no mesh in \(directory.path); start one with `meridian mesh up TOPOLOGY`")
    }
    self.state = state
    topology = try TopologyFile.parse(state.topologyText, file: state.topologyFile)

    wan = WANEmulator(topology: topology, eventLoop: group.next(), logger: logger)
  }

  /// Starts the WAN, takes orders, and returns after an order to stop or when the task is cancelled.
  public func run() async throws {
    let ports = try await wan.start(topology: topology, knownPorts: proxyPorts)
    state.proxies = ports.sorted { $0.key < $1.key }.map { key, port in
      let ends = key.split(separator: ":").map(String.init)
      return MeshState.Proxy(from: ends[0], to: ends[1], port: port)
    }
    state.supervisor = try ProcessIdentity.find(getpid())
    try save()

    let (stopped, stop) = AsyncStream<Void>.makeStream()
    let server = try await ControlServer.start(path: directory.controlSocket, group: group) { request, send in
      let answer = await self.answer(request) { await send(.progress($0)) }
      if case .down = request {
        await send(answer)
        stop.yield()
      }
      return answer
    }
    let renewal = Task(on: group.next()) {
      while true {
        do { try await pause(for: .hours(24)) } catch { return }
        do { try makeCertificates() } catch {
          logger.warning("failed to renew certificates", metadata: ["reason": "\(error)"])
        }
      }
    }
    defer { renewal.cancel() }
    for await _ in stopped { break }
    await server.close().settled()
    await wan.stop()
    // The next start replaces a socket that is left.
    try? FileManager.default.removeItem(atPath: directory.controlSocket)
  }

  /// Stops every region; used when the supervisor itself is told to end.
  public func stopRegions() async {
    // No more are started from here on.
    isStopping = true
    for name in await MeshProcess.stop(state.processes) {
      logger.warning("killed a process that did not stop within 10 s", metadata: ["process": "\(name)"])
    }
    state.processes = [:]
    // A stale record does no harm: a process is signalled only if it proves to be ours.
    try? save()
  }

  private func answer(_ request: ControlRequest, progress: @escaping @Sendable (String) async -> Void) async
    -> ControlResponse
  {
    do {
      switch request {
      case .hello: return .done("here")
      case .up:
        try await up(progress)
        return .status(await status())
      case .status: return .status(await status())
      case .down:
        await stopRegions()
        return .done("stopped")
      case .wan(let change): return .done(try await changeWAN(change))
      }
    } catch {
      logger.error("\(error)")
      return .failed("\(error)")
    }
  }

  /// Bytes that a dead broker sent into a cut must never arrive. The proxy cannot see the end of a connection that it has
  /// stopped reading, so healing resets the link's connections if a broker died in the meantime.
  private func changeWAN(_ requested: WANChange) async throws -> String {
    var change = requested
    let ends: Set<String> = [change.from, change.to]
    if change.cut == true {
      let servers = ends.flatMap { topology.region($0)?.servers ?? [] }
      brokersDuringCut[ends, default: []] += servers.compactMap { state.processes[$0.name] }.filter(\.isRunning)
    } else if change.cut == false {
      if brokersDuringCut[ends]?.contains(where: { !$0.isRunning }) == true { change.reset = true }
      if !change.oneWay || change.reset { brokersDuringCut[ends] = nil }
    }
    return try await wan.change(change)
  }

  // MARK: - Starting

  private func up(_ progress: @escaping @Sendable (String) async -> Void) async throws {
    // Two orders at once would each start what is missing.
    while isStarting { try await pause(for: .milliseconds(50)) }
    isStarting = true
    defer { isStarting = false }
    for region in topology.regions {
      let other = RegionPart(region: region, role: region.brokers == 0 ? .bookie : .standalone)
      guard FileManager.default.fileExists(atPath: directory.region(other.name)) else { continue }
      throw MeshError(
        "region \(region.name) has data that was created \(region.brokers == 0 ? "with" : "without") the `brokers` setting; specify another directory with --data"
      )
    }
    let missing = topology.members.flatMap(\.parts).filter { state.processes[$0.name]?.isRunning != true }
    for part in missing { try await checkPorts(of: part) }
    try makeCertificates()
    try tokens?.make()
    var started: [String] = []
    do {
      for part in missing {
        await progress("starting \(part.label)")
        try start(part)
        started.append(part.name)
      }
      try await waitUntilServing(progress)
      let ports = proxyPorts
      let provisioner: MeshProvisioner = MeshProvisioner(
        topology: topology, directory: directory, group: group, proxyPort: { ports[WANEmulator.key($0, $1)] })
      let elections: MeshElections = MeshElections(
        topology: topology, identity: directory.operatorIdentity, group: group, progress: progress)
      try await provisioner.connect()
      // While elections are on, regions refuse other clusters and a weaker quorum.
      try await elections.disable()
      try await provisioner.provision()
      try writeContext()
      try await waitUntilLinked(progress)
      try await elections.enable()
      try await MeshMessageIDs(topology: topology, identity: directory.operatorIdentity, group: group)
        .apply(progress: progress)
    } catch {
      await MeshProcess.stop(state.processes.filter { started.contains($0.key) })
      for name in started { state.processes[name] = nil }
      // A stale record does no harm: a process is signalled only if it proves to be ours.
      try? save()
      throw error
    }
  }

  private func checkPorts(of part: RegionPart) async throws {
    for (key, port) in part.ports where try await !PortCheck.isFree(port, group: group) {
      throw MeshError(
        "port \(port) is in use; stop the process using it, or set another `\(key)` "
          + "for region \(part.region.name) in \(state.topologyFile)"
      )
    }
  }

  private func makeCertificates() throws {
    try FileManager.default.createDirectory(atPath: directory.certificates, withIntermediateDirectories: true)
    let authority = try CertificateAuthority.loadOrCreate(directory: directory.certificates)
    for region in topology.members {
      try authority.renewFiles(
        name: region.name, directory: directory.certificates, commonName: region.name,
        dnsNames: ["localhost", region.name],
        ipAddresses: ["127.0.0.1"])
    }
  }

  private func start(_ part: RegionPart) throws {
    guard !isStopping else { throw MeshError("the mesh is being stopped; run `meridian mesh up` again") }
    try FileManager.default.createDirectory(
      atPath: directory.region(part.name), withIntermediateDirectories: true)
    let configuration = part.settings(
      in: directory, tokens: tokens, ways: state.proxies.filter { $0.to == part.name }.map { ($0.from, $0.port) })
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
    try encoder.encode(configuration).write(
      to: URL(fileURLWithPath: directory.regionConfiguration(part.name)), options: .atomic)
    let process = try MeshProcess.start(
      part.program(), directory.regionArguments(part.name), log: directory.regionLog(part.name))
    logger.info(
      "started process", metadata: ["process": "\(part.name)", "pid": "\(process?.number.description ?? "ended")"])
    state.processes[part.name] = process
    served.remove(part.name)
    try save()
  }

  private func waitUntilServing(_ progress: @escaping @Sendable (String) async -> Void) async throws {
    let probe = RegionProbe(directory, group: group)
    for part in topology.members.flatMap(\.parts) {
      let deadline = ContinuousClock.now + .seconds(60)
      while await !probe.isServing(part) {
        guard state.processes[part.name]?.isRunning == true else {
          throw MeshError(
            "\(part.label) exited during startup; see \(directory.regionLog(part.name)): \(lastLogLine(part))"
          )
        }
        guard ContinuousClock.now < deadline else {
          throw MeshError(
            "\(part.label) is not ready after 60 s; see \(directory.regionLog(part.name))")
        }
        try await pause(for: .milliseconds(50))
      }
      served.insert(part.region.name)
      await progress("\(part.label) is ready")
    }
  }

  private func waitUntilLinked(_ progress: @escaping @Sendable (String) async -> Void) async throws {
    let probe = RegionProbe(directory, group: group)
    let deadline = ContinuousClock.now + .seconds(60)
    for region in topology.regions {
      for peer in replicationPeers(of: region.name) {
        var last = "unknown"
        while true {
          if let link = await probe.lag(region)?.links.first(where: { $0.to == peer }) {
            if link.connected { break }
            last = link.reason.isEmpty ? link.state.rawValue : link.reason
          }
          if await wan.shape(from: region.name, to: peer)?.isCut == true { break }
          guard ContinuousClock.now < deadline else {
            throw MeshError("the link from \(region.name) to \(peer) failed to connect: \(last)")
          }
          try await pause(for: .milliseconds(50))
        }
        await progress("link \(region.name) to \(peer) is connected")
      }
    }
  }

  /// The linked regions with which a region shares a namespace.
  private func replicationPeers(of name: String) -> [String] {
    topology.peers(of: name).filter { peer in
      topology.namespaces.contains { $0.flows(from: name, to: peer) }
    }
  }

  private func lastLogLine(_ part: RegionPart) -> String {
    guard let bytes = FileManager.default.contents(atPath: directory.regionLog(part.name)) else { return "empty" }
    let text = String(decoding: bytes.suffix(4096), as: UTF8.self)
    return text.split(separator: "\n").last.map(String.init) ?? "empty"
  }

  // MARK: - Telling

  private func status() async -> MeshStatus {
    let inspection = MeshInspection(topology: topology, probe: RegionProbe(directory, group: group))
    var status = await inspection.status(state.processes, served: served) { [wan] from, to in
      await wan.shape(from: from, to: to)
    }
    for (index, region) in topology.regions.enumerated() { status.regions[index].adminWanUrl = adminWANURL(region) }
    if let witness = topology.witness { status.witness?.adminWanUrl = adminWANURL(witness) }
    served.formUnion((status.regions + [status.witness].compactMap { $0 }).filter { $0.state == "serving" }.map(\.name))
    return status
  }

  private var proxyPorts: [String: Int] {
    Dictionary(state.proxies.map { (WANEmulator.key($0.from, $0.to), $0.port) }) { first, _ in first }
  }

  /// The admin URL through the emulated WAN, for regions other than `adminFrom`.
  private func adminWANURL(_ region: Topology.Region) -> String? {
    guard let from = topology.adminFrom, from != region.name else { return nil }
    let ports = proxyPorts
    return region.url("http") { ports[WANEmulator.adminKey(from, $0)] }
  }

  private func writeContext() throws {
    func entry(_ region: Topology.Region) -> MeshContext.Region {
      let (direct, wan): (String, String?) = (region.url("http", \.httpPort), adminWANURL(region))
      return MeshContext.Region(
        name: region.name, adminUrl: wan ?? direct, pulsarUrl: region.url("pulsar", \.port),
        directAdminUrl: wan == nil ? nil : direct)
    }
    var context: MeshContext = MeshContext(regions: topology.regions.map(entry))
    context.witness = topology.witness.map(entry)
    try JSONEncoder().encode(context).write(to: URL(fileURLWithPath: directory.contextFile), options: .atomic)
  }

  private func save() throws {
    try MeshStateFile(directory: directory).save(state)
  }
}
