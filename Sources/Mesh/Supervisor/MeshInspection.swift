import EventLoops
import Statistics

/// Finds out how the regions and links of a local mesh are. All regions are asked at once: several that are silent cost
/// no more time than one.
struct MeshInspection {
  let topology: Topology
  let probe: RegionProbe

  private struct Answer: Sendable {
    var name: String
    var isServing = false
    var lag: LagReport?
  }

  /// Asks the regions, and puts together what they say.
  ///
  /// - Parameters:
  ///   - processes: of the regions that run.
  ///   - served: regions that have served; if they do not answer, they are silent, and not about to start.
  ///   - shape: the path from one region to another.
  func status(
    _ processes: [String: ProcessIdentity], served: Set<String>,
    shape: @Sendable (String, String) async -> WANShape?
  ) async -> MeshStatus {
    func server(_ region: Topology.Region) -> ProcessIdentity? {
      region.servers.compactMap { processes[$0.name] }.first(where: \.isRunning)
    }
    let running = topology.members.filter { server($0) != nil }
    let answers = await ask(running)
    var status = MeshStatus(regions: [], links: [])
    for region in topology.members {
      let answer = answers[region.name]
      let state =
        switch answer?.isServing {
        case nil: "stopped"
        case true?: "serving"
        case false?: served.contains(region.name) ? "silent" : "starting"
        }
      status.regions.append(
        .init(
          name: region.name, pid: answer == nil ? nil : server(region)?.number, state: state,
          pulsarUrl: region.url("pulsar", \.port),
          pulsarTlsUrl: region.url("pulsar+ssl", \.tlsPort),
          adminUrl: region.url("http", \.httpPort)))
      for peer in topology.peers(of: region.name) {
        let link = answer?.lag?.links.first { $0.to == peer }
        let carriesOnlyVotes: Bool = region.isWitness || peer == topology.witness?.name
        let unreported: String = carriesOnlyVotes ? "votes" : answer?.lag == nil ? "unknown" : "idle"
        let forward = await shape(region.name, peer) ?? WANShape()
        let backward = await shape(peer, region.name) ?? WANShape()
        status.links.append(
          .init(
            from: region.name, to: peer, state: link?.state.rawValue ?? unreported,
            reason: link.flatMap { $0.reason.isEmpty ? nil : $0.reason },
            rttMs: Double((forward.delay + backward.delay).nanoseconds) / 1e6,
            jitterMs: Double(forward.jitter.nanoseconds) / 1e6, bandwidth: forward.bandwidth, isCut: forward.isCut))
      }
    }
    if topology.witness != nil { status.witness = status.regions.popLast() }
    return status
  }

  private func ask(_ regions: [Topology.Region]) async -> [String: Answer] {
    await withTaskGroup(of: Answer.self) { tasks in
      for region in regions {
        tasks.addTask {
          var answer = Answer(name: region.name)
          answer.isServing = await probe.isServing(region)
          if answer.isServing { answer.lag = await probe.lag(region) }
          return answer
        }
      }
      var answers: [String: Answer] = [:]
      for await answer in tasks { answers[answer.name] = answer }
      return answers
    }
  }
}
